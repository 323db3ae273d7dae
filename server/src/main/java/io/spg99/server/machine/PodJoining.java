package io.spg99.server.machine;

import io.spg99.base.input.UserError;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.member.MemberProbe;
import io.spg99.server.settings.NodeSettings;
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
 * {@code spg99 join --pod}: makes a pod's volume a node's data directory, unless it is one already. Kubernetes keeps
 * three files up to date in one directory: the pod's {@code token}, and the {@code ca.crt} and {@code revoked} that the
 * control nodes have published. The last two are missing until a platform exists.
 */
public record PodJoining(NodeFile file, Path files, Consumer<String> say) {

    private static final Duration RETRY = Duration.ofSeconds(1);

    /**
     * Returns when the node can start. It waits instead of failing, because Kubernetes delays a restart for minutes.
     */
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
        Path pki = NodeDirectory.pki(file.data());
        if (PlatformPki.isIn(pki) && !isRevoked(pki)) {
            return Optional.empty();
        }
        if (PlatformPki.isIn(files)) {
            return join();
        }
        return file.isFirst() && file.otherSeeds().stream().noneMatch(MemberProbe::is)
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
            if (!MemberProbe.is(api)) {
                continue;
            }
            try {
                MachineJoin.join(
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
