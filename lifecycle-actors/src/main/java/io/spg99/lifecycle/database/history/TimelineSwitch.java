package io.spg99.lifecycle.database.history;

import io.spg99.compute.image.ImageKeys;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.provisioning.Creation;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineDisposal;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.Sealed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The last step of a {@link Restoration}: it makes a sealed timeline the database's current one.
 *
 * @param forgetTimeline makes every part of the actor drop what it knows of the former timeline
 */
public record TimelineSwitch(
        DatabaseContext actor,
        PoolsChild pools,
        StorageProgress storage,
        TimelineDisposal disposal,
        Creation creation,
        Runnable forgetTimeline) {

    /** Returns the step that persists the new timeline and then creates it on the Safekeepers. */
    DatabaseStep.Go replace(
            Existing database, Sealed sealed, Replacement replacement, Lsn formerEnd, boolean stopsJobs) {
        Instant now = actor.now();
        Measures known = storage.known(database);

        Measures measures =
                SealPlans.measures(sealed, now).with(new Measures.Live(sealed.storedBytes(), sealed.sharedBytes()));
        int lastGeneration = Math.max(
                database.nextGeneration() - 1,
                known.archive().map(Measures.Archive::promised).orElse(0));
        List<DatabaseEvent> events = new ArrayList<>();
        Tunables before = database.spec().tunables();
        Tunables withJobs = stopsJobs ? JobSetting.turnedOff(before) : before;
        if (!withJobs.equals(before)) {
            events.add(new DatabaseEvent.TunablesChanged(withJobs, now));
        }
        replacement
                .upgrade()
                .map(upgrade -> UpgradePoints.atEnd(database, upgrade.restorePoint(), formerEnd, now))
                .ifPresent(point -> events.add(new DatabaseEvent.RestorePointSet(point, now)));
        events.add(new TimelineReplaced(
                StoredBase.of(SealPlans.base(sealed)),
                actor.services().recovery(),
                lastGeneration,
                formerEnd,
                known.storedBytes().orElse(0L),
                replacement,
                known.trim().map(measures::with).orElse(measures).withBackdating(known.backdating()),
                now));
        // This comes last, so that the former timeline remembers the value that it had.
        Tunables after =
                OutgoingConnections.forData(database.spec().with(withJobs), getsForeignData(database, replacement));
        if (!after.equals(withJobs)) {
            events.add(new DatabaseEvent.TunablesChanged(after, now));
        }
        return new DatabaseStep.Go(
                describe(replacement, sealed),
                events,
                state -> onReplaced(state, database.made(), replacement.kind() != Replacement.Kind.RECOVERY));
    }

    /** Whether the new timeline's data has come from another database, by this reset or by an earlier one. */
    private static boolean getsForeignData(Existing database, Replacement replacement) {
        boolean hasNow = OutgoingConnections.areOffByReset(database.spec());
        Optional<LocatedMoment> restored =
                database.timelines().restoring().map(restore -> restore.from().source());
        return switch (replacement.kind()) {
            case RESET -> true;
            case RESTORE ->
                database.timelines().former().stream()
                        .filter(former ->
                                restored.filter(moment -> has(former, moment)).isPresent())
                        .findFirst()
                        .map(Timelines.Former::isolatedByReset)
                        .orElse(hasNow);
            case RECOVERY, MOVE, UPGRADE -> hasNow;
        };
    }

    /** A restore point is a timeline of its own. Its moment is in the oldest timeline that does not end before it. */
    private static boolean has(Timelines.Former former, LocatedMoment moment) {
        return moment.pointLsn()
                .map(lsn -> !former.end().isBefore(lsn))
                .orElseGet(() -> former.base().timelineId().equals(moment.base().timelineId()));
    }

    private static String describe(Replacement replacement, Sealed sealed) {
        return switch (replacement.kind()) {
            case MOVE -> "move to Safekeeper group " + sealed.base().timeline().group();
            case UPGRADE -> "upgrade to PostgreSQL " + ImageKeys.majorOf(sealed.image());
            case RESTORE, RESET, RECOVERY ->
                replacement.kind().name().toLowerCase(Locale.ROOT) + " to " + replacement.toLsn();
        };
    }

    private void onReplaced(Existing database, Base former, boolean fullyArchived) {
        forgetTimeline.run();
        actor.discardDirectories(database.nextGeneration() - 1);
        pools.tell(PoolsCommand.Admit.INSTANCE);
        if (fullyArchived) {
            disposal.deleteFromSafekeepers(former);
        }
        creation.resume(database);
    }
}
