package io.spg99.operations.recovery;

import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.TimelineOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What {@link Preflight} says about the recovery of one database, regardless of what the bucket contains.
 *
 * @param needs what the operator must do before the database can start
 */
record RecoveryOutlook(List<String> needs, List<Loss> losses) {

    static final RecoveryOutlook CLEAR = new RecoveryOutlook(List.of(), List.of());

    /** @param builds the PostgreSQL builds of this machine */
    static RecoveryOutlook of(StoredDatabase database, Set<String> builds) {
        if (database.deleting() || database.base().isEmpty()) {
            return CLEAR;
        }
        Base base = database.base().get();
        List<PreflightFact> facts = new ArrayList<>();
        ImageKeys.buildOf(base.image())
                .filter(build -> !builds.contains(build))
                .ifPresent(build ->
                        facts.add(new PreflightFact.MissingBuild(build, "installation on this machine", builds)));
        SafekeeperGroup group = base.timeline().timeline().group();
        if (!group.isFirst()) {
            facts.add(new PreflightFact.NeedsGroup(group));
        }
        // A check names one obstacle, and the operator must remove them all.
        List<String> needs = facts.stream()
                .flatMap(fact -> Preflight.check(HistoryAction.RECOVERY, List.of(fact)).obstacle().stream())
                .map(Obstacle::message)
                .toList();
        return new RecoveryOutlook(
                needs,
                Preflight.check(HistoryAction.RECOVERY, database.replication()).losses());
    }

    /** Adds that the database's scheduled jobs are turned off. Another database may have the name of a deleted one. */
    RecoveryOutlook withJobs(TimelineOwner owner, boolean isDeleted) {
        List<Loss> all = new ArrayList<>(losses);
        all.add(
                isDeleted
                        ? new Loss("jobs", owner.name(), "Its scheduled jobs are off, also after an undelete.")
                        : JobSetting.loss(owner.tenant(), owner.name()));
        return new RecoveryOutlook(needs, all);
    }
}
