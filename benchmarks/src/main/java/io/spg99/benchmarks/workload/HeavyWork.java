package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.stream.Stream;

/**
 * The time and the CPU time of a bulk load and of random keys, beside one stock server with TLS, fsync and the same
 * {@code shared_buffers}. The CPU time includes the client, and the work that follows until the servers are idle.
 */
public final class HeavyWork {

    private static final String PROFILE = "L3";

    /** The servers are idle when they use less than this share of a core, for longer than a due snapshot waits. */
    private static final double IDLE_CORES = 0.2;

    private static final int IDLE_SECONDS = 3;
    private static final int MOST_IDLE_CHECKS = 100;

    @FunctionalInterface
    private interface Login {
        Connection connect() throws SQLException;
    }

    private record Side(PgBench pgbench, Login login, ProcessorTime.Group processes) {}

    @FunctionalInterface
    private interface Step {
        void run(Side side) throws IOException, SQLException;
    }

    private record Cost(double seconds, double cpuSeconds) {}

    private HeavyWork() {}

    /** @param directory a new directory for the servers */
    public static void measure(Path directory, int rounds, int scale, int keys) throws Exception {
        try (LocalPostgres server = LocalPostgres.create(directory.resolve("stock"));
                DevProcess dev = DevProcess.start(directory.resolve("dev"), "--idle-timeout", "never")) {
            PlatformDatabase database = new PlatformDatabase(dev, "heavy", 0);
            database.create(PROFILE);
            Side ours = new Side(database.pgbench(), database::connect, ProcessorTime.all(dev));
            server.useTls(PlatformPki.open(directory.resolve("pki"), Clock.systemUTC())
                    .gatewayServer(List.of("127.0.0.1")));
            server.set("shared_buffers", sharedBuffers(database));
            server.start();
            Side stock = new Side(new PgBench("stock", server.login()), server::connect, processes(server));
            awaitIdle(ours.processes());
            for (int round = 1; round <= rounds; round++) {
                String name = "round " + round + (round == 1 ? " (new JVM)" : "");
                compare(
                        name + ", load at scale " + scale,
                        stock,
                        ours,
                        side -> side.pgbench().load(scale));
                compare(name + ", " + keys + " random keys", stock, ours, side -> insertKeys(side, keys));
            }
        }
    }

    public static String sharedBuffers(MeasuredDatabase database) throws SQLException {
        try (Connection connection = database.connect()) {
            return Queries.one(connection, "SHOW shared_buffers", Queries.TEXT);
        }
    }

    static ProcessorTime.Group processes(LocalPostgres server) throws IOException {
        String pid = Files.readAllLines(server.data().resolve("postmaster.pid")).getFirst();
        ProcessHandle postmaster = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
        return () -> Stream.concat(Stream.of(postmaster), postmaster.descendants())
                .map(ProcessHandle::pid)
                .toList();
    }

    private static void insertKeys(Side side, int keys) throws SQLException {
        CommonSteps.executeAndClose(
                side.login().connect(),
                "DROP TABLE IF EXISTS keys",
                "CREATE TABLE keys (id uuid PRIMARY KEY)",
                "INSERT INTO keys SELECT gen_random_uuid() FROM generate_series(1, " + keys + ")");
    }

    private static void compare(String name, Side stock, Side ours, Step step) throws Exception {
        Cost base = cost(stock, step);
        Cost cost = cost(ours, step);
        System.out.printf(
                "%s: stock %.1f s, SPG99 %.1f s, ratio %.2f; CPU %.1f s and %.1f s, ratio %s%n",
                name,
                base.seconds(),
                cost.seconds(),
                cost.seconds() / base.seconds(),
                base.cpuSeconds(),
                cost.cpuSeconds(),
                Ratio.text(cost.cpuSeconds(), base.cpuSeconds()));
    }

    private static Cost cost(Side side, Step step) throws Exception {
        ProcessorTime.Group client = () -> List.of(ProcessHandle.current().pid());
        long servers = ProcessorTime.of(side.processes());
        long clientBefore = ProcessorTime.of(client);
        long began = System.nanoTime();
        step.run(side);
        long took = System.nanoTime() - began;
        long clientUsed = ProcessorTime.of(client) - clientBefore;
        awaitIdle(side.processes());
        return new Cost(took / 1e9, (ProcessorTime.of(side.processes()) - servers + clientUsed) / 1e9);
    }

    public static void awaitIdle(ProcessorTime.Group servers) throws IOException, InterruptedException {
        List<ProcessorTime.Reading> used = List.of(() -> ProcessorTime.of(servers));
        for (int check = 0; check < MOST_IDLE_CHECKS; check++) {
            if (ProcessorTime.cores(IDLE_SECONDS, used).getFirst() < IDLE_CORES) {
                return;
            }
        }
        throw new IllegalStateException("the servers do not become idle");
    }
}
