package io.spg99.server.registry;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.sharding.Evacuation;
import io.spg99.lifecycle.sharding.NodeStates;
import io.spg99.operations.pki.CertificateRecords;
import io.spg99.server.certificate.CertificateRegistry;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.Presence;
import io.spg99.server.member.TestMembers;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Lists that are too long for one message reach another member. They have random texts, which compress badly. */
@Slow.Cluster
class LongListsTest {

    @RegisterExtension
    final TestMembers cluster = new TestMembers(ConfigFactory.parseString("""
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 5m
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            pekko.coordinated-shutdown.terminate-actor-system = off
            """));

    @TempDir
    private Path directory;

    private final Random random = Seed.random();

    private String digits(int count) {
        byte[] bytes = new byte[count / 2];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void givenLongListsOfCertificatesNodesAndWriters_thenAnotherMemberGetsThemWhole() throws IOException {
        ActorSystem<Void> first = cluster.joinAs("db1", NodeRole.CONTROL);
        ActorSystem<Void> second = cluster.joinAs("db2", NodeRole.COMPUTE);
        CertificateRecords certificates = certificates();
        NodeRecords nodes = nodes();
        List<HostedRun> runs = Stream.generate(() -> new HostedRun(digits(32), 2, true, false))
                .limit(16_000)
                .toList();

        startCertificates(first, certificates);
        startNodes(first, nodes);
        startStates(first, runs);
        AtomicReference<CertificateRecords> stored = startCertificates(second, CertificateRecords.EMPTY);
        NodeList listed = startNodes(second, NodeRecords.EMPTY);
        NodeStates states = startStates(second, List.of());

        await("the certificates").until(() -> certificates.equals(stored.get()));
        await("the nodes").until(() -> listed.removedAddresses().equals(nodes.removedAddresses()));
        await("the writers")
                .until(() -> runs.stream().allMatch(run -> states.hostOf(run).isPresent()));
    }

    private CertificateRecords certificates() {
        Map<BigInteger, CertificateRecords.Holding> held = new HashMap<>();
        Map<String, Long> removals = new HashMap<>();
        for (int i = 0; i < 1500; i++) {
            String node = digits(250);
            held.put(new BigInteger(127, random), new CertificateRecords.Holding(node, 1, Long.MAX_VALUE, false));
            removals.put(node, 2L);
        }
        return new CertificateRecords(held, removals);
    }

    private NodeRecords nodes() {
        Map<String, NodeRecords.Entry> nodes = new HashMap<>();
        for (int i = 0; i < 1500; i++) {
            Presence.Facts facts = new Presence.Facts(digits(250) + ":1", List.of("compute"), "0.4.0", true, 0, "");
            nodes.put(
                    digits(250),
                    new NodeRecords.Entry(new Presence(i, 1, 0, Presence.Stage.REMOVED, 2, facts), false, 0));
        }
        return new NodeRecords(nodes);
    }

    private static AtomicReference<CertificateRecords> startCertificates(
            ActorSystem<?> system, CertificateRecords known) {
        AtomicReference<CertificateRecords> stored = new AtomicReference<>(known);
        CertificateRegistry.Ports ports = new CertificateRegistry.Ports(
                () -> CompletableFuture.completedStage(List.of()),
                next -> CompletableFuture.completedStage(stored.getAndSet(next)),
                () -> {},
                InstantSource.system());
        system.systemActorOf(CertificateRegistry.create("node", known, ports), "certificates", Props.empty());
        return stored;
    }

    private NodeList startNodes(ActorSystem<?> system, NodeRecords known) throws IOException {
        NodeRecordsFile file = new NodeRecordsFile(Files.createTempDirectory(directory, "node"));
        file.write(known);
        return new NodeList(
                system,
                "node",
                0,
                Optional.of(file),
                new Drain(system.settings().config()),
                Optional.empty(),
                Runnable::run);
    }

    private static NodeStates startStates(ActorSystem<?> system, List<HostedRun> runs) {
        Evacuation.Shards none = new Evacuation.Shards() {
            @Override
            public CompletionStage<Evacuation.Listing> local() {
                return new CompletableFuture<>();
            }

            @Override
            public void tell(String databaseId, Database.Move move) {}
        };
        NodeStates states = new NodeStates(Set::of, Optional.empty(), (node, build) -> false);
        ActorRef<GenerationHost.Request> host = system.systemActorOf(Behaviors.ignore(), "host", Props.empty());
        system.systemActorOf(Evacuation.create("node", host, none, states), "evacuation", Props.empty())
                .tell(new Evacuation.Hosting(Set.copyOf(runs)));
        return states;
    }
}
