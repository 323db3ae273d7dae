package io.spg99.lifecycle.database.timeline;

import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.Trial;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Upgraded;
import io.spg99.lifecycle.setting.IcuLocale;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Makes the requests for the seals of a database, and the facts that their results give. */
public final class SealPlans {

    /**
     * A restored timeline begins one to two of these beyond the WAL of the former one, whose writer still serves during
     * the seal. The first part of an LSN then tells the timelines apart.
     */
    private static final long LSN_GAP = 1L << 32;

    private SealPlans() {}

    public static TimelineId id(UUID bits) {
        return new TimelineId(bits.toString().replace("-", ""));
    }

    public static SealRequest branch(Existing database, TimelineId timeline, Copy from) {
        return copy(database, timeline, from, Lsn.ZERO, database.spec().build());
    }

    public static SealRequest point(Existing database, RestorePoint point) {
        return copy(database, point.timeline(), new Copy(point.from(), true), Lsn.ZERO, Optional.empty());
    }

    public static SealRequest restore(Existing database, Measures known, RestoreStarted restore) {
        if (restore.trial().isPresent()) {
            return trial(database, restore.trial().get(), SealRequest.Trial.WHOLE);
        }
        if (restore.from().build().isPresent() || restore.from().groupMove().isPresent()) {
            return move(database, known, restore);
        }
        return copy(
                database,
                new TimelineId(restore.timelineId()),
                restore.from(),
                beyond(database, known),
                keptBuild(database, restore.from().source()));
    }

    /** Plans a trial of all that is archived. */
    public static Trial newTrial(Existing database, Measures known, String build) {
        return new Trial(id(UUID.randomUUID()).value(), build, HistoryWindow.archivedEnd(database, known));
    }

    public static SealRequest trial(Existing database, Trial trial, SealRequest.Trial kind) {
        Base base = database.made();
        return new SealRequest(
                        new TimelineId(trial.timelineId()),
                        base.image(),
                        base.timeline(),
                        new SealRequest.Cut(trial.cut(), Optional.of(trial.cut()), Optional.empty()),
                        Lsn.ZERO,
                        SealRequest.Contents.UNCHANGED,
                        owner(database),
                        Optional.of(trial.build()),
                        Optional.empty())
                .withLibraries(database.spec().tunables().libraries())
                .asTrial(kind);
    }

    /** A branch that was created to try a higher version is upgraded again at each reset. */
    private static Optional<String> keptBuild(Existing database, LocatedMoment source) {
        DatabaseSpec spec = database.spec();
        String image = database.made().image();
        boolean upgrades = spec.from().isPresent()
                && spec.build().isPresent()
                && !source.databaseId().equals(spec.databaseId())
                && ImageKeys.majorOf(image).number()
                        > ImageKeys.majorOf(source.base().image()).number();
        return upgrades ? ImageKeys.buildOf(image) : Optional.empty();
    }

    /** Returns what is persisted for a move. No history reaches its limit. */
    public static Copy move(Existing database, String build) {
        return new Copy(all(database), true, Optional.of(build));
    }

    public static Copy move(Existing database, GroupMove move) {
        return new Copy(
                all(database),
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.of(move),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static LocatedMoment all(Existing database) {
        DatabaseSpec spec = database.spec();
        StoredBase base = StoredBase.of(database.made());
        return new LocatedMoment(
                spec.databaseId(), spec.name(), base, new Lsn(Long.MAX_VALUE), Optional.empty(), Optional.empty());
    }

    /** The writer has ended. The archive has all of its WAL, unless its Safekeeper group is lost. */
    private static SealRequest move(Existing database, Measures known, RestoreStarted move) {
        Base base = database.made();
        Lsn end = HistoryWindow.archivedEnd(database, known);
        Optional<GroupMove> group = move.from().groupMove();
        boolean lost = group.filter(GroupMove::lost).isPresent();
        // Nobody can drop the slots of a hidden database, and they must not keep it in a group that is being drained.
        boolean dropsSlots =
                database.isHidden() && !known.slots().orElse(List.of()).isEmpty();
        return new SealRequest(
                        new TimelineId(move.timelineId()),
                        base.image(),
                        base.timeline(),
                        // The archive of a lost group may end later than this actor knows.
                        new SealRequest.Cut(end, lost ? Optional.empty() : Optional.of(end), Optional.empty()),
                        beyond(database, known),
                        group.isPresent() && !lost && !dropsSlots
                                ? SealRequest.Contents.MOVED
                                : SealRequest.Contents.UNCHANGED,
                        owner(database),
                        move.from().build(),
                        Optional.empty())
                .withLibraries(database.spec().tunables().libraries());
    }

    private static SealRequest copy(
            Existing database, TimelineId timeline, Copy from, Lsn notBefore, Optional<String> build) {
        LocatedMoment source = from.source();
        Base base = source.base().toBase();
        SealRequest.Contents contents =
                source.databaseId().equals(database.spec().databaseId())
                        ? SealRequest.Contents.UNCHANGED
                        : ofBranch(from);
        SealRequest.Cut cut = new SealRequest.Cut(source.limit(), Optional.of(source.limit()), source.time());
        Optional<SealRequest.Prepare> prepare = from.preparation()
                .map(steps -> new SealRequest.Prepare(
                        steps,
                        database.spec().roleName(),
                        database.spec().size().name(),
                        IcuLocale.of(database.spec()),
                        database.spec().tunables().limits().maxStorageBytes().orElse(0L)));
        TimelineOwner owner = owner(database);
        return new SealRequest(timeline, base.image(), base.timeline(), cut, notBefore, contents, owner, build, prepare)
                .withLibraries(database.spec().tunables().libraries());
    }

    private static SealRequest.Contents ofBranch(Copy from) {
        if (from.template().isPresent()) {
            return SealRequest.Contents.COPY_OF_TEMPLATE;
        }
        return from.keepPasswords() ? SealRequest.Contents.BRANCH_WITH_PASSWORDS : SealRequest.Contents.BRANCH;
    }

    public static SealRequest recovery(Existing database, Measures known, int recovery) {
        Base base = database.made();
        return new SealRequest(
                Timelines.afterRecovery(base.timeline().timeline(), recovery),
                base.image(),
                base.timeline(),
                // If the bucket has lost WAL, the database gets what is left, as 'spg99 recover' has reported.
                new SealRequest.Cut(base.timeline().end(), Optional.empty(), Optional.empty()),
                beyond(database, known),
                SealRequest.Contents.UNCHANGED,
                owner(database));
    }

    private static Lsn beyond(Existing database, Measures known) {
        Lsn end = Lsn.max(known.walEnd().orElse(Lsn.ZERO), HistoryWindow.archivedEnd(database, known));
        return new Lsn((end.value() & -LSN_GAP) + 2 * LSN_GAP);
    }

    private static TimelineOwner owner(Existing database) {
        DatabaseSpec spec = database.spec();
        return new TimelineOwner(spec.databaseId(), spec.tenant(), spec.name());
    }

    public static Base base(Sealed sealed) {
        return new Base(sealed.image(), sealed.base());
    }

    public static Measures measures(Sealed sealed, Instant now) {
        Lsn end = sealed.base().end();
        return Measures.NONE
                .withWalEnd(end)
                .withSnapshot(end, sealed.storedBytes())
                .with(new Measures.Archive(end, now, 0, 0));
    }

    /** A move to another group keeps every commit, so it brings back no earlier login. */
    public static Replacement moved(DatabaseSpec database, Sealed sealed) {
        return new Replacement(
                Replacement.Kind.MOVE,
                database.databaseId(),
                database.name(),
                sealed.lastCommitAt(),
                sealed.cut(),
                List.of(),
                Optional.empty(),
                Optional.empty());
    }

    public static Replacement upgraded(DatabaseSpec database, Sealed sealed, String restorePoint) {
        return new Replacement(
                Replacement.Kind.UPGRADE,
                database.databaseId(),
                database.name(),
                sealed.lastCommitAt(),
                sealed.cut(),
                List.of(),
                Optional.empty(),
                Optional.of(new Upgraded(restorePoint, sealed.affectedIndexes())));
    }

    /** @param from empty for a recovery */
    public static Replacement replacement(DatabaseSpec database, Optional<LocatedMoment> from, SealResult.Made made) {
        Sealed sealed = made.sealed();
        Replacement.Kind kind = from.map(source -> source.databaseId().equals(database.databaseId())
                        ? Replacement.Kind.RESTORE
                        : Replacement.Kind.RESET)
                .orElse(Replacement.Kind.RECOVERY);
        return new Replacement(
                kind,
                from.map(LocatedMoment::databaseId).orElse(database.databaseId()),
                from.map(LocatedMoment::databaseName).orElse(database.name()),
                from.flatMap(LocatedMoment::at).or(sealed::lastCommitAt),
                from.map(source -> source.lsnOf(sealed)).orElse(sealed.cut()),
                made.broughtBack().map(BroughtBack::preparedTransactions).orElse(List.of()),
                made.broughtBack(),
                Optional.empty());
    }
}
