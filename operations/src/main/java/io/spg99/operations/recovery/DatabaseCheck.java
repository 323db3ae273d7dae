package io.spg99.operations.recovery;

import io.spg99.base.thread.Parallel;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.model.Base;
import io.spg99.operations.recovery.DatabaseAssessment.Verdict;
import io.spg99.pageserver.commit.CommitReader;
import io.spg99.pageserver.integrity.DatabaseVerifier;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.Plural;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.snapshot.retention.FallbackSearch;
import io.spg99.snapshot.retention.FallbackSnapshot;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out what the bucket can bring back of each database. It only reads the bucket. Blocks. */
final class DatabaseCheck {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseCheck.class);

    /** A check mostly waits for the bucket, and holds one manifest and some megabytes of WAL. */
    private static final int CHECKS_AT_ONCE = 8;

    private static final int REPLAYS_AT_ONCE = 2;
    private static final int REQUESTS_AT_ONCE = 8;

    private static final Duration CHECK_LIMIT = Duration.ofMinutes(10);
    private static final Duration REPLAY_LIMIT = Duration.ofHours(1);

    private final ObjectStore bucket;
    private final RecoveryWorkspace workspace;
    private final boolean replay;
    private final boolean ofCopy;
    private final long readLimit;

    /** The large objects that were read. Databases share base images, and branches share layers. */
    private final Set<String> intact = ConcurrentHashMap.newKeySet();

    /** The layers and run tables in which a check has found damage. */
    private final Set<String> damaged = ConcurrentHashMap.newKeySet();

    /** The IDs of the databases that are read completely. Guarded by itself. */
    private final Set<String> admitted = new HashSet<>();

    /** The total size of the admitted databases. Guarded by {@link #admitted}. */
    private long admittedBytes;

    /**
     * @param replay each database is also sealed, in an overlay
     * @param ofCopy the bucket is a copy, whose histories have gaps if a retention is shorter than its interval
     * @param readLimit without a replay, databases are read completely only as long as they fit into so many bytes
     */
    DatabaseCheck(ObjectStore bucket, RecoveryWorkspace workspace, boolean replay, boolean ofCopy, long readLimit) {
        this.readLimit = readLimit;
        this.ofCopy = ofCopy;
        this.bucket = bucket;
        this.workspace = workspace;
        this.replay = replay;
    }

    List<DatabaseAssessment> checkAll(List<CatalogReader.Entry> entries) throws IOException {
        return Parallel.map(entries, replay ? REPLAYS_AT_ONCE : CHECKS_AT_ONCE, this::checkInTime);
    }

    /** The verdicts assume that seals avoid the damage that was found, so a recovery must call this. */
    void markDamageIn(ObjectStore objects) throws IOException {
        for (String key : damaged) {
            DamageMarks.put(objects, key);
        }
    }

    DatabaseAssessment checkInTime(CatalogReader.Entry entry) throws IOException {
        Duration limit = replay || readLimit > 0 ? REPLAY_LIMIT : CHECK_LIMIT;
        FutureTask<DatabaseAssessment> check = new FutureTask<>(() -> check(entry));
        Thread.ofPlatform().daemon().name("database-check").start(check);
        try {
            return check.get(limit.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            return DatabaseAssessment.of(
                    entry.owner(), Verdict.LOST, "its check took over " + Plural.of(limit.toMinutes(), "minute"));
        } catch (ExecutionException e) {
            LOG.warn(
                    "the check of a database failed: database={}", entry.owner().databaseId(), e);
            Throwable cause = e.getCause();
            return DatabaseAssessment.of(
                    entry.owner(),
                    Verdict.LOST,
                    cause instanceof IOException ? String.valueOf(cause.getMessage()) : String.valueOf(cause));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the check was interrupted");
        } finally {
            check.cancel(true);
        }
    }

    private DatabaseAssessment check(CatalogReader.Entry entry) throws IOException {
        TimelineOwner owner = entry.owner();
        StoredDatabase stored = entry.stored()
                .orElseThrow(() -> new IOException("its events cannot be read; a newer SPG99 may have written them"));
        if (stored.deleting()) {
            return DatabaseAssessment.of(owner, Verdict.UNFINISHED, "it was being deleted");
        }
        if (stored.base().isEmpty()) {
            return DatabaseAssessment.of(owner, Verdict.UNFINISHED, "it was being created");
        }
        Base base = stored.base().get();
        if (new Pins(bucket).isDeleted(base.timeline().timeline())) {
            return DatabaseAssessment.of(
                    owner, Verdict.UNFINISHED, "its data was deleted after the catalog's last commit");
        }
        return verify(checkTimeline(owner, base, stored.knownEnd()), stored.contents());
    }

    /** Adds the damage of the objects. For a database beyond the read limit, it finds only missing objects. */
    DatabaseAssessment verify(DatabaseAssessment found, List<StoredTimeline> timelines) throws IOException {
        boolean readsAll = replay || admit(found.owner(), timelines);
        DatabaseAssessment verified = found.with(damage(found.owner(), timelines, readsAll));
        return readsAll ? verified : verified.unread();
    }

    /** A database stays admitted, because otherwise a second check would miss the damage that the first has found. */
    private boolean admit(TimelineOwner owner, List<StoredTimeline> timelines) throws IOException {
        if (readLimit == 0) {
            return false;
        }
        long bytes = unreadBytes(timelines);
        synchronized (admitted) {
            if (admittedBytes + bytes <= readLimit && admitted.add(owner.databaseId())) {
                admittedBytes += bytes;
            }
            return admitted.contains(owner.databaseId());
        }
    }

    private long unreadBytes(List<StoredTimeline> timelines) throws IOException {
        long bytes = 0;
        Set<StoredObject> shared = new HashSet<>();
        for (StoredTimeline timeline : timelines) {
            SnapshotStore snapshots = new SnapshotStore(bucket, timeline.id());
            bytes += snapshots.storedBytes();
            new ManifestHeads(REQUESTS_AT_ONCE)
                    .list(snapshots).readable().stream()
                            .flatMap(head -> head.objects().stream())
                            .filter(object -> !snapshots.owns(object.key()) && !intact.contains(object.key()))
                            .forEach(shared::add);
        }
        return bytes + shared.stream().mapToLong(StoredObject::bytes).sum();
    }

    private List<Damage> damage(TimelineOwner owner, List<StoredTimeline> timelines, boolean readsAll)
            throws IOException {
        DatabaseVerifier verifier = new DatabaseVerifier(bucket, owner, timelines, readsAll, DatabaseVerifier.SETTLING)
                .allowingGaps(ofCopy);
        List<Damage> damage = (readsAll ? verifier.sharing(intact) : verifier).verify();
        damage.stream().filter(Damage::concernsBlocks).forEach(one -> damaged.add(one.object()));
        Set<String> replaced =
                damage.isEmpty() ? Set.of() : replacedByWal(timelines.getFirst().base());
        if (replaced.isEmpty()) {
            return damage;
        }
        // A restore point or a former timeline may share such an object.
        List<StoredTimeline> others = timelines.subList(1, timelines.size());
        Set<String> shared = new DatabaseVerifier(bucket, owner, others, readsAll, Duration.ZERO)
                .verify().stream().map(Damage::object).collect(Collectors.toSet());
        return damage.stream()
                .map(one -> replaced.contains(one.object()) && !shared.contains(one.object())
                        ? Damage.of(
                                one.object(),
                                one.kind(),
                                one.problem() + ", so the WAL is replayed from an earlier snapshot",
                                Damage.Effect.NONE)
                        : one)
                .sorted(Comparator.comparing(Damage::effect))
                .toList();
    }

    /** Returns the keys of the missing or damaged objects that a seal does not need. */
    private Set<String> replacedByWal(TimelineBase timeline) throws IOException {
        Optional<Manifest> newest = new SnapshotStore(bucket, timeline.timeline()).newest();
        return newest.isEmpty()
                ? Set.of()
                : fallback(timeline, newest.get())
                        .map(FallbackSnapshot::missing)
                        .orElse(Set.of());
    }

    /** A seal also tries an earlier snapshot that lacks objects, but a verdict must not count on its success. */
    private Optional<FallbackSnapshot> fallback(TimelineBase timeline, Manifest chosen) throws IOException {
        Optional<FallbackSnapshot> best =
                new FallbackSearch(bucket, timeline, new SnapshotDamage(bucket, this::suspects)).best(chosen);
        Optional<Manifest> start = best.flatMap(FallbackSnapshot::start);
        return start.isEmpty() || missingObjects(start.get()).isEmpty() ? best : Optional.empty();
    }

    private Set<String> suspects(Manifest manifest) throws IOException {
        damaged.addAll(missingObjects(manifest));
        return damaged;
    }

    private List<String> missingObjects(Manifest manifest) throws IOException {
        List<StoredObject> objects = new SnapshotStore(bucket, manifest.timeline()).objectsOf(manifest);
        List<Optional<String>> keys = Parallel.map(objects, REQUESTS_AT_ONCE, object -> {
            try {
                requireObject(object);
                return Optional.empty();
            } catch (FileNotFoundException | EOFException e) {
                return Optional.of(object.key());
            }
        });
        return keys.stream().flatMap(Optional::stream).toList();
    }

    private DatabaseAssessment checkTimeline(TimelineOwner owner, Base base, Lsn inJournal) throws IOException {
        TimelineBase timeline = base.timeline();
        SnapshotStore snapshots = new SnapshotStore(bucket, timeline.timeline());
        WalArchive archive = new WalArchive(bucket, timeline.timeline(), timeline.segmentSize());
        // The snapshots are listed first, because a running platform archives WAL before it publishes its snapshot.
        List<String> names = snapshots.names();
        Lsn known = names.stream().map(SnapshotStore::endOf).reduce(inJournal, Lsn::max);
        WalArchive.End wal = ArchiveEnd.pastGaps(archive, timeline, snapshots, archive.end(timeline), names);
        workspace.requireImage(base.image());
        Lsn replayFrom = requireStart(snapshots, timeline, wal.end());
        archive.read(
                timeline,
                archive.lineage(wal.history(), replayFrom, wal.end()),
                replayFrom,
                wal.end(),
                (at, bytes) -> {});
        Commits commits = new CommitReader(bucket).read(timeline, Instant.now(), Optional.empty(), 1);
        if (replay) {
            try (RecoveryWorkspace.Rehearsal rehearsal = workspace.rehearse()) {
                TimelineId trial = new TimelineId(UUID.randomUUID().toString().replace("-", ""));
                markDamageIn(rehearsal.objects());
                workspace.seal(rehearsal.objects(), trial, base, wal.end(), owner);
            }
        }
        Optional<String> missing = known.isAfter(wal.end())
                ? Optional.of("its WAL went on to %s, but the bucket lacks that part".formatted(known))
                : Optional.empty();
        return new DatabaseAssessment(
                owner,
                missing.isPresent() ? Verdict.INCOMPLETE : Verdict.RECOVERABLE,
                Optional.of(new DatabaseAssessment.Reach(timeline, commits.end(), commits.lastCommitAt())),
                missing.orElse(""));
    }

    /** Checks the snapshot that a seal at {@code end} starts from, and returns where its replay begins. */
    private Lsn requireStart(SnapshotStore snapshots, TimelineBase timeline, Lsn end) throws IOException {
        Optional<Manifest> newest = snapshots.newestUpTo(end);
        Optional<Manifest> start = newest.isEmpty()
                ? newest
                : fallback(timeline, newest.get()).map(FallbackSnapshot::start).orElse(newest);
        if (start.isEmpty()) {
            if (!new Pins(bucket).beginsOnImage(timeline.timeline())) {
                throw new FileNotFoundException("it has no readable snapshot whose WAL is in the bucket");
            }
            return timeline.start();
        }
        for (StoredObject object : snapshots.objectsOf(start.get())) {
            if (damaged.contains(object.key())) {
                requireObject(object);
            }
        }
        return start.get().walStart();
    }

    /** Reading the last byte also finds an object that is cut short. */
    private byte[] requireObject(StoredObject object) throws IOException {
        return bucket.read(object.key(), object.bytes() - 1, 1);
    }
}
