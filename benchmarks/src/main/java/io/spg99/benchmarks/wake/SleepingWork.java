package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.cluster.GroupPlatform;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.operations.recovery.RecoveryRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * The row {@code sleeping} of {@link ScaleBench}: two platforms with the same real databases, of which one also has
 * very many {@link BulkCopies}.
 */
record SleepingWork(int few, int many, int wakes, int lists) {

    private static final String LIST_OF_ALL = "/v2/dbs?limit=50";
    /** What the Console asks before it shows its first page. Its files are the same for any number of databases. */
    private static final List<String> FIRST_PAGE =
            List.of("/v2/keys/current", "/v2/profiles", "/v2/dbs?search=&sort=tenant&limit=50&offset=0");

    private static final Duration AFTER_A_WAKE = Duration.ofMillis(200);

    /** The share of one processor below which a platform counts as idle. */
    private static final double IDLE = 0.15;

    private static final Duration IDLE_LIMIT = Duration.ofSeconds(45);

    /** Returns how many databases get a table: one for each wake, including those of the warm-up. */
    static int used(int wakes) {
        return wakes + wakes / 2;
    }

    private final class Platform implements AutoCloseable {

        private final Measurements wakeTimes = new Measurements();
        private final Measurements tenantLists = new Measurements();
        private final Measurements wholeLists = new Measurements();
        private final Measurements firstPages = new Measurements();
        private DevProcess dev;
        private ApiClient api;
        private DatabaseFleet fleet;

        Platform(Path data) throws Exception {
            dev = start(data);
            api = dev.api();
            try {
                fleet = DatabaseFleet.make(dev, few);
            } catch (Exception e) {
                dev.close();
                throw e;
            }
        }

        private static DevProcess start(Path data) {
            return DevProcess.start(data, "--idle-timeout", "1h");
        }

        void useAndSleep() throws Exception {
            fleet.fill(used(wakes));
            fleet.sleep(used(wakes));
        }

        /** Afterwards no actor and no open timeline is in memory, as for databases that have slept for long. */
        void restart() {
            dev.stop();
            dev = start(dev.data());
            api = dev.api();
            fleet = fleet.on(dev);
        }

        Duration wake(DatabaseFleet.Member member, String query) throws SQLException {
            long begin = System.nanoTime();
            try (Connection connection = fleet.connect(member);
                    Statement statement = connection.createStatement()) {
                statement.execute(query);
                return Duration.ofNanos(System.nanoTime() - begin);
            }
        }

        Duration firstPage() {
            long begin = System.nanoTime();
            for (String path : FIRST_PAGE) {
                ApiClient.Answer answer = api.get(path);
                if (answer.status() != 200) {
                    throw new IllegalStateException("a request of the Console has failed: " + answer);
                }
            }
            return Duration.ofNanos(System.nanoTime() - begin);
        }

        long listed() {
            return api.get(LIST_OF_ALL).body().path("total").asLong();
        }

        @Override
        public void close() {
            dev.close();
        }
    }

    void compare(Path directory) throws Exception {
        try (Platform small = new Platform(directory.resolve("few"));
                Platform large = new Platform(directory.resolve("many"))) {
            List<Platform> both = List.of(small, large);
            small.useAndSleep();
            large.useAndSleep();
            BulkCopies copies = addCopies(large);
            awaitIdle("the copies", large.dev);
            both.forEach(Platform::restart);
            awaitIdle("the restart", large.dev);
            measure(both);
            large.wake(copies.last(), "CREATE TABLE proof AS SELECT 1");
            System.out.printf(
                    "sleeping databases: the API has created %,d on each platform, and the wakes are of those.%n"
                            + "The other %,d are copies of one that has never woken. One of them has now woken and committed.%n",
                    few, many - few);
            System.out.printf(
                    "  %-36s %,9d %,9d %7s%n",
                    "databases, with the demo database", small.listed(), large.listed(), "ratio");
            print("wake, median ms", both, platform -> platform.wakeTimes);
            print("list of one tenant, median ms", both, platform -> platform.tenantLists);
            print("list of all tenants, median ms", both, platform -> platform.wholeLists);
            print("Console's first page, median ms", both, platform -> platform.firstPages);
        }
    }

    private BulkCopies addCopies(Platform platform) throws Exception {
        System.out.printf("copying one database %,d times%n", many - few);
        long begin = System.nanoTime();
        BulkCopies copies = BulkCopies.of(platform.dev, platform.fleet.members().getLast(), 0, many - few);
        Callable<BulkCopies> timelines = () -> {
            for (String safekeeper : GroupPlatform.MEMBERS) {
                copies.writeTimelines(safekeeper);
            }
            return copies;
        };
        try (ExecutorService beside = Executors.newSingleThreadExecutor();
                Connection system = WriterAgent.ofSystem(platform.dev).connect(RecoveryRecords.DATABASE_NAME);
                Statement statement = system.createStatement()) {
            Future<BulkCopies> written = beside.submit(timelines);
            system.setAutoCommit(false);
            copies.writeRows(system);
            system.setAutoCommit(true);
            // Autovacuum would have done this while the databases were created one by one.
            statement.execute("VACUUM (ANALYZE)");
            written.get();
        }
        System.out.printf("copied in %.0f s%n", (System.nanoTime() - begin) / 1e9);
        return copies;
    }

    /** The Pageserver replays the rows of the copies, and each Safekeeper reads all its control files after a start. */
    static void awaitIdle(String after, DevProcess dev) throws IOException, InterruptedException {
        Instant begin = Instant.now();
        ProcessorTime.Reading used = () -> ProcessorTime.of(ProcessorTime.all(dev));
        double cores;
        do {
            // A Safekeeper pauses for three seconds before it reads most of them.
            cores = ProcessorTime.cores(4, List.of(used)).getFirst();
        } while (cores > IDLE && Instant.now().isBefore(begin.plus(IDLE_LIMIT)));
        System.out.printf(
                "%d s after %s, the large platform uses %.0f %% of a processor%n",
                Duration.between(begin, Instant.now()).toSeconds(), after, cores * 100);
    }

    private void measure(List<Platform> both) throws SQLException, InterruptedException {
        for (int round = -lists; round < lists; round++) {
            for (Platform platform : both) {
                Duration tenant = CommonSteps.list(
                        platform.api,
                        "/v2/tenants/" + platform.fleet.members().getFirst().tenant() + "/dbs?limit=50");
                Duration all = CommonSteps.list(platform.api, LIST_OF_ALL);
                Duration firstPage = platform.firstPage();
                if (round >= 0) {
                    platform.tenantLists.add(tenant);
                    platform.wholeLists.add(all);
                    platform.firstPages.add(firstPage);
                }
            }
        }
        for (int number = 0; number < used(wakes); number++) {
            for (Platform platform : both) {
                Duration taken = platform.wake(platform.fleet.members().get(number), DatabaseFleet.QUERY);
                if (number >= used(wakes) - wakes) {
                    platform.wakeTimes.add(taken);
                }
                // Otherwise the next wake would share the processors with the start of a spare server.
                Thread.sleep(AFTER_A_WAKE);
            }
        }
    }

    private static void print(String what, List<Platform> both, Function<Platform, Measurements> times) {
        double small = times.apply(both.getFirst()).medianMillis();
        double large = times.apply(both.getLast()).medianMillis();
        System.out.printf("  %-36s %9.1f %9.1f %7.2f%n", what, small, large, large / small);
    }
}
