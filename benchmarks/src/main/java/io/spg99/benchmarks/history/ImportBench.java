package io.spg99.benchmarks.history;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.history.ImportCommands.Cost;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.PeakMemory;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code spg99 db import} beside pg_dump and pg_restore into a stock server, and the pause of a cutover. */
@Command(
        name = "import",
        description = "An import beside pg_dump and pg_restore, and a cutover under load. Needs pg_dump.")
public final class ImportBench extends Benchmark {

    private static final String DATABASE = "imported";
    private static final Duration LIMIT = Duration.ofMinutes(10);

    private enum Row {
        COPY,
        PLAIN,
        CUTOVER
    }

    @Option(names = "--size", description = "Size of the source, such as 5GB (default: ${DEFAULT-VALUE}).")
    private String size = "150MB";

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description =
                    "What to measure: copy (from a DSN), plain (from a plain dump), cutover (default: copy,cutover).")
    private Set<Row> rows = EnumSet.of(Row.COPY, Row.CUTOVER);

    @Option(names = "--rounds", description = "Interleaved rounds of each row (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(
            names = "--rate",
            description = "Transactions per second at the source of a cutover (default: ${DEFAULT-VALUE}).")
    private int rate = 200;

    @Option(
            names = "--seconds",
            description = "How long the load continues while the cutover waits (default: ${DEFAULT-VALUE}).")
    private int seconds = 5;

    /** What all rows work with. */
    private record Setup(Path directory, ImportCommands commands, ImportSource source, DevProcess dev) {

        /** Returns {@code spg99 db COMMAND} for the benchmark's database. */
        ProcessBuilder db(String command, String... options) {
            List<String> words = new ArrayList<>(List.of("db", command, dev.get("tenant") + "/" + DATABASE));
            words.addAll(List.of(options));
            ProcessBuilder builder = commands.spg99(dev, words.toArray(String[]::new));
            builder.environment().put("SOURCE", source.dsn());
            return builder;
        }

        ProcessBuilder atSource(String program, String... arguments) {
            ProcessBuilder builder = commands.program(program, arguments);
            builder.environment().putAll(source.login());
            return builder;
        }

        /** Also ends the Pageserver's work on it, which would otherwise slow down the next measurement. */
        void deleteDatabase() throws IOException, InterruptedException {
            ImportCommands.run(
                    db("delete", "--force", "--purge", "--yes", "--wait", "--timeout", LIMIT.toMinutes() + "m"));
        }
    }

    @Override
    public void checkOptions() {
        refuseIf(rounds < 1 || rate < 1 || seconds < 1, "--rounds, --rate and --seconds must be at least 1.");
        PgBenchTables.megabytes(spec, size);
    }

    @Override
    public void measure(Path directory) throws Exception {
        ImportCommands commands = new ImportCommands(directory);
        System.out.println("starting in " + directory);
        try (ImportSource source = new ImportSource(directory.resolve("source"));
                DevProcess dev = DevProcess.start(directory.resolve("platform"))) {
            System.out.println("filling a source of " + size);
            source.fill(PgBenchTables.megabytes(spec, size));
            // The launcher prepares the client at its first call.
            ImportCommands.run(commands.spg99(dev, "db", "list"));
            Setup setup = new Setup(directory, commands, source, dev);
            for (Row row : rows) {
                switch (row) {
                    case COPY -> copy(setup);
                    case PLAIN -> plain(setup);
                    case CUTOVER -> cutover(setup);
                }
            }
        }
    }

    private void copy(Setup setup) throws Exception {
        System.out.println("import from a DSN, beside pg_dump -Fd -j2 and pg_restore -j2 into a stock server");
        Measurements stockTimes = new Measurements();
        Measurements importTimes = new Measurements();
        try (LocalPostgres stock = LocalPostgres.create(setup.directory().resolve("stock"))) {
            stock.start();
            for (int round = 0; round < rounds; round++) {
                stockTimes.add(intoStock(setup, stock));
                importTimes.add(intoPlatform(setup, "env:SOURCE"));
            }
        }
        System.out.printf(
                Locale.ROOT,
                "  median: stock %.2f s, import %.2f s, ratio %.2f%n",
                stockTimes.medianMillis() / 1000,
                importTimes.medianMillis() / 1000,
                importTimes.medianMillis() / stockTimes.medianMillis());
    }

    private void plain(Setup setup) throws Exception {
        System.out.println("import from a plain dump");
        Path dump = setup.directory().resolve("dump.sql");
        ImportCommands.run(setup.atSource("pg_dump", "--file=" + dump));
        for (int round = 0; round < rounds; round++) {
            intoPlatform(setup, dump.toString());
        }
        FileTree.delete(dump);
    }

    private static Duration intoStock(Setup setup, LocalPostgres stock) throws Exception {
        Path dump = setup.directory().resolve("dump");
        String target = "postgres://local@127.0.0.1:%d/%s".formatted(stock.port(), DATABASE);
        try (Connection connection = stock.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE " + DATABASE);
            Cost dumped = ImportCommands.run(setup.atSource("pg_dump", "-Fd", "-j2", "--file=" + dump));
            Cost restored =
                    ImportCommands.run(setup.commands().program("pg_restore", "-j2", "-d", target, dump.toString()));
            Cost both = dumped.then(restored);
            System.out.printf(
                    Locale.ROOT,
                    "  stock  %7.2f s (pg_dump %.2f s)   peak RSS: programs %.0f MB%n",
                    seconds(both.time()),
                    seconds(dumped.time()),
                    both.megabytes());
            statement.execute("DROP DATABASE " + DATABASE);
            FileTree.delete(dump);
            return both.time();
        }
    }

    private static Duration intoPlatform(Setup setup, String from) throws Exception {
        setup.dev().forgetPeak();
        Cost cost;
        try (PeakMemory servers = PeakMemory.ofServers(setup.dev().process().toHandle())) {
            cost = ImportCommands.run(setup.db("import", "--from", from));
            System.out.printf(
                    Locale.ROOT,
                    "  import %7.2f s   peak RSS: command and programs %.0f MB, platform's JVM %.0f MB;"
                            + " peak PSS of its PostgreSQL servers %.0f MB%n",
                    seconds(cost.time()),
                    cost.megabytes(),
                    setup.dev().peakKilobytes() / 1024.0,
                    servers.megabytes());
        }
        setup.deleteDatabase();
        return cost.time();
    }

    private void cutover(Setup setup) throws Exception {
        System.out.printf(
                "cutover under pgbench at %d transactions per second: from the last write at the source%n", rate);
        Measurements pauses = new Measurements();
        for (int round = 0; round < rounds; round++) {
            ImportCommands.run(setup.db("import", "--from", "env:SOURCE", "--follow"));
            pauses.add(pause(setup));
            CommonSteps.executeAndClose(
                    setup.source().connect(),
                    "SET default_transaction_read_only = off",
                    "ALTER DATABASE postgres RESET default_transaction_read_only");
            setup.deleteDatabase();
        }
        System.out.printf(Locale.ROOT, "  median time without writes: %.2f s%n", pauses.medianMillis() / 1000);
    }

    /** Moves the application as a user does: starts the cutover, stops the load, and writes when the DSN appears. */
    private Duration pause(Setup setup) throws Exception {
        Process load = setup.atSource("pgbench", "-n", "-c4", "-P1", "-R" + rate, "-T" + LIMIT.toSeconds())
                .start();
        Process cutover = null;
        try {
            ProcessOutput.of(load).await("progress: ", LIMIT);
            cutover = setup.db("cutover", "--from", "env:SOURCE").start();
            ProcessOutput output = ProcessOutput.of(cutover);
            output.await("Waiting until the source is quiet", LIMIT);
            Thread.sleep(Duration.ofSeconds(seconds));
            if (!load.isAlive() || !cutover.isAlive()) {
                throw new IllegalStateException("pgbench or the cutover ended while the load was to continue");
            }
            Instant stopped = Instant.now();
            load.destroy();
            output.await("postgres://", LIMIT);
            Duration untilDsn = Duration.between(stopped, Instant.now());
            DevProcess dev = setup.dev();
            try (Connection target = dev.connect(DATABASE);
                    Statement statement = target.createStatement()) {
                statement.execute("UPDATE pgbench_branches SET bbalance = bbalance WHERE bid = 1");
                Duration untilWrite = Duration.between(stopped, Instant.now());
                long transactions;
                // A cutover waits for every client of the source, so this one connects afterwards.
                try (Connection source = setup.source().connect()) {
                    transactions = transactions(source);
                }
                if (transactions(target) != transactions) {
                    throw new IllegalStateException("the target lacks transactions of the source");
                }
                System.out.printf(
                        Locale.ROOT,
                        "  to the DSN %.2f s, to the first commit at the target %.2f s; both have %d transactions%n",
                        seconds(untilDsn),
                        seconds(untilWrite),
                        transactions);
                cutover.waitFor();
                return untilWrite;
            }
        } finally {
            Program.end(load, LIMIT);
            if (cutover != null) {
                Program.end(cutover, LIMIT);
            }
        }
    }

    private static long transactions(Connection connection) throws SQLException {
        return Queries.one(connection, "SELECT count(*) FROM pgbench_history", Queries.NUMBER);
    }

    private static double seconds(Duration time) {
        return time.toNanos() / 1e9;
    }
}
