package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CpuMeter;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.NativeLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what a pooler costs. It runs pgbench in turns straight to a stock PostgreSQL, through PgBouncer in
 * transaction mode, and through the Gateway. Both poolers reach PostgreSQL over its Unix socket, with the same number
 * of server connections. Clients connect over TCP. PostgreSQL runs without fsync, so that the disk is not measured.
 */
@Command(
        name = "gateway",
        footer = "spg99 bench gateway --rounds 1",
        description = "Throughput, latency and CPU time of the Gateway, beside PgBouncer and a direct connection.")
public final class GatewayBench extends Benchmark {

    static final String DATABASE = "postgres";

    static final String USER = "local";
    static final String PASSWORD = "of-the-bench";
    private static final int SERVER_CONNECTIONS = 20;
    private static final Duration START_LIMIT = Duration.ofMinutes(2);

    /** One shape of load. */
    private enum Mode {
        SIMPLE("--select-only --protocol=simple"),
        EXTENDED("--select-only --protocol=extended"),
        PREPARED("--select-only --protocol=prepared"),
        TPCB("--protocol=simple"),
        /** A connection per transaction, with TLS and few clients only. */
        CONNECT("--select-only --protocol=simple --connect");

        private final String options;

        Mode(String options) {
            this.options = options;
        }

        List<String> options() {
            return List.of(options.split(" ", -1));
        }
    }

    /** @param cpuMicros of the pooler, per transaction; zero if there is none */
    private record Measured(PgBench.Result result, double cpuMicros) {}

    /** @param pid of the pooler */
    private record Peer(String name, int port, OptionalLong pid, boolean prepares) {}

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 2;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 4;

    @Option(names = "--scale", description = "pgbench's scale (default: ${DEFAULT-VALUE}).")
    private int scale = 10;

    @Option(
            names = "--clients",
            defaultValue = "16,200",
            split = ",",
            description = "Numbers of clients (default: ${DEFAULT-VALUE}).")
    private List<Integer> clients;

    @Option(
            names = "--modes",
            defaultValue = "simple,extended,prepared,tpcb,connect",
            split = ",",
            description = "Of ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
    private List<Mode> modes;

    @Option(
            names = "--tls",
            defaultValue = "off,on",
            split = ",",
            description = "Whether clients use TLS: off, on (default: ${DEFAULT-VALUE}).")
    private List<String> tls;

    @Option(
            names = "--warm-up",
            description = "Seconds of the first run of each mode through the Gateway, which does not count"
                    + " (default: ${DEFAULT-VALUE}).")
    private int warmUp = 10;

    @Override
    public void measure(Path directory) throws IOException {
        System.out.println("starting PostgreSQL and the poolers in " + directory);
        try (LocalPostgres server = LocalPostgres.create(directory.resolve("server"))) {
            start(server, directory.resolve("pki"), scale);
            Optional<Path> program = PgBouncer.program();
            if (program.isEmpty()) {
                System.out.println("PgBouncer is not installed (Debian: apt-get install pgbouncer): without it");
            }
            List<Peer> peers = new ArrayList<>();
            peers.add(new Peer("direct", server.port(), OptionalLong.empty(), true));
            Process gateway = startGateway(server, directory.resolve("pki"));
            try (PgBouncer bouncer = program.isEmpty()
                    ? null
                    : PgBouncer.start(program.get(), server, USER, PASSWORD, SERVER_CONNECTIONS)) {
                if (bouncer != null) {
                    peers.add(
                            new Peer("PgBouncer", bouncer.port(), OptionalLong.of(bouncer.pid()), bouncer.prepares()));
                }
                peers.add(gatewayPeer(gateway));
                measure(peers);
            } finally {
                gateway.destroyForcibly();
            }
        }
    }

    /** @param scale pgbench's scale factor for the server's tables */
    static void start(LocalPostgres server, Path pki, int scale) throws IOException {
        startEmpty(server, pki);
        new PgBench("direct", BenchLogins.local(server)).fill(scale);
    }

    /** Starts the server without pgbench's tables. */
    static void startEmpty(LocalPostgres server, Path pki) throws IOException {
        server.useTls(PlatformPki.open(pki, Clock.systemUTC()).gatewayServer(List.of("127.0.0.1")));
        server.set("max_connections", "300");
        server.set("fsync", "off");
        // Load the library that a compute server loads.
        Path library = NativeLibrary.install("spg99_session", server.socketDirectory());
        server.set("shared_preload_libraries", library.toString());
        server.start();
    }

    /** @param more options of {@link BenchGateway} */
    static Process startGateway(LocalPostgres server, Path pki, String... more) throws IOException {
        return JavaProcess.start(List.of("-Xmx1g"), gatewayCommand(server, pki, more));
    }

    static List<String> gatewayCommand(LocalPostgres server, Path pki, String... more) {
        List<String> command = new ArrayList<>(List.of(
                "bench",
                "gateway-process",
                "--pki=" + pki,
                "--socket=" + server.socketDirectory().resolve(".s.PGSQL." + server.port()),
                "--user=" + USER,
                "--password=" + PASSWORD,
                "--connections=" + SERVER_CONNECTIONS));
        command.addAll(List.of(more));
        return command;
    }

    static int port(Process gateway) {
        return port(ProcessOutput.of(gateway));
    }

    static int port(ProcessOutput gateway) {
        return Integer.parseInt(gateway.awaitValue(BenchGateway.READY, ';', START_LIMIT));
    }

    private static Peer gatewayPeer(Process gateway) {
        return new Peer("Gateway", port(gateway), OptionalLong.of(gateway.pid()), true);
    }

    private void measure(List<Peer> peers) throws IOException {
        System.out.printf(
                "medians of %d rounds of %d s; %d server connections;"
                        + " CPU of the pooler's process from the first to the last transaction%n",
                rounds, seconds, SERVER_CONNECTIONS);
        for (Mode mode : modes) {
            run(peers.getLast(), mode, tls.contains("on"), clients.getFirst(), warmUp);
            for (String encrypted : tls) {
                for (int count : clients) {
                    if (mode != Mode.CONNECT || (encrypted.equals("on") && count == clients.getFirst())) {
                        measure(peers, mode, encrypted.equals("on"), count);
                    }
                }
            }
        }
    }

    private void measure(List<Peer> all, Mode mode, boolean encrypted, int count) throws IOException {
        List<Peer> peers = all.stream()
                .filter(peer -> mode != Mode.PREPARED || peer.prepares())
                .toList();
        Map<String, List<Measured>> results = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (Peer peer : peers) {
                results.computeIfAbsent(peer.name(), name -> new ArrayList<>())
                        .add(run(peer, mode, encrypted, count, seconds));
            }
        }
        System.out.printf(
                "%n%s, %d clients, TLS %s%n%-12s %9s %9s %9s %12s%n",
                mode.name().toLowerCase(Locale.ROOT),
                count,
                encrypted ? "on" : "off",
                "",
                "tps",
                "p50 ms",
                "p99 ms",
                "CPU us/tx");
        peers.forEach(peer -> print(peer, numbers(results.getOrDefault(peer.name(), List.of()))));
        List<Measured> bouncer = results.get("PgBouncer");
        List<Measured> gateway = results.get("Gateway");
        if (bouncer != null && gateway != null) {
            double[] of = numbers(bouncer);
            double[] ours = numbers(gateway);
            System.out.printf(
                    "%-12s %9.2f %9.2f %9.2f %12s%n",
                    "to PgBouncer", ours[0] / of[0], ours[1] / of[1], ours[2] / of[2], Ratio.text(ours[3], of[3]));
        }
    }

    private static void print(Peer peer, double[] numbers) {
        System.out.printf(
                "%-12s %9.0f %9.3f %9.3f %12s%n",
                peer.name(),
                numbers[0],
                numbers[1],
                numbers[2],
                peer.pid().isEmpty() ? "" : "%.1f".formatted(numbers[3]));
    }

    private static double[] numbers(List<Measured> runs) {
        return new double[] {
            Measurements.median(runs, run -> run.result().tps()),
            Measurements.median(runs, run -> run.result().latencies().percentileMillis(50)),
            Measurements.median(runs, run -> run.result().latencies().percentileMillis(99)),
            Measurements.median(runs, Measured::cpuMicros)
        };
    }

    /** Returns libpq's variables for a connection to this port. */
    static Map<String, String> environment(int port, boolean encrypted) {
        Map<String, String> login = PgBench.login("127.0.0.1", String.valueOf(port), USER, PASSWORD, DATABASE);
        login.put("PGGSSENCMODE", "disable");
        login.put("PGSSLMODE", encrypted ? "require" : "disable");
        return login;
    }

    private static Measured run(Peer peer, Mode mode, boolean encrypted, int count, int seconds) throws IOException {
        PgBench bench = new PgBench(peer.name(), environment(peer.port(), encrypted));
        Duration length = Duration.ofSeconds(seconds);
        if (peer.pid().isEmpty()) {
            return new Measured(bench.run(count, length, mode.options()), 0);
        }
        try (CpuMeter meter = CpuMeter.of(peer.pid().getAsLong())) {
            PgBench.Result result = bench.run(count, length, mode.options());
            return new Measured(result, meter.microsPer(result.ends()));
        }
    }
}
