package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.replica.ReplicaServer;
import io.spg99.compute.spec.Recovery;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;

/** A timeline with real writers, and the rows that it had at each moment. Damage may make any of its actions fail. */
public final class ModelDatabase {

    public record Moment(Lsn lsn, ModelRows rows) {}

    private final TestTimelines timelines;
    public final TimelineBase base;

    /** Empty for a timeline from before a recovery, which only has a history. */
    private final Optional<TestTimelines.Timeline> writers;

    private final List<Moment> moments = new ArrayList<>();
    private Lsn archived;
    private Lsn snapshotEnd = Lsn.ZERO;
    private boolean awake;

    ModelDatabase(TestTimelines timelines, TimelineBase base, ModelRows rows) throws IOException {
        this.timelines = timelines;
        this.base = base;
        this.writers = Optional.of(timelines.impatientTimeline(base));
        this.archived = base.end();
        moments.add(new Moment(base.end(), rows));
    }

    /** What a copy of the bucket should have of another database. */
    public ModelDatabase(ModelDatabase copied) {
        this.timelines = copied.timelines;
        this.base = copied.base;
        this.writers = Optional.empty();
        this.archived = copied.archived;
        this.snapshotEnd = copied.snapshotEnd;
        moments.addAll(copied.archivedMoments());
    }

    /** The tables are in the second snapshot, because collectors keep the first one. */
    public static ModelDatabase create(TestTimelines timelines, WalUploader uploader, RedoWorker worker)
            throws IOException {
        ModelDatabase database = new ModelDatabase(timelines, timelines.newBase(), ModelRows.NONE);
        database.write(new ModelRows.Change("CREATE TABLE first ()", ModelRows.NONE), uploader, Optional.of(worker));
        database.write(ModelRows.creation(), uploader, Optional.of(worker));
        return database;
    }

    public boolean hasWriters() {
        return writers.isPresent();
    }

    public ModelRows rows() {
        return moments.getLast().rows();
    }

    public List<Moment> archivedMoments() {
        return moments.stream()
                .filter(moment -> !moment.lsn().isAfter(archived)
                        && !moment.rows().tables().isEmpty())
                .toList();
    }

    public StoredTimeline stored() {
        return new StoredTimeline(timelines.images.key(), base, archived, snapshotEnd);
    }

    /** Returns the error if no server starts. */
    private Optional<String> wake() {
        TestTimelines.Timeline server = writers.orElseThrow();
        Optional<String> error =
                awake ? Optional.empty() : server.tryToStart(server.prepare()).map(Object::toString);
        awake = error.isEmpty();
        return error;
    }

    /** Commits a change, archives it, and has a snapshot made if there is a worker. */
    public void write(ModelRows.Change change, WalUploader uploader, Optional<RedoWorker> worker) throws IOException {
        TestTimelines.Timeline server = writers.orElseThrow();
        Optional<String> error = wake();
        if (error.isPresent()) {
            throw new IOException(error.get());
        }
        Lsn end;
        try (Connection connection = server.connect()) {
            // The function's catalog is read first, so that no error comes between a commit and its moment.
            flushed(connection);
            Workload.run(connection, change.sql());
            moments.add(new Moment(flushed(connection), change.result()));
            Workload.run(connection, "CHECKPOINT");
            end = flushed(connection);
        } catch (SQLException e) {
            kill();
            throw new IOException(e);
        }
        Awaitility.await("the quorum position")
                .pollInterval(Duration.ofMillis(10))
                .until(() -> !server.quorumPosition().isBefore(end));
        store(server.running(end), uploader, worker);
    }

    private static Lsn flushed(Connection connection) throws SQLException {
        return Lsn.parse(Workload.ask(connection, "SELECT pg_current_wal_flush_lsn()"));
    }

    public void sleep(WalUploader uploader, RedoWorker worker) throws IOException {
        TestTimelines.Timeline server = writers.orElseThrow();
        if (awake) {
            awake = false;
            server.end(GenerationCommand.Stop.INSTANCE);
        }
        store(server.job(server.prepare()), uploader, Optional.of(worker));
    }

    private void store(RedoJob job, WalUploader uploader, Optional<RedoWorker> worker) throws IOException {
        uploader.archive(base, job.history(), job.end(), job.sources());
        archived = job.end();
        if (worker.isPresent()) {
            worker.get().advance(job).newest().ifPresent(this::onSnapshot);
        }
    }

    /** With the default chunks the Safekeepers keep all WAL, on which the tests of single faults rely. */
    private void onSnapshot(Manifest made) {
        snapshotEnd = made.end();
        if (!timelines.chunking.equals(LineageChunking.DEFAULT)) {
            writers.orElseThrow().quorum.tell(new QuorumCommand.Horizon(made.walStart()));
        }
    }

    /** Returns a replica of the running writer. It has not started yet. */
    ReplicaServer newReplica() {
        TestTimelines.Timeline server = writers.orElseThrow();
        return new ReplicaServer(server.node, "replica", server.spec(server.generation()));
    }

    /** Returns the WAL of the running writer, as far as it is archived. */
    Recovery recovery() {
        RedoJob job = writers.orElseThrow().running(archived);
        return new Recovery(job.history(), job.end(), job.sources());
    }

    /** Returns the lineage of the archive's history file. */
    public WalHistory lineage() throws IOException {
        return new WalArchive(timelines.objects, base.timeline(), base.segmentSize())
                .end(base)
                .history();
    }

    /** As {@link ModelRows#compareWith}. A database that slept has no server afterwards either. */
    public Map<String, String> read() {
        boolean slept = !awake;
        Map<String, String> errors =
                wake().map(rows()::failed).orElseGet(() -> rows().compareWith(writers.orElseThrow()));
        if (slept || !errors.isEmpty()) {
            kill();
        }
        return errors;
    }

    /** Runs statements that change no row of the model, and returns the value of the last. */
    public String ask(String... statements) throws SQLException {
        assertEquals(Optional.empty(), wake());
        try (Connection connection = writers.orElseThrow().connect()) {
            Workload.run(connection, Arrays.copyOf(statements, statements.length - 1));
            return Workload.ask(connection, statements[statements.length - 1]);
        }
    }

    public ModelDatabase branch(Moment moment) throws IOException {
        return new ModelDatabase(timelines, timelines.branch(base, moment.lsn()).base(), moment.rows());
    }

    /** As {@link #read}, in a branch that is purged again. */
    public Map<String, String> readBranch(Moment moment) throws IOException {
        ModelDatabase branch;
        try {
            branch = branch(moment);
        } catch (IOException e) {
            return moment.rows().failed(e.toString());
        }
        try {
            return branch.read();
        } finally {
            branch.purge();
        }
    }

    public IntegrityReport inspect(Inspection.Mode mode, WalUploader uploader) throws IOException {
        return timelines
                .inspector(uploader, Optional.empty(), Long.MAX_VALUE)
                .inspect(mode, TestTimelines.OWNER, List.of(stored()));
    }

    /** Collects without a grace period. */
    public void collect(Instant keepFrom) throws IOException {
        new HistoryCollector(timelines.objects, Duration.ZERO, Clock.systemUTC(), () -> true).collect(base, keepFrom);
    }

    public void purge() throws IOException {
        discard();
        new HistoryCollector(timelines.objects, Duration.ofHours(1), Clock.systemUTC(), () -> true)
                .delete(base.timeline());
    }

    public void kill() {
        if (awake) {
            awake = false;
            writers.orElseThrow().kill();
        }
    }

    public void discard() {
        kill();
        writers.ifPresent(TestTimelines.Timeline::discard);
    }
}
