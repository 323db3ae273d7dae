package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Copies a database with the same statements on a platform and on a stock server. */
@Command(
        name = "template",
        description = "CREATE DATABASE ... TEMPLATE until the copy's first row and its drop, beside a stock server.")
public final class TemplateBench extends Benchmark {

    private static final String WRITE = "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 1";

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "SIZE",
            defaultValue = "10MB,1GB",
            description = "Sizes of the template (default: ${DEFAULT-VALUE}).")
    private List<String> sizes;

    @Option(names = "--rounds", description = "Interleaved rounds for each size (default: ${DEFAULT-VALUE}).")
    private int rounds = 5;

    @Option(
            names = "--warm-up",
            description = "Copies on the platform before the first round (default: ${DEFAULT-VALUE}).")
    private int warmUp = 3;

    public interface Login {
        Connection to(String database) throws SQLException;
    }

    /** @param variables those of libpq */
    private record Server(String name, Login login, Map<String, String> variables) {

        void execute(String database, String sql) throws SQLException {
            CommonSteps.executeAndClose(login.to(database), sql);
        }
    }

    /** Both times begin with the statement that creates the copy. */
    private record Times(Measurements firstRow, Measurements dropped) {

        Times() {
            this(new Measurements(), new Measurements());
        }
    }

    @Override
    public void checkOptions() {
        refuseIf(rounds < 1, "--rounds must be at least 1.");
        sizes.forEach(size -> PgBenchTables.megabytes(spec, size));
    }

    @Override
    public void measure(Path directory) throws Exception {
        try (LocalPostgres local = LocalPostgres.create(directory.resolve("stock"));
                DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            local.start();
            Server stock = new Server("stock", local::connect, local.login());
            Server platform = new Server("SPG99", dev::connect, BenchLogins.gateway(dev));
            for (String size : sizes) {
                int accounts = PgBenchTables.accounts(PgBenchTables.megabytes(spec, size));
                fill(stock, accounts);
                stock.execute("postgres", "CHECKPOINT");
                fill(platform, accounts);
                CommonSteps.sleep(dev, "source", MeasuredDatabase.LIMIT);
                System.out.println("statement to first row, template of " + size);
                compare(stock, platform, accounts, true);
                compare(stock, platform, accounts, false);
                stock.execute("postgres", "DROP DATABASE source");
                platform.execute("postgres", "DROP DATABASE source");
            }
        }
    }

    private static void fill(Server server, int accounts) throws Exception {
        server.execute("postgres", "CREATE DATABASE source");
        Map<String, String> variables = new HashMap<>(server.variables());
        variables.put("PGDATABASE", "source");
        try (Connection connection = server.login().to("source")) {
            PgBenchTables.fill(new PgBench(server.name(), variables), connection, accounts);
        }
    }

    /** @param unchanged whether all copies are of one state, as when a test tool copies its template for each test */
    private void compare(Server stock, Server platform, int accounts, boolean unchanged) throws SQLException {
        Times ofStock = new Times();
        Times ofPlatform = new Times();
        for (int round = 0; unchanged && round < warmUp; round++) {
            copy(platform, accounts, true, new Times());
        }
        for (int round = 0; round < rounds; round++) {
            copy(stock, accounts, unchanged, ofStock);
            copy(platform, accounts, unchanged, ofPlatform);
        }
        print(unchanged ? "unchanged template" : "just after a commit", ofStock.firstRow(), ofPlatform.firstRow());
        if (unchanged) {
            print("with a write and drop", ofStock.dropped(), ofPlatform.dropped());
        }
    }

    private static void print(String row, Measurements ofStock, Measurements ofPlatform) {
        System.out.printf(
                "  %-22s stock %6.0f ms, SPG99 %6.0f ms, ratio %5.2f%n",
                row,
                ofStock.medianMillis(),
                ofPlatform.medianMillis(),
                ofPlatform.medianMillis() / ofStock.medianMillis());
    }

    private static void copy(Server server, int accounts, boolean unchanged, Times times) throws SQLException {
        if (!unchanged) {
            server.execute("source", WRITE);
        }
        try (Connection admin = server.login().to("postgres");
                Statement statement = admin.createStatement()) {
            long begin = System.nanoTime();
            statement.execute("CREATE DATABASE copy TEMPLATE source");
            try (Connection copy = server.login().to("copy")) {
                PgBenchTables.readAccount(copy, accounts);
                times.firstRow().add(Duration.ofNanos(System.nanoTime() - begin));
                try (Statement write = copy.createStatement()) {
                    write.execute(WRITE);
                }
            }
            statement.execute("DROP DATABASE copy");
            times.dropped().add(Duration.ofNanos(System.nanoTime() - begin));
        }
    }
}
