package io.spg99.snapshot.retention;

import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.origin.Origin;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.MissingWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt of a seal, as object storage sees it. It chooses a manifest of the source, pins it, has it replayed, puts
 * the origin, publishes the first manifest of the origin that has won, and narrows the pin. Any number of attempts may
 * run at once, and each may stop between two requests: a sweep deletes what it has left, see {@link SealAttempt}. For
 * one call of {@link #run}, which blocks.
 */
public final class SealProtocol {

    private static final Logger LOG = LoggerFactory.getLogger(SealProtocol.class);

    /** How often an attempt chooses again because the collector has just deleted its manifest. */
    private static final int MOST_CHOICES = 10;

    /** The part of a seal that needs PostgreSQL. */
    @FunctionalInterface
    public interface Replay {
        /**
         * Stores the new timeline's layers, and returns its origin without storing that. Each call chooses a new system
         * identifier.
         *
         * @param start the source's manifest to replay over; empty for its base image
         * @param wal   the source's WAL up to the latest position of the cut
         */
        Origin run(Optional<Manifest> start, WalArchive.End wal) throws IOException;
    }

    private final ObjectStore objects;
    private final HistoryCollector collector;
    private final Executor beside;
    private final RandomGenerator random;
    private final SealRequest request;
    private final TimelineId child;
    private final TimelineBase source;
    private final SnapshotStore sourceSnapshots;
    private final SnapshotStore snapshots;
    private final Pins pins;
    private final WalArchive archive;
    private final SealAttempt marker;

    /** The names of the source's manifests that are damaged, and that an earlier start replaces. */
    private final Set<String> incomplete = ConcurrentHashMap.newKeySet();

    private SnapshotDamage.Suspects suspects = SnapshotDamage.Suspects.NONE;

    /** The earlier start has damage too, so a replay over it may fail where one over the later snapshot does not. */
    private volatile boolean fallbackIsDamaged;

    private volatile boolean fallbackFailed;

    /** This attempt has put the origin. */
    private boolean won;

    /**
     * @param collector removes what this attempt has stored if the new timeline was deleted meanwhile
     * @param archive   the source's
     * @param beside    runs requests in parallel with the caller's; a simulation runs them in the caller's thread
     */
    public SealProtocol(
            ObjectStore objects,
            HistoryCollector collector,
            WalArchive archive,
            Executor beside,
            RandomGenerator random,
            SealRequest request) {
        this.objects = objects;
        this.collector = collector;
        this.archive = archive;
        this.beside = beside;
        this.random = random;
        this.request = request;
        this.child = request.timeline();
        this.source = request.source();
        this.sourceSnapshots = new SnapshotStore(objects, source.timeline());
        this.snapshots = new SnapshotStore(objects, child);
        this.pins = new Pins(objects);
        this.marker = collector.attempt(child, random.nextLong());
    }

    /** Makes the attempt also look for damage that nobody has marked. */
    public SealProtocol suspecting(SnapshotDamage.Suspects more) {
        suspects = more;
        return this;
    }

    /** @throws SealRefusedException if no repetition can succeed */
    public Sealed run(Replay replay) throws IOException {
        Future<?> marked = start(() -> objects.putIfAbsent(marker.key(), new byte[0]));
        Future<WalArchive.End> archived = start(this::archiveEnd);
        Future<List<String>> names = start(sourceSnapshots::names);
        Optional<Origin> origin = Origin.read(objects, child);
        try {
            if (origin.isEmpty()) {
                origin = Optional.of(make(replay, marked, archived, Blocking.await(names)));
            }
        } catch (IOException e) {
            // Once another attempt has won, the source need not keep what this one was reading.
            origin = Thread.currentThread().isInterrupted() ? Optional.empty() : Origin.read(objects, child);
            if (origin.isEmpty()) {
                throw explained(e);
            }
        }
        try {
            Blocking.await(marked);
            publish(origin.get());
        } catch (IOException e) {
            throw explained(e);
        }
        return origin.get().sealed();
    }

    private WalArchive.End archiveEnd() throws IOException {
        SealRequest.Cut cut = request.cut();
        return cut.lsn().isPresent()
                ? archive.endAtLeast(source, Lsn.max(cut.archived(), cut.lsn().get()))
                : archive.end(source);
    }

    private WalArchive.End upToCut(WalArchive.End firstGap, List<String> names) throws IOException {
        SealRequest.Cut cut = request.cut();
        WalArchive.End archived = ArchiveEnd.pastGaps(archive, source, sourceSnapshots, firstGap, names);
        if (archived.end().isBefore(cut.archived())) {
            throw damaged("the history in object storage ends at " + archived.end() + ", before " + cut.archived());
        }
        Lsn limit = Lsn.min(archived.end(), cut.lsn().orElse(archived.end()));
        if (limit.isBefore(source.end())) {
            throw notInHistory();
        }
        return new WalArchive.End(archived.history().upTo(limit), limit);
    }

    /** Returns the origin that has won. */
    private Origin make(Replay replay, Future<?> marked, Future<WalArchive.End> firstEnd, List<String> listed)
            throws IOException {
        Future<WalArchive.End> archived = firstEnd;
        List<String> names = listed;
        for (int choice = 0; choice < MOST_CHOICES; choice++) {
            // Finding the archive's end takes several round trips, and a manifest is rarely beyond it.
            Optional<Manifest> start = choose(names, request.cut().lsn());
            WalArchive.End wal = upToCut(Blocking.await(archived), names);
            if (start.isPresent() && start.get().end().isAfter(wal.end())) {
                start = choose(names, Optional.of(wal.end()));
            }
            Blocking.await(marked);
            Optional<Origin> made = replayPinned(replay, start, wal);
            if (made.isPresent()) {
                Origin winner = made.get().putOrRead(objects);
                won = winner.first().systemIdentifier() == made.get().first().systemIdentifier();
                if (!won) {
                    deleteLayers(made.get());
                }
                return winner;
            }
            List<String> before = names;
            names = sourceSnapshots.names();
            // After a stall, the only manifests that are left may lie beyond the end that was found before it.
            archived = start(() -> archive.end(source));
            if (start.isEmpty()
                    && names.equals(before)
                    && upToCut(Blocking.await(archived), names).end().equals(wal.end())) {
                throw notInHistory();
            }
        }
        throw new IOException("the source's snapshots are deleted faster than a seal can pin one: timeline=" + child);
    }

    /** Returns the newest readable manifest that has nothing after the cut. */
    private Optional<Manifest> choose(List<String> names, Optional<Lsn> limit) throws IOException {
        List<String> candidates = new ArrayList<>(names);
        candidates.removeAll(incomplete);
        limit.ifPresent(
                lsn -> candidates.removeIf(name -> SnapshotStore.endOf(name).isAfter(lsn)));
        Optional<Instant> time = request.cut().time();
        while (!candidates.isEmpty()) {
            Optional<String> name = time.isPresent()
                    ? collector.summaries(source.timeline()).newestUpTo(time.get(), candidates)
                    : Optional.of(candidates.getLast());
            if (name.isEmpty()) {
                break;
            }
            try {
                return Optional.of(sourceSnapshots.read(name.get()));
            } catch (CorruptSnapshotException e) {
                LOG.error("a seal goes back to an earlier snapshot: timeline={} reason={}", child, e.getMessage());
            } catch (FileNotFoundException e) {
                LOG.debug("a snapshot was deleted since it was listed: name={}", name.get(), e);
            }
            candidates.remove(name.get());
        }
        return Optional.empty();
    }

    /**
     * The replay does not wait for the pin, which takes several round trips. Blocks never change, so whatever it reads
     * is right, and its result counts only if the pin holds.
     *
     * @return empty if the starting point is gone
     */
    private Optional<Origin> replayPinned(Replay replay, Optional<Manifest> start, WalArchive.End wal)
            throws IOException {
        long attempt = random.nextLong();
        Future<Pins.Outcome> pin = start(
                () -> start.isPresent() ? pinIfUsable(start.get(), attempt) : pins.pinImage(child, source, attempt));
        // The base image is only right for some sources, and the pin finds out for which.
        if ((start.isEmpty() || pin.isDone()) && !holds(pin)) {
            return Optional.empty();
        }
        Origin made;
        try {
            made = replay.run(start, wal);
        } catch (IOException e) {
            if (!holds(pin)) {
                return Optional.empty();
            }
            pins.unpin(child, source.timeline(), attempt);
            if (fallbackIsDamaged && !fallbackFailed && !Thread.currentThread().isInterrupted()) {
                fallbackFailed = true;
                incomplete.clear();
                return Optional.empty();
            }
            throw e instanceof MissingWalException || e instanceof DamagedWalException
                    ? damaged(String.valueOf(e.getMessage()))
                    : e;
        }
        if (Blocking.await(pin) != Pins.Outcome.PINNED) {
            deleteLayers(made);
        }
        return holds(pin) ? Optional.of(made) : Optional.empty();
    }

    /** If nothing can replace a damaged snapshot, the new timeline at least gets its other blocks. */
    private Pins.Outcome pinIfUsable(Manifest start, long attempt) throws IOException {
        FallbackSearch fallbacks = new FallbackSearch(objects, source, new SnapshotDamage(objects, suspects));
        Future<Optional<FallbackSnapshot>> search =
                start(() -> fallbackFailed ? Optional.empty() : fallbacks.best(start));
        Pins.Outcome outcome = pins.pin(child, start, attempt);
        Optional<FallbackSnapshot> fallback =
                outcome == Pins.Outcome.PINNED ? Blocking.await(search) : Optional.empty();
        if (fallback.isEmpty()) {
            return outcome;
        }
        LOG.warn(
                "a seal goes back to an earlier snapshot, because an object is missing or damaged: timeline={} object={}",
                child,
                Collections.min(fallback.get().missing()));
        incomplete.addAll(fallback.get().skipped());
        fallbackIsDamaged = !fallbacks.isIntact(fallback.get());
        pins.unpin(child, source.timeline(), attempt);
        return Pins.Outcome.GONE;
    }

    private static boolean holds(Future<Pins.Outcome> pin) throws IOException {
        return switch (Blocking.await(pin)) {
            case PINNED -> true;
            case GONE -> false;
            case SOURCE_DELETED -> throw sourceDeleted();
            case CHILD_DELETED -> throw childDeleted();
        };
    }

    /** Deletes the layers of an origin that has not won and never will. */
    private void deleteLayers(Origin lost) throws IOException {
        for (StoredObject object : snapshots.objectsOf(lost.first())) {
            if (snapshots.owns(object.key())) {
                objects.delete(object.key());
            }
        }
    }

    private void publish(Origin origin) throws IOException {
        Future<List<String>> listing = start(snapshots::names);
        Future<Boolean> leavesNothing = start(() -> won && !hasUnusedLayers(origin));
        // A deletion removes the origin, so one that was put after it may not be the first, and must narrow no pin.
        if (pins.isDeleted(child)) {
            throw childDeleted();
        }
        Manifest first = origin.first();
        String name = SnapshotStore.name(first);
        List<String> names = Blocking.await(listing);
        Future<?> narrowed = start(() -> {
            pins.narrow(origin.source(), first);
            return true;
        });
        // A later manifest proves that the first was published. The collector may have deleted it since.
        boolean publishes = names.stream().allMatch(name::equals);
        if (publishes) {
            Future<?> summary = start(() -> {
                new CommitSummaries(objects, child).put(name, summary(origin), List.of());
                return name;
            });
            snapshots.publishFirst(first);
            Blocking.await(summary);
        }
        Blocking.await(narrowed);
        Future<List<String>> relisting = start(snapshots::names);
        boolean unmarks = Blocking.await(leavesNothing);
        Future<?> unmarked = start(() -> {
            if (unmarks) {
                objects.delete(marker.key());
            }
            return unmarks;
        });
        if (pins.isDeleted(child)) {
            throw childDeleted();
        }
        // This attempt may have stalled after its first listing, for long enough that the collector has run.
        if (publishes && Blocking.await(relisting).size() > 1 && isCollected(origin)) {
            snapshots.withdraw(first);
        }
        Blocking.await(unmarked);
    }

    /** Even the winner can have some, if a replay or a copy failed halfway and it began again. */
    private boolean hasUnusedLayers(Origin origin) throws IOException {
        Set<String> used = snapshots.objectsOf(origin.first()).stream()
                .map(StoredObject::key)
                .collect(Collectors.toSet());
        return objects.list(snapshots.layers()).stream().anyMatch(key -> !used.contains(TableObject.originalKey(key)));
    }

    /** Whether the first manifest's WAL or one of its objects is gone, which happens only after the manifest is. */
    private boolean isCollected(Origin origin) throws IOException {
        for (StoredObject object : snapshots.objectsOf(origin.first())) {
            if (!objects.exists(object.key())) {
                return true;
            }
        }
        TimelineBase base = origin.sealed().base();
        return new WalArchive(objects, child, base.segmentSize()).begin(base).isAfter(base.start());
    }

    private static CommitSummary summary(Origin origin) {
        // The new timeline does not inherit the time of a clock that was ahead.
        Optional<Instant> lastCommit = origin.sealed()
                .lastCommitAt()
                .map(time -> ClusterClock.isAhead(time, origin.madeAt()) ? origin.madeAt() : time);
        return lastCommit.isPresent()
                ? new CommitSummary(lastCommit, Instant.EPOCH, List.of())
                : CommitSummary.unseen(origin.madeAt());
    }

    /** Returns the refusal instead of a failure that the deletion of either timeline has caused. */
    private IOException explained(IOException failure) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            return failure;
        }
        if (pins.isDeleted(child)) {
            // The deletion may have listed the timeline's objects before this attempt stored its own.
            collector.delete(child);
            return childDeleted();
        }
        // An origin no longer needs its source, so the next attempt can finish it.
        boolean lost = pins.isDeleted(source.timeline()) && !objects.exists(Origin.key(child));
        return lost ? sourceDeleted() : failure;
    }

    /** Returns the refusal of a seal whose WAL cannot be read. */
    public static SealRefusedException damaged(String what) {
        return new SealRefusedException(
                "the database's history is damaged (%s); 'spg99 db verify' shows which moments are affected"
                        .formatted(what));
    }

    private static SealRefusedException sourceDeleted() {
        return new SealRefusedException("the source database was deleted; choose another source");
    }

    private static SealRefusedException childDeleted() {
        return new SealRefusedException("the new database was deleted while it was being made");
    }

    private SealRefusedException notInHistory() {
        SealRequest.Cut cut = request.cut();
        String moment = cut.time()
                .map(Instant::toString)
                .orElse(cut.lsn().orElse(cut.archived()).toString());
        return new SealRefusedException(
                "the database's history no longer reaches back to " + moment + "; choose a later moment");
    }

    private <T> Future<T> start(Callable<T> request) {
        return Blocking.run(beside, request);
    }
}
