package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessFiles;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.harness.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures whether one database is served faster when the Gateway has more processors. Most machines have too few for
 * that beside the clients and PostgreSQL. So the kernel's CPU quota gives each Gateway thread a part of a processor,
 * which acts as a slow processor of its own.
 */
@Command(
        name = "threads",
        footer = "spg99 bench threads --share 10 --rounds 2",
        description = "Throughput of one database by the number of slow processors that the Gateway has.")
public final class ThreadsBench extends Benchmark {

    /**
     * The directory of the control groups of version 1, in which the threads of one process can be in different groups.
     */
    private static final Path GROUPS = Path.of("/sys/fs/cgroup/cpu");

    /** The kernel shows the threads that serve clients by the first 15 bytes of their name. */
    private static final String SERVING = "multiThreadIoEv";

    /** The kernel hands the quota to processors in slices of 5 ms, so a much shorter period would lose a part of it. */
    private static final int PERIOD_MICROS = 200_000;

    /** The share that needs no quota, because a thread cannot use more. */
    private static final int WHOLE_PROCESSOR = 100;

    @Option(
            names = "--threads",
            defaultValue = "1,2,4",
            split = ",",
            description = "Numbers of threads (default: ${DEFAULT-VALUE}).")
    private List<Integer> threads;

    @Option(
            names = "--share",
            description =
                    "What each thread gets of a processor, in percent (default: ${DEFAULT-VALUE}). Below 100, this needs root and cgroup v1.")
    private int share = 10;

    @Option(names = "--clients", description = "Clients (default: ${DEFAULT-VALUE}).")
    private int clients = 200;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 10;

    @Option(
            names = "--warm-up",
            description = "Seconds of a first run through each Gateway, without a quota (default: ${DEFAULT-VALUE}).")
    private int warmUp = 10;

    /** Each thread with a quota has a control group. After a signal, another thread of this JVM reads the list. */
    private final List<Path> groups = new CopyOnWriteArrayList<>();

    @Override
    public void measure(Path directory) throws IOException {
        if (share < WHOLE_PROCESSOR && !Files.isWritable(GROUPS.resolve("tasks"))) {
            throw new IOException("this benchmark sets CPU quotas in " + GROUPS
                    + " (control groups of version 1), which takes root and a kernel that has them there");
        }
        try (LocalPostgres server = LocalPostgres.create(directory.resolve("server"))) {
            GatewayBench.start(server, directory.resolve("pki"), 1);
            List<Gateway> gateways = new ArrayList<>();
            try {
                for (int count : threads) {
                    Process process = GatewayBench.startGateway(server, directory.resolve("pki"), "--threads=" + count);
                    Gateway gateway = new Gateway(count, process, GatewayBench.port(process), new ArrayList<>());
                    gateways.add(gateway);
                    run(gateway, Duration.ofSeconds(warmUp));
                    if (share < WHOLE_PROCESSOR) {
                        slowDown(process.pid());
                    }
                }
                for (int round = 0; round < rounds; round++) {
                    for (Gateway gateway : gateways) {
                        gateway.found().add(run(gateway, Duration.ofSeconds(seconds)));
                    }
                }
                print(gateways);
            } finally {
                for (Gateway gateway : gateways) {
                    gateway.process().destroyForcibly().onExit().join();
                }
            }
        }
    }

    @Override
    public void removeLeftovers() throws IOException {
        for (Path group : groups) {
            Files.deleteIfExists(group);
        }
    }

    /** @param found transactions a second, by round */
    private record Gateway(int threads, Process process, int port, List<Double> found) {

        double median() {
            return Measurements.median(found);
        }
    }

    private double run(Gateway gateway, Duration length) throws IOException {
        return new PgBench("Gateway", GatewayBench.environment(gateway.port(), false))
                .run(clients, length, List.of("--select-only", "--protocol=simple"))
                .tps();
    }

    private void slowDown(long pid) throws IOException {
        int before = groups.size();
        for (String thread : ProcessFiles.threads(pid)) {
            if (ProcessFiles.read(pid, "task/" + thread + "/comm").orElse("").startsWith(SERVING)) {
                Path group = Files.createDirectory(GROUPS.resolve("spg99-bench-" + thread));
                groups.add(group);
                Files.writeString(group.resolve("cpu.cfs_period_us"), String.valueOf(PERIOD_MICROS));
                Files.writeString(group.resolve("cpu.cfs_quota_us"), String.valueOf(PERIOD_MICROS * share / 100));
                Files.writeString(group.resolve("tasks"), thread);
            }
        }
        if (groups.size() == before) {
            throw new IOException("the Gateway has no thread to slow down: name=" + SERVING);
        }
    }

    private void print(List<Gateway> gateways) {
        System.out.printf(
                "one database, %d clients, simple SELECTs; each thread of the Gateway has %d %% of a processor%n",
                clients, share);
        System.out.printf("medians of %d rounds of %d s%n%n%8s %9s %9s%n", rounds, seconds, "threads", "tps", "ratio");
        double first = gateways.getFirst().median();
        gateways.forEach(gateway ->
                System.out.printf("%8d %9.0f %9.2f%n", gateway.threads(), gateway.median(), gateway.median() / first));
    }
}
