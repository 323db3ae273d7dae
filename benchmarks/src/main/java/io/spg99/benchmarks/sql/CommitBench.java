package io.spg99.benchmarks.sql;

import io.spg99.base.socket.SocketSecret;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.EncryptedBucket;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what a durable commit costs, with pgbench's TPC-B. It runs through the whole chain, and straight to the
 * compute. The baselines are stock PostgreSQL alone, and stock PostgreSQL with the same durability: two of three
 * standbys must have the commit on disk.
 *
 * <p>The chain is reached over TCP with TLS, as always. The others are reached over their Unix sockets, and the one
 * with standbys in both ways. All run on one disk of one machine, with PostgreSQL's default settings except for those
 * that are named.
 */
@Command(
        name = "commit",
        footer = "spg99 bench commit --rounds 3 --seconds 4",
        description = "Throughput and latency of pgbench TPC-B, beside stock PostgreSQL alone and with three standbys.")
public final class CommitBench extends Benchmark {

    private static final String SAME_DURABILITY = "stock, 3 standbys, ANY 2";
    private static final String SAME_WITH_TLS = "the same, TCP with TLS";
    private static final String PLAIN = "spg99, plain";
    private static final String ENCRYPTED = "spg99, encrypted";

    /** This profile's shared_buffers and max_connections are at least stock PostgreSQL's defaults. */
    private static final String PROFILE = "L2";

    /** The warm-up has few clients, so that the JIT compilers, which have a lower priority, get a processor. */
    private static final int WARM_UP_CLIENTS = 4;

    static final String LOOPBACK = "127.0.0.1";

    private static final Duration STREAMING_LIMIT = Duration.ofSeconds(60);

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 5;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 6;

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale = 20;

    @Option(
            names = "--clients",
            defaultValue = "1,16,64",
            split = ",",
            description = "Numbers of clients (default: ${DEFAULT-VALUE}).")
    private List<Integer> clients;

    @Option(
            names = "--protocol",
            description = "pgbench's protocol: simple, extended or prepared (default: ${DEFAULT-VALUE}).")
    private String protocol = "prepared";

    @Option(
            names = "--warm-up",
            description = "Seconds of a first run through the Gateway,"
                    + " in which the JVM compiles (default: ${DEFAULT-VALUE}).")
    private int warmUp = 30;

    @Option(names = "--encrypted", description = "Compare with a platform whose objects are encrypted, instead.")
    private boolean encrypted;

    @Override
    public void measure(Path directory) throws Exception {
        if (encrypted) {
            compareWithEncrypted(directory);
        } else {
            compareWithStock(directory);
        }
    }

    // The open connections keep the databases from falling asleep.
    @SuppressWarnings("try")
    private void compareWithEncrypted(Path directory) throws Exception {
        System.out.println("starting two platforms in " + directory);
        try (DevProcess plain = DevProcess.start(directory.resolve("dev"));
                Connection plainAwake = awake(plain);
                DevProcess withKeys =
                        DevProcess.start(directory.resolve("encrypted"), EncryptedBucket.environment(directory));
                Connection withKeysAwake = awake(withKeys)) {
            List<PgBench> peers = List.of(
                    new PgBench(PLAIN, BenchLogins.gateway(plain)),
                    new PgBench(ENCRYPTED, BenchLogins.gateway(withKeys)));
            for (PgBench peer : peers) {
                System.out.println("filling: " + peer.name());
                peer.fill(scale);
                if (warmUp > 0) {
                    peer.run(WARM_UP_CLIENTS, Duration.ofSeconds(warmUp), options(WARM_UP_CLIENTS));
                }
            }
            for (int count : clients) {
                Map<String, List<PgBench.Result>> results = runRounds(peers, count);
                double without = tps(results.getOrDefault(PLAIN, List.of()));
                double with = tps(results.getOrDefault(ENCRYPTED, List.of()));
                System.out.printf(
                        "%n%d clients: plain %.0f tps, encrypted %.0f tps, plain to encrypted: %.2f%n%n",
                        count, without, with, without / with);
            }
        }
    }

    private void compareWithStock(Path directory) throws Exception {
        System.out.println("starting the platform, PostgreSQL, and PostgreSQL with standbys in " + directory);
        List<LocalPostgres> servers = new ArrayList<>();
        // One open connection keeps the database from falling asleep while the others are filled.
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"));
                Connection awake = awake(dev)) {
            LocalPostgres alone = LocalPostgres.create(directory.resolve("alone"));
            servers.add(alone);
            alone.start();
            LocalPostgres primary = LocalPostgres.create(directory.resolve("primary"));
            servers.add(primary);
            primary.useTls(PlatformPki.open(directory.resolve("pki"), Clock.systemUTC())
                    .gatewayServer(List.of(LOOPBACK)));
            startWithStandbys(primary, directory, servers);
            List<PgBench> peers = List.of(
                    new PgBench("spg99, through the Gateway", BenchLogins.gateway(dev)),
                    new PgBench("spg99, straight to compute", compute(dev, awake)),
                    new PgBench("stock, alone", BenchLogins.local(alone)),
                    new PgBench(SAME_DURABILITY, BenchLogins.local(primary)),
                    new PgBench(SAME_WITH_TLS, encrypted(primary)));
            for (PgBench peer : peers.subList(1, peers.size() - 1)) {
                System.out.println("filling: " + peer.name());
                peer.fill(scale);
            }
            if (warmUp > 0) {
                peers.getFirst().run(WARM_UP_CLIENTS, Duration.ofSeconds(warmUp), options(WARM_UP_CLIENTS));
            }
            for (int count : clients) {
                measure(peers, count);
            }
        } finally {
            for (LocalPostgres server : servers) {
                server.close();
            }
        }
    }

    /**
     * pgbench prepares statements with calls that block a thread. If the thread's other clients are in transactions, it
     * would wait for a server connection that they hold, with any pooler.
     */
    private List<String> options(int count) {
        return List.of("--protocol=" + protocol, "--jobs=" + count);
    }

    private Map<String, List<PgBench.Result>> runRounds(List<PgBench> peers, int count) throws IOException {
        Map<String, List<PgBench.Result>> results = new LinkedHashMap<>();
        for (int round = 0; round <= rounds; round++) { // Round 0 warms up.
            for (PgBench peer : peers) {
                PgBench.Result result = peer.run(count, Duration.ofSeconds(seconds), options(count));
                System.out.printf(
                        "%2d clients  round %d  %-28s %8.0f tps%s%n",
                        count, round, peer.name(), result.tps(), round == 0 ? "  (warm-up)" : "");
                if (round > 0) {
                    results.computeIfAbsent(peer.name(), name -> new ArrayList<>())
                            .add(result);
                }
            }
        }
        return results;
    }

    private void measure(List<PgBench> peers, int count) throws IOException {
        Map<String, List<PgBench.Result>> results = runRounds(peers, count);
        double yardstick = tps(results.getOrDefault(SAME_DURABILITY, List.of()));
        double withTls = tps(results.getOrDefault(SAME_WITH_TLS, List.of()));
        System.out.printf("%n%d clients, medians of %d rounds of %d s%n", count, rounds, seconds);
        System.out.printf("%-28s %8s %10s %10s %8s %8s%n", "", "tps", "median ms", "p99 ms", "ratio", "to TLS");
        results.forEach((name, runs) -> System.out.printf(
                "%-28s %8.0f %10.2f %10.2f %8.2f %8.2f%n",
                name, tps(runs), latency(runs, 50), latency(runs, 99), tps(runs) / yardstick, tps(runs) / withTls));
        System.out.println();
    }

    private static double tps(List<PgBench.Result> runs) {
        return Measurements.median(runs, PgBench.Result::tps);
    }

    private static double latency(List<PgBench.Result> runs, int percent) {
        return Measurements.median(runs, run -> run.latencies().percentileMillis(percent));
    }

    private static Connection awake(DevProcess dev) throws SQLException {
        BenchLogins.session(dev).close(); // This wakes the writer that is then scaled.
        HandoffBench.scale(dev, PROFILE);
        return BenchLogins.session(dev);
    }

    /** The compute's own socket, with the secret that only the platform can read. */
    private static Map<String, String> compute(DevProcess dev, Connection awake) throws SQLException, IOException {
        long postmaster = ProcessHandle.of(Queries.one(awake, "SELECT pg_backend_pid()", Queries.NUMBER))
                .flatMap(ProcessHandle::parent)
                .orElseThrow()
                .pid();
        List<String> file = Files.readAllLines(
                PostgresProcesses.workingDirectory(postmaster).resolve("postmaster.pid"));
        String port = file.get(3);
        String sockets = file.get(4);
        Map<String, String> login = new HashMap<>(BenchLogins.gateway(dev));
        login.put("PGHOST", sockets);
        login.put("PGPORT", port);
        login.put("PGPASSWORD", SocketSecret.of(Path.of(sockets, ".s.PGSQL." + port)));
        login.remove("PGSSLMODE");
        return login;
    }

    static Map<String, String> encrypted(LocalPostgres server) {
        Map<String, String> address = new HashMap<>(BenchLogins.local(server));
        address.put("PGHOST", LOOPBACK);
        address.put("PGSSLMODE", "require");
        return address;
    }

    /**
     * Starts the primary and three standbys, two of which must have each commit. It adds the standbys to the servers.
     */
    static void startWithStandbys(LocalPostgres primary, Path directory, List<LocalPostgres> servers)
            throws IOException, SQLException, InterruptedException {
        List<LocalPostgres> standbys = new ArrayList<>();
        for (String name : List.of("sb1", "sb2", "sb3")) {
            standbys.add(primary.standby(directory.resolve(name), name));
        }
        primary.set("synchronous_standby_names", "ANY 2 (sb1, sb2, sb3)");
        primary.start();
        servers.addAll(0, standbys); // The standbys come first, so that they are stopped first.
        for (LocalPostgres standby : standbys) {
            standby.launch();
        }
        long deadline = System.nanoTime() + STREAMING_LIMIT.toNanos();
        try (Connection connection = primary.connect()) {
            String streaming = "SELECT count(*) = 3 FROM pg_stat_replication WHERE state = 'streaming'";
            while (!Queries.one(connection, streaming, Queries.FLAG)) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("the standbys do not follow: limit=" + STREAMING_LIMIT);
                }
                TimeUnit.MILLISECONDS.sleep(50);
            }
        }
    }
}
