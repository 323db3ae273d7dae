package io.spg99.bench;

import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.LocalPostgres;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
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
        description = "CREATE DATABASE ... TEMPLATE until the first row of the copy, beside a stock server.")
final class TemplateBench extends Benchmark {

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

    private interface Login {
        Connection to(String database) throws SQLException;
    }

    /** @param variables those of libpq */
    private record Server(String name, Login login, Map<String, String> variables) {

        void execute(String database, String sql) throws SQLException {
            CommonSteps.executeAndClose(login.to(database), sql);
        }
    }

    @Override
    void checkOptions() {
        refuseIf(rounds < 1, "--rounds must be at least 1.");
        sizes.forEach(size -> PgBenchTables.megabytes(spec, size));
    }

    @Override
    void measure(Path directory) throws Exception {
        try (LocalPostgres local = LocalPostgres.create(directory.resolve("stock"));
                DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            local.start();
            Server stock = new Server(
                    "stock",
                    database -> DriverManager.getConnection(
                            local.jdbcUrl().replace("/postgres?", "/" + database + "?"), "local", ""),
                    local.login());
            Server platform = new Server("SPG99", dev::connect, CommitBench.gateway(dev));
            for (String size : sizes) {
                int accounts = PgBenchTables.accounts(PgBenchTables.megabytes(spec, size));
                fill(stock, accounts);
                stock.execute("postgres", "CHECKPOINT");
                fill(platform, accounts);
                CommonSteps.sleep(dev, "source", Parent.LIMIT);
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
        Samples ofStock = new Samples();
        Samples ofPlatform = new Samples();
        for (int round = 0; unchanged && round < warmUp; round++) {
            copy(platform, accounts, true);
        }
        for (int round = 0; round < rounds; round++) {
            ofStock.add(copy(stock, accounts, unchanged));
            ofPlatform.add(copy(platform, accounts, unchanged));
        }
        System.out.printf(
                "  %-22s stock %6.0f ms, SPG99 %6.0f ms, ratio %5.2f%n",
                unchanged ? "unchanged template" : "just after a commit",
                ofStock.medianMillis(),
                ofPlatform.medianMillis(),
                ofPlatform.medianMillis() / ofStock.medianMillis());
    }

    private static Duration copy(Server server, int accounts, boolean unchanged) throws SQLException {
        if (!unchanged) {
            server.execute("source", "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 1");
        }
        try (Connection admin = server.login().to("postgres");
                Statement statement = admin.createStatement()) {
            long begin = System.nanoTime();
            statement.execute("CREATE DATABASE copy TEMPLATE source");
            Duration taken;
            try (Connection copy = server.login().to("copy")) {
                PgBenchTables.readAccount(copy, accounts);
                taken = Duration.ofNanos(System.nanoTime() - begin);
            }
            statement.execute("DROP DATABASE copy");
            return taken;
        }
    }
}
