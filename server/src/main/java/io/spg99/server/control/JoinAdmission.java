package io.spg99.server.control;

import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.NodeAdmission;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.server.certificate.Revocations;
import io.spg99.server.kubernetes.PodTokens;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.security.PublicKey;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits other machines as nodes of this platform. A node's roles alone decide which secrets and certificates it gets.
 */
final class JoinAdmission implements NodeAdmission {

    private static final Logger LOG = LoggerFactory.getLogger(JoinAdmission.class);

    private final PlatformPki authority;
    private final NodeSettings.Secrets secrets;
    private final MasterKeyFiles masterKey;
    private final int recovery;
    private final Supplier<List<String>> urls;
    private final Optional<Revocations> revocations;
    private final Optional<PodTokens> pods;
    private final Executor blocking;
    private final FollowedFiles<String> cas;

    JoinAdmission(
            PlatformPki authority,
            NodeSettings.Secrets secrets,
            MasterKeyFiles masterKey,
            int recovery,
            Supplier<List<String>> urls,
            Optional<Revocations> revocations,
            Optional<PodTokens> pods,
            Executor blocking) {
        this.pods = pods;
        this.authority = authority;
        this.secrets = secrets;
        this.masterKey = masterKey;
        this.recovery = recovery;
        this.urls = urls;
        this.revocations = revocations;
        this.blocking = blocking;
        this.cas = new FollowedFiles<>(
                List.of(authority.caCertificate()), replacing -> Files.readString(authority.caCertificate()));
    }

    @Override
    public Set<String> roles() {
        return NodeRole.OF_NODES.stream().map(NodeRole::word).collect(Collectors.toSet());
    }

    @Override
    public List<String> urls() {
        return urls.get();
    }

    @Override
    public String fingerprint() {
        return authority.fingerprint();
    }

    @Override
    public Optional<String> trustedCas() {
        try {
            return Optional.of(cas.get());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Optional<CompletionStage<Optional<String>>> checkForeign(String token, Set<String> roles) {
        return pods.filter(present -> PodTokens.isOfPod(token))
                .map(verifier -> CompletableFuture.supplyAsync(() -> verifier.refusal(token, roles), blocking));
    }

    @Override
    public CompletionStage<Papers> admit(Applicant applicant) {
        return CompletableFuture.supplyAsync(() -> papers(applicant), blocking)
                .thenCompose(papers -> record(applicant, papers).thenApply(done -> papers));
    }

    /** If the request has no name, the node itself reports its certificates when it starts. */
    private CompletionStage<?> record(Applicant applicant, Papers papers) {
        Optional<String> name =
                SigningRequest.node(Objects.requireNonNull(applicant.requests().get(TlsIdentity.MEMBER)));
        return name.isPresent() && revocations.isPresent()
                ? revocations.get().joined(name.get(), papers.certificates())
                : CompletableFuture.completedStage(papers);
    }

    private Papers papers(Applicant applicant) {
        Set<NodeRole> roles = NodeRole.named(applicant.roles());
        SortedSet<String> names = RoleCertificates.names(roles);
        if (!applicant.requests().keySet().equals(names)) {
            throw new UnusableRequest("field \"requests\" must have exactly one signing request for each of %s"
                    .formatted(String.join(", ", names)));
        }
        try {
            Map<String, String> certificates = new TreeMap<>();
            for (Map.Entry<String, String> request : applicant.requests().entrySet()) {
                String name = request.getKey();
                certificates.put(name, authority.issue(name, applicant.hosts(), key(name, request.getValue())));
            }
            LOG.info("certificates issued: hosts={} roles={}", applicant.hosts(), roles);
            return new Papers(
                    Files.readString(authority.caCertificate()),
                    certificates,
                    secrets.systemTimeline().toString(),
                    roles.contains(NodeRole.CONTROL) ? Optional.of(keys()) : Optional.empty(),
                    recovery);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static PublicKey key(String name, String request) {
        try {
            return SigningRequest.key(request);
        } catch (IOException e) {
            throw new UnusableRequest("field \"requests\", \"%s\": %s".formatted(name, e.getMessage()));
        }
    }

    private Keys keys() throws IOException {
        if (masterKey.isRotating()) {
            throw new KeyRotation.Refused(
                    "the master key is being rotated: finish that with 'spg99 rotate master-key', and join again");
        }
        return new Keys(authority.key(), masterKey.current().text(), secrets.apiKey());
    }
}
