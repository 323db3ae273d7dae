package io.spg99.benchmarks.wake;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.history.ImportCommands;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.PeakMemory;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.DatabaseFleet.Member;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.usage.UsageMonths;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Metrics;
import io.spg99.operations.recovery.RecoveryRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;

/**
 * The row {@code customers} of {@link ScaleBench}: one tenant with very many sleeping databases, of which a tenth have a
 * label. Most are {@link BulkCopies} without timelines, so they cannot wake. Each command's result is checked.
 *
 * @param changed the real databases that are written to; a second platform has only those
 * @param hours the rows of usage that each database has in the last month
 */
record CustomerWork(int databases, int changed, int hours, int lists, int rounds) {

    private static final String LABEL = "plan=pro";

    /** The shortest month has this many hours. */
    private static final int MOST_HOURS = 28 * 24;

    /** The rows are in the order of their hours, as a platform writes them. */
    private static final String USAGE = """
            INSERT INTO catalog.usage (database_id, hour, cu_seconds, sent_bytes, stored_bytes, history_bytes)
            SELECT id, ?::timestamptz + n * ? * interval '1 hour', 300 * random(), 1e6 * random(), 1e7 + 1e6 * n, 1e6
            FROM generate_series(0, ? - 1) n, catalog.metered WHERE tenant = ? ORDER BY n, id""";

    /** The changed databases and the two originals of the copies must fit into the fleet's first tenant. */
    static boolean isPossible(int databases, int changed, int hours) {
        return changed >= 1
                && changed + 2 <= DatabaseFleet.OF_EACH
                && databases >= changed + 10
                && hours >= 1
                && hours <= MOST_HOURS;
    }

    private record Platform(DevProcess dev, DatabaseFleet fleet, Path output) {

        String tenant() {
            return fleet.members().getFirst().tenant();
        }

        String list() {
            return "/v2/tenants/" + tenant() + "/dbs";
        }

        long wakes() {
            return (long) new Metrics(dev.api().text("/metrics")).sum("spg99_wakes_total");
        }

        /** Runs a command of the client, whose result is then in {@link #output}. */
        Cost run(String... words) throws Exception {
            Path errors = output.resolveSibling("errors");
            long begin = System.nanoTime();
            Process command = ImportCommands.client(dev, words)
                    .redirectErrorStream(false)
                    .redirectOutput(output.toFile())
                    .redirectError(errors.toFile())
                    .start();
            try (PeakMemory memory = PeakMemory.ofProcess(command.toHandle())) {
                if (command.waitFor() != 0) {
                    throw new IOException(
                            "a command failed: words=" + List.of(words) + " errors=" + Files.readString(errors));
                }
                return new Cost(Duration.ofNanos(System.nanoTime() - begin), memory.megabytes());
            } finally {
                command.destroy();
            }
        }

        void requireCsvRows(long expected) throws IOException {
            try (Stream<String> lines = Files.lines(output)) {
                require("rows of CSV", expected, lines.count() - 1);
            }
        }
    }

    private record Cost(Duration time, double megabytes) {
        @Override
        public String toString() {
            return "%.1f s, the command's memory %.0f MB".formatted(time.toMillis() / 1e3, megabytes);
        }
    }

    private static void require(String what, long expected, long found) {
        if (expected != found) {
            throw new IllegalStateException("wrong number of " + what + ": expected=" + expected + " found=" + found);
        }
    }

    private int labelled() {
        return databases / 10;
    }

    private static Instant first(YearMonth month) {
        return month.atDay(1).atStartOfDay(ZoneOffset.UTC).toInstant();
    }

    void compare(Path directory) throws Exception {
        YearMonth month = YearMonth.now(ZoneOffset.UTC).minusMonths(1);
        Path output = Files.createDirectories(directory).resolve("output");
        try (DevProcess few = DevProcess.start(directory.resolve("few"));
                DevProcess many = DevProcess.start(directory.resolve("many"))) {
            Platform small = new Platform(few, DatabaseFleet.make(few, changed), output);
            Platform large = new Platform(many, DatabaseFleet.make(many, changed + 2), output);
            addCustomers(large, month);
            // The launcher may first have to prepare the client.
            small.run("usage");
            SleepingWork.awaitIdle("the copies", many);
            System.out.printf(
                    "%,d customers, of which %,d have the label, with %d hours of usage each%n",
                    databases, labelled(), hours);
            measureReports(large, month);
            measureNight(small, large);
            measureSetting(large);
        }
    }

    private void addCustomers(Platform platform, YearMonth month) throws Exception {
        ApiClient api = platform.dev().api();
        Member plain = platform.fleet().members().get(changed);
        Member pro = platform.fleet().members().get(changed + 1);
        api.call("PATCH", platform.list() + "/" + pro.name(), "{\"labels\": \"%s\"}".formatted(LABEL));
        api.awaitDatabase(
                pro.tenant(),
                pro.name(),
                Duration.ofMinutes(1),
                database -> !database.path("labels").isEmpty());
        try (Connection system = WriterAgent.ofSystem(platform.dev()).connect(RecoveryRecords.DATABASE_NAME)) {
            system.setAutoCommit(false);
            step("copied the databases", () -> {
                BulkCopies.beside(platform.dev(), pro, 0, labelled() - 1).writeRows(system);
                BulkCopies.beside(platform.dev(), plain, labelled(), databases - labelled() - changed - 1)
                        .writeCatalogRows(system);
                system.commit();
            });
            step("wrote and summed their usage", () -> {
                Queries.update(system, USAGE, first(month), MOST_HOURS / hours, hours, platform.tenant());
                Queries.update(system, "ANALYZE catalog.usage");
                // The platform would have made these sums hour by hour.
                Instant end = first(month.plusMonths(1));
                while (Queries.exists(system, "SELECT FROM catalog.unsummed WHERE hour < ? LIMIT 1", end)) {
                    UsageMonths.sum(system, Instant.now(), Integer.MAX_VALUE);
                }
                system.commit();
            });
            system.setAutoCommit(true);
            step("vacuumed", () -> Queries.update(system, "VACUUM (ANALYZE)"));
        }
    }

    private static void step(String what, CommonSteps.Action action) throws Exception {
        System.out.printf("%s in %d s%n", what, CommonSteps.timed(action).toSeconds());
    }

    private void measureReports(Platform platform, YearMonth month) throws Exception {
        ApiClient api = platform.dev().api();
        String from = first(month).toString();
        String to = first(month.plusMonths(1)).toString();
        String period = "?from=" + from + "&to=" + to;
        String list = platform.list() + "?limit=50&label=" + LABEL;
        String usage = "/v2/account/usage/databases" + period + "&limit=500";
        System.out.printf("  %-44s %9s %9s%n", "a page", "median ms", "p95 ms");
        page(api, "the list by label, first", list);
        page(api, "the list by label, last", list + "&offset=" + Math.max(0, labelled() - 50));
        page(api, "all tenants' list by label", "/v2/dbs?limit=50&sort=tenant&label=" + LABEL);
        page(api, "the usage of up to 500", usage);
        page(api, "the usage of up to 500 by label", usage + "&label=" + LABEL);

        Cost csv = platform.run("usage", "--from", from, "--to", to, "-o", "csv");
        platform.requireCsvRows(databases);
        System.out.println("the month's CSV: " + csv);

        long begin = System.nanoTime();
        JsonNode totals = api.get("/v2/account/usage" + period).body();
        require("databases in the totals", databases, totals.path("total").asLong());
        System.out.printf("the month's totals, as the Console reads them: %.1f s%n", (System.nanoTime() - begin) / 1e9);
    }

    private void page(ApiClient api, String what, String path) {
        Measurements times = new Measurements();
        for (int round = -lists; round < lists; round++) {
            Duration taken = CommonSteps.list(api, path);
            if (round >= 0) {
                times.add(taken);
            }
        }
        System.out.printf("  %-44s %9.1f %9.1f%n", what, times.medianMillis(), times.percentileMillis(95));
    }

    /** The query only reads, so each round selects the same databases. */
    private void measureNight(Platform small, Platform large) throws Exception {
        String since = Instant.now().toString();
        for (Platform platform : List.of(small, large)) {
            platform.fleet().fill(changed);
            platform.fleet().sleep(changed);
        }
        Measurements alone = new Measurements();
        Measurements amongAll = new Measurements();
        for (int round = 0; round < rounds; round++) {
            alone.add(night(small, since));
            amongAll.add(night(large, since));
        }
        System.out.printf(
                "each --changed-since with %d changed, median: alone %.1f s, among all %.1f s, ratio %.2f%n",
                changed,
                alone.medianMillis() / 1e3,
                amongAll.medianMillis() / 1e3,
                amongAll.medianMillis() / alone.medianMillis());
    }

    private Duration night(Platform platform, String since) throws Exception {
        Cost cost = platform.run(
                "each", platform.tenant() + "/*", "--changed-since", since, "--sql", DatabaseFleet.QUERY, "-o", "csv");
        platform.requireCsvRows(changed);
        platform.fleet().sleep(changed);
        return cost.time();
    }

    private void measureSetting(Platform platform) throws Exception {
        long wakes = platform.wakes();
        Cost cost = platform.run(
                "db", "set", platform.tenant() + "/*", "--where", LABEL, "--history-retention", "14d", "--yes");
        System.out.printf("a setting of those with the label: %s, %d wakes%n", cost, platform.wakes() - wakes);
        try (Connection system = WriterAgent.ofSystem(platform.dev()).connect(RecoveryRecords.DATABASE_NAME)) {
            String count = "SELECT count(*) FROM catalog.database WHERE view ->> 'history_retention' = '14d'";
            // The catalog can follow the journal a moment later.
            Instant limit = Instant.now().plusSeconds(30);
            while (Queries.one(system, count, Queries.NUMBER) < labelled()
                    && Instant.now().isBefore(limit)) {
                Thread.sleep(Duration.ofSeconds(1));
            }
            require("changed settings", labelled(), Queries.one(system, count, Queries.NUMBER));
        }
    }
}
