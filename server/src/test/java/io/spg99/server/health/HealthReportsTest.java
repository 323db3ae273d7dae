package io.spg99.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.control.cluster.ClusterFigures.CertificateFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterNodes.NodeStorage;
import io.spg99.control.cluster.ComputeDisk;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.operation.NodeBuilds;
import io.spg99.operations.health.ClusterHealth;
import io.spg99.operations.health.ClusterView;
import io.spg99.operations.health.Fault;
import io.spg99.operations.health.HealthCollector;
import io.spg99.operations.health.HealthReporter;
import io.spg99.operations.health.NodeReport;
import io.spg99.operations.health.NodeReport.Storage;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.server.member.TestMembers;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.storage.BuildQuestion;
import io.spg99.server.storage.NodeQuestions;
import io.spg99.server.storage.StorageQuestion;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reports, questions and answers that travel between two members. */
class HealthReportsTest {

    private static final List<CertificateFigures> CERTIFICATES =
            List.of(new CertificateFigures("ca", Instant.parse("2036-01-01T00:00:00Z")));

    @RegisterExtension
    final TestMembers cluster = new TestMembers(ConfigFactory.parseString("""
                pekko.cluster.failure-detector.acceptable-heartbeat-pause = 5m
                pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                pekko.coordinated-shutdown.terminate-actor-system = off
                """));

    private final CompletableFuture<PostgresBuilds> builds = new CompletableFuture<>();

    private static HealthReporter.Examined examined(int member, Storage storage, Fault... faults) {
        return new HealthReporter.Examined(new NodeReport(
                "db" + member,
                member,
                new NodeReport.Load(2, 0.5, 100, 50),
                1,
                storage,
                List.of(new NodeReport.Disk("data", 10, 5, true, true)),
                CERTIFICATES,
                List.of("sk1"),
                new NodeReport.Lag(Map.of("sk1", 7L), 8, 9),
                List.of(faults),
                Set.of(),
                null,
                null,
                null,
                0,
                NodeReport.Keys.NONE));
    }

    private HealthReporter.Sources sources(String name, MeterRegistry meters) {
        return new HealthReporter.Sources(name, true, meters, builds::join, Thread.ofVirtual()::start);
    }

    @Test
    void givenANodeWhoseBuildsCannotBeReadYet_thenItsReporterAnswersForItsStorage_andLaterForItsBuilds(
            @TempDir Path directory) throws IOException {
        ActorSystem<Void> control = cluster.join(NodeRole.CONTROL, Behaviors.empty());
        ActorSystem<Void> compute = cluster.join(NodeRole.COMPUTE, Behaviors.empty());
        MeterRegistry meters = new SimpleMeterRegistry();
        meters.counter("spg99.object.storage.requests").increment(3);
        Gauge.builder("spg99.read.through.disk.free.bytes", () -> 7).register(meters);
        NodeQuestions.offer(
                compute,
                compute.systemActorOf(
                        HealthReporter.create(() -> {}, () -> false, sources("db2", meters)),
                        "reporter",
                        Props.empty()));
        Callable<List<NodeBuilds>> askBuilds =
                () -> BuildQuestion.askAll(control).toCompletableFuture().join().toList();

        Awaitility.await("the question for the builds").until(() -> {
            var _ = BuildQuestion.askAll(control);
            return builds.getNumberOfDependents() > 0;
        });
        Awaitility.await("the storage")
                .until(
                        () -> StorageQuestion.askAll(control)
                                .toCompletableFuture()
                                .join(),
                        List.of(new NodeStorage("db2", 0, 0, 0, 0, 0, 0, 0, 0, 3))::equals);
        Awaitility.await("the disk")
                .until(
                        () -> StorageQuestion.askDisks(control)
                                .toCompletableFuture()
                                .join(),
                        List.of(new ComputeDisk("db2", 7, 0, 0))::equals);

        TestServers servers = TestServers.shared();
        builds.complete(new PostgresBuilds(
                servers.bundled(),
                servers::bundled,
                new BuildDirectories(List.of(directory)),
                directory,
                servers.user()));
        NodeBuilds answer = Awaitility.await("the builds")
                .until(askBuilds, all -> !all.isEmpty())
                .getFirst();
        assertEquals("db2", answer.node());
        assertTrue(answer.pageserver());
        assertTrue(answer.builds().getFirst().extensions().contains("plpgsql"), answer.toString());
    }

    @Test
    void givenANodeThatIsStarting_thenItMissesItsSafekeepersOnlyOnceItHasStarted() {
        ActorSystem<Void> control = cluster.join(NodeRole.CONTROL, Behaviors.empty());
        ClusterHealth health = new ClusterHealth(new SimpleMeterRegistry(), ChronoUnit.MILLENNIA.getDuration());
        health.onStarting(Instant.EPOCH);
        AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
        AtomicInteger rounds = new AtomicInteger();
        Supplier<ClusterView> nothing = () -> {
            rounds.incrementAndGet();
            now.updateAndGet(time -> time.plusSeconds(5));
            return new ClusterView(
                    List.of(), Set.of(), Map.of(), List.of(), Set.of(), Set.of(), List.of(SafekeeperGroup.FIRST));
        };
        control.systemActorOf(
                HealthCollector.create(new HealthCollector.Ports(nothing, health, 100, now::get)),
                "collector",
                Props.empty());

        Awaitility.await("two diagnoses, further apart than the grace").until(() -> rounds.get() >= 3);
        assertEquals(List.of(), health.problems());

        health.onStarted();
        Awaitility.await("the problems").until(() -> !health.problems().isEmpty());
    }

    @Test
    void givenANodeThatAloneCannotUseTheBucket_thenItIsToldSoAndItsProblemLastsWhileItIsAMember() {
        ActorSystem<Void> control = cluster.join(NodeRole.CONTROL, Behaviors.empty());
        ActorSystem<Void> compute = cluster.join(NodeRole.COMPUTE, Behaviors.empty());
        MeterRegistry meters = new SimpleMeterRegistry();
        ClusterHealth health = new ClusterHealth(meters, ChronoUnit.MILLENNIA.getDuration());
        AtomicReference<Set<Long>> members = new AtomicReference<>(Set.of(1L, 2L));
        HealthCollector.Ports ports = new HealthCollector.Ports(
                () -> new ClusterView(
                        List.of(),
                        members.get(),
                        Map.of("sk1", ""),
                        List.of(),
                        Set.of(),
                        Set.of(),
                        List.of(SafekeeperGroup.FIRST)),
                health,
                100,
                InstantSource.fixed(Instant.EPOCH));
        control.systemActorOf(HealthCollector.create(ports), "collector", Props.empty());
        control.systemActorOf(
                        HealthReporter.create(() -> {}, () -> false, sources("db1", new SimpleMeterRegistry())),
                        "reporter",
                        Props.empty())
                .tell(examined(1, Storage.OK));
        AtomicBoolean told = new AtomicBoolean();
        ActorRef<HealthReporter.Message> reporter = compute.systemActorOf(
                HealthReporter.create(() -> told.set(true), () -> false, sources("db2", new SimpleMeterRegistry())),
                "reporter",
                Props.empty());

        Awaitility.await("the problem and the answer").until(() -> {
            reporter.tell(examined(2, Storage.UNREADABLE, new Fault(Kind.OBJECT_STORAGE, "db2", "", "fails", "fix")));
            return told.get() && !health.problems().isEmpty();
        });
        assertEquals(CERTIFICATES, health.figures().nodes().getLast().certificates());
        assertEquals(
                1,
                meters.get("spg99.health.problems")
                        .tags("kind", "object_storage", "node", "db2")
                        .gauge()
                        .value());

        members.set(Set.of(1L));
        Awaitility.await("the end of the problem").until(() -> health.problems().isEmpty());
        assertEquals(List.of(), List.copyOf(meters.find("spg99.health.problems").gauges()));
    }

    @Test
    void givenANodeThatWasRemovedAndJoinsAgain_thenItIsAProblemUntilItHasStarted() {
        ActorSystem<Void> control = cluster.join(NodeRole.CONTROL, Behaviors.empty());
        ClusterHealth health = new ClusterHealth(new SimpleMeterRegistry(), ChronoUnit.MILLENNIA.getDuration());
        List<ClusterNode> nodes = List.of(new ClusterNode(
                "db2", "db2:1", List.of("gateway"), "1", "up", Instant.EPOCH, false, null, null, null, null, null));
        AtomicReference<Set<Long>> members = new AtomicReference<>(Set.of(2L));
        AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
        Supplier<ClusterView> view = () -> {
            now.updateAndGet(time -> time.plusSeconds(2));
            return new ClusterView(
                    nodes, members.get(), Map.of(), List.of(), Set.of(), Set.of(), List.of(SafekeeperGroup.FIRST));
        };
        control.systemActorOf(
                HealthCollector.create(new HealthCollector.Ports(view, health, 100, now::get)),
                "collector",
                Props.empty());
        AtomicBoolean starting = new AtomicBoolean(true);
        ActorRef<HealthReporter.Message> reporter = control.systemActorOf(
                HealthReporter.create(() -> {}, starting::get, sources("db2", new SimpleMeterRegistry())),
                "reporter",
                Props.empty());
        Supplier<List<String>> problems = () -> {
            reporter.tell(examined(2, Storage.OK));
            return health.problems().stream()
                    .filter(problem -> problem.kind() == Kind.MEMBER)
                    .map(problem -> problem.message())
                    .toList();
        };
        Awaitility.await("its first report")
                .until(() ->
                        problems.get().isEmpty() && !health.figures().nodes().isEmpty());

        members.set(Set.of());
        Awaitility.await("the end of its run")
                .until(() -> health.figures().nodes().isEmpty());
        members.set(Set.of(2L));
        Awaitility.await("the problem")
                .untilAsserted(() -> assertEquals(
                        List.of("node db2 has joined again, but has not finished its start"), problems.get()));

        starting.set(false);
        Awaitility.await("its end").untilAsserted(() -> assertEquals(List.of(), problems.get()));
    }
}
