package io.spg99.nodes.pageserver;

import io.spg99.nodes.pageserver.prepare.PreparationRun;
import io.spg99.nodes.pageserver.prepare.Preparer;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.SharedLogins;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.postgres.MissingBuildException;
import io.spg99.storage.postgres.PgControl;
import io.spg99.storage.postgres.PgWalDirectory;
import io.spg99.storage.readthrough.BlockRange;
import io.spg99.storage.readthrough.RelationFile;
import io.spg99.storage.retention.SealProtocol;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.snapshot.CommitSummaries;
import io.spg99.storage.snapshot.CommitSummary;
import io.spg99.storage.snapshot.DataDirectory;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.ManifestFormat;
import io.spg99.storage.snapshot.Origin;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.snapshot.SealedLogins;
import io.spg99.storage.snapshot.SnapshotBuilder;
import io.spg99.storage.snapshot.SnapshotCopy;
import io.spg99.storage.snapshot.SnapshotReader;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.thread.Parallel;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
        Preparer preparer) {

    private static final Logger LOG = LoggerFactory.getLogger(SealReplay.class);

    private static final SecureRandom RANDOM = new SecureRandom();

    /** Redo gets more time after each failure, but the next attempt of a seal would only start over. */
    private static final int REDO_DEADLINES = 4;

    /** The blocks of each shared catalog that are fetched ahead. */
    private static final int CATALOG_BLOCKS = 16;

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

    private record Promoted(String databaseName, SealStatements.Kept kept) {}

    /**
     * Does what {@link SealProtocol.Replay#run} describes.
     *
     * @param name of the database; asked once, when the WAL has been replayed
     */
    Result run(Optional<Manifest> start, WalArchive.End wal, Supplier<String> name) throws IOException {
        times.ended("choose");
        Path image = replayer.images().files(request.image());
        String newImage = newImage();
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
            fetchSharedCatalogs(replay, before);
            times.ended("files");
            CutWal found = Blocking.await(fetching);
            Promoted promoted = promote(replay, name, replay.takeWal(fetched, wal.history(), found.cut()), preparation);
            SealStatements.Kept kept = promoted.kept();
            Future<Long> loginBytes = Blocking.run(beside, () -> storeLogins(kept));
            long storedBefore = store.addedBytes();
            TimelineBase base = renew(replay.pgdata(), image);
            Manifest first = storeChanges(replay, base).withImage(newImage);
            times.ended("store");
            // The files of a masked branch must be gone before it exists, because they had the original values.
            if (preparation.isEmpty()) {
                replay.discardLater();
            }
            Sealed sealed = new Sealed(
                    newImage,
                    base,
                    found.cut(),
                    found.lastCommitAt(Blocking.await(summary)),
                    kept.preparedTransactions(),
                    store.addedBytes() - storedBefore + Origin.bytesOfCopies(first) + Blocking.await(loginBytes));
            Origin origin = new Origin(sealed, before.timeline(), request.owner(), clock.instant(), first);
            return new Result(origin, PgControl.read(replay.pgdata()), kept, promoted.databaseName(), found, wal.end());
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
        TimelineBase base = newBase(other.control());
        byte[] control = other.control().contentAs(base.systemIdentifier(), newNonce());
        Path scratch = replayer.directories().scratch(request.timeline());
        Parallel.Both<Manifest, Long> stored = Parallel.both(
                () -> files.to(store, target(other.control(), base), "global/pg_control", control, scratch),
                () -> storeLogins(other.kept()));
        Manifest first = stored.first().withSystemIdentifier(base.systemIdentifier());
        times.ended("copy");
        Sealed same = other.origin().sealed();
        long bytes = store.addedBytes() - storedBefore + Origin.bytesOfCopies(first) + stored.second();
        Sealed sealed =
                new Sealed(same.image(), base, same.cut(), same.lastCommitAt(), same.preparedTransactions(), bytes);
        return new Origin(sealed, other.origin().source(), request.owner(), clock.instant(), first);
    }

    /** A move replays on the new build too, because WAL depends on neither ICU nor the extensions that tenants have. */
    private String newImage() throws IOException {
        try {
            return request.build().isPresent()
                    ? replayer.images().copyFor(request.image(), request.build().get())
                    : request.image();
        } catch (MissingBuildException e) {
            throw new SealRefusedException(String.valueOf(e.getMessage()), false);
        }
    }

    /** A move runs the functions in the tenant's indexes, so they get the same limits as in a writer. */
    private List<Path> libraries(Replay replay) throws IOException {
        if (request.build().isEmpty()) {
            return List.of();
        }
        return replay.programs().platformLibrary("spg99_owner").stream().toList();
    }

    private long storeLogins(SealStatements.Kept kept) throws IOException {
        return kept.logins().isPresent()
                ? SealedLogins.put(objects, request.timeline(), kept.logins().get())
                : 0;
    }

    private Manifest imageManifest(Path image) throws IOException {
        DataDirectory.requireBeginningWith(image, request.source());
        return DataDirectory.imageManifest(image, request.image(), request.source());
    }

    /** The first session would otherwise wait for each block of the roles and the databases in turn. */
    private static void fetchSharedCatalogs(Replay replay, Manifest manifest) {
        List<BlockRange> blocks = manifest.files().stream()
                .filter(file -> file.path().startsWith("global/") && file.storedBlocks() > 0)
                .flatMap(file -> RelationFile.parse(file.path()).stream())
                .map(relation -> new BlockRange(relation, 0, CATALOG_BLOCKS))
                .toList();
        replay.files()
                .through()
                .ifPresent(agent -> agent.fetch(blocks).exceptionally(e -> {
                    LOG.debug("shared catalogs could not be fetched ahead: timeline={}", manifest.timeline(), e);
                    return null;
                }));
    }

    /** The server has shut down cleanly when this returns. */
    private Promoted promote(
            Replay replay, Supplier<String> name, PgWalDirectory wal, Optional<PreparationRun> preparation)
            throws IOException {
        times.ended("wal");
        Duration deadline = replayer.settings().redoDeadline().multipliedBy(REDO_DEADLINES);
        Path sockets = replayer.directories().makeSockets(request.timeline(), Promotion.SOCKET, replayer.user());
        try {
            Promotion server = Promotion.start(replay, wal, sockets, deadline, libraries(replay), preparation);
            times.ended("replay");
            if (request.build().isPresent()) {
                BuildChange.run(server.socket(), request.build().get(), deadline);
                times.ended("indexes");
            }
            String databaseName = name.get();
            SealStatements statements = new SealStatements(server.socket(), deadline);
            SealStatements.Kept kept = statements.run(databaseName, request.contents());
            if (request.shared().isPresent()) {
                statements.removeOutdatedPasswords(request.shared().get());
            }
            times.ended("sql");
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
            server.shutDown();
            times.ended("shutdown");
            return new Promoted(databaseName, kept);
        } finally {
            FileTree.delete(sockets);
        }
    }

    /** Writes the new timeline's control file. Its WAL begins after the private server's, whose LSNs are in pages. */
    private TimelineBase renew(Path pgdata, Path image) throws IOException {
        PgControl last = PgControl.read(pgdata);
        int segmentSize = last.segmentSize();
        Lsn start = Lsn.max(last.shutdownEnd(), request.notBefore())
                .plus(segmentSize - 1L)
                .segmentStart(segmentSize);
        PgControl control = last.beginningAt(start, PgControl.read(image));
        TimelineBase base = newBase(control);
        control.writeAs(pgdata, base.systemIdentifier(), newNonce());
        return base;
    }

    private TimelineBase newBase(PgControl control) {
        long systemIdentifier = RANDOM.nextLong(1, Long.MAX_VALUE);
        Lsn start = control.checkpoint().segmentStart(control.segmentSize());
        return new TimelineBase(
                request.timeline(), systemIdentifier, control.segmentSize(), start, control.firstWal(systemIdentifier));
    }

    private static byte[] newNonce() {
        byte[] nonce = new byte[PgControl.NONCE_LENGTH];
        RANDOM.nextBytes(nonce);
        return nonce;
    }

    private Manifest storeChanges(Replay replay, TimelineBase base) throws IOException {
        return replay.storeChanges(store, target(PgControl.read(replay.pgdata()), base))
                .withSystemIdentifier(base.systemIdentifier());
    }

    /** A seal does not compact, because the first row waits for it, and it would store what the source has already. */
    private SnapshotBuilder.Target target(PgControl control, TimelineBase base) {
        return new SnapshotBuilder.Target(
                TimelineBase.CREATION,
                control.redo(),
                base.end(),
                clock,
                RANDOM.nextLong(),
                ManifestFormat.UNCHANGED,
                false);
    }
}
