package io.spg99.snapshot.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.spg99.base.time.DeletionTime;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SampleObjects;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.backup.CopyPass.Checked;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Writes a bucket with the platform's own classes, and remembers what its catalog has said at each LSN. */
final class CopiedPlatform {

    static final int SEGMENT = 1 << 20;
    static final TimelineBase CATALOG = base(0);
    static final String SYSTEM = "system/" + CATALOG.timeline() + "/";

    /** @param end the database has acknowledged its commits up to here */
    record Database(TimelineBase base, Lsn end) {}

    final WatchedStore bucket = new WatchedStore();

    Optional<DeletionTime> noted = Optional.empty();

    private final Map<String, Database> databases = new TreeMap<>();
    private final Map<Lsn, Map<String, Database>> catalogs = new HashMap<>();
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private Lsn catalogEnd = CATALOG.end();
    private int names;

    private final InstantSource time = () -> now;
    final Clock clock = time.withZone(ZoneOffset.UTC);

    CopiedPlatform() throws IOException {
        bucket.clock = time;
        for (String key : List.of(SYSTEM + "begin", SYSTEM + "begin.copy", "images/image.json")) {
            bucket.putIfAbsent(key, "first".getBytes(US_ASCII));
        }
        bucket.putIfAbsent(SYSTEM + "created", new byte[0]);
        commitCatalog();
    }

    static TimelineBase base(int number) {
        return new TimelineBase(new TimelineId("%032x".formatted(number)), 1, SEGMENT, new Lsn(SEGMENT), new byte[8]);
    }

    /** The platform runs meanwhile, so the end of its catalog's WAL stays new. */
    void pass(Duration duration) throws IOException {
        now = now.plus(duration);
        for (String key : bucket.list(TimelineCopy.prefix(CATALOG.timeline()) + "tail/")) {
            bucket.overwrite(key, bucket.content(key));
        }
    }

    Database database(String name) {
        return Objects.requireNonNull(databases.get(name));
    }

    Map<String, Database> databases() {
        return Map.copyOf(databases);
    }

    SnapshotStore snapshots(String name) {
        return new SnapshotStore(bucket, database(name).base().timeline());
    }

    private void commitCatalog() throws IOException {
        catalogEnd = catalogEnd.plus(1000);
        catalogs.put(catalogEnd, databases());
        archive(CATALOG, catalogEnd);
    }

    private void archive(TimelineBase base, Lsn end) throws IOException {
        new WalArchive(bucket, base.timeline(), SEGMENT, 1)
                .store(
                        base,
                        base.history().append(2, base.end()),
                        end,
                        true,
                        (from, to, sink) -> sink.accept(from, ByteBuffer.allocate((int) to.minus(from))));
    }

    void create(String name) throws IOException {
        TimelineBase base = base(++names);
        databases.put(name, new Database(base, base.end()));
        commitCatalog();
    }

    /** Writes a segment of WAL, a snapshot that shares no layer with the one before, and a little more WAL. */
    void write(String name) throws IOException {
        write(name, List.of());
    }

    /** Like {@link #write}, and it adds the kinds of objects that only a pass's verification looks into. */
    void writeEveryKind(String name) throws IOException {
        TimelineId timeline = database(name).base().timeline();
        write(name, List.of(SampleObjects.putTables(bucket, timeline, layerName('F'))));
        new CommitSummaries(bucket, timeline).put(snapshots(name).names().getLast(), CommitSummary.NONE, List.of());
        SealedLogins.put(bucket, timeline, List.of());
        byte[] image = CopyNotes.encodeLines("the files of an empty database", Stream.empty());
        bucket.putIfAbsent("images/image.tar.zst", image);
        bucket.putIfAbsent("images/image.tar.zst.copy", image);
    }

    /** Writes a segment of WAL and a little more, as a database does whose snapshot is delayed. */
    void writeOnlyWal(String name) throws IOException {
        Database database = database(name);
        Lsn end = database.end().plus(SEGMENT + 100);
        archive(database.base(), end);
        databases.put(name, new Database(database.base(), end));
        commitCatalog();
    }

    private String layerName(char last) {
        return "%012X-%015X%c".formatted(now.toEpochMilli(), ++names, last);
    }

    private void write(String name, List<SnapshotFile> files) throws IOException {
        Database database = database(name);
        Lsn end = database.end().plus(SEGMENT);
        archive(database.base(), end);
        pass(Duration.ofSeconds(1));
        Layer layer = SampleObjects.putLayer(bucket, database.base().timeline(), layerName('0'));
        snapshots(name).publish(manifest(database.base(), 2, end, List.of(layer), files));
        archive(database.base(), end.plus(100));
        databases.put(name, new Database(database.base(), end.plus(100)));
        commitCatalog();
    }

    private Manifest manifest(
            TimelineBase base, int generation, Lsn end, List<Layer> layers, List<SnapshotFile> files) {
        return new Manifest(
                base.timeline(),
                1,
                SEGMENT,
                "image",
                generation,
                end,
                end,
                now.toEpochMilli(),
                layers,
                List.of(),
                files);
    }

    /** Also stands for a restore, if the name exists. */
    void branch(String parent, String name) throws IOException {
        Manifest source = snapshots(parent).newest().orElseThrow();
        TimelineBase base = base(++names);
        Pins pins = new Pins(bucket);
        pins.pin(base.timeline(), source, names);
        Manifest first =
                manifest(base, 1, base.end(), source.sharedWith(base.timeline()).layers(), List.of());
        Sealed sealed = new Sealed("image", base, Lsn.ZERO, Optional.empty(), List.of(), 0);
        new Origin(sealed, source.timeline(), new TimelineOwner(name, "tenant", name), now, first).putOrRead(bucket);
        new SnapshotStore(bucket, base.timeline()).publishFirst(first);
        pins.narrow(source.timeline(), first);
        Database former = databases.put(name, new Database(base, base.end()));
        commitCatalog();
        if (former != null) {
            collector().delete(former.base().timeline());
        }
    }

    void delete(String name) throws IOException {
        collector().delete(unlist(name));
    }

    /** Removes a database only from the catalog, and returns its timeline. */
    TimelineId unlist(String name) throws IOException {
        TimelineId timeline = database(name).base().timeline();
        databases.remove(name);
        commitCatalog();
        return timeline;
    }

    /** Leaves only the newest snapshot and its WAL. */
    void expire(String name) throws IOException {
        pass(Duration.ofSeconds(1));
        collector().collect(database(name).base(), now);
    }

    HistoryCollector collector() {
        return new HistoryCollector(bucket, Duration.ZERO, clock, () -> true, 1);
    }

    /** Returns what a recovery from a copy would find in its catalog; empty if it would find no platform. */
    Optional<Map<String, Database>> catalogIn(ObjectStore copy) throws IOException {
        if (!copy.exists(SYSTEM + "begin") && !copy.exists(SYSTEM + "begin.copy")) {
            return Optional.empty();
        }
        Lsn end =
                new CopyRecords(copy).lastPass(CATALOG.timeline()).orElseThrow().catalogEnd();
        replay(copy, CATALOG, end);
        return Optional.of(Objects.requireNonNull(catalogs.get(end)));
    }

    /** Stands for the check of a recovery. */
    Checked check(ObjectStore copy) throws IOException {
        List<String> problems = new ArrayList<>();
        Set<String> lost = new HashSet<>();
        Set<String> recoverable = new HashSet<>();
        Map<String, List<TimelineId>> inUse = new HashMap<>();
        for (Map.Entry<String, Database> entry : catalogIn(copy).orElseThrow().entrySet()) {
            TimelineBase base = entry.getValue().base();
            inUse.put(entry.getKey(), List.of(base.timeline()));
            try {
                if (!new Pins(copy).isDeleted(base.timeline())) {
                    replay(
                            copy,
                            base,
                            Lsn.max(
                                    entry.getValue().end(),
                                    ArchiveEnd.of(copy, base).end()));
                }
                recoverable.add(entry.getKey());
            } catch (IOException e) {
                problems.add(entry.getKey() + ": " + e.getMessage());
                lost.add(entry.getKey());
            }
        }
        return new Checked(problems, lost, recoverable, inUse, noted);
    }

    /** Like {@link #check(ObjectStore)}, and it names each database with the faults that the pass has found. */
    Checked check(ObjectStore copy, CopyPass pass) throws IOException {
        Checked checked = check(copy);
        List<String> problems = new ArrayList<>(checked.problems());
        databases.forEach((name, database) ->
                pass.faultsOf(database.base().timeline()).forEach(fault -> problems.add(name + ": " + fault)));
        return new Checked(problems, checked.lost(), checked.recoverable(), checked.timelines(), noted);
    }

    /** Throws unless each manifest in the copy has its layers and its own WAL. */
    void readAllSnapshots(ObjectStore copy) throws IOException {
        for (String id : copy.listDirectories("timelines/")) {
            TimelineBase base = base(Integer.parseInt(id, 16));
            if (!new Pins(copy).isDeleted(base.timeline())) {
                for (String name : new SnapshotStore(copy, base.timeline()).names()) {
                    replay(copy, base, SnapshotStore.endOf(name));
                }
            }
        }
    }

    private void replay(ObjectStore copy, TimelineBase base, Lsn end) throws IOException {
        SnapshotStore snapshots = new SnapshotStore(copy, base.timeline());
        Optional<Manifest> start = snapshots.newestUpTo(end);
        boolean sealed = !new Pins(bucket).parentsOf(base.timeline()).isEmpty();
        if (start.isEmpty() && (sealed || !new Pins(copy).beginsOnImage(base.timeline()))) {
            throw new IOException("it has no snapshot");
        }
        for (StoredObject object : start.map(snapshots::objectsOf).orElse(List.of())) {
            copy.read(object.key(), object.bytes() - 1, 1);
        }
        new WalArchive(copy, base.timeline(), SEGMENT, 1)
                .read(
                        base,
                        ArchiveEnd.of(copy, base).history(),
                        start.map(Manifest::walStart).orElse(base.start()),
                        end,
                        (at, bytes) -> {});
    }
}
