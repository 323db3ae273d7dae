package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.history.ImportCommands;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.PeakMemory;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.WakeKind;
import io.spg99.harness.process.Program;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs {@code spg99 each} on sleeping databases, as a user does. Meanwhile a customer wakes another database again and
 * again, beside the same wakes on the idle platform.
 */
@Command(
        name = "each",
        footer = "spg99 bench each --databases 1000",
        description = "A query and a rehearsed migration of many sleeping databases, and a customer's wake meanwhile.")
public final class EachBench extends Benchmark {

    private static final int AT_ONCE = 8;

    private static final Duration RUN_LIMIT = Duration.ofHours(2);

    @Option(names = "--databases", description = "How many databases the command takes (default: ${DEFAULT-VALUE}).")
    private int databases = 1000;

    @Option(names = "--parallel", description = "How many it takes at a time (default: ${DEFAULT-VALUE}).")
    private int parallel = 8;

    @Option(names = "--wakes", description = "The customer's wakes on the idle platform (default: ${DEFAULT-VALUE}).")
    private int wakes = 20;

    @Option(names = "--pause", description = "Milliseconds before each of its wakes (default: ${DEFAULT-VALUE}).")
    private int pauseMillis = 2000;

    @Option(names = "--warm", description = "Let the databases find their kept directories.")
    private boolean warm;

    @Override
    public void checkOptions() {
        refuseIf(databases < 1 || parallel < 1 || wakes < 1, "--databases, --parallel and --wakes must be at least 1");
    }

    @Override
    public void measure(Path directory) throws Exception {
        Path psql = Program.find("psql").orElseThrow(() -> new IOException("the migration needs psql"));
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"))) {
            DatabaseFleet fleet = DatabaseFleet.make(dev, databases + 1).waking(warm ? WakeKind.WARM : WakeKind.COLD);
            // Each one sleeps before the next wakes, because hundreds of servers would overload a small machine.
            CommonSteps.forEach(fleet.members(), AT_ONCE, member -> {
                CommonSteps.executeAndClose(fleet.connect(member), DatabaseFleet.TABLE);
                fleet.sleep(member);
            });
            Files.write(
                    directory.resolve("databases"),
                    selected(fleet).stream()
                            .map(member -> member.tenant() + "/" + member.name())
                            .toList());
            // The launcher may first have to prepare the client.
            ImportCommands.run(each(dev, directory, List.of("--dry-run", "--sql", DatabaseFleet.QUERY)));
            measure("query", dev, fleet, directory, List.of("--sql", DatabaseFleet.QUERY));
            measure(
                    "rehearsed migration",
                    dev,
                    fleet,
                    directory,
                    List.of(
                            "--rehearse",
                            "--state",
                            "state.jsonl",
                            "--yes",
                            "--",
                            psql.toString(),
                            "-Xc",
                            "ALTER TABLE small ADD note text"));
        }
    }

    private static List<DatabaseFleet.Member> selected(DatabaseFleet fleet) {
        return fleet.members().subList(1, fleet.members().size());
    }

    private ProcessBuilder each(DevProcess dev, Path directory, List<String> task) {
        List<String> words = new ArrayList<>(List.of("each", "--from", "databases", "--parallel", "" + parallel));
        words.addAll(task);
        return ImportCommands.client(dev, words.toArray(String[]::new)).directory(directory.toFile());
    }

    private void measure(String name, DevProcess dev, DatabaseFleet fleet, Path directory, List<String> task)
            throws Exception {
        Measurements usual = new Measurements();
        for (int i = 0; i < wakes; i++) {
            usual.add(wake(fleet));
        }
        Measurements meanwhile = new Measurements();
        Path output = directory.resolve("output");
        long begin = System.nanoTime();
        Process command =
                each(dev, directory, task).redirectOutput(output.toFile()).start();
        CompletableFuture<Long> ended = command.onExit().thenApply(exited -> System.nanoTime());
        int mostAwake = 0;
        try (PeakMemory memory = PeakMemory.ofProcess(command.toHandle())) {
            do {
                meanwhile.add(wake(fleet));
                mostAwake = Math.max(mostAwake, awake(dev));
            } while (command.isAlive() && System.nanoTime() - begin < RUN_LIMIT.toNanos());
            if (command.isAlive() || command.exitValue() != 0) {
                throw new IOException("the command has not succeeded: output=" + Files.readString(output));
            }
            System.out.printf(
                    "%s of %d databases: %.1f s, the command's memory %.0f MB, at most %d awake%n",
                    name, databases, (ended.get() - begin) / 1e9, memory.megabytes(), mostAwake);
        } finally {
            command.destroy();
        }
        System.out.printf(
                "a customer's wake: usually %.0f ms, meanwhile median %.0f ms, most %.0f ms, ratio %.2f%n",
                usual.medianMillis(),
                meanwhile.medianMillis(),
                meanwhile.percentileMillis(100),
                meanwhile.medianMillis() / usual.medianMillis());
        fleet.sleep(selected(fleet));
    }

    private static int awake(DevProcess dev) {
        return dev.api().get("/v2/dbs?limit=1").body().at("/states/ready").asInt();
    }

    /** Wakes the one database that the command does not take, and puts it to sleep again. */
    private Duration wake(DatabaseFleet fleet) throws Exception {
        DatabaseFleet.Member customer = fleet.members().getFirst();
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
        long begin = System.nanoTime();
        Duration time;
        try (Connection connection = fleet.connect(customer)) {
            AgentStatements.execute(connection, DatabaseFleet.QUERY);
            time = Duration.ofNanos(System.nanoTime() - begin);
        }
        fleet.sleep(customer);
        return time;
    }
}
