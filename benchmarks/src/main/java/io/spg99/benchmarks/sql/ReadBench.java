package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.LocalPostgres;
import io.spg99.snapshot.readthrough.BlockSource;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what read-through costs. It compares a cold sequential scan with reading the same blocks straight from the
 * store. It also measures cold random reads of one row, and compares pgbench's select-only on local blocks with stock
 * PostgreSQL. The store is a directory on the same disk.
 */
@Command(
        name = "read",
        footer = "spg99 bench read --rounds 3",
        description = "Cold scans and point reads through the cache, and select-only beside stock PostgreSQL.")
public final class ReadBench extends Benchmark {

    private static final int POINT_READS = 300;

    /** Statements that warm the catalog caches and the upper pages of the index. */
    private static final int FIRST_READS = 50;

    private static final Duration HYDRATION_LIMIT = Duration.ofMinutes(10);

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale = 70;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 5;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 5;

    @Option(names = "--clients", description = "Clients of pgbench (default: ${DEFAULT-VALUE}).")
    private int clients = 8;

    @Override
    public void measure(Path directory) throws Exception {
        Path libraries = Files.createDirectory(
                directory.resolve("lib"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
        ReadThroughLibrary library = ReadThroughLibrary.install(libraries);
        try (LocalPostgres stock = LocalPostgres.create(directory.resolve("stock"))) {
            stock.set("shared_buffers", "32MB");
            stock.start();
            new PgBench("stock", BenchLogins.local(stock)).fill(scale);
            stock.stop();
            try (Cache cache = new Cache(stock, library, directory.resolve("scan"))) {
                scan(stock, cache);
            }
            try (Cache cache = new Cache(stock, library, directory.resolve("point"))) {
                points(cache);
                cache.agent.hydrate().toCompletableFuture().get(HYDRATION_LIMIT.toSeconds(), TimeUnit.SECONDS);
                stock.start();
                selectOnly(stock, cache.server);
            }
        }
    }

    /** A server over the files of another one that is stopped. */
    private static final class Cache implements AutoCloseable {
        final ReadThrough agent;
        final LocalPostgres server;

        Cache(LocalPostgres original, ReadThroughLibrary library, Path directory) throws IOException {
            Path shared = directory.resolveSibling(directory.getFileName() + "-map");
            SortedMap<RelationFile, Integer> sizes = new TreeMap<>();
            server = original.withoutRelations(directory, library.environment(shared, original.data()), sizes);
            server.set("shared_buffers", "32MB");
            ReadThrough.prepare(shared, server.user(), sizes, ReadThroughSettings.DEFAULT);
            agent = ReadThrough.open(
                    server.data(), shared, server.user(), source(original.data()), ReadThroughSettings.DEFAULT);
            server.start();
        }

        @Override
        public void close() throws IOException {
            server.close();
            agent.close();
        }
    }

    private static BlockSource source(Path data) {
        return (file, first, count) -> CompletableFuture.supplyAsync(() -> {
            try {
                return read(data.resolve(file.path()), first, count);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static ByteBuffer read(Path file, int first, int count) throws IOException {
        ByteBuffer blocks = ByteBuffer.allocate(count * RelationFile.BLOCK);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            while (blocks.hasRemaining()) {
                if (channel.read(blocks, (long) first * RelationFile.BLOCK + blocks.position()) < 0) {
                    throw new IOException("file is too short: file=" + file);
                }
            }
        }
        return blocks.flip();
    }

    private static void scan(LocalPostgres stock, Cache cache) throws IOException, SQLException {
        try (Connection connection = cache.server.connect();
                Statement statement = connection.createStatement()) {
            Path file;
            int blocks;
            try (ResultSet row = statement.executeQuery("SELECT pg_relation_filepath('pgbench_accounts'),"
                    + " least(pg_relation_size('pgbench_accounts'), 1024 * 1024 * 1024) / 8192")) {
                row.next();
                file = stock.data().resolve(row.getString(1));
                blocks = row.getInt(2);
            }
            double mb = blocks * (double) RelationFile.BLOCK / (1 << 20);
            double straight = 0;
            for (int round = 0; round < 2; round++) { // Round 0 warms the page cache, as the fill did for both sides.
                long start = System.nanoTime();
                for (int first = 0; first < blocks; first += ReadThrough.MOST_BLOCKS) {
                    read(file, first, Math.min(ReadThrough.MOST_BLOCKS, blocks - first));
                }
                straight = mb / seconds(start);
            }
            statement.execute("SET max_parallel_workers_per_gather = 0");
            double cold = mb / timeOf(statement);
            double local = mb / timeOf(statement);
            System.out.printf(
                    "sequential scan of %.0f MB: straight from the store %.0f MB/s,"
                            + " cold %.0f MB/s (%.2f), local %.0f MB/s%n",
                    mb, straight, cold, cold / straight, local);
        }
    }

    private static double timeOf(Statement statement) throws SQLException {
        long start = System.nanoTime();
        statement.execute("SELECT count(*) FROM pgbench_accounts");
        return seconds(start);
    }

    private static double seconds(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private void points(Cache cache) throws SQLException {
        Random random = new Random(99);
        Measurements cold = new Measurements();
        try (Connection connection = cache.server.connect();
                PreparedStatement select =
                        connection.prepareStatement("SELECT abalance FROM pgbench_accounts WHERE aid = ?")) {
            for (int i = 0; i < FIRST_READS + POINT_READS; i++) {
                select.setInt(1, 1 + random.nextInt(scale * PgBenchTables.ROWS_PER_SCALE));
                long start = System.nanoTime();
                select.executeQuery().close();
                if (i >= FIRST_READS) {
                    cold.add(Duration.ofNanos(System.nanoTime() - start));
                }
            }
        }
        System.out.printf(
                "cold random read of one row: median %.2f ms, p99 %.2f ms%n",
                cold.medianMillis(), cold.percentileMillis(99));
    }

    private void selectOnly(LocalPostgres stock, LocalPostgres through) throws IOException {
        PgBench local = new PgBench("stock", BenchLogins.local(stock));
        PgBench cached = new PgBench("read-through, all local", BenchLogins.local(through));
        double[] ratios = new double[rounds];
        for (int round = 0; round <= rounds; round++) {
            List<String> options = List.of("--select-only", "--protocol=prepared");
            Duration length = Duration.ofSeconds(seconds);
            // The sides take turns in going first, so that the machine's other work does not always slow down the same
            // one.
            boolean stockFirst = round % 2 == 0;
            double first =
                    (stockFirst ? local : cached).run(clients, length, options).tps();
            double second =
                    (stockFirst ? cached : local).run(clients, length, options).tps();
            double ratio = stockFirst ? second / first : first / second;
            System.out.printf(
                    "select-only, %d clients, round %d: %s %.0f tps, %s %.0f tps, ratio %.3f%s%n",
                    clients,
                    round,
                    local.name(),
                    stockFirst ? first : second,
                    cached.name(),
                    stockFirst ? second : first,
                    ratio,
                    round == 0 ? " (warm-up)" : "");
            if (round > 0) {
                ratios[round - 1] = ratio;
            }
        }

        System.out.printf("select-only: median ratio %.3f%n", Measurements.median(ratios));
    }
}
