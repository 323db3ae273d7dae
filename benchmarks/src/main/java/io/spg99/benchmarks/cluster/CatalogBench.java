package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.ProcessMemory;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what sleeping databases cost. It compares a platform that has very many with one that has few. Both run at
 * the same time, with the same number of awake databases. Only their starts are measured one after the other.
 */
@Command(
        name = "catalog",
        footer = "spg99 bench catalog --seconds 30",
        description = "A platform with many sleeping databases beside one with few: memory, processor time, answers.")
public final class CatalogBench extends Benchmark {

    private static final String LIST = "/v2/dbs?limit=50&sort=tenant";

    @Option(names = "--databases", description = "Of the one (default: ${DEFAULT-VALUE}).")
    private int databases = 10000;

    @Option(names = "--few", description = "Of the other (default: ${DEFAULT-VALUE}).")
    private int few = 100;

    @Option(names = "--awake", description = "Awake in each (default: ${DEFAULT-VALUE}).")
    private int awake = 99;

    @Option(names = "--seconds", description = "For which both idle and are measured (default: ${DEFAULT-VALUE}).")
    private int seconds = 60;

    @Option(names = "--rounds", description = "Wakes and lists (default: ${DEFAULT-VALUE}).")
    private int rounds = 30;

    @Option(names = "--starts", description = "Starts of each (default: ${DEFAULT-VALUE}).")
    private int starts = 5;

    @Option(
            names = "--warm-up-starts",
            description = "Starts before those, which do not count (default: ${DEFAULT-VALUE}).")
    private int warmUpStarts = 1;

    private final class Platform implements AutoCloseable {

        private final Path data;
        private final Measurements wakes = new Measurements();
        private final Measurements lists = new Measurements();
        private final Measurements ready = new Measurements();
        private DevProcess dev;
        private DatabaseFleet fleet;

        Platform(Path data, int size) throws Exception {
            this.data = data;
            this.dev = start();
            this.fleet = DatabaseFleet.make(dev, size);
        }

        private DevProcess start() {
            return DevProcess.start(data, "--idle-timeout", "1h");
        }

        void prepare() throws Exception {
            // The restart frees what the creation of thousands of databases has left in memory, so that only their
            // sleep is measured.
            dev.stop();
            dev = start();
            fleet = fleet.on(dev);
            fleet.fill(awake + 1);
            fleet.sleep(sleeper());
        }

        /** Returns the filled database that is woken again and again. */
        private DatabaseFleet.Member sleeper() {
            return fleet.members().get(awake);
        }

        long processorNanos() throws IOException {
            return ProcessorTime.of(() -> List.of(dev.process().pid()));
        }

        double megabytes() throws IOException {
            return ProcessMemory.megabytes(List.of(dev.process().pid()));
        }

        void wake(boolean counts) throws Exception {
            long begin = System.nanoTime();
            try (Connection connection = fleet.connect(sleeper())) {
                Queries.one(connection, DatabaseFleet.QUERY, Queries.NUMBER);
                note(wakes, begin, counts);
            }
            fleet.sleep(sleeper());
        }

        void list(boolean counts) {
            Duration taken = CommonSteps.list(dev.api(), LIST);
            if (counts) {
                lists.add(taken);
            }
        }

        void startAgain(boolean counts) {
            long begin = System.nanoTime();
            dev = start();
            note(ready, begin, counts);
            dev.stop();
        }

        @Override
        public void close() {
            dev.close();
        }
    }

    private static void note(Measurements samples, long begin, boolean counts) {
        if (counts) {
            samples.add(Duration.ofNanos(System.nanoTime() - begin));
        }
    }

    @Override
    public void measure(Path directory) throws Exception {
        try (Platform one = new Platform(directory.resolve("few"), few);
                Platform many = new Platform(directory.resolve("many"), databases)) {
            List<Platform> both = List.of(one, many);
            for (Platform platform : both) {
                platform.prepare();
            }
            for (int round = -rounds; round < rounds; round++) {
                for (Platform platform : both) {
                    platform.wake(round >= 0);
                    platform.list(round >= 0);
                }
            }
            TimeUnit.SECONDS.sleep(seconds);
            List<Double> cores = ProcessorTime.cores(seconds, List.of(one::processorNanos, many::processorNanos));
            List<Double> memory = new ArrayList<>();
            for (Platform platform : both) {
                memory.add(platform.megabytes());
            }
            both.forEach(Platform::close);
            for (int round = -warmUpStarts; round < starts; round++) {
                for (Platform platform : both) {
                    platform.startAgain(round >= 0);
                }
            }
            System.out.printf("%n%-40s %10s %10s %7s%n", awake + " awake", few, databases, "ratio");
            print("the platform's process, MB", memory.get(0), memory.get(1));
            print("idle, % of a core", cores.get(0) * 100, cores.get(1) * 100);
            print("a wake, median ms", one.wakes.medianMillis(), many.wakes.medianMillis());
            print("a list, median ms", one.lists.medianMillis(), many.lists.medianMillis());
            print("start of the platform, median ms", one.ready.medianMillis(), many.ready.medianMillis());
        }
    }

    private static void print(String what, double few, double many) {
        System.out.printf("%-40s %10.1f %10.1f %7s%n", what, few, many, Ratio.text(many, few));
    }
}
