package io.spg99.pageserver.seal;

import io.spg99.base.fair.FairPermits;
import io.spg99.base.fair.Requester;
import io.spg99.base.thread.IoSupplier;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.SnapshotCopy;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.SealProtocol;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how many seals replay at once, and lets the branches of one moment share a replay: the others copy its result.
 * Each still has its own pin, objects and origin, so no branch depends on another. Thread-safe; all methods block.
 */
public final class SharedReplays {

    private static final int SERVERS_OF_A_KIND =
            Math.max(2, Runtime.getRuntime().availableProcessors() / 2);

    /** Scheduled restore points leave half of the servers to the branches that arrive while they replay. */
    static final int MOST_SCHEDULED = SERVERS_OF_A_KIND / 2;

    /** The most servers of branches, moves and trials together. */
    public static final int MOST_SERVERS = 3 * SERVERS_OF_A_KIND;

    private static final Logger LOG = LoggerFactory.getLogger(SharedReplays.class);

    /** The most moments that are remembered. Each keeps a manifest, its logins and up to 1 MB of layers in memory. */
    private static final int MOST_MOMENTS = 8;

    /**
     * The inputs of a replay. A copy must have pinned the same manifest, because it names that manifest's objects.
     *
     * @param cut a time, or else the end of the WAL. Requests for one time see more WAL if they come later
     */
    private record Key(
            TimelineId source,
            String image,
            Optional<String> manifest,
            List<StoredObject> objects,
            Object cut,
            SealRequest.Contents contents) {}

    private record Template(SealReplay.Result result, SnapshotCopy files) {}

    private static final class Moment {

        private final AtomicInteger requests = new AtomicInteger();

        /** Held during a replay, so that the other requests wait for its result. It guards the template. */
        private final FairPermits turn = new FairPermits(1);

        private Optional<Template> template = Optional.empty();
    }

    private final ObjectStore objects;
    private final FairPermits servers = new FairPermits(SERVERS_OF_A_KIND);

    /** A move to another build can rebuild indexes for minutes, which must delay no branch. */
    private final FairPermits moves = new FairPermits(SERVERS_OF_A_KIND);

    /** Trials and rehearsals take as long, and must not delay a move, whose database is closed. */
    private final FairPermits trials = new FairPermits(SERVERS_OF_A_KIND);

    /** The least recently used moment comes first. Guarded by this. */
    private final SequencedMap<Key, Moment> moments = new LinkedHashMap<>(16, 0.75f, true);

    SharedReplays(ObjectStore objects) {
        this.objects = objects;
    }

    /** Returns the replay step of one seal. */
    SealProtocol.Replay of(SealRequest request, SealReplay replay) {
        Supplier<String> ownName = request.owner()::name;
        if (runsTenantCode(request)) {
            // The threads of HistoryService limit these, so that a tenant's slow script delays no other seal.
            return (start, wal) -> replay.run(start, wal, ownName).origin();
        }
        if (request.scheduled()) {
            return (start, wal) -> servers.afterOthers(requesterOf(request), () -> replay.run(start, wal, ownName))
                    .origin();
        }
        return isPlainBranch(request)
                ? (start, wal) -> new Attempt(moment(key(request, start, wal)), replay, request, start, wal).run()
                : (start, wal) -> permitsFor(request)
                        .with(requesterOf(request), () -> replay.run(start, wal, ownName))
                        .origin();
    }

    private FairPermits permitsFor(SealRequest request) {
        if (request.build().isEmpty()) {
            return servers;
        }
        return isTrialOrRehearsal(request) ? trials : moves;
    }

    /** The branches of one parent count as one database. */
    static Requester requesterOf(SealRequest request) {
        return new Requester(
                request.owner().tenant(), request.source().timeline().value());
    }

    /** Whether the seal is a branch that runs a tenant's code: a script, or the functions of indexes on another build. */
    static boolean runsTenantCode(SealRequest request) {
        return request.prepare().isPresent()
                || (request.build().isPresent() && request.contents().isBranch());
    }

    static boolean isTrialOrRehearsal(SealRequest request) {
        return request.build().isPresent()
                && (request.trial().isPresent() || request.contents().isBranch());
    }

    /** Compares whole requests, so that any further option that changes the result rules out sharing. */
    private static boolean isPlainBranch(SealRequest request) {
        SealRequest plain = new SealRequest(
                request.timeline(),
                request.image(),
                request.source(),
                request.cut(),
                Lsn.ZERO,
                request.contents(),
                request.owner());
        return request.contents().isBranch() && request.equals(plain);
    }

    private Key key(SealRequest request, Optional<Manifest> start, WalArchive.End wal) {
        TimelineId source = request.source().timeline();
        Optional<Instant> time = request.cut().time();
        List<StoredObject> stored =
                start.map(new SnapshotStore(objects, source)::objectsOf).orElse(List.of());
        Object cut = time.isPresent() ? time.get() : wal.end();
        return new Key(source, request.image(), start.map(SnapshotStore::name), stored, cut, request.contents());
    }

    private synchronized Moment moment(Key key) {
        Moment moment = moments.computeIfAbsent(key, absent -> new Moment());
        moment.requests.incrementAndGet();
        if (moments.size() > MOST_MOMENTS) {
            moments.pollFirstEntry();
        }
        return moment;
    }

    /** One seal's attempt to get its result, by a replay or by a copy. For one thread. */
    private final class Attempt {

        private final Moment moment;
        private final SealReplay replay;
        private final String ownName;
        private final Requester requester;
        private final Optional<Manifest> start;
        private final WalArchive.End wal;

        private Optional<Template> unusable = Optional.empty();

        Attempt(Moment moment, SealReplay replay, SealRequest request, Optional<Manifest> start, WalArchive.End wal) {
            this.moment = moment;
            this.replay = replay;
            this.ownName = request.owner().name();
            this.requester = requesterOf(request);
            this.start = start;
            this.wal = wal;
        }

        Origin run() throws IOException {
            // A copy is made after the turn has ended, so that many run at once.
            IoSupplier<Origin> rest = moment.turn.with(requester, () -> {
                Optional<Template> found =
                        moment.template.filter(template -> template.result().isRightFor(wal));
                if (found.isPresent() && !found.equals(unusable)) {
                    return () -> copy(found.get());
                }
                Origin made = replay();
                return () -> made;
            });
            return rest.get();
        }

        /** A result that others copy cannot have this branch's name. Each branch's first writer then renames it. */
        private Origin replay() throws IOException {
            Supplier<String> name = () -> moment.requests.get() > 1 ? AgentSession.UNNAMED_DATABASE : ownName;
            SealReplay.Result result = servers.with(requester, () -> replay.run(start, wal, name));
            if (result.databaseName().equals(AgentSession.UNNAMED_DATABASE)) {
                moment.template = Optional.of(new Template(
                        result, new SnapshotCopy(objects, result.origin().first())));
            }
            return result.origin();
        }

        private Origin copy(Template template) throws IOException {
            try {
                return replay.copy(template.result(), template.files());
            } catch (FileNotFoundException | CorruptSnapshotException | EOFException e) {
                LOG.debug("the branch that a seal wanted to copy is deleted or damaged", e);
                unusable = Optional.of(template);
                return run();
            }
        }
    }
}
