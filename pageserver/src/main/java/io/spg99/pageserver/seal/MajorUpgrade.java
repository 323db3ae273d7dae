package io.spg99.pageserver.seal;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Parallel;
import io.spg99.pageserver.replay.PhaseTimes;
import io.spg99.pageserver.replay.PrivateServerConfig;
import io.spg99.pageserver.replay.Replay;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.pageserver.replay.ServerWork;
import io.spg99.pageserver.upgrade.BuildChange;
import io.spg99.pageserver.upgrade.PgUpgrade;
import io.spg99.pageserver.upgrade.UpgradeStatements;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.build.UpgradeFiles;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The further steps of a seal whose build has a higher major version. The seal makes three snapshots: after the replay
 * on the old version, after pg_upgrade, and after the statements on the new version. It publishes only the last, so a
 * failure at any step leaves nothing but unused layers. For one attempt; all methods block.
 */
final class MajorUpgrade {

    /** template0 and postgres have these OIDs in every data directory. */
    private static final List<String> UNUSED_DATABASES = List.of("base/4", "base/5");

    private static final String QUORUM_SLOT = "pg_replslot/" + WriterNames.QUORUM_SLOT;

    private final Replayer replayer;
    private final NewTimeline timeline;
    private final String image;
    private final PgUpgrade.Builds builds;
    private final UpgradeStatements statements;
    private final PhaseTimes times;
    private Optional<UpgradeStatements.Prepared> prepared = Optional.empty();

    private MajorUpgrade(
            Replayer replayer,
            NewTimeline timeline,
            String image,
            PgUpgrade.Builds builds,
            Duration limit,
            PhaseTimes times) {
        this.replayer = replayer;
        this.timeline = timeline;
        this.image = image;
        this.builds = builds;
        this.statements = new UpgradeStatements(timeline.request().build().orElseThrow(), limit);
        this.times = times;
    }

    /**
     * Returns empty if the new timeline keeps the major version of its source.
     *
     * @param image the key of the new timeline's base image
     * @param limit for pg_upgrade, and for each statement
     */
    static Optional<MajorUpgrade> ifNeeded(
            Replayer replayer, NewTimeline timeline, String image, Duration limit, PhaseTimes times)
            throws IOException {
        String source = timeline.request().image();
        PostgresMajor old = PgControl.read(replayer.images().files(source)).major();
        PostgresBinaries to = replayer.programs(image);
        if (to.major() == old) {
            return Optional.empty();
        }
        if (to.major().number() < old.number()) {
            throw refusal("PostgreSQL %s cannot read the data of %s: choose a moment before the upgrade"
                    .formatted(to.major(), old));
        }
        if (!to.missingUpgradePrograms().isEmpty()) {
            throw refusal("the Pageserver's PostgreSQL %s lacks programs (%s): install them"
                    .formatted(to.major(), String.join(", ", to.missingUpgradePrograms())));
        }
        PostgresBinaries tools = Stream.concat(replayer.images().addedBuilds().stream(), Stream.of(replayer.binaries()))
                .filter(build ->
                        build.major() == old && build.missingUpgradePrograms().isEmpty())
                .findFirst()
                .orElseThrow(() -> refusal(
                        "pg_upgrade needs all programs of PostgreSQL %s: the operator must run '%s' on each Pageserver"
                                .formatted(old, MissingBuildException.command(old.toString()))));
        PgUpgrade.Builds builds = new PgUpgrade.Builds(replayer.programs(source), tools, to);
        return Optional.of(new MajorUpgrade(replayer, timeline, image, builds, limit, times));
    }

    private static SealRefusedException refusal(String reason) {
        return new SealRefusedException(reason);
    }

    /** This must be the last use of the old version's server. */
    void prepare(Path socket) throws IOException {
        boolean icuChanges = !builds.from().build().equals(builds.to().build());
        prepared = Optional.of(BuildChange.refusingErrors(
                statements.build(), () -> statements.prepare(socket, builds.to(), icuChanges)));
        times.ended("check");
    }

    /** Takes the result of the replay on the old version, and returns that of the whole seal. */
    SealReplay.Result finish(SealReplay.Result old) throws IOException {
        Origin was = old.origin();
        long storedBefore = timeline.store().addedBytes() + Origin.bytesOfCopies(was.first());
        NewTimeline.Start upgraded =
                runPgUpgrade(new NewTimeline.Start(was.sealed().base(), old.control(), was.first()));
        Path files = replayer.images().files(image);
        try (Replay replay =
                new Replay(replayer, new SnapshotReader(timeline.store(), upgraded.manifest(), files), files)) {
            BuildEffects effects = runStatements(replay, upgraded);
            NewTimeline.Start made = timeline.begin(replay.pgdata(), image, files, replay::storeChanges);
            replay.discardLater();
            times.ended("store");
            long added = timeline.store().addedBytes() + Origin.bytesOfCopies(made.manifest()) - storedBefore;
            Sealed cut = was.sealed();
            Sealed sealed = new Sealed(
                            image, made.base(), cut.cut(), cut.lastCommitAt(), List.of(), cut.storedBytes() + added)
                    .withAffectedIndexes(UpgradeStatements.affectedIndexes(effects))
                    .withEffects(effects.describe());
            Origin origin = new Origin(sealed, was.source(), was.owner(), was.madeAt(), made.manifest());
            return new SealReplay.Result(
                    origin, made.control(), old.kept(), old.databaseName(), old.wal(), old.limit());
        }
    }

    private NewTimeline.Start runPgUpgrade(NewTimeline.Start old) throws IOException {
        TimelineId id = old.base().timeline();
        Path oldImage = replayer.images().files(old.manifest().image());
        Path newImage = replayer.images().files(image);
        UpgradeFiles files = new UpgradeFiles(
                new SnapshotReader(timeline.store(), old.manifest(), oldImage),
                prepared.orElseThrow().relations());
        try (PgUpgrade program = new PgUpgrade(replayer, builds, id)) {
            Path pgdata = program.newData();
            Parallel.both(
                    () -> {
                        files.layOut(program.oldData(), replayer.user());
                        old.writeWal(program.oldData().resolve("pg_wal"));
                        return program.oldData();
                    },
                    () -> {
                        replayer.images().layOutUpgradeTarget(image, pgdata);
                        return pgdata;
                    });
            times.ended("catalogs");
            program.run(old.manifest().files().size(), timeline.request().libraries(), statements.limit());
            times.ended("pg_upgrade");
            Optional<String> changed = files.findChanged(pgdata);
            if (changed.isPresent()) {
                throw refusal("pg_upgrade has not kept the file " + changed.get() + " as it was");
            }
            for (String database : UNUSED_DATABASES) {
                FileTree.delete(pgdata.resolve(database));
            }
            Files.copy(
                    newImage.resolve(QUORUM_SLOT).resolve("state"),
                    Files.createDirectory(pgdata.resolve(QUORUM_SLOT)).resolve("state"));
            return timeline.begin(
                    pgdata,
                    image,
                    newImage,
                    (store, target) -> files.store(
                            store, pgdata, target, replayer.directories().scratch(id)));
        } finally {
            times.ended("store");
        }
    }

    /** The server has shut down cleanly when this returns. */
    private BuildEffects runStatements(Replay replay, NewTimeline.Start upgraded) throws IOException {
        TimelineBase base = upgraded.base();
        Path wal = FileTree.makeOpen(replayer.directories().wal(base.timeline()));
        Path sockets = replayer.directories().makeSockets(base.timeline(), PrivateServerConfig.SOCKET, replayer.user());
        try {
            replay.layFiles(base);
            replay.fetchCatalogs(RelationFile::isCatalog);
            upgraded.writeWal(wal);
            Promotion server = Promotion.start(
                    replay,
                    ServerWork.ANY_STATEMENTS,
                    replay.takeWal(wal, base.history(), base.end()),
                    sockets,
                    statements.limit(),
                    PgUpgrade.libraries(builds.to(), timeline.request().libraries()),
                    Optional.empty());
            times.ended("start");
            BuildEffects effects = BuildChange.refusingErrors(
                    statements.build(),
                    () -> statements.finish(
                            server.socket(),
                            prepared.orElseThrow().effects(),
                            timeline.request().rebuilds()));
            server.shutDown();
            times.ended("statements");
            return effects;
        } finally {
            FileTree.delete(sockets);
            FileTree.delete(wal);
        }
    }
}
