package io.spg99.compute.server;

import io.spg99.compute.job.JobSignals;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.TenantLog;
import io.spg99.compute.sibling.RequestFiles;
import io.spg99.compute.slot.SlotRequest;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.PostgresLog;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Routes the log lines of a node's PostgreSQL servers: to the node's log, to the tenant's log, to the generation
 * that listens, and to the requests about other databases. It is thread-safe and does not block.
 */
public final class ServerLogs {

    /**
     * Callbacks of a generation that serves. They run on any thread and must not block.
     *
     * @param loginsChanged  the server's login roles have changed
     * @param jobsChanged    a session has changed scheduled jobs
     * @param linesAvailable {@link #take} has lines again, after all earlier ones were taken
     * @param slotRequest    a session waits for work on its replication slot
     */
    public record Listener(
            Runnable loginsChanged, Runnable jobsChanged, Runnable linesAvailable, Consumer<SlotRequest> slotRequest) {
        private static final Listener NONE = new Listener(() -> {}, () -> {}, () -> {}, request -> {});
    }

    private final RunDirectory run;

    /** The directories that a tenant's log does not show. */
    private final List<String> hidden;

    private final Clock clock;
    private final RequestFiles requests;

    // These maps are keyed by PGDATA.
    private final Map<Path, Listener> listeners = new ConcurrentHashMap<>();
    private final Map<Path, TenantLog> tenantLogs = new ConcurrentHashMap<>();

    ServerLogs(RunDirectory run, List<Path> programs, Clock clock, RequestFiles requests) {
        this.run = run;
        this.hidden = Stream.concat(Stream.of(run.root()), programs.stream())
                .map(Path::toString)
                .toList();
        this.clock = clock;
        this.requests = requests;
    }

    /** Returns the consumer for the lines that the generation's server writes. */
    Consumer<String> sink(GenerationSpec spec) {
        Consumer<String> nodeLog = PostgresLog.sink(
                Map.of("database", spec.databaseId(), "generation", Integer.toString(spec.generation())));
        Path pgdata = run.pgdata(spec);
        TenantLog tenantLog = tenantLogs.computeIfAbsent(pgdata, directory -> new TenantLog(clock, hidden));
        RequestFiles.Server server = new RequestFiles.Server(pgdata, GenerationSpec.databaseOf(spec));
        return line -> {
            Optional<SlotRequest> request = SlotRequest.in(line);
            if (request.isPresent()) {
                listeners.getOrDefault(pgdata, Listener.NONE).slotRequest().accept(request.get());
            } else if (OwnerLibrary.saysThatLoginsHaveChanged(line)) {
                listeners.getOrDefault(pgdata, Listener.NONE).loginsChanged().run();
            } else if (JobSignals.saysThatJobsHaveChanged(line)) {
                listeners.getOrDefault(pgdata, Listener.NONE).jobsChanged().run();
            } else if (!requests.accept(server, line)) {
                if (!TenantLog.isStatement(line)) {
                    nodeLog.accept(line);
                }
                if (tenantLog.accept(line)) {
                    listeners
                            .getOrDefault(pgdata, Listener.NONE)
                            .linesAvailable()
                            .run();
                }
            }
        };
    }

    public void listen(GenerationSpec spec, Listener listener) {
        listeners.put(run.pgdata(spec), listener);
    }

    /** Removes and returns the next batch of the tenant's lines. The batch is empty when none are left. */
    public List<LogLine> take(GenerationSpec spec) {
        TenantLog log = tenantLogs.get(run.pgdata(spec));
        return log == null ? List.of() : log.take();
    }

    void forget(GenerationSpec spec) {
        Path pgdata = run.pgdata(spec);
        listeners.remove(pgdata);
        tenantLogs.remove(pgdata);
    }
}
