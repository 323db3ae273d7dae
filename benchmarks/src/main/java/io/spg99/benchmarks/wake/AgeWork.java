package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.readthrough.Slru;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The steps that {@link AgeBench} measures on one database, and their results. */
final class AgeWork {

    static final int ACCOUNTS = 1000;

    private static final String WRITE = "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 1";

    enum Figure {
        WAKE("wake to a row, ms"),

        UPLOAD("a wake uploads, kB"),
        COMMIT("a commit, ms"),
        BRANCH("branch to a row, ms"),
        RESTORE("restore to a row, ms");

        final String title;

        Figure(String title) {
            this.title = title;
        }
    }

    private final DevProcess dev;
    private final String name;
    private final PlatformDatabase database;
    private final ObjectStore objects;
    private final Map<Figure, List<Double>> samples = new EnumMap<>(Figure.class);

    AgeWork(DevProcess dev, String name) {
        this.dev = dev;
        this.name = name;
        this.database = new PlatformDatabase(dev, name, ACCOUNTS);
        this.objects = LocalObjectStore.forReading(dev.data().resolve("objects"));
    }

    /** Returns what the server and the bucket say about the database's age. */
    String describe() throws IOException, SQLException {
        long transaction;
        try (Connection connection = database.connect()) {
            transaction = Queries.one(connection, "SELECT txid_current()", Queries.NUMBER);
        }
        database.rest();
        List<SnapshotFile> segments = new SnapshotStore(objects, new TimelineId(database.timeline()))
                .newest().orElseThrow().files().stream()
                        .filter(file -> Slru.parse(file.path()).isPresent())
                        .toList();
        return "%s: generation %d, transaction %d, %d MB of pg_xact and pg_multixact in %d segments, %d objects"
                .formatted(
                        name,
                        dev.api()
                                .database(dev.get("tenant"), name)
                                .path("generation")
                                .asLong(),
                        transaction,
                        segments.stream().mapToLong(SnapshotFile::size).sum() >> 20,
                        segments.size(),
                        stored().size());
    }

    /** Does what a scheduled job does: it wakes the database, reads a row and writes one. */
    void wake() throws SQLException {
        long begin = System.nanoTime();
        try (Connection connection = database.connect()) {
            database.readRow(connection);
            addTime(Figure.WAKE, begin);
            AgentStatements.execute(connection, WRITE);
        }
    }

    /** Stops all first, because each snapshot begins after a delay. */
    static void sleep(List<AgeWork> all) {
        all.forEach(work -> work.dev.api().stop(work.dev.get("tenant"), work.name));
        all.forEach(work -> work.database.rest());
    }

    void countUploads(Instant since) throws IOException {
        add(
                Figure.UPLOAD,
                stored().stream()
                                .filter(object -> object.modifiedAt().isAfter(since))
                                .mapToLong(ListedObject::bytes)
                                .sum()
                        / 1e3);
    }

    /** All databases are awake, and take turns after each commit. */
    static void commit(List<AgeWork> all, int commits) throws SQLException {
        List<Connection> connections = new ArrayList<>();
        try {
            for (AgeWork work : all) {
                connections.add(work.database.connect());
            }
            for (int i = 0; i < commits * all.size(); i++) {
                long begin = System.nanoTime();
                AgentStatements.execute(connections.get(i % all.size()), WRITE);
                all.get(i % all.size()).addTime(Figure.COMMIT, begin);
            }
        } finally {
            for (Connection connection : connections) {
                connection.close();
            }
        }
        sleep(all);
    }

    void branch() throws IOException, SQLException {
        add(Figure.BRANCH, database.copyToFirstRow().toNanos() / 1e6);
    }

    void restore(Instant moment) throws SQLException {
        long begin = System.nanoTime();
        database.restore(moment);
        try (Connection connection = database.connect()) {
            database.readRow(connection);
            addTime(Figure.RESTORE, begin);
        }
    }

    void forgetSamples() {
        samples.clear();
    }

    double median(Figure figure) {
        return Measurements.median(Objects.requireNonNull(samples.get(figure)));
    }

    private List<ListedObject> stored() throws IOException {
        return objects.describe("timelines/" + database.timeline() + "/");
    }

    private void addTime(Figure figure, long beginNanos) {
        add(figure, (System.nanoTime() - beginNanos) / 1e6);
    }

    private void add(Figure figure, double value) {
        samples.computeIfAbsent(figure, _ -> new ArrayList<>()).add(value);
    }
}
