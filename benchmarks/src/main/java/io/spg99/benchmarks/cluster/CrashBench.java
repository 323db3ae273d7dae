package io.spg99.benchmarks.cluster;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.WakePhases;
import io.spg99.benchmarks.workload.Healing;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchLoad;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures how long a database is unavailable when its writer crashes under load. The time runs from the SIGKILL of one
 * of its processes to the next generation's first commit, by a client that retries through the Gateway.
 */
@Command(
        name = "crash",
        footer = "spg99 bench crash --rounds 5",
        description = "Time from the crash of a busy writer to the first new commit through the Gateway.")
public final class CrashBench extends Benchmark {

    /** The speed limit of the median. A slower run is reported, and still exits with 0. */
    private static final Duration MEDIAN_LIMIT = Duration.ofSeconds(3);

    private enum Victim {
        POSTMASTER,
        BACKEND,
        WALSENDER
    }

    @Option(
            names = "--kill",
            defaultValue = "postmaster",
            split = ",",
            paramLabel = "PROCESS",
            description =
                    "Processes to kill, each for all rounds: postmaster, backend, walsender (default: ${DEFAULT-VALUE}).")
    private List<Victim> victims = List.of();

    @Option(names = "--rounds", description = "Crashes (default: ${DEFAULT-VALUE}).")
    private int rounds = 7;

    @Option(names = "--seconds", description = "Load of pgbench before each crash (default: ${DEFAULT-VALUE}).")
    private int seconds = 20;

    @Mixin
    private final PgBenchLoad load = new PgBenchLoad(50);

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting the platform in " + directory);
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"), "--idle-timeout", "never")) {
            measure(dev, directory);
        }
    }

    private void measure(DevProcess dev, Path directory) throws Exception {
        System.out.println("filling");
        PgBench bench = load.fill("spg99", dev);
        CommonSteps.executeAndClose(dev.connect(), "CREATE TABLE healed (generation int)");
        for (Victim victim : victims) {
            System.out.println("killing the " + victim.name().toLowerCase(Locale.ROOT));
            crash(victim, dev, bench, directory);
        }
    }

    private void crash(Victim victim, DevProcess dev, PgBench bench, Path directory) throws Exception {
        Measurements healed = new Measurements();
        for (int round = 0; round < rounds; round++) {
            Path logs = Files.createDirectory(directory.resolve("logs"));
            CompletableFuture<Void> running = CompletableFuture.runAsync(() -> underLoad(bench, logs));
            TimeUnit.SECONDS.sleep(seconds);
            DemoStatus before = DemoStatus.of(dev);
            int generation = before.generation();
            Map<String, double[]> then = WakePhases.read(dev.api());
            ProcessHandle.of(victimPid(victim, dev, before)).orElseThrow().destroyForcibly();
            Duration took = Healing.heal(dev, "INSERT INTO healed " + Healing.laterGeneration(generation));
            healed.add(took);
            System.out.printf(
                    "round %d: generation %d healed in %.0f ms, %.1f MB of WAL beyond the snapshot;%s%n",
                    round,
                    generation,
                    took.toNanos() / 1e6,
                    before.snapshotLag() / (double) (1 << 20),
                    phases(then, WakePhases.read(dev.api())));
            running.get(Healing.LIMIT.toSeconds(), TimeUnit.SECONDS);
            FileTree.delete(logs);
        }
        System.out.printf(
                "%d clients, scale %d, %d crashes after %d s of load: median %.0f ms, longest %.0f ms%n",
                load.clients(), load.scale(), rounds, seconds, healed.medianMillis(), healed.percentileMillis(100));
        System.out.printf(
                "median %.0f ms, limit %d ms: the limit was %s%n",
                healed.medianMillis(),
                MEDIAN_LIMIT.toMillis(),
                healed.medianMillis() < MEDIAN_LIMIT.toMillis() ? "kept" : "NOT kept");
    }

    private static long victimPid(Victim victim, DevProcess dev, DemoStatus database) throws IOException, SQLException {
        String select = "SELECT pid FROM pg_stat_activity WHERE backend_type = ";
        return switch (victim) {
            case POSTMASTER -> PostgresProcesses.postmaster(dev.data(), database.id());
            case BACKEND ->
                WriterAgent.ofDemo(dev).number(select + "'client backend' AND usename = '" + dev.user() + "'");
            case WALSENDER -> WriterAgent.ofDemo(dev).number(select + "'walsender'");
        };
    }

    /** Runs pgbench, which ends when the crash has disconnected its clients. */
    private void underLoad(PgBench bench, Path logs) {
        try {
            bench.log(load.clients(), Duration.ofSeconds(seconds + 5L), List.of("--protocol=prepared"), logs);
        } catch (IOException e) {
            String[] words = String.valueOf(e.getMessage()).split("\n", 2);
            System.out.println("pgbench has lost its clients, as it should: " + words[0]);
        }
    }

    private static String phases(Map<String, double[]> then, Map<String, double[]> now) {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(now).forEach((phase, sums) -> {
            double seconds = sums[0] - then.getOrDefault(phase, new double[2])[0];
            text.append(" %s=%.0f".formatted(phase, seconds * 1e3));
        });
        return text.toString();
    }
}
