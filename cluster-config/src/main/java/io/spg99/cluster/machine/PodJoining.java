package io.spg99.cluster.machine;

import io.spg99.cluster.dev.DataDirectory;
import io.spg99.cluster.input.UserError;
import io.spg99.cluster.node.NodeSettings;
import io.spg99.cluster.node.Reachable;
import io.spg99.cluster.pki.CaFiles;
import io.spg99.cluster.pki.PlatformPki;
import io.spg99.storage.tls.IdentityKeys;
import io.spg99.storage.tls.RevokedSerials;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * {@code spg99 join --pod}: makes a pod's volume that of a node, unless it is one already. Kubernetes keeps three files
 * up to date in one directory: the pod's {@code token}, and the {@code ca.crt} and {@code revoked} that the control
 * nodes have published. The last two are missing until a platform exists.
 */
public record PodJoining(NodeFile file, Path files, Consumer<String> say) {

    private static final Duration RETRY = Duration.ofSeconds(1);

    /** Returns when the node can start. It waits instead of failing, because Kubernetes delays a restart for minutes. */
    public void run() throws IOException, InterruptedException {
        String said = "";
        for (Optional<String> obstacle = attempt(); obstacle.isPresent(); obstacle = attempt()) {
            if (!obstacle.get().equals(said)) {
                said = obstacle.get();
                say.accept(said);
            }
            TimeUnit.MILLISECONDS.sleep(RETRY.toMillis());
        }
    }

    /** Returns what the node still waits for. */
    Optional<String> attempt() throws IOException {
        Path pki = DataDirectory.pki(file.data());
        if (PlatformPki.isIn(pki) && !isRevoked(pki)) {
            return Optional.empty();
        }
        if (PlatformPki.isIn(files)) {
            return join();
        }
        return file.isFirst() && file.otherSeeds().stream().noneMatch(Reachable::is)
                ? Optional.empty()
                : Optional.of(
                        "Waiting for a control pod to put the CA into the ConfigMap spg99-ca. Kubernetes can take a minute or two to deliver it.");
    }

    private boolean isRevoked(Path pki) throws IOException {
        RevokedSerials revoked = RevokedSerials.read(files.resolve("revoked"));
        Path own = PlatformPki.files(pki, TlsIdentity.MEMBER).certificate();
        try {
            return Files.exists(own) && IdentityKeys.certificates(own).stream().anyMatch(revoked::contains);
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + own, e);
        }
    }

    private Optional<String> join() throws IOException {
        String authorities = Files.readString(files.resolve(PlatformPki.CA));
        String token = Files.readString(files.resolve("token")).strip();
        List<String> reasons = new ArrayList<>();
        for (String seed : file.otherSeeds()) {
            String api = NodeSettings.Doors.host(seed).orElseThrow() + ":" + file.controlPort();
            if (!Reachable.is(api)) {
                continue;
            }
            try {
                Joining.join(
                        file,
                        token,
                        new CaFiles(files).trusted(),
                        application -> JoinClient.join("https://" + api, authorities, application));
                say.accept("%s has joined.".formatted(file.name()));
                return Optional.empty();
            } catch (UserError e) {
                reasons.add(e.getMessage());
            }
        }
        return Optional.of(reasons.isEmpty() ? nobodyAnswers() : "Trying again: " + String.join("; ", reasons));
    }

    private String nobodyAnswers() {
        return file.isFirst()
                ? "This volume is empty, but the namespace has had a platform. Waiting for another control pod. If all their volumes are lost, recover the platform from its bucket."
                : "Waiting for a control pod.";
    }
}
