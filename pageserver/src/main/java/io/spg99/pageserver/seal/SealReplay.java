package io.spg99.pageserver.seal;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.Parallel;
import io.spg99.pageserver.prepare.BranchPreparer;
import io.spg99.pageserver.prepare.PreparationRun;
import io.spg99.pageserver.replay.PhaseTimes;
import io.spg99.pageserver.replay.PrivateServerConfig;
import io.spg99.pageserver.replay.Replay;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.pageserver.replay.ServerWork;
import io.spg99.pageserver.upgrade.BuildChange;
import io.spg99.postgres.ChosenLibraries;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.SnapshotCopy;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.SealProtocol;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.SharedLogins;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Replays the source to the cut, and turns the result into a timeline that looks newly created: it has a system
 * identifier of its own, and its WAL begins on TLI 1 with one shutdown checkpoint. Blocks.
 *
 * @param store the new timeline's
 * @param archive the source's
 */
record SealReplay(
        Replayer replayer,
        ObjectStore objects,
        SnapshotStore store,
        WalArchive archive,
        Clock clock,
        SealRequest request,
        PhaseTimes times,
        BranchPreparer preparer) {

    /** Redo gets more time after each failure, but the next attempt of a seal would only start over. */
    private static final int REDO_DEADLINES = 4;

    /**
     * What a replay has made.
     *
     * @param limit the end of the WAL that it could read
     */
    record Result(
            Origin origin, PgControl control, SealStatements.Kept kept, String databaseName, CutWal wal, Lsn limit) {

        /** Whether the same request would find the same cut in this WAL. */
        boolean isRightFor(WalArchive.End other) {
            return other.end().equals(limit) || (wal.isFinal() && !other.end().isBefore(wal.cut()));
        }
    }

    private record Promoted(String databaseName, SealStatements.Kept kept, List<BuildEffect> effects) {}

    /**
     * Does what {@link SealProtocol.Replay#run} describes.
     *
     * @param name of the database; asked once, when the WAL has been replayed
     */
    Result run(Optional<Manifest> start, WalArchive.End wal, Supplier<String> name) throws IOException {
        times.ended("choose");
        String newImage;
        Optional<MajorUpgrade> upgrade = Optional.empty();
        try {
            newImage = request.build().isPresent()
                    ? replayer.images().copyFor(request.image(), request.build().get())
                    : request.image();
            if (request.build().isPresent()) {
                upgrade = MajorUpgrade.ifNeeded(replayer, timeline(), newImage, deadline(), times);
            }
            if (!request.libraries().isEmpty()) {
                preparer.rules().requireAllowed(request.libraries());
                ChosenLibraries.entries(replayer.programs(newImage), request.libraries());
                if (upgrade.isPresent()) {
                    ChosenLibraries.entries(replayer.programs(request.image()), request.libraries());
                }
            }
        } catch (MissingBuildException | ChosenLibraries.Unavailable e) {
            throw new SealRefusedException(String.valueOf(e.getMessage()));
        }
        if (upgrade.isEmpty()) {
            // A move replays on the new build, because WAL depends on neither ICU nor the extensions that tenants have.
            return run(start, wal, name, newImage, upgrade);
        }
        preparer.rules().prepareBuild(newImage);
        Result old = run(start, wal, name, request.image(), upgrade);
        return upgrade.get().finish(old);
    }

    /** @param newImage the key of the result's base image, whose build runs the replay */
    private Result run(
            Optional<Manifest> start,
            WalArchive.End wal,
            Supplier<String> name,
            String newImage,
            Optional<MajorUpgrade> upgrade)
            throws IOException {
        Path image = replayer.images().files(request.image());
        Manifest before = start.isPresent() ? start.get() : imageManifest(image);
        SnapshotReader reader = new SnapshotReader(store, before.sharedWith(request.timeline()), image);
        Optional<PreparationRun> preparation =
                preparer.open(request, () -> new Pins(objects).isDeleted(request.timeline()));
        Path fetched = FileTree.makeOpen(replayer.directories().wal(request.timeline()));
        try (Replay replay = new Replay(replayer, reader, image, newImage);
                SealThreads beside = new SealThreads()) {
            Future<CutWal> fetching = Blocking.run(beside, () -> CutWal.fetch(archive, request, before, wal, fetched));
            CommitSummaries summaries = new CommitSummaries(objects, before.timeline());
            Future<CommitSummary> summary =
                    Blocking.run(beside, () -> start.isPresent() ? summaries.of(before) : CommitSummary.NONE);
            replay.layFiles(request.source());
            replay.fetchCatalogs(file -> file.database() == 0);
            times.ended("files");
            CutWal found = Blocking.await(fetching);
            Promoted promoted =
                    promote(replay, name, replay.takeWal(fetched, found.history(), found.cut()), preparation, upgrade);
            SealStatements.Kept kept = promoted.kept();
            Future<Long> loginBytes = Blocking.run(beside, () -> storeLogins(kept));
            long storedBefore = store.addedBytes();
            NewTimeline.Start made = timeline().begin(replay.pgdata(), newImage, image, replay::storeChanges);
            Manifest first = made.manifest();
            times.ended("store");
            // The files of a masked branch must be gone before it exists, because they had the original values.
            if (preparation.isEmpty()) {
                replay.discardLater();
            }
            Sealed sealed = new Sealed(
                            newImage,
                            made.base(),
                            found.cut(),
                            found.lastCommitAt(Blocking.await(summary)),
                            kept.preparedTransactions(),
                            store.addedBytes()
                                    - storedBefore
                                    + Origin.bytesOfCopies(first)
                                    + Blocking.await(loginBytes))
                    .withEffects(promoted.effects());
            Origin origin = new Origin(sealed, before.timeline(), request.owner(), clock.instant(), first);
            return new Result(origin, made.control(), kept, promoted.databaseName(), found, wal.end());
        } finally {
            preparation.ifPresent(PreparationRun::release);
            FileTree.delete(fetched);
            times.ended("clean");
        }
    }

    /** Makes the new timeline from the result of another one's replay. Only the identity in the control file differs. */
    Origin copy(Result other, SnapshotCopy files) throws IOException {
        times.ended("choose");
        long storedBefore = store.addedBytes();
        TimelineBase base = timeline().newBase(other.control());
        byte[] control = other.control().contentAs(base.systemIdentifier(), NewTimeline.newNonce());
        Path scratch = replayer.directories().scratch(request.timeline());
        Parallel.Both<Manifest, Long> stored = Parallel.both(
                () -> files.to(store, timeline().target(other.control(), base), "global/pg_control", control, scratch),
                () -> storeLogins(other.kept()));
        Manifest first = stored.first().withSystemIdentifier(base.systemIdentifier());
        times.ended("copy");
        Sealed same = other.origin().sealed();
        long bytes = store.addedBytes() - storedBefore + Origin.bytesOfCopies(first) + stored.second();
        Sealed sealed =
                new Sealed(same.image(), base, same.cut(), same.lastCommitAt(), same.preparedTransactions(), bytes);
        return new Origin(sealed, other.origin().source(), request.owner(), clock.instant(), first);
    }

    /** A move runs the functions in the tenant's indexes, so they get the same limits as in a writer. */
    private List<String> libraries(Replay replay) throws IOException {
        if (request.build().isEmpty()) {
            return List.of();
        }
        List<String> all = new ArrayList<>(ChosenLibraries.entries(replay.programs(), request.libraries()));
        all.add(replay.programs().platformLibrary("spg99_owner").toString());
        return all;
    }

    private long storeLogins(SealStatements.Kept kept) throws IOException {
        return kept.logins().isPresent()
                ? SealedLogins.put(objects, request.timeline(), kept.logins().get())
                : 0;
    }

    private Manifest imageManifest(Path image) throws IOException {
        PostgresDirectory.requireBeginningWith(image, request.source());
        return PostgresDirectory.imageManifest(image, request.image(), request.source());
    }

    /** The server has shut down cleanly when this returns. */
    private Promoted promote(
            Replay replay,
            Supplier<String> name,
            PgWalDirectory wal,
            Optional<PreparationRun> preparation,
            Optional<MajorUpgrade> upgrade)
            throws IOException {
        times.ended("wal");
        Duration deadline = deadline();
        Path sockets =
                replayer.directories().makeSockets(request.timeline(), PrivateServerConfig.SOCKET, replayer.user());
        try {
            ServerWork work = preparation.isPresent() || request.build().isPresent()
                    ? ServerWork.ANY_STATEMENTS
                    : ServerWork.FEW_STATEMENTS;
            Promotion server = Promotion.start(replay, work, wal, sockets, deadline, libraries(replay), preparation);
            times.ended("replay");
            if (request.build().isPresent() && !request.contents().isBranch()) {
                BuildChange.requireMovable(server.socket(), request.build().get(), deadline);
            }
            String databaseName = name.get();
            SealStatements statements = new SealStatements(server.socket(), deadline);
            SealStatements.Kept kept = statements.run(databaseName, request.contents());
            if (request.shared().isPresent()) {
                statements.removeOutdatedPasswords(request.shared().get());
            }
            times.ended("sql");
            List<BuildEffect> effects = List.of();
            if (request.build().isPresent() && upgrade.isEmpty()) {
                effects = BuildChange.run(
                                server.socket(),
                                replay.programs(),
                                request.build().get(),
                                keepsIcu(replay),
                                request.rebuilds(),
                                deadline)
                        .describe();
                times.ended("indexes");
            }
            if (preparation.isPresent()) {
                server.prepare(preparation.get());
                times.ended("prepare");
            }
            if (preparation.isPresent()
                    || !request.passwords().isEmpty()
                    || request.shared().isPresent()) {
                kept = statements.finishBranch(
                        request.passwords(),
                        request.shared().map(SharedLogins::ids).orElse(Map.of()));
            }
            if (upgrade.isPresent()) {
                upgrade.get().prepare(server.socket());
            }
            server.shutDown();
            times.ended("shutdown");
            return new Promoted(databaseName, kept, effects);
        } finally {
            FileTree.delete(sockets);
        }
    }

    /** Returns false if the old build is gone, so that its version of ICU is not known. */
    private boolean keepsIcu(Replay replay) throws IOException {
        try {
            return replayer.programs(request.image())
                    .build()
                    .equals(replay.programs().build());
        } catch (MissingBuildException e) {
            return false;
        }
    }

    private Duration deadline() {
        return replayer.settings().redoDeadline().multipliedBy(REDO_DEADLINES);
    }

    private NewTimeline timeline() {
        return new NewTimeline(request, store, clock);
    }
}
