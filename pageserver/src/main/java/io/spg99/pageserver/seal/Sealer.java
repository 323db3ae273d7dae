package io.spg99.pageserver.seal;

import io.spg99.base.thread.Blocking;
import io.spg99.pageserver.prepare.BranchPreparer;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.replay.PhaseTimes;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.NewestObjectsCheck;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.SealProtocol;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes new timelines from the history of others. Blocks. Several seals may run at once, for different timelines. */
public final class Sealer {

    private static final Logger LOG = LoggerFactory.getLogger(Sealer.class);

    private final Replayer replayer;
    private final ObjectStore objects;
    private final HistoryCollector collector;
    private final Clock clock;
    private final BranchPreparer preparer;
    private final Consumer<TimelineId> onDamage;
    private final SharedReplays replays;
    private final NewestObjectsCheck check;
    private final IndexCache indexes = new IndexCache();
    private final SecureRandom random = new SecureRandom();

    /** The timelines that are being made. Attempts for one timeline would share directories, so they take turns. */
    private final Map<TimelineId, CompletableFuture<Void>> running = new ConcurrentHashMap<>();

    private Sealer(
            Replayer replayer,
            ObjectStore objects,
            Clock clock,
            BranchPreparer preparer,
            Consumer<TimelineId> onDamage) {
        this.replayer = replayer;
        this.objects = objects;
        this.replays = new SharedReplays(objects);
        this.check = new NewestObjectsCheck(objects);
        // Nobody asks for a seal while a node that knows nothing of histories is in the cluster.
        this.collector = new HistoryCollector(objects, replayer.settings().retention(), clock, () -> true);
        this.clock = clock;
        this.preparer = preparer;
        this.onDamage = onDamage;
    }

    /**
     * @param directory like the directory of {@code RedoWorker.open}, but a different one
     */
    public static Sealer open(
            PostgresBinaries binaries,
            OsUser user,
            BaseFiles images,
            ObjectStore objects,
            ReadThroughLibrary library,
            Path directory,
            PageserverSettings settings,
            Clock clock)
            throws IOException {
        return new Sealer(
                Replayer.open(binaries, user, images, library, directory, settings),
                objects,
                clock,
                BranchPreparer.NONE,
                timeline -> {});
    }

    /** Returns a sealer that also makes masked and schema-only branches. Use it instead of this one. */
    public Sealer with(BranchPreparer branches) {
        return new Sealer(replayer, objects, clock, branches, onDamage);
    }

    /** Returns a sealer that tells the listener when it has marked objects of a source as damaged. Use it instead of this one. */
    public Sealer reportingDamageTo(Consumer<TimelineId> listener) {
        return new Sealer(replayer, objects, clock, preparer, listener);
    }

    /**
     * An interrupt ends the seal, and leaves no process.
     *
     * @throws SealRefusedException if no repetition can succeed
     */
    public Sealed seal(SealRequest request) throws IOException {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<Void> other;
        while ((other = running.putIfAbsent(request.timeline(), turn)) != null) {
            Blocking.await(other);
        }
        try {
            return attempt(request);
        } finally {
            running.remove(request.timeline(), turn);
            turn.complete(null);
        }
    }

    /** If the replay meets damage that nobody knew of, the next attempt can begin at an earlier snapshot. */
    private Sealed attempt(SealRequest request) throws IOException {
        while (true) {
            FailedReads reads = new FailedReads(objects);
            try {
                return attempt(request, reads);
            } catch (IOException e) {
                if (isFinalAfterTimeout(request) && hasRunOutOfTime(e)) {
                    throw new SealRefusedException("a step has run out of time: " + e.getMessage());
                }
                if (Thread.currentThread().isInterrupted() || !reads.markAll()) {
                    throw e;
                }
                onDamage.accept(request.source().timeline());
            }
        }
    }

    /** A move keeps its database closed, and the functions of an index would take as long again in a branch. */
    private static boolean isFinalAfterTimeout(SealRequest request) {
        return request.build().isPresent() || request.contents() == SealRequest.Contents.MOVED;
    }

    private static boolean hasRunOutOfTime(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof TimeoutException || cause instanceof SocketTimeoutException);
    }

    private Sealed attempt(SealRequest request, ObjectStore layers) throws IOException {
        TimelineBase source = request.source();
        WalArchive archive = new WalArchive(objects, source.timeline(), source.segmentSize());
        SnapshotStore store = new SnapshotStore(layers, request.timeline(), indexes);
        PhaseTimes times = new PhaseTimes();
        try (SealThreads beside = new SealThreads()) {
            Sealed sealed = new SealProtocol(objects, collector, archive, beside, random, request)
                    .suspecting(check.inTurnOf(SharedReplays.requesterOf(request)))
                    .run(replays.of(
                            request,
                            new SealReplay(replayer, objects, store, archive, clock, request, times, preparer)));
            times.ended("publish");
            LOG.info(
                    "timeline={} sealed in {}: source={} cut={} start={} storedBytes={}",
                    request.timeline(),
                    times,
                    source.timeline(),
                    sealed.cut(),
                    sealed.base().start(),
                    sealed.storedBytes());
            return sealed;
        }
    }
}
