package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Many stock PostgreSQL servers, each over a directory of its own that has existed for a while: what {@link DatabaseFleet} is compared with. */
public record LocalFleet(Path directory, List<LocalPostgres> servers, int atOnce) implements AutoCloseable {

    /**
     * @param settings of PostgreSQL, beside its own
     * @param atOnce   that are started at one time
     */
    public static LocalFleet make(Path directory, int count, Map<String, String> settings, int atOnce)
            throws Exception {
        LocalPostgres origin = LocalPostgres.create(directory.resolve("origin"));
        settings.forEach(origin::set);
        origin.start();
        try {
            CommonSteps.executeAndClose(origin.connect(), DatabaseFleet.TABLE);
        } finally {
            origin.stop();
        }
        return new LocalFleet(directory.toRealPath(), origin.copies(directory.resolve("copies"), count), atOnce);
    }

    public int size() {
        return servers.size();
    }

    /** Those that run. */
    public ProcessorTime.Group processes() {
        return () -> PostgresProcesses.workingIn(directory);
    }

    /**
     * Starts all, as many at one time as the machine does best with, and asks each the same as the others' clients do.
     *
     * @return the time until the last has answered
     */
    public Duration start() throws Exception {
        long begin = System.nanoTime();
        CommonSteps.forEach(servers, atOnce, server -> {
            server.start();
            CommonSteps.executeAndClose(server.connect(), DatabaseFleet.QUERY);
        });
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    public void stop() throws Exception {
        CommonSteps.forEach(servers, atOnce, LocalPostgres::stop);
    }

    @Override
    public void close() throws IOException {
        for (LocalPostgres server : servers) {
            server.close();
        }
    }
}
