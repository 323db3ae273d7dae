package io.spg99.benchmarks.history;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares wakes on two major versions, and the pause of an upgrade with that of a stock server. */
@Command(
        name = "upgrade",
        description = "Wakes on 17 and 18, and a major upgrade beside pg_upgrade --link. Needs added builds of both.")
public final class UpgradeBench extends Benchmark {

    private static final PostgresMajor OLD = PostgresMajor.BUNDLED;
    private static final PostgresMajor NEW = PostgresMajor.ALL.getLast();
    private static final String DATABASES = "/v2/tenants/demo/dbs";
    private static final String WRITE = "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 1";

    /** No change of collation affects this index. An upgrade that rebuilt it would pause longer for a larger table. */
    private static final String INDEX_WITHOUT_TEXT = """
            CREATE TYPE account_state AS ENUM ('open', 'closed');
            CREATE DOMAIN credit AS int;
            ALTER TABLE pgbench_accounts ADD state account_state DEFAULT 'open', ADD credit credit DEFAULT 0;
            CREATE INDEX ON pgbench_accounts (state, credit) WHERE aid % 10 = 0""";

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "SIZE",
            defaultValue = "10MB,5GB",
            description = "Sizes of the database (default: ${DEFAULT-VALUE}).")
    private List<String> sizes;

    @Option(names = "--rounds", description = "Interleaved upgrades of each size (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--wakes", description = "Interleaved wakes of each database (default: ${DEFAULT-VALUE}).")
    private int wakes = 20;

    /** The same tables in a sleeping database and in a stopped stock server. Each round upgrades copies of both. */
    private record Source(
            String size, String database, LocalPostgres stock, Measurements ofStock, Measurements ofPlatform) {}

    @Override
    public void checkOptions() {
        refuseIf(rounds < 1 || wakes < 1, "--rounds and --wakes must be at least 1.");
        sizes.forEach(size -> PgBenchTables.megabytes(spec, size));
    }

    @Override
    public void measure(Path directory) throws Exception {
        Path programs = directory.resolve("programs");
        PostgresBinaries bundled = PostgresBinaries.unpack(programs);
        try (PostgresBuilds builds = new PostgresBuilds(
                bundled, () -> bundled, BuildDirectories.ofThisProcess(), programs, OsUser.forPostgres())) {
            measure(directory, added(builds, OLD), added(builds, NEW));
        }
    }

    private static PostgresBinaries added(PostgresBuilds builds, PostgresMajor major) throws IOException {
        return builds.named(builds.preferred(major, name -> true)
                .orElseThrow(() -> new IOException("PostgreSQL %s is missing: '%s' installs it"
                        .formatted(major, MissingBuildException.command(major.toString())))));
    }

    private void measure(Path directory, PostgresBinaries from, PostgresBinaries to) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            List<Source> sources = new ArrayList<>();
            for (String size : sizes) {
                String name = "source" + sources.size();
                try (LocalPostgres stock = LocalPostgres.create(FileTree.makeOpen(directory.resolve(name)), from)) {
                    stock.start();
                    fill(stock.connect(), stock.login(), size);
                    sources.add(new Source(size, name, stock, new Measurements(), new Measurements()));
                }
                create(dev, name, OLD, size);
            }
            for (int round = 0; round < rounds; round++) {
                for (Source source : sources) {
                    source.ofStock().add(upgradeStock(source.stock(), to, directory.resolve("round")));
                    source.ofPlatform().add(upgrade(dev, source.database(), source.database() + "_" + round));
                }
            }
            print(sources);
            create(dev, "created", NEW, sizes.getFirst());
            compareWakes(dev, List.of("source0", "created", "source0_0"));
        }
    }

    private void create(DevProcess dev, String name, PostgresMajor major, String size) throws Exception {
        post(dev, "", "{\"name\": \"%s\", \"postgres_version\": %s}".formatted(name, major));
        Map<String, String> login = new HashMap<>(BenchLogins.gateway(dev));
        login.put("PGDATABASE", name);
        fill(dev.connect(name), login, size);
        CommonSteps.sleep(dev, name, MeasuredDatabase.LIMIT);
    }

    private void fill(Connection connection, Map<String, String> login, String size) throws Exception {
        try (connection;
                Statement statement = connection.createStatement()) {
            PgBenchTables.fill(
                    new PgBench("load", login),
                    connection,
                    PgBenchTables.accounts(PgBenchTables.megabytes(spec, size)));
            connection.setAutoCommit(true);
            statement.execute(INDEX_WITHOUT_TEXT);
        }
    }

    /** The new data directory is ready before the pause, as an operator would have it. */
    private static Duration upgradeStock(LocalPostgres source, PostgresBinaries to, Path directory) throws Exception {
        try (LocalPostgres upgraded = LocalPostgres.create(FileTree.makeOpen(directory), to);
                LocalPostgres old = source.copies(directory.resolve("old"), 1).getFirst()) {
            // Otherwise pg_upgrade would wait until the copy is on disk.
            Programs.run(
                    List.of("/bin/sync", "--file-system", directory.toString()), Map.of(), "", MeasuredDatabase.LIMIT);
            old.start();
            CommonSteps.executeAndClose(old.connect(), WRITE);
            long began = System.nanoTime();
            old.stop();
            upgraded.upgradeFrom(old);
            upgraded.start();
            CommonSteps.executeAndClose(upgraded.connect(), WRITE);
            return Duration.ofNanos(System.nanoTime() - began);
        } finally {
            FileTree.delete(directory);
        }
    }

    /** Returns the longest time between two commits of a client that writes until it is on the new version. */
    private static Duration upgrade(DevProcess dev, String source, String name) throws Exception {
        post(dev, "", "{\"name\": \"%s\", \"from\": {\"database\": \"%s\"}}".formatted(name, source));
        CommonSteps.executeAndClose(dev.connect(name), WRITE);
        CompletableFuture<?> request = CompletableFuture.runAsync(
                () -> post(dev, "/" + name + "/upgrade", "{\"postgres_version\": " + NEW + "}"));
        Measurements gaps = new Measurements();
        AtomicBoolean upgraded = new AtomicBoolean();
        long deadline = System.nanoTime() + MeasuredDatabase.LIMIT.toNanos();
        while (!upgraded.get() && !request.isCompletedExceptionally() && System.nanoTime() < deadline) {
            gaps.add(CommonSteps.untilCommitted(System.nanoTime(), MeasuredDatabase.LIMIT, () -> {
                try (Connection client = dev.connect(name)) {
                    upgraded.set(AgentStatements.column(client, WRITE + " RETURNING current_setting('server_version')")
                            .getFirst()
                            .startsWith(NEW + "."));
                }
            }));
        }
        request.get();
        if (!upgraded.get()) {
            throw new IllegalStateException(
                    "the upgrade has failed: " + dev.api().database("demo", name));
        }
        CommonSteps.sleep(dev, name, MeasuredDatabase.LIMIT);
        return Duration.ofMillis(Math.round(gaps.percentileMillis(100)));
    }

    private static void print(List<Source> sources) {
        System.out.println("pause of an upgrade, median");
        for (Source source : sources) {
            double stock = source.ofStock().medianMillis();
            double platform = source.ofPlatform().medianMillis();
            System.out.printf(
                    "  %-6s stock %6.0f ms, SPG99 %6.0f ms, ratio %5.2f, to the first size %5.2f%n",
                    source.size(),
                    stock,
                    platform,
                    platform / stock,
                    platform / sources.getFirst().ofPlatform().medianMillis());
        }
    }

    private void compareWakes(DevProcess dev, List<String> databases) throws Exception {
        List<String> labels = List.of("created on " + OLD, "created on " + NEW, "upgraded to " + NEW);
        List<Measurements> samples =
                databases.stream().map(name -> new Measurements()).toList();
        for (int wake = 0; wake < wakes * databases.size(); wake++) {
            String database = databases.get(wake % databases.size());
            // The node replaces its spare server a second after each wake.
            TimeUnit.MILLISECONDS.sleep(1300);
            long began = System.nanoTime();
            try (Connection client = dev.connect(database)) {
                PgBenchTables.readAccount(client, 1);
                samples.get(wake % databases.size()).add(Duration.ofNanos(System.nanoTime() - began));
            }
            CommonSteps.sleep(dev, database, MeasuredDatabase.LIMIT);
        }
        System.out.println("wake to a row, median");
        for (int i = 0; i < labels.size(); i++) {
            double median = samples.get(i).medianMillis();
            System.out.printf(
                    "  %-15s %6.1f ms, ratio %5.2f%n",
                    labels.get(i), median, median / samples.getFirst().medianMillis());
        }
    }

    private static void post(DevProcess dev, String path, String json) {
        ApiClient.Answer answer = dev.api().post(DATABASES + path, json);
        if (answer.status() >= 300) {
            throw new IllegalStateException("the platform has refused a request: " + answer);
        }
    }
}
