package io.spg99.bench;

import io.spg99.tests.process.LocalPostgres;
import io.spg99.tests.process.PostgresProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Many stock PostgreSQL servers, each over a directory of its own that has existed for a while: what {@link Fleet} is compared with. */
final class LocalFleet implements AutoCloseable {

    private final Path directory;
    private final List<LocalPostgres> servers;
    private final int atOnce;

    private LocalFleet(Path directory, List<LocalPostgres> servers, int atOnce) {
        this.directory = directory;
        this.servers = servers;
        this.atOnce = atOnce;
    }

    /**
     * @param settings of PostgreSQL, beside its own
     * @param atOnce   that are started at one time
     */
    static LocalFleet make(Path directory, int count, Map<String, String> settings, int atOnce) throws Exception {
        LocalPostgres origin = LocalPostgres.create(directory.resolve("origin"));
        settings.forEach(origin::set);
        origin.start();
        try (Connection connection = origin.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(Fleet.TABLE);
        } finally {
            origin.stop();
        }
        return new LocalFleet(directory.toRealPath(), origin.copies(directory.resolve("copies"), count), atOnce);
    }

    int size() {
        return servers.size();
    }

    /** Those that run. */
    ProcessorTime.Group processes() {
        return () -> PostgresProcesses.workingIn(directory);
    }

    /**
     * Starts all, as many at one time as the machine does best with, and asks each the same as the others' clients do.
     *
     * @return the time until the last has answered
     */
    Duration start() throws Exception {
        long begin = System.nanoTime();
        each(server -> {
            server.start();
            try (Connection connection = server.connect();
                    Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery(Fleet.QUERY)) {
                if (!row.next()) {
                    throw new SQLException("no answer");
                }
            }
        });
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    void stop() throws Exception {
        each(LocalPostgres::stop);
    }

    private interface Work {
        void on(LocalPostgres server) throws Exception;
    }

    private void each(Work work) throws Exception {
        try (ExecutorService workers = Executors.newFixedThreadPool(atOnce)) {
            List<Future<?>> begun = new ArrayList<>();
            for (LocalPostgres server : servers) {
                begun.add(workers.submit(() -> {
                    work.on(server);
                    return server;
                }));
            }
            for (Future<?> one : begun) {
                one.get();
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (LocalPostgres server : servers) {
            server.close();
        }
    }
}
