package io.spg99.lifecycle.preflight;

import static io.spg99.lifecycle.preflight.HistoryAction.BRANCH;
import static io.spg99.lifecycle.preflight.HistoryAction.BUILD_CHANGE;
import static io.spg99.lifecycle.preflight.HistoryAction.DIFF;
import static io.spg99.lifecycle.preflight.HistoryAction.LOGICAL_REPLICATION_OFF;
import static io.spg99.lifecycle.preflight.HistoryAction.MOVE;
import static io.spg99.lifecycle.preflight.HistoryAction.RECOVERY;
import static io.spg99.lifecycle.preflight.HistoryAction.RESET;
import static io.spg99.lifecycle.preflight.HistoryAction.RESTORE;
import static io.spg99.lifecycle.preflight.HistoryAction.TABLE_RESTORE;
import static io.spg99.lifecycle.preflight.HistoryAction.UPGRADE;

import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.preflight.Obstacle.Kind;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.SealRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Says what forbids an action, and what the action would lose. It is a pure function. No single node knows all facts,
 * so the API asks with those of the request and the catalog, and the Database actor with those of its state. Both ask
 * before any writer ends.
 */
public final class Preflight {

    /** An answer, an event and a message between nodes carry the losses. The last one counts those that are left out. */
    private static final int MOST_LOSSES_OF_A_KIND = 20;

    private final HistoryAction action;
    private final List<PreflightFact> facts;

    private Preflight(HistoryAction action, List<PreflightFact> facts) {
        this.action = action;
        this.facts = facts;
    }

    public static PreflightVerdict check(HistoryAction action, List<? extends PreflightFact> facts) {
        Preflight check = new Preflight(action, List.copyOf(facts));
        return new PreflightVerdict(
                facts.stream().flatMap(fact -> check.obstacle(fact).stream()).min(Comparator.comparing(Obstacle::kind)),
                check.losses());
    }

    /** Returns all obstacles, for a caller whose rights have been checked. */
    public static List<Obstacle> obstacles(HistoryAction action, List<? extends PreflightFact> facts) {
        Preflight check = new Preflight(action, List.copyOf(facts));
        return facts.stream()
                .flatMap(fact -> check.obstacle(fact).stream())
                .distinct()
                .toList();
    }

    private Optional<Obstacle> obstacle(PreflightFact fact) {
        return switch (fact) {
            case PreflightFact.Plain plain -> plainObstacle(plain);
            case PreflightFact.BranchKey key -> branchKeyObstacle(key);
            case PreflightFact.KeysBranch branch -> keysBranchObstacle(branch);
            // An earlier moment can have tables and columns that the script does not know.
            case PreflightFact.RequiredScript script ->
                when(
                        is(BRANCH, RESET) && has(PreflightFact.Plain.EARLIER_MOMENT),
                        Kind.FORBIDDEN,
                        "\"" + script.source() + "\" requires a script, so the branch of a branch key can only"
                                + " copy its present state: name no moment");
            // A branch of a partly filled database would look complete, and a restore would change what was counted.
            case PreflightFact.UnfinishedImport unfinished ->
                conflict(
                        !is(RECOVERY),
                        "the import into \"" + unfinished.database()
                                + "\" is unfinished: complete it first, or run it again if it has failed");
            case PreflightFact.Protected guarded ->
                conflict(is(RESET), Protection.refusal(guarded.tenant(), guarded.database(), "reset"));
            case PreflightFact.FullHistory full ->
                conflict(
                        action.replacesTimeline(),
                        "the database's history has " + full.restores() + " restores, which is the limit:"
                                + " shorten its history_retention, or wait until some have left it");
            case PreflightFact.FullPlan full ->
                when(
                        is(TABLE_RESTORE, DIFF),
                        Kind.LIMIT,
                        "this needs room for a temporary branch, but " + full.reason());
            case PreflightFact.MissingBuild missing ->
                conflict(
                        true,
                        "no %s has the build %s, only %s; '%s' adds one"
                                .formatted(
                                        missing.holder(),
                                        missing.build(),
                                        String.join(", ", new TreeSet<>(missing.others())),
                                        MissingBuildException.command(missing.build())));
            case PreflightFact.MissingExtension missing ->
                conflict(
                        is(BUILD_CHANGE, UPGRADE),
                        "the build %s lacks extensions that the database uses (%s): drop them first"
                                .formatted(
                                        missing.build(),
                                        listed(
                                                PreflightFact.MissingExtension.class,
                                                PreflightFact.MissingExtension::name)));
            case PreflightFact.PreparedTransaction prepared ->
                conflict(
                        is(BUILD_CHANGE, UPGRADE),
                        "prepared transactions would block %s (%s): end them first"
                                .formatted(
                                        is(UPGRADE) ? "the upgrade" : "the rebuilding of indexes",
                                        listed(
                                                PreflightFact.PreparedTransaction.class,
                                                PreflightFact.PreparedTransaction::name)));
            case PreflightFact.GroupDown down -> conflict(is(MOVE), groupDown(down.group()));
            case PreflightFact.OtherGroup other ->
                conflict(
                        is(MOVE, RECOVERY),
                        "the database has moved to Safekeeper group " + other.group() + " meanwhile");
            case PreflightFact.NeedsGroup needed ->
                when(
                        is(RECOVERY),
                        Kind.UNAVAILABLE,
                        ("it needs Safekeeper group %1$s: add that group with empty disks, or run"
                                        + " 'spg99 groups recover %1$s'")
                                .formatted(needed.group()));
            case PreflightFact.BucketAway away -> when(!is(RECOVERY), Kind.UNAVAILABLE, away.reason());
            case PreflightFact.Slot slot ->
                conflict(
                        is(MOVE),
                        SealRequest.slotsCannotMove(names(PreflightFact.Slot.class, PreflightFact.Slot::name)));
            case PreflightFact.Subscription subscription ->
                conflict(
                        is(BUILD_CHANGE, UPGRADE),
                        "%s would end the database's subscriptions (%s): drop them first"
                                .formatted(
                                        is(UPGRADE) ? "an upgrade" : "a move",
                                        listed(PreflightFact.Subscription.class, PreflightFact.Subscription::name)));
            case PreflightFact.CannotUpgrade cannot -> conflict(is(UPGRADE), cannot.reason());
            case PreflightFact.UnloggedTable table -> Optional.empty();
            case PreflightFact.Effect effect -> Optional.empty();
            case PreflightFact.MissingLogin login -> Optional.empty();
            case PreflightFact.Jobs jobs -> Optional.empty();
        };
    }

    private Optional<Obstacle> plainObstacle(PreflightFact.Plain fact) {
        return switch (fact) {
            case DELETING -> conflict(true, "the database is being deleted");
            case CREATING -> conflict(true, "the database is still being created");
            case BEING_REPLACED ->
                conflict(
                        action.replacesTimeline(),
                        "the database is being " + (is(UPGRADE) ? "upgraded or " : "")
                                + "restored already: wait until that is over");
            // These actions put the rows where the users of the branch can read them.
            case BEFORE_MASK ->
                conflict(
                        is(RESTORE, TABLE_RESTORE),
                        "that moment is from before the branch was masked with its present script:"
                                + " choose a later one, or create a new branch at that moment");
            case PREPARATION_ASKED ->
                conflict(
                        is(RESTORE),
                        "a restore to the database's own history cannot be prepared: create a branch instead");
            case UNMASKED_HISTORY ->
                conflict(
                        is(RESET) && has(PreflightFact.Plain.PREPARATION_ASKED),
                        "the database was created without \"prepare\" and \"schema_only\", so its history would"
                                + " still have the unmasked rows: create a new branch instead");
            // Otherwise a key that may not read data could copy it into a branch whose password it knows. That holds
            // for the parent too, because the branch may be older or masked.
            case KEY_CANNOT_CREATE ->
                when(
                        is(RESET),
                        Kind.NEEDS_CREATE,
                        "a reset gives access to the data of its source: use an API key with can_create_db");
            case KEY_CANNOT_DELETE ->
                when(
                        is(BUILD_CHANGE, UPGRADE),
                        Kind.NEEDS_DELETE,
                        "a move to another build empties unlogged tables: use an API key with can_delete");
            case NO_PAGESERVER ->
                when(is(MOVE, RECOVERY), Kind.UNAVAILABLE, "a move needs a Pageserver, and none is reachable");
            case OTHER_VERSION ->
                conflict(
                        is(BUILD_CHANGE, UPGRADE),
                        "the database has another version of PostgreSQL by now: check it, and try again");
            case FULL_POINTS ->
                conflict(
                        is(UPGRADE),
                        "an upgrade keeps a restore point, but the database has " + RestorePoint.MOST
                                + ", which is the limit: delete one");
            case EARLIER_MOMENT, KEEPS_PASSWORDS, FOREIGN_SOURCE -> Optional.empty();
        };
    }

    private Optional<Obstacle> branchKeyObstacle(PreflightFact.BranchKey key) {
        String cannot = "this API key only manages its own branches of \"" + key.parent() + "\", so it cannot ";
        return is(DIFF)
                ? when(has(PreflightFact.Plain.EARLIER_MOMENT), Kind.SCOPE, cannot + "compare earlier moments")
                : when(has(PreflightFact.Plain.FOREIGN_SOURCE), Kind.SCOPE, cannot + "copy another database");
    }

    /** These rules bind every key, because the holder of the branch key can read the result. */
    private Optional<Obstacle> keysBranchObstacle(PreflightFact.KeysBranch branch) {
        return conflict(
                        is(RESET) && has(PreflightFact.Plain.FOREIGN_SOURCE),
                        "\"" + branch.name() + "\" belongs to a branch key, so it can be reset"
                                + " only from its parent: create another branch instead")
                .or(() -> when(
                        is(BRANCH, RESET) && has(PreflightFact.Plain.KEEPS_PASSWORDS),
                        Kind.FORBIDDEN,
                        "the branch of a branch key cannot have its parent's passwords: set new ones in the branch"));
    }

    private static String groupDown(SafekeeperGroup group) {
        return "a move needs two Safekeepers of group %s, which has the last commits: start them again%s"
                .formatted(
                        group, group.isFirst() ? "" : ", or run 'spg99 groups recover " + group + "' if they are lost");
    }

    private List<Loss> losses() {
        List<Loss> losses = new ArrayList<>();
        if (is(RESTORE, RESET, BUILD_CHANGE, RECOVERY, LOGICAL_REPLICATION_OFF, UPGRADE)) {
            add(
                    losses,
                    "slot",
                    names(PreflightFact.Slot.class, PreflightFact.Slot::name),
                    "The replication slot %s is dropped with its unread changes, so its consumer needs a new copy of the data.");
        }
        if (is(RESTORE, RESET, RECOVERY)) {
            add(
                    losses,
                    "subscription",
                    names(PreflightFact.Subscription.class, PreflightFact.Subscription::name),
                    "The subscription %s no longer follows its source, where its slot stays until you drop it.");
        }
        if (is(RESTORE, RESET)) {
            add(
                    losses,
                    "login",
                    names(PreflightFact.MissingLogin.class, PreflightFact.MissingLogin::role),
                    "The role %s can no longer log in, because it is missing or has no valid password.");
        }
        if (is(UPGRADE)) {
            add(
                    losses,
                    "unlogged_table",
                    names(PreflightFact.UnloggedTable.class, PreflightFact.UnloggedTable::name),
                    "The unlogged table %s loses its rows, as it does whenever the database sleeps.");
        }
        for (PreflightFact fact : facts) {
            if (fact instanceof PreflightFact.Jobs jobs && action.stopsJobs()) {
                losses.add(JobSetting.loss(jobs.tenant(), jobs.database()));
            } else if (fact instanceof PreflightFact.Effect found) {
                losses.add(new Loss(
                        found.effect().kind(),
                        found.effect().name(),
                        found.effect().message()));
            }
        }
        return losses;
    }

    private static void add(List<Loss> losses, String kind, List<String> names, String sentence) {
        int listed = Math.min(names.size(), MOST_LOSSES_OF_A_KIND);
        for (int i = 0; i < listed; i++) {
            boolean countsRest = i == listed - 1 && names.size() > listed;
            String rest = countsRest ? " The same holds for " + (names.size() - listed) + " more." : "";
            losses.add(new Loss(kind, names.get(i), sentence.formatted(names.get(i)) + rest));
        }
    }

    private <T extends PreflightFact> List<String> names(Class<T> kind, Function<T, String> name) {
        return facts.stream()
                .filter(kind::isInstance)
                .map(kind::cast)
                .map(name)
                .distinct()
                .sorted()
                .toList();
    }

    private <T extends PreflightFact> String listed(Class<T> kind, Function<T, String> name) {
        return String.join(", ", names(kind, name));
    }

    private boolean is(HistoryAction... actions) {
        return List.of(actions).contains(action);
    }

    private boolean has(PreflightFact.Plain fact) {
        return facts.contains(fact);
    }

    private static Optional<Obstacle> conflict(boolean applies, String message) {
        return when(applies, Kind.CONFLICT, message);
    }

    private static Optional<Obstacle> when(boolean applies, Kind kind, String message) {
        return applies ? Optional.of(new Obstacle(kind, message)) : Optional.empty();
    }
}
