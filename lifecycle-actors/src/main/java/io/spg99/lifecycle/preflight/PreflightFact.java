package io.spg99.lifecycle.preflight;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.history.Sealed;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Something that is true of a database, of a request or of the platform, and that can forbid an action or be lost. */
public sealed interface PreflightFact {

    /** The facts that need no details. */
    enum Plain implements PreflightFact {
        DELETING,
        CREATING,
        BEING_REPLACED,
        /** The moment is from before the branch got its present scripts. */
        BEFORE_MASK,
        /** The request names a script or {@code schema_only}. */
        PREPARATION_ASKED,
        /** The database's own history has rows that no script has masked. */
        UNMASKED_HISTORY,
        /** The moment is not the present. */
        EARLIER_MOMENT,
        KEEPS_PASSWORDS,
        KEY_CANNOT_CREATE,
        KEY_CANNOT_DELETE,
        /** The source is not the database whose branches the branch key manages. */
        FOREIGN_SOURCE,
        NO_PAGESERVER,
        /** The database has another major version than the request assumes. */
        OTHER_VERSION,
        /** The database has as many restore points as it may have. */
        FULL_POINTS
    }

    /** The caller is a branch key of this parent. */
    record BranchKey(String parent) implements PreflightFact {}

    /** The result belongs to a branch key, whose holder can read it. */
    record KeysBranch(String name) implements PreflightFact {}

    /** This source requires a script for the branches of branch keys. */
    record RequiredScript(String source) implements PreflightFact {}

    record UnfinishedImport(String database) implements PreflightFact {}

    record Protected(String tenant, String database) implements PreflightFact {}

    /** The history has as many restores as it may have. */
    record FullHistory(int restores) implements PreflightFact {}

    /** The plan allows no further database. */
    record FullPlan(String reason) implements PreflightFact {}

    /** @param holder the kind of node, such as "compute node" */
    record MissingBuild(String build, String holder, Set<String> others) implements PreflightFact {}

    /** The database has an extension that this build lacks. */
    record MissingExtension(String name, String build) implements PreflightFact {}

    record PreparedTransaction(String name) implements PreflightFact {}

    /** The database's own group has fewer than two Safekeepers. */
    record GroupDown(SafekeeperGroup group) implements PreflightFact {}

    /** The database is not in the group that the request wants it to leave. */
    record OtherGroup(SafekeeperGroup group) implements PreflightFact {}

    /** The database stays in this further group, which a platform that was recovered from its bucket does not have yet. */
    record NeedsGroup(SafekeeperGroup group) implements PreflightFact {}

    /** @param reason a sentence about an object or a node, with the remedy */
    record CannotUpgrade(String reason) implements PreflightFact {}

    record UnloggedTable(String name) implements PreflightFact {}

    /** An upgrade or a change of build has this effect on an object. */
    record Effect(BuildEffect effect) implements PreflightFact {}

    record BucketAway(String reason) implements PreflightFact {}

    record Slot(String name) implements PreflightFact {}

    /** The subscription has a connection to its source. */
    record Subscription(String name) implements PreflightFact {}

    /** The database, or the source of its new timeline, has scheduled jobs. */
    record Jobs(String tenant, String database) implements PreflightFact {}

    /** The role can log in now, and cannot on the new timeline. */
    record MissingLogin(String role) implements PreflightFact {}

    /** Returns the effects of a seal that the record of its operation keeps. */
    static List<PreflightFact> ofEffects(Sealed sealed) {
        return sealed.effects().stream()
                .filter(BuildEffect::lasts)
                .<PreflightFact>map(Effect::new)
                .toList();
    }

    /** Returns the facts for the slots and subscriptions with these names. */
    static Stream<PreflightFact> ofReplication(List<String> slots, List<String> subscriptions) {
        return Stream.concat(
                slots.stream().map(Slot::new), subscriptions.stream().map(Subscription::new));
    }
}
