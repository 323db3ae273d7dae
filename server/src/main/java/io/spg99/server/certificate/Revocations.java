package io.spg99.server.certificate;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.catalog.secret.PlatformKeyRows.RevokedCertificate;
import io.spg99.operations.pki.CertificateRecords;
import io.spg99.operations.pki.CertificateRecordsFile;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.recovery.KeptRevocations;
import io.spg99.server.member.ReplicatedRegistry;
import io.spg99.server.member.ReplicatedRegistry.Updated;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.RoleCertificates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records who gets which certificates, and revokes them, through this node's {@link CertificateRegistry}. */
public final class Revocations {

    private static final Logger LOG = LoggerFactory.getLogger(Revocations.class);

    private static final Duration UPDATE_LIMIT = Duration.ofSeconds(10);

    public enum Result {
        REVOKED,
        /** The records have no certificate of that node. */
        NONE_KNOWN,
        /** This node's disk has failed. */
        NOT_STORED
    }

    private final ActorSystem<?> system;
    private final ActorRef<ReplicatedRegistry.Message<CertificateRecords>> registry;
    private volatile List<RevokedCertificate> copied = List.of();

    /** Returns empty on {@code dev}, whose processes share one directory of certificates. */
    public static Optional<Revocations> start(NodeContext node) {
        return node.settings()
                .member()
                .tls()
                .map(member -> new Revocations(
                        node.system(),
                        node.settings().name(),
                        Objects.requireNonNull(member.ca().getParent()),
                        RoleCertificates.names(node.settings().member().roles()),
                        node.resources().blocking()));
    }

    /**
     * Blocks while it reads the records.
     *
     * @param pki        the node's directory of certificates
     * @param identities the names of the certificates that the node uses
     */
    Revocations(ActorSystem<?> system, String name, Path pki, Collection<String> identities, Executor blocking) {
        this.system = system;
        CertificateRecordsFile file = new CertificateRecordsFile(pki);
        List<Path> paths = identities.stream()
                .filter(Revocations::isRevocable)
                .map(identity -> PlatformPki.files(pki, identity).certificate())
                .toList();
        FollowedFiles<List<X509Certificate>> own = new FollowedFiles<>(paths, replacing -> read(paths));
        CertificateRegistry.Ports ports = new CertificateRegistry.Ports(
                () -> Blocking.run(blocking, () -> {
                    // The registry asks every second, but it writes only after a change.
                    file.restoreRevoked();
                    return own.get();
                }),
                records -> Blocking.run(blocking, () -> {
                    file.write(records);
                    return records;
                }),
                () -> leave(system),
                ClusterClock.CLOCK);
        this.registry = Supervisor.of(system)
                .spawn(CertificateRegistry.create(name, file.read(), ports), "certificate-registry", OnFailure.RESTART);
    }

    /**
     * The certificate that clients see cannot be revoked, because only clients check it, and they have no revocation
     * list.
     */
    private static boolean isRevocable(String identity) {
        return !identity.equals(PlatformPki.GATEWAY_SERVER);
    }

    private static List<X509Certificate> read(List<Path> files) throws IOException, GeneralSecurityException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (Path file : files) {
            if (Files.exists(file)) {
                certificates.addAll(IdentityKeys.certificates(file));
            }
        }
        return List.copyOf(certificates);
    }

    /** Leaves the cluster. The node's open connections would keep it a member, but it could open no new one. */
    private static void leave(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        LOG.error("this node was removed and its certificates are revoked, so it leaves the cluster");
        cluster.manager().tell(new Down(cluster.selfMember().address()));
    }

    /** @param issued PEM, by the name of the identity */
    public CompletionStage<?> joined(String node, Map<String, String> issued) {
        List<X509Certificate> certificates = revocable(issued);
        return update(records -> records.joined(node, certificates, ClusterClock.CLOCK.millis()));
    }

    /** Completes with false if the node was removed; it must not get these certificates then. */
    CompletionStage<Boolean> renewed(String node, Map<String, String> issued) {
        List<X509Certificate> certificates = revocable(issued);
        return update(records -> records.renewed(node, certificates, ClusterClock.CLOCK.millis()))
                .thenApply(done -> certificates.stream().noneMatch(done.after().revoked()::contains));
    }

    public CompletionStage<Boolean> hasValid(String node) {
        return records().thenApply(records -> records.hasValid(node));
    }

    private CompletionStage<CertificateRecords> records() {
        return AskPattern.ask(registry, ReplicatedRegistry.Read::new, UPDATE_LIMIT, system.scheduler());
    }

    /** Gives the catalog the revoked certificates, unless it has got the same ones before. Blocks. */
    public void copyTo(Function<List<RevokedCertificate>, CompletionStage<?>> catalog) {
        try {
            List<RevokedCertificate> revoked =
                    KeptRevocations.of(records().toCompletableFuture().join());
            if (!revoked.equals(copied)) {
                catalog.apply(revoked).toCompletableFuture().join();
                copied = revoked;
            }
        } catch (CompletionException e) {
            LOG.debug("cannot copy the revoked certificates to the catalog, will retry: reason={}", e.getMessage());
        }
    }

    /** Revokes every certificate that the node has got until now. The other nodes follow within seconds. */
    public CompletionStage<Result> revoke(String node) {
        LOG.info("revoking the certificates of a node: node={}", node);
        return update(records -> records.removed(node, ClusterClock.CLOCK.millis()))
                .thenApply(done -> {
                    if (!done.stored()) {
                        return Result.NOT_STORED;
                    }
                    // Revoked ones count too, because a removal is repeated if it fails after this step.
                    boolean known = done.before().certificates().values().stream()
                            .anyMatch(held -> held.node().equals(node));
                    return known ? Result.REVOKED : Result.NONE_KNOWN;
                });
    }

    private static List<X509Certificate> revocable(Map<String, String> issued) {
        return issued.entrySet().stream()
                .filter(entry -> isRevocable(entry.getKey()))
                .map(entry -> parse(entry.getValue()))
                .toList();
    }

    private static X509Certificate parse(String pem) {
        try {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII)));
        } catch (CertificateException e) {
            throw new IllegalStateException("this node has just issued the certificate", e);
        }
    }

    private CompletionStage<Updated<CertificateRecords>> update(UnaryOperator<CertificateRecords> change) {
        return AskPattern.ask(
                registry,
                replyTo -> new ReplicatedRegistry.Update<>(change, replyTo),
                UPDATE_LIMIT,
                system.scheduler());
    }
}
