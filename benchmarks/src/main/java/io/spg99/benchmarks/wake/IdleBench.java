package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.BaselineBuild;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.ProcessMemory;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.LocalFleet;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.PostgresProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what costs something while nobody uses it: awake databases, beside as many idle stock servers with the same
 * settings, and the nodes of a cluster, beside those of another build. It also counts requests to the bucket.
 */
@Command(
        name = "idle",
        footer = {"spg99 bench idle --databases 20", "spg99 bench idle --rows nodes,requests --baseline ../older/lib"},
        description = "Processor time of idle databases and idle nodes, and their requests to the bucket.")
public final class IdleBench extends Benchmark {

    /** Reads the settings that decide how much memory and how many processes a server takes. */
    private static final String SAME_SETTINGS = """
            SELECT name, current_setting(name) FROM pg_settings WHERE name IN (
                'shared_buffers', 'max_connections', 'max_worker_processes', 'max_parallel_workers', 'max_wal_senders',
                'max_replication_slots', 'max_locks_per_transaction', 'wal_buffers', 'autovacuum_max_workers',
                'autovacuum_naptime', 'checkpoint_timeout', 'huge_pages', 'max_prepared_transactions',
                'max_logical_replication_workers', 'min_dynamic_shared_memory', 'pg_stat_statements.max')
            """;

    private enum Row {
        DATABASES,
        NODES,
        REQUESTS
    }

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: databases, nodes, requests (default: databases). The last two need MinIO.")
    private Set<Row> rows = EnumSet.of(Row.DATABASES);

    @Option(
            names = "--baseline",
            paramLabel = "DIR",
            description = "A directory with all jars of another build, whose nodes idle beside those of this one.")
    private Optional<Path> baseline = Optional.empty();

    @Option(
            names = "--rate",
            description = "Transactions a second of the busy database in requests (default: ${DEFAULT-VALUE}).")
    private int rate = 100;

    @Option(names = "--databases", description = "Databases (default: ${DEFAULT-VALUE}).")
    private int databases = 100;

    @Option(
            names = "--settle",
            description = "Seconds from the last start until the measurement begins (default: ${DEFAULT-VALUE}).")
    private int settleSeconds = 30;

    @Option(names = "--seconds", description = "Seconds for which each row is measured (default: ${DEFAULT-VALUE}).")
    private int seconds = 120;

    @Override
    public void checkOptions() {
        refuseIf(
                seconds < 1 || rate < 1 || settleSeconds < 0,
                "--seconds and --rate must be at least 1, and --settle at least 0.");
        refuseIf(
                baseline.isPresent() && !(rows.contains(Row.NODES) && BaselineBuild.hasJars(baseline.get())),
                "--baseline needs --rows nodes, and a directory with jars.");
    }

    @Override
    public void measure(Path directory) throws Exception {
        if (rows.contains(Row.DATABASES)) {
            measureDatabases(directory);
        }
        if (rows.contains(Row.NODES) || rows.contains(Row.REQUESTS)) {
            measureCluster(directory);
        }
    }

    private void measureCluster(Path directory) throws Exception {
        Optional<String> other =
                baseline.isPresent() ? Optional.of(BaselineBuild.classPath(baseline.get())) : Optional.empty();
        try (FarBucket bucket = FarBucket.start(directory.resolve("s3"));
                LoopbackCluster cluster = LoopbackCluster.start(
                        directory.resolve("cluster"), bucket.settings(IdleNodes.PREFIX), Optional.empty())) {
            if (rows.contains(Row.NODES)) {
                new IdleNodes(bucket, settleSeconds, seconds).measure(cluster, other, directory.resolve("baseline"));
            }
            if (rows.contains(Row.REQUESTS)) {
                new AwakeRequests(bucket, cluster).measure(rate, settleSeconds, seconds);
            }
        }
    }

    private void measureDatabases(Path directory) throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"), "--idle-timeout", "1h")) {
            DatabaseFleet fleet = DatabaseFleet.make(dev, databases);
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

    private static Map<String, String> settings(DatabaseFleet fleet) throws SQLException {
        Map<String, String> settings = new TreeMap<>();
        try (Connection connection = fleet.connect(fleet.members().getFirst())) {
            settings.putAll(Queries.map(connection, SAME_SETTINGS, row -> row.getString(2)));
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
        System.out.printf("%-38s %10s %10.2f%n", "ratio", Ratio.text(platform + servers, stock), ours / stocks);
    }
}
