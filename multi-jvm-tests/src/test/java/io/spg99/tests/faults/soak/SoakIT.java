package io.spg99.tests.faults.soak;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.lifecycle.actor.DatabaseActor;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A platform whose databases wake, write, branch, sleep and are purged does not grow. {@code -Plong} runs 200 databases
 * for an hour with the shipped settings, and compares samples. A few cycles show no trend, so the short form counts
 * what is left when all databases are purged.
 */
@Slow.Faults
@Ci
class SoakIT {

    private static final int DATABASES = Rounds.of(4, 200);
    private static final int PERIODS = 30;
    private static final int CYCLES_IN_PERIOD = 27;

    /** It limits the load to about half a core. A database lives for 15 minutes, and so does an unused cache entry. */
    private static final Duration CYCLE = Duration.ofSeconds(4);

    /** The time in which the last database falls asleep, gets its snapshot, and has its WAL files trimmed. */
    private static final Duration REST = Duration.ofSeconds(12);

    private static final int COUNTED_CYCLES = Integer.getInteger("spg99.soak.cycles", 6);

    /** The platform forgets a database sooner, and the journal's connections do not grow with the load. */
    private static final String[] FORGET_SOON = {
        "-Dspg99.safekeeper.close-after=1s",
        "-Dspg99.lifecycle.database.passivate-after=3s",
        "-Dspg99.gateway.pool.linger=1s",
        "-Dspg99.gateway.pool.remember-requests=1s",
        "-Dpekko-persistence-jdbc.shared-databases.slick.db.minConnections=8"
    };

    /** Other classes also grow with time, in bounded caches and windows. The search for IDs finds their leaks. */
    private static final Pattern COUNTED_CLASS = Pattern.compile("^io\\.spg99\\.(gateway|compute\\.generation)\\."
            + "|\\.ActorCell$|\\.FunctionRef$|ThreadPoolExecutor$|\\.VirtualThread$");

    private record Sample(long heapKb, long threads, long descriptors, long diskKb, long recordsKb) {}

    private final List<Sample> samples = new ArrayList<>();
    private Path directory;
    private DevProcess dev;
    private Resources resources;
    private Turnover turnover;

    @BeforeEach
    void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"), Rounds.all() ? new String[0] : FORGET_SOON);
        resources = new Resources(dev.process().pid(), dev.data());
        turnover = new Turnover(dev, DATABASES);
    }

    @AfterEach
    void stop() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    /** Each period is a test of its own, because one test that runs for an hour would count as hanging. */
    @TestFactory
    Stream<DynamicTest> givenDatabasesThatComeAndGo_thenThePlatformDoesNotGrow() {
        if (!Rounds.all()) {
            return Stream.of(dynamicTest("purged databases leave nothing", this::checkWhatIsLeft));
        }
        return Stream.concat(
                IntStream.rangeClosed(1, PERIODS).mapToObj(number -> dynamicTest("period " + number, this::runPeriod)),
                Stream.of(
                        dynamicTest("the second half does not grow", this::checkSecondHalf),
                        dynamicTest("purged databases leave no file", this::purgeAndAwaitFiles)));
    }

    private void runPeriod() throws IOException, SQLException {
        Instant begin = Instant.now();
        for (int cycle = 1; cycle <= CYCLES_IN_PERIOD; cycle++) {
            turnover.cycle();
            pauseUntil(begin.plus(CYCLE.multipliedBy(cycle)));
        }
        pauseUntil(Instant.now().plus(REST));
        sample();
    }

    private static void pauseUntil(Instant time) {
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .until(() -> Instant.now().isAfter(time));
    }

    private void sample() throws IOException {
        Resources.Disk disk = resources.disk();
        samples.add(new Sample(
                resources.heap().bytes() >> 10,
                resources.threads(),
                resources.descriptors(),
                kilobytes(disk.others()),
                kilobytes(disk.records())));
        System.out.println("soak: cycles=" + turnover.cycles() + " " + samples.getLast());
    }

    private static long kilobytes(Map<String, Long> files) {
        return files.values().stream().mapToLong(Long::longValue).sum() >> 10;
    }

    private void checkSecondHalf() {
        assertEquals(PERIODS, samples.size(), "a period has failed");
        assertAll(
                () -> assertLevel("heap in KB", Sample::heapKb, 1500),
                () -> assertLevel("threads", Sample::threads, 15),
                () -> assertLevel("descriptors", Sample::descriptors, 10),
                () -> assertLevel("disk in KB", Sample::diskKb, 20_000),
                () -> assertLevel(
                        "disk with the records in KB", sample -> sample.diskKb() + sample.recordsKb(), 20_000));
    }

    /** Compares the lowest of the first and of the last samples, because work in progress only adds to a sample. */
    private void assertLevel(String what, ToLongFunction<Sample> figure, long noise) {
        int compared = PERIODS / 6;
        long begin = samples.stream()
                .skip(PERIODS / 2)
                .limit(compared)
                .mapToLong(figure)
                .min()
                .orElseThrow();
        long end = samples.stream()
                .skip(PERIODS - compared)
                .mapToLong(figure)
                .min()
                .orElseThrow();
        assertTrue(end <= begin + noise, "%s grew from %d to %d".formatted(what, begin, end));
    }

    private void checkWhatIsLeft() throws IOException, SQLException {
        dev.api().stop("demo", dev.get("database"));
        // No cache has the timeline of this database, because nothing ever reads its snapshot.
        turnover.cycle();
        turnover.purgeAll();
        // The first cycles load classes, and create what the platform needs only once.
        runAndPurge(2);
        awaitOnlyTheSystemDatabase();
        Map<String, Long> before = counts();
        runAndPurge(COUNTED_CYCLES);
        eventually().untilAsserted(() -> {
            Map<String, Long> growth = counts();
            growth.replaceAll((what, count) -> count - before.getOrDefault(what, 0L));

            growth.values().removeIf(more -> more <= COUNTED_CYCLES * 2 / 3);
            assertEquals(Map.of(), growth, "growth in " + COUNTED_CYCLES + " cycles");
        });
        eventually().pollDelay(Duration.ZERO).untilAsserted(this::checkIdsInHeap);
    }

    private void runAndPurge(int cycles) throws SQLException {
        for (int cycle = 0; cycle < cycles; cycle++) {
            turnover.cycle();
        }
        purgeAndAwaitFiles();
    }

    private void purgeAndAwaitFiles() {
        turnover.purgeAll();
        List<String> ids = purgedIds();
        eventually()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertEquals(
                        List.of(),
                        resources.disk().others().keySet().stream()
                                .filter(file -> ids.stream().anyMatch(file::contains))
                                .toList(),
                        "files of purged databases"));
    }

    private void awaitOnlyTheSystemDatabase() {
        eventually().untilAsserted(() -> {
            Map<String, Long> instances = resources.heap().instances();

            assertEquals(1, instances.get(DatabaseActor.class.getName()), "only the system database has an actor");
            assertTrue(
                    instances.getOrDefault("io.spg99.safekeeper.SafekeeperTimeline", 0L) <= 3,
                    "only its timeline is open");
        });
    }

    private List<String> purgedIds() {
        return turnover.purged().stream()
                .flatMap(database -> Stream.of(database.id(), database.timeline()))
                .toList();
    }

    /** A leak keeps every ID of its kind, whereas a timer, a thread or a cache keeps only some. */
    private void checkIdsInHeap() throws IOException {
        List<String> kept = resources.inHeap(purgedIds());

        List<Turnover.Database> purged = turnover.purged();
        assertFalse(
                purged.stream().map(Turnover.Database::timeline).allMatch(kept::contains),
                "the heap has all purged timelines");
        assertFalse(
                purged.stream()
                        .filter(Turnover.Database::isBranch)
                        .map(Turnover.Database::id)
                        .allMatch(kept::contains),
                "the heap has all purged branches");
        assertFalse(
                purged.stream()
                        .filter(database -> !database.isBranch())
                        .map(Turnover.Database::id)
                        .allMatch(kept::contains),
                "the heap has all other purged databases");
    }

    /** Each look at the heap costs about a second of CPU time, so the looks are rare. */
    private static ConditionFactory eventually() {
        return Awaitility.await()
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ofSeconds(6))
                .pollInterval(Duration.ofSeconds(5));
    }

    private Map<String, Long> counts() throws IOException {
        Map<String, Long> counts = new TreeMap<>(resources.heap().instances());
        // Each of the 100 shards gets its actor with its first database.
        counts.merge(
                "org.apache.pekko.actor.ActorCell",
                -counts.getOrDefault("org.apache.pekko.cluster.sharding.Shard", 0L),
                Long::sum);
        counts.keySet().removeIf(COUNTED_CLASS.asPredicate().negate());

        counts.put("threads", resources.threadsOutsidePools());
        counts.put("descriptors", resources.descriptorsForTenants());
        counts.put("processes", dev.process().descendants().count());
        // The few data directories that are kept for reuse each count as one file.
        Set<String> files = resources.disk().others().keySet();
        List<String> reused = files.stream()
                .filter(file -> file.endsWith("/pg_wal"))
                .map(file -> Path.of(file).getParent() + "/")
                .toList();
        counts.put(
                "files",
                files.stream()
                        .filter(file -> reused.stream().noneMatch(file::startsWith))
                        .count());
        return counts;
    }
}
