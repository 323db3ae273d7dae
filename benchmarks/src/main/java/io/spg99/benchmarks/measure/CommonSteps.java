package io.spg99.benchmarks.measure;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** The steps that several benchmarks take. All of them block. */
public final class CommonSteps {

    public interface Work<T> {
        void on(T item) throws Exception;
    }

    public interface Action {
        void run() throws Exception;
    }

    public interface Commit {
        void run() throws SQLException;
    }

    private CommonSteps() {}

    /** Runs the statements, and closes the connection. */
    public static void executeAndClose(Connection connection, String... statements) throws SQLException {
        try (connection) {
            for (String sql : statements) {
                AgentStatements.execute(connection, sql);
            }
        }
    }

    /** Repeats a commit until it succeeds, and returns the time since {@code began}, a {@link System#nanoTime}. */
    public static Duration untilCommitted(long began, Duration limit, Commit commit) throws InterruptedException {
        while (true) {
            try {
                commit.run();
                return Duration.ofNanos(System.nanoTime() - began);
            } catch (SQLException e) {
                if (System.nanoTime() - began > limit.toNanos()) {
                    throw new IllegalStateException("it does not come back: limit=" + limit, e);
                }
                TimeUnit.MILLISECONDS.sleep(5);
            }
        }
    }

    /** Returns how long the API takes for a list, which must not be empty. */
    public static Duration list(ApiClient api, String path) {
        long begin = System.nanoTime();
        ApiClient.Answer answer = api.get(path);
        if (answer.status() != 200 || answer.body().path("items").isEmpty()) {
            throw new IllegalStateException("the list has failed: " + answer);
        }
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    public static Duration timed(Action action) throws Exception {
        long begin = System.nanoTime();
        action.run();
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    /** Stops a database of the demo tenant, and waits until all that it has written is in a snapshot. Its next wake is cold. */
    public static void sleep(DevProcess dev, String database, Duration limit) {
        dev.api().stop(dev.get("tenant"), database);
        dev.api().awaitSnapshot(dev.get("tenant"), database, limit);
    }

    public static <T> void forEach(Collection<T> items, int atOnce, Work<T> work)
            throws InterruptedException, ExecutionException {
        all(
                items.stream()
                        .<Callable<T>>map(item -> () -> {
                            work.on(item);
                            return item;
                        })
                        .toList(),
                atOnce);
    }

    public static <T> List<T> all(List<Callable<T>> tasks, int atOnce) throws InterruptedException, ExecutionException {
        List<T> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(atOnce)) {
            for (Future<T> task : threads.invokeAll(tasks)) {
                results.add(task.get());
            }
        }
        return results;
    }

    public static TimelineId timeline(DevProcess dev) {
        JsonNode database = dev.api().database(dev.get("tenant"), dev.get("database"));
        return new TimelineId(database.path("timeline_id").asText());
    }
}
