package io.spg99.server.certificate;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.catalog.secret.PlatformKeyRows.RevokedCertificate;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.operations.pki.CertificateRecordsFile;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.NodeFixtures;
import io.spg99.server.registry.NodeList;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.snapshot.pages.PageConnection;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The removal of a node in a real cluster of ActorSystems, each with its own certificates. */
@Slow.Cluster
class RevocationTest {

    private static final String HOST = "127.0.0.1";

    /** No member may be removed for being late. Frequent gossip only shortens the test. */
    private static final String SETTINGS = """
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            pekko.cluster.typed.receptionist.distributed-data.gossip-interval = 100ms
            pekko.cluster.typed.receptionist.distributed-data.notify-subscribers-interval = 50ms
            """;

    @TempDir
    private Path directory;

    private final ExecutorService blocking = Executors.newCachedThreadPool();
    private final List<Running> started = new ArrayList<>();

    private record Running(ActorSystem<?> system, Revocations revocations, NodeList nodes) {

        String address() {
            return HOST + ":" + system.address().getPort().orElseThrow();
        }

        Optional<String> state(String name) {
            return nodes.all().stream()
                    .filter(node -> node.name().equals(name))
                    .map(ClusterNode::state)
                    .findFirst();
        }
    }

    @AfterEach
    void stop() {
        started.forEach(node -> node.system().terminate());
        started.forEach(
                node -> node.system().getWhenTerminated().toCompletableFuture().join());
        blocking.close();
    }

    private TlsIdentity member(String name) {
        return PlatformPki.files(directory.resolve(name), TlsIdentity.MEMBER);
    }

    /** Gives a machine a certificate that no node records. */
    private String issue(PlatformPki authority, String name) throws IOException {
        Path pki = Files.createDirectories(directory.resolve(name));
        SigningRequest request = SigningRequest.make();
        String certificate = authority.issue(TlsIdentity.MEMBER, List.of(), SigningRequest.key(request.text()));
        request.save(pki, TlsIdentity.MEMBER, certificate);
        PlatformPki.adopt(pki, Files.readString(authority.caCertificate()), Optional.empty());
        return certificate;
    }

    private Running start(String name, NodeRole role, String... seeds) {
        MemberSettings settings = new MemberSettings(
                Set.of(role),
                HOST,
                HOST,
                0,
                List.of(seeds),
                Optional.of(member(name)),
                ConfigFactory.parseString(SETTINGS),
                0);
        ActorSystem<Void> system =
                NodeFixtures.beginMember(settings, Behaviors.empty(), Map.of(MemberSystem.NAME, name));
        Revocations revocations =
                new Revocations(system, name, directory.resolve(name), List.of(TlsIdentity.MEMBER), blocking);
        NodeList nodes = new NodeList(
                system,
                name,
                0,
                Optional.empty(),
                new Drain(system.settings().config()),
                Optional.of(revocations),
                blocking);
        started.add(new Running(system, revocations, nodes));
        return started.getLast();
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).pollInterval(Duration.ofMillis(20)).until(condition);
    }

    private boolean refuses(String verifier, String peer) throws IOException {
        return LoadedIdentity.current(member(verifier))
                .trust()
                .revoked()
                .contains(LoadedIdentity.current(member(peer)).chain().getFirst());
    }

    private void connectToPageService(String server, String client) throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            blocking.submit(() -> {
                PageConnection.connect(HOST, listener.getLocalPort(), member(client), HANG)
                        .in()
                        .read();
                return null;
            });
            try (Socket accepted = listener.accept()) {
                PageConnection.accept(accepted, member(server)).close();
            }
        }
    }

    @Test
    void aRemovedNodeIsRefusedByAllNodes_untilItJoinsAgain() throws IOException {
        PlatformPki authority = PlatformPki.open(directory.resolve("db1"), Clock.systemUTC());
        authority.internal(TlsIdentity.MEMBER);
        issue(authority, "db2");
        issue(authority, "db3");
        Running control = start("db1", NodeRole.CONTROL);
        Running leaving = start("db2", NodeRole.GATEWAY, control.address());
        CertificateRecordsFile records = new CertificateRecordsFile(directory.resolve("db1"));
        await("db2 reports its certificate", () -> records.read().hasValid("db2"));
        await("db2 is up", () -> control.state("db2").equals(Optional.of("up")));
        assertInstanceOf(ClusterNodes.Refused.class, remove(control, "db2"));
        assertEquals(Optional.empty(), RefusalProbe.refusal(control.address(), member("db2")));
        connectToPageService("db1", "db2");

        leaving.system().terminate();
        await(
                "db2 has left",
                () -> Set.of("stopped", "down").contains(control.state("db2").orElseThrow()));
        assertEquals(
                List.of(),
                assertInstanceOf(ClusterNodes.Changed.class, remove(control, "db2"))
                        .warnings());

        List<RevokedCertificate> copied = new ArrayList<>();
        for (int round = 0; round < 2; round++) {
            control.revocations().copyTo(revoked -> CompletableFuture.completedStage(copied.addAll(revoked)));
        }
        assertEquals(
                List.of("db2"), copied.stream().map(RevokedCertificate::node).toList());

        assertThrows(IOException.class, () -> connectToPageService("db1", "db2"));
        await(
                "the cluster port refuses db2",
                () -> RefusalProbe.refusal(control.address(), member("db2"))
                        .filter(message -> message.contains("the node was removed"))
                        .isPresent());
        Map<String, String> renewal = Map.of(TlsIdentity.MEMBER, issue(authority, "renewal"));
        assertFalse(control.revocations()
                .renewed("db2", renewal)
                .toCompletableFuture()
                .join());

        Running late = start("db3", NodeRole.GATEWAY, control.address());
        await("a node that was off learns of it", () -> refuses("db3", "db2"));

        Map<String, String> again = Map.of(TlsIdentity.MEMBER, issue(authority, "db2"));
        control.revocations().joined("db2", again).toCompletableFuture().join();
        connectToPageService("db1", "db2");
        assertEquals(Optional.empty(), RefusalProbe.refusal(late.address(), member("db2")));

        // It has joined again, but has not started since.
        assertInstanceOf(ClusterNodes.Changed.class, remove(control, "db2"));
        await("a running node learns of it", () -> refuses("db3", "db2"));
        assertInstanceOf(ClusterNodes.NoSuchNode.class, remove(control, "db2"));
        assertInstanceOf(ClusterNodes.NoSuchNode.class, remove(control, "db9"));
        assertFalse(refuses("db1", "db3"));

        assertEquals(
                Revocations.Result.REVOKED,
                control.revocations().revoke("db2").toCompletableFuture().join());
        assertEquals(
                Revocations.Result.NONE_KNOWN,
                control.revocations().revoke("db9").toCompletableFuture().join());

        Files.delete(directory.resolve("db1/revoked"));
        await("a deleted list is restored", () -> refuses("db1", "db2"));
    }

    private static ClusterNodes.Outcome remove(Running control, String name) {
        return control.nodes()
                .change(name, ClusterNodes.Change.REMOVE)
                .toCompletableFuture()
                .join();
    }
}
