package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.cluster.GroupWork;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.TpcbClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** What a platform gains from a second group of Safekeepers, and what very many databases cost it. */
@Command(
        name = "scale",
        footer = "spg99 bench scale --rows wal,move",
        description =
                "Two groups of Safekeepers beside one, a move between them, and 100,000 sleeping databases beside 100.")
public final class ScaleBench extends Benchmark {

    /** {@link BulkCopies} numbers its databases with seven digits. */
    private static final int MOST_DATABASES = 1_000_000;

    private enum Row {
        WAL,
        MOVE,
        SLEEPING,
        BYTES,
        CUSTOMERS
    }

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: wal, move, sleeping, bytes, customers (default: all).")
    private Set<Row> rows = EnumSet.allOf(Row.class);

    @Option(
            names = "--rounds",
            description = "Interleaved rounds of wal, move and customers (default: ${DEFAULT-VALUE}).")
    private int rounds = 4;

    @Option(
            names = "--seconds",
            description = "Length of each load of wal, and of the load before each move (default: ${DEFAULT-VALUE}).")
    private int seconds = 4;

    @Option(
            names = "--rate",
            description = "MB of WAL a second that each Safekeeper of wal can take (default: ${DEFAULT-VALUE}).")
    private int rate = 2;

    @Option(names = "--size", description = "Size of the database of move, such as 5GB (default: ${DEFAULT-VALUE}).")
    private String size = "150MB";

    @Option(names = "--clients", description = "Clients of move (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(
            names = "--think-time",
            description = "Milliseconds that a client of move waits after each commit (default: ${DEFAULT-VALUE}).")
    private int thinkMillis = 0;

    @Option(
            names = "--databases",
            description = "Databases of the large platform of sleeping and customers (default: ${DEFAULT-VALUE}).")
    private int databases = 100000;

    @Option(
            names = "--few",
            description = "Databases that the API creates on each platform of sleeping. The others are copies"
                    + " (default: ${DEFAULT-VALUE}).")
    private int few = 100;

    @Option(names = "--wakes", description = "Measured wakes on each platform of sleeping (default: ${DEFAULT-VALUE}).")
    private int wakes = 20;

    @Option(
            names = "--lists",
            description =
                    "Measured lists of each kind in sleeping and customers, after as many to warm up (default: ${DEFAULT-VALUE}).")
    private int lists = 50;

    /** With the default, the pages that are only partly filled add less than a percent. */
    @Option(
            names = "--copies",
            description = "Copies of a database whose rows are measured in bytes (default: ${DEFAULT-VALUE}).")
    private int copies = 2000;

    @Option(names = "--changed", description = "Databases of customers that change (default: ${DEFAULT-VALUE}).")
    private int changed = 20;

    @Option(
            names = "--hours",
            description =
                    "Hours of last month in which each database of customers has usage (default: ${DEFAULT-VALUE}).")
    private int hours = 2;

    @Override
    public void checkOptions() {
        refuseIf(
                rows.contains(Row.CUSTOMERS) && !CustomerWork.isPossible(databases, changed, hours),
                "For customers, --changed must be from 1 to 98, --databases at least 10 above it, and --hours from 1 to 672.");
        refuseIf(
                rounds < 1 || seconds < 1 || rate < 1 || clients < 1 || wakes < 1 || lists < 1 || copies < 1,
                "--rounds, --seconds, --rate, --clients, --wakes, --lists and --copies must be at least 1.");
        refuseIf(
                (rows.contains(Row.SLEEPING) && (few <= SleepingWork.used(wakes) || databases <= few))
                        || databases > MOST_DATABASES,
                "With %d wakes, --few must be above %d. --databases must be above --few, and at most %d."
                        .formatted(wakes, SleepingWork.used(wakes), MOST_DATABASES));
        PgBenchTables.megabytes(spec, size);
    }

    @Override
    public void measure(Path directory) throws Exception {
        GroupWork groups = new GroupWork(rounds, Duration.ofSeconds(seconds));
        if (rows.contains(Row.WAL)) {
            groups.wal(directory.resolve("wal"), rate);
        }
        if (rows.contains(Row.MOVE)) {
            groups.move(
                    directory.resolve("move"),
                    PgBenchTables.megabytes(spec, size),
                    new TpcbClients.Load(clients, Duration.ofMillis(thinkMillis)));
        }
        if (rows.contains(Row.SLEEPING)) {
            new SleepingWork(few, databases, wakes, lists).compare(directory);
        }
        if (rows.contains(Row.BYTES)) {
            SleepingBytes.print(directory.resolve("bytes"), copies);
        }
        if (rows.contains(Row.CUSTOMERS)) {
            new CustomerWork(databases, changed, hours, lists, rounds).compare(directory.resolve("customers"));
        }
    }
}
