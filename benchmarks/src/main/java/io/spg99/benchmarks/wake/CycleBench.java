package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.client.WakeKind;
import io.spg99.storage.agent.AgentStatements;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options and the data of the benchmark of a wake, a statement and a sleep. {@link CycleWork} has its rows. */
@Command(
        name = "cycle",
        footer = "spg99 bench cycle --data empty --rows connection",
        description = "CPU time of a wake, a statement and a sleep, beside a stock server's start, statement and stop.")
public final class CycleBench extends Benchmark {

    private enum Data {
        EMPTY,
        LARGE
    }

    private enum Row {
        CONNECTION,
        HTTP,
        EACH,
        JOB,
        TEMPLATE,
        WOKEN
    }

    private static final int ACCOUNTS_OF_EMPTY = 1000;

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "connection,http,each,job,template,woken",
            description = "What to measure (default: ${DEFAULT-VALUE}). The last needs the large database.")
    private List<Row> rows = List.of();

    @Option(
            names = "--data",
            split = ",",
            defaultValue = "empty,large",
            description = "The databases to measure (default: ${DEFAULT-VALUE}). An empty one has 1,000 rows.")
    private List<Data> data = List.of();

    @Option(
            names = "--statements",
            split = ",",
            defaultValue = "read,write",
            description = "The statements of the first two rows (default: ${DEFAULT-VALUE}).")
    private List<CycleWork.Statement> statements = List.of();

    @Option(names = "--size", description = "Size of the large database (default: ${DEFAULT-VALUE}).")
    private String size = "2GB";

    @Option(names = "--tables", description = "Its further tables, each with an index (default: ${DEFAULT-VALUE}).")
    private int tables = 2000;

    @Option(names = "--databases", description = "Databases that take turns (default: ${DEFAULT-VALUE}).")
    private int databases = 12;

    @Option(
            names = "--rounds",
            description = "Cycles of each database in the first three rows (default: ${DEFAULT-VALUE})."
                    + " With fewer, the snapshots that are put off do not count.")
    private int rounds = 33;

    @Option(names = "--warm-up", description = "Earlier rounds that do not count (default: ${DEFAULT-VALUE}).")
    private int warmUp = 2;

    @Option(names = "--copies", description = "Copies of the template on each side (default: ${DEFAULT-VALUE}).")
    private int copies = 5;

    @Option(names = "--clients", description = "Clients of the random reads (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 10;

    @Override
    public void checkOptions() {
        PgBenchTables.megabytes(spec, size);
        refuseIf(
                databases < 1 || rounds < 1 || copies < 1 || clients < 1,
                "--databases, --rounds, --copies and --clients must be at least 1");
        refuseIf(tables < 0 || warmUp < 0 || seconds < 0, "--tables, --warm-up and --seconds must not be negative");
    }

    @Override
    public void measure(Path directory) throws Exception {
        int scale = Math.ceilDiv(PgBenchTables.megabytes(spec, size), PgBenchTables.MEGABYTES_PER_SCALE);
        Set<Row> wanted = EnumSet.copyOf(rows);
        try (LocalPostgres stock = LocalPostgres.create(directory.resolve("stock"));
                DevProcess dev = DevProcess.start(directory.resolve("dev"), "--idle-timeout", "never")) {
            PlatformDatabase source = new PlatformDatabase(dev, dev.get("database"), 0);
            source.change("{\"autoscale\": false}");
            stock.set("shared_buffers", HeavyWork.sharedBuffers(source));
            if (data.contains(Data.EMPTY)) {
                fill(stock, source, ACCOUNTS_OF_EMPTY, 0);
                measure("empty", dev, stock, wanted);
            }
            if (data.contains(Data.LARGE)) {
                fill(stock, source, scale * PgBenchTables.ROWS_PER_SCALE, tables);
                measure("large", dev, stock, wanted);
                if (wanted.contains(Row.WOKEN)) {
                    measureWoken(new BigWork(dev, stock, scale, true, false), directory);
                }
            }
        }
    }

    /** Fills both sides at the same time, and stops them. */
    private static void fill(LocalPostgres stock, PlatformDatabase source, int accounts, int tables) throws Exception {
        System.out.printf("filling both sides with %,d rows and %,d further tables%n", accounts, tables);
        stock.start();
        Map<PgBench, Connection> sides =
                Map.of(new PgBench("stock", stock.login()), stock.connect(), source.pgbench(), source.connect());
        CommonSteps.forEach(sides.entrySet(), sides.size(), side -> {
            try (Connection connection = side.getValue()) {
                for (int table = 0; table < tables; table++) {
                    AgentStatements.execute(connection, "CREATE TABLE other_%d (id int PRIMARY KEY)".formatted(table));
                }
                PgBenchTables.fill(side.getKey(), connection, accounts);
            }
        });
        stock.stop();
        source.rest();
    }

    private void measure(String name, DevProcess dev, LocalPostgres stock, Set<Row> wanted) throws Exception {
        if (wanted.equals(Set.of(Row.WOKEN))) {
            return;
        }
        CycleWork work = CycleWork.start(name, dev, stock, databases, warmUp);
        for (CycleWork.Statement statement : statements) {
            if (wanted.contains(Row.CONNECTION)) {
                work.connections(statement, rounds);
            }
            if (wanted.contains(Row.HTTP)) {
                work.requests(statement, rounds);
            }
        }
        if (wanted.contains(Row.EACH)) {
            work.commands(rounds);
        }
        if (wanted.contains(Row.TEMPLATE)) {
            work.copies(copies);
        }
        if (wanted.contains(Row.JOB)) {
            work.jobs();
        }
    }

    private void measureWoken(BigWork work, Path directory) throws Exception {
        work.start("L2", directory.resolve("pki"));
        // In this order, the first scan also fills the cache for the warm wakes.
        work.scanAfterWake(WakeKind.COLD);
        work.scanAfterWake(WakeKind.WARM);
        work.selectAfterWake(WakeKind.WARM, clients, Duration.ofSeconds(seconds));
        work.selectAfterWake(WakeKind.COLD, clients, Duration.ofSeconds(seconds));
    }
}
