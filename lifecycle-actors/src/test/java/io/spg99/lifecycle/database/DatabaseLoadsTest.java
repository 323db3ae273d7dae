package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.DatabaseFixtures.historyServices;
import static java.util.stream.Collectors.toMap;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.actor.FakeHistories;
import io.spg99.lifecycle.actor.World;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.postgres.wal.Lsn;
import io.spg99.testrules.MutableClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node knows what each of its awake databases uses, and its gauges name only the largest. */
class DatabaseLoadsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Instant NOW = Instant.parse("2026-12-01T10:00:00Z");
    private static final Optional<String> HELD = Optional.of("it has one CPU");

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final DatabaseLoads loads = new DatabaseLoads(Clock.fixed(NOW, ZoneOffset.UTC));
    private final DatabaseLoads.Reporter shop = loads.reporter("shop");

    @BeforeEach
    void bind() {
        loads.bindTo(meters);
    }

    /** @param walEnd zero if the server has written none */
    private static GenerationEvent.Load report(int generation, long cpuMillis, long walEnd, Optional<String> heldBack) {
        Optional<Lsn> end = Optional.of(walEnd).filter(at -> at > 0).map(Lsn::new);
        return new GenerationEvent.Load(
                generation,
                Duration.ofMillis(cpuMillis),
                7,
                0,
                0,
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                end,
                9,
                heldBack,
                Duration.ZERO,
                Optional.empty());
    }

    private Optional<CurrentLoad> after(int second, int generation, long cpuMillis, long walEnd) {
        shop.add(report(generation, cpuMillis, walEnd, Optional.empty()), "db1", NOW.plusSeconds(second));
        return shop.load(NOW.plusSeconds(second));
    }

    private static Optional<CurrentLoad> load(double cpus, long walRate) {
        return Optional.of(new CurrentLoad(cpus, walRate, 7, 9, Optional.empty()));
    }

    private Map<String, Double> series(String name) {
        return meters.find(name).gauges().stream()
                .collect(toMap(gauge -> String.valueOf(gauge.getId().getTag("database")), Gauge::value));
    }

    @Test
    void ratesAreThoseOfTheLastFiveSeconds() {
        assertEquals(Optional.empty(), after(0, 2, 0, 1000));
        assertEquals(load(2, 500), after(1, 2, 2000, 1500));
        for (int second = 2; second < 5; second++) {
            after(second, 2, 2000, 1500);
        }
        assertEquals(load(0.4, 100), after(5, 2, 2000, 1500));
        assertEquals(load(0, 0), after(6, 2, 2000, 1500));
        assertEquals(load(0.1, 0), after(16, 2, 3000, 1500), "an idle writer reports seldom");
        assertEquals(Optional.empty(), shop.load(NOW.plusSeconds(46)), "a silent one has no load");
    }

    @Test
    void whatWasCountedBeforeIsNoRate() {
        after(0, 2, 500, 0);
        assertEquals(load(0, 0), after(1, 2, 400, 1L << 40), "the first WAL, and a process that has just ended");
        after(2, 3, 60_000, 1L << 41);
        assertEquals(load(1, 10), after(3, 3, 61_000, (1L << 41) + 10), "the next generation");
        after(-100, 3, 62_000, 1L << 42);
        assertEquals(load(0.5, 0), after(-99, 3, 62_500, 1L << 42), "the clock was set back");
    }

    @Test
    void reportsThatArriveTogetherGiveNoRate() {
        after(0, 2, 0, 1);
        shop.add(report(2, 1000, 1000, Optional.empty()), "db1", NOW.plusMillis(1));
        assertEquals(Optional.empty(), shop.load(NOW));
    }

    @Test
    void onlyTheLargestHaveASeriesAndItEndsWithTheirLoad() {
        for (int number = 0; number < 100; number++) {
            DatabaseLoads.Reporter other = loads.reporter("d" + number);
            other.add(report(2, 0, 0, HELD), "db1", NOW.minusSeconds(1));
            other.add(report(2, number * 10L, 0, HELD), "db1", NOW);
        }
        after(-1, 2, 0, 1);
        after(0, 2, 2000, 101);
        loads.rank();
        assertEquals(
                Map.of("shop", 2.0, "d99", 0.99, "d98", 0.98, "d97", 0.97, "d96", 0.96),
                series("spg99.database.cpu.used"));
        assertEquals(Map.of("shop", 100.0), series("spg99.database.wal.bytes.per.second"));
        assertEquals(
                DatabaseLoads.MOST_NAMED, series("spg99.database.held.back").size());
        assertEquals(100, meters.get("spg99.held.back.databases").gauge().value());

        after(1, 2, 3000, 101);
        loads.rank();
        assertEquals(1.5, series("spg99.database.cpu.used").get("shop"));

        shop.clear();
        loads.rank();
        assertEquals(
                Set.of("d99", "d98", "d97", "d96", "d95"),
                series("spg99.database.cpu.used").keySet());
        assertEquals(Map.of(), series("spg99.database.wal.bytes.per.second"));
    }

    @Test
    void aReplicaThatIsHeldBackShowsWithoutAReportOfTheIdleWriter() {
        after(-1, 2, 0, 0);
        after(0, 2, 0, 0);

        shop.onReplicas(HELD);
        assertEquals(HELD, shop.load(NOW).orElseThrow().heldBack());
        assertEquals(HELD, after(1, 2, 0, 0).orElseThrow().heldBack());
        assertEquals(1, meters.get("spg99.held.back.databases").gauge().value());

        shop.onReplicas(Optional.empty());
        assertEquals(load(0, 0), shop.load(NOW));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDatabaseIsHeldBackWithoutAnErrorUntilItsWriterOrItsActorEnds(boolean sleeps) {
        MutableClock scrapeTime = new MutableClock();
        StorageLags lags = new StorageLags(scrapeTime, 0, new DatabaseProblems());
        MeterRegistry ofNode = new SimpleMeterRegistry();
        lags.bindTo(ofNode);
        Gauge heldBack = ofNode.get("spg99.held.back.databases").gauge();
        World world = new World(KIT, historyServices(new FakeHistories(), 0, lags));
        world.create();
        world.wake(2);
        world.report(report(2, 0, 1, HELD));
        world.clockAdvances(Duration.ofSeconds(1));
        world.report(report(2, 100, 51, HELD));
        DatabaseReply.Described described = world.describeFully(0, new Lsn(51));
        assertEquals(Optional.of(new CurrentLoad(0.1, 50, 7, 9, HELD)), described.load());
        assertEquals(Optional.empty(), described.view().lastError());
        assertEquals(1, heldBack.value());

        if (sleeps) {
            world.database.tell(new Database.Stop(world.replies.getRef()));
            world.accepted();
            world.ended(2, "stopped");
        } else {
            KIT.stop(world.database);
        }
        await().untilAsserted(() -> assertEquals(0, heldBack.value()));
    }
}
