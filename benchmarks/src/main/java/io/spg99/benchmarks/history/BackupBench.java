package io.spg99.benchmarks.history;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Parallel;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.MeteredBucket;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.operations.recovery.BackupCopy;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.server.site.RecoverySite;
import io.spg99.snapshot.backup.CopyPass;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Runs the passes of {@code spg99 backup copy} in this JVM, between two {@link MeteredBucket}s. */
@Command(
        name = "backup",
        description = "The requests of a pass over unchanged databases, and a first pass beside a plain copy.",
        mixinStandardHelpOptions = true)
public final class BackupBench extends Benchmark {

    private static final List<String> ROWS = List.of("unchanged", "first");

    /** A pass transfers this many objects at once. */
    private static final int TRANSFERS = 16;

    /** With this period, a pass reads nothing again. */
    private static final Duration NEVER = Duration.ofDays(100_000_000);

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            defaultValue = "unchanged,first",
            description = "What to measure (default: ${DEFAULT-VALUE}).")
    private List<String> rows;

    @Option(
            names = "--databases",
            defaultValue = "1000",
            description = "Sleeping databases with a table each (default: ${DEFAULT-VALUE}).")
    private int databases;

    @Option(names = "--size", paramLabel = "SIZE", description = "Of a second table in each database (default: none).")
    private Optional<String> size = Optional.empty();

    @Option(
            names = "--delay",
            defaultValue = "25",
            description = "Milliseconds that each request of the row 'first' waits (default: ${DEFAULT-VALUE}).")
    private int delay;

    @Option(names = "--rounds", defaultValue = "1", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds;

    private record Target(MeteredBucket objects) implements BackupCopy.Target {

        @Override
        public String name() {
            return "the copy";
        }

        @Override
        public PlatformSite.Bucket read() {
            return new PlatformSite.Bucket(objects);
        }

        @Override
        public PlatformSite.Bucket write(List<String> usedBySource) {
            return read();
        }
    }

    /** @param inSource the number of requests, as is {@code inTarget} */
    private record Cost(Duration time, long inSource, long inTarget) {

        long requests() {
            return inSource + inTarget;
        }
    }

    @Override
    public void checkOptions() {
        if (databases < 1 || rounds < 1 || delay < 0 || !ROWS.containsAll(rows)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--databases and --rounds must be at least 1, --delay at least 0, and --rows from " + ROWS + ".");
        }
        size.ifPresent(text -> PgBenchTables.megabytes(spec, text));
    }

    @Override
    public void measure(Path directory) throws Exception {
        Path data = directory.resolve("data");
        Path copy = directory.resolve("copy");
        makePlatform(data);
        // This pass also warms the JVM up.
        Cost first = pass(data, copy, Duration.ZERO, NEVER);
        List<ListedObject> objects = LocalObjectStore.forReading(copy).describe("").stream()
                .filter(object -> !object.key().startsWith("backup/"))
                .toList();
        System.out.printf(
                "%,d databases have %,d objects of %,.0f MB in the copy%n",
                databases,
                objects.size(),
                objects.stream().mapToLong(ListedObject::bytes).sum() / 1e6);
        if (rows.contains("unchanged")) {
            countRequests(data, copy, first);
        }
        if (rows.contains("first")) {
            compareWithPlainCopy(data, copy, objects);
        }
    }

    private void makePlatform(Path data) throws Exception {
        BulkCopies copies;
        try (DevProcess dev = DevProcess.start(data)) {
            DatabaseFleet fleet = DatabaseFleet.make(dev, 1);
            DatabaseFleet.Member original = fleet.members().getFirst();
            fleet.fill(1);
            if (size.isPresent()) {
                try (Connection connection = fleet.connect(original);
                        Statement statement = connection.createStatement()) {
                    statement.execute(largeTable(PgBenchTables.megabytes(spec, size.get())));
                }
            }
            fleet.sleep(1);
            copies = BulkCopies.of(dev, original, 0, databases - 1);
            try (Connection system = WriterAgent.ofSystem(dev).connect(RecoveryRecords.DATABASE_NAME)) {
                system.setAutoCommit(false);
                copies.writeRows(system);
                system.commit();
            }
            dev.stop();
        }
        copies.writeObjects();
    }

    /** Its rows take a kilobyte each, and half of that when they are compressed. */
    private static String largeTable(int megabytes) {
        return """
                CREATE TABLE large AS
                SELECT g, (SELECT string_agg(md5(g || '.' || i), '') FROM generate_series(1, 30) i)
                FROM generate_series(1, %d) g""".formatted(megabytes * 1000);
    }

    private void countRequests(Path data, Path copy, Cost first) throws IOException {
        Cost unchanged = pass(data, copy, Duration.ZERO, NEVER);
        Cost all = pass(data, copy, Duration.ZERO, Duration.ZERO);
        System.out.printf("%-42s %8s %8s %8s%n", "requests for each database", "source", "target", "both");
        print("a first pass", first);
        print("nothing has changed", unchanged);
        print("the same, and everything is read again", all);
        double hourly = (all.requests() - unchanged.requests()) / (double) databases / CopyPass.VERIFY_WITHIN.toHours();
        System.out.printf(
                "reading everything again within %d days adds %.2f to an hourly pass, and %.2f to a daily one%n",
                CopyPass.VERIFY_WITHIN.toDays(), hourly, hourly * 24);
    }

    private void print(String what, Cost cost) {
        double count = databases;
        System.out.printf(
                "  %-40s %8.2f %8.2f %8.2f%n",
                what, cost.inSource() / count, cost.inTarget() / count, cost.requests() / count);
    }

    private void compareWithPlainCopy(Path data, Path copy, List<ListedObject> objects) throws IOException {
        Measurements plain = new Measurements();
        Measurements passes = new Measurements();
        for (int round = 0; round < rounds; round++) {
            FileTree.delete(copy);
            plain.add(copyPlainly(data, copy, objects));
            FileTree.delete(copy);
            passes.add(pass(data, copy, Duration.ofMillis(delay), NEVER).time());
        }
        System.out.printf(
                "plain copy %.1f s, first pass with its check %.1f s, ratio %.2f%n",
                plain.medianMillis() / 1000,
                passes.medianMillis() / 1000,
                passes.medianMillis() / plain.medianMillis());
    }

    /** Lists the source, and copies the objects through files, in no order and without a check. */
    private Duration copyPlainly(Path data, Path copy, List<ListedObject> objects) throws IOException {
        MeteredBucket source = new MeteredBucket(data.resolve("objects"), Duration.ofMillis(delay));
        MeteredBucket target = new MeteredBucket(copy, Duration.ofMillis(delay));
        long begin = System.nanoTime();
        source.describe("");
        Parallel.map(objects, TRANSFERS, object -> {
            Path file = copy.resolveSibling(UUID.randomUUID().toString());
            try (InputStream in = source.open(object.key())) {
                Files.copy(in, file);
            }
            target.putIfAbsent(object.key(), file);
            Files.delete(file);
            return object;
        });
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    private Cost pass(Path data, Path copy, Duration perRequest, Duration verifyWithin) throws IOException {
        MeteredBucket source = new MeteredBucket(data.resolve("objects"), perRequest);
        MeteredBucket target = new MeteredBucket(copy, perRequest);
        Queue<String> said = new ConcurrentLinkedQueue<>();
        BackupCopy command = new BackupCopy(
                siteOver(data, source), new Target(target), Optional.empty(), NEVER, Duration.ZERO, said::add);
        long begin = System.nanoTime();
        boolean passed = command.once(verifyWithin);
        Duration time = Duration.ofNanos(System.nanoTime() - begin);
        if (!passed || said.stream().noneMatch(line -> line.endsWith("/db_00000") || line.endsWith(" more"))) {
            throw new IllegalStateException("the pass has failed, or lacks the databases: " + said);
        }
        return new Cost(time, source.requests(), target.requests());
    }

    /** Returns the site of a platform, with another view of its bucket. */
    private static PlatformSite siteOver(Path data, MeteredBucket bucket) {
        PlatformSite site = RecoverySite.of(Optional.of(data), Optional.empty());
        return (PlatformSite) Proxy.newProxyInstance(
                PlatformSite.class.getClassLoader(),
                new Class<?>[] {PlatformSite.class},
                (proxy, method, arguments) -> method.getName().equals("readBucket")
                        ? new PlatformSite.Bucket(bucket)
                        : method.invoke(site, arguments));
    }
}
