package io.spg99.bench;

import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.PostgresProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** What awake databases cost that nobody uses, beside as many idle stock PostgreSQL servers with the same settings, at the same time. */
@Command(
        name = "idle",
        footer = "spg99 bench idle --databases 20",
        description = "Processor time and memory of awake databases that nobody uses, beside idle stock servers.",
        mixinStandardHelpOptions = true)
final class IdleBench extends Benchmark {

    /** Those that decide how much memory a server takes, and how many processes. */
    private static final String SAME_SETTINGS = """
            SELECT name, current_setting(name) FROM pg_settings WHERE name IN (
                'shared_buffers', 'max_connections', 'max_worker_processes', 'max_parallel_workers', 'max_wal_senders',
                'max_replication_slots', 'max_locks_per_transaction', 'wal_buffers', 'autovacuum_max_workers',
                'autovacuum_naptime', 'checkpoint_timeout', 'huge_pages', 'max_prepared_transactions',
                'max_logical_replication_workers', 'min_dynamic_shared_memory', 'pg_stat_statements.max')
            """;

    @Option(names = "--databases", defaultValue = "100", description = "Databases (default: ${DEFAULT-VALUE}).")
    private int databases;

    @Option(
            names = "--settle",
            defaultValue = "30",
            description = "Seconds from the last wake until the measurement begins (default: ${DEFAULT-VALUE}).")
    private int settleSeconds;

    @Option(
            names = "--seconds",
            defaultValue = "120",
            description = "For which all idle and are measured (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Override
    void measure(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"), "--idle-timeout", "1h")) {
            Fleet fleet = Fleet.make(dev, databases);
            double withoutThem = ProcessMemory.megabytes(servers(dev));
            fleet.fill(databases);
            try (LocalFleet stock = LocalFleet.make(
                    directory.resolve("stock"),
                    databases,
                    settings(fleet),
                    2 * Runtime.getRuntime().availableProcessors())) {
                stock.start();
                TimeUnit.SECONDS.sleep(settleSeconds);
                List<Double> cores = ProcessorTime.cores(
                        seconds,
                        List.of(
                                () -> ProcessorTime.of(
                                        () -> List.of(dev.process().pid())),
                                () -> ProcessorTime.of(() -> servers(dev)),
                                () -> ProcessorTime.of(stock.processes())));
                report(
                        cores,
                        ProcessMemory.megabytes(servers(dev)) - withoutThem,
                        ProcessMemory.megabytes(stock.processes().pids()));
            }
        }
    }

    /** PostgreSQL's processes: the databases', the system database's, and those that wait for the next wake. */
    private static List<Long> servers(DevProcess dev) {
        return PostgresProcesses.workingBelow(dev.data());
    }

    private static Map<String, String> settings(Fleet fleet) throws SQLException {
        Map<String, String> settings = new TreeMap<>();
        try (Connection connection = fleet.connect(fleet.members().getFirst());
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(SAME_SETTINGS)) {
            while (rows.next()) {
                settings.put(rows.getString(1), rows.getString(2));
            }
        }
        if (settings.containsKey("pg_stat_statements.max")) {
            settings.put("shared_preload_libraries", "pg_stat_statements");
        }
        return settings;
    }

    private void report(List<Double> cores, double ours, double stocks) throws IOException {
        double platform = cores.get(0);
        double servers = cores.get(1);
        double stock = cores.get(2);
        System.out.printf("%n%d idle for %d s%n", databases, seconds);
        System.out.printf("%-38s %10s %10s%n", "", "% of a core", "MB of each");
        System.out.printf("%-38s %10.1f%n", "the platform's process", platform * 100);
        System.out.printf("%-38s %10.1f %10.1f%n", "its databases' servers", servers * 100, ours / databases);
        System.out.printf("%-38s %10.1f %10.1f%n", "stock servers", stock * 100, stocks / databases);
        System.out.printf("%-38s %10.2f %10.2f%n", "ratio", (platform + servers) / stock, ours / stocks);
    }
}
