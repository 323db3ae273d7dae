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

/**
 * Many stock PostgreSQL servers, each on its own existing directory. They are the baseline for a {@link DatabaseFleet}.
 */
public record LocalFleet(Path directory, List<LocalPostgres> servers, int atOnce) implements AutoCloseable {

    /**
     * @param settings PostgreSQL's settings that differ from the defaults
     * @param atOnce how many servers are started at a time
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

    /** Returns the processes of the running servers. */
    public ProcessorTime.Group processes() {
        return () -> PostgresProcesses.workingIn(directory);
    }

    /**
     * Starts all servers, as many at a time as suits the machine, and runs the query of the platform's clients on each.
     *
     * @return the time until the last one has answered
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
