package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.preflight.PreflightVerdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Asks {@link Preflight} whether a {@link Restoration} may begin, and what it loses. */
record RestoreChecks(DatabaseContext actor, StorageProgress storage) {

    Optional<Obstacle> ofRestore(Existing database, Copy asked) {
        return ofRequest(database, asked, StateFacts.forReplacing(database, actor.services()));
    }

    Optional<Obstacle> ofMove(Existing database, GroupMove move) {
        boolean stranded = Moves.isStranded(database, move) && !TimelineFacts.needsRecovery(database, actor.services());
        List<PreflightFact> facts =
                new ArrayList<>(stranded ? List.of() : StateFacts.forReplacing(database, actor.services()));
        if (!actor.histories().isReachable()) {
            facts.add(PreflightFact.Plain.NO_PAGESERVER);
        }
        // A database without a base has no timeline to move yet, and the facts above refuse it.
        return database.base().isPresent()
                ? ofRequest(database, SealPlans.move(database, move), facts)
                : Preflight.check(HistoryAction.MOVE, facts).obstacle();
    }

    private Optional<Obstacle> ofRequest(Existing database, Copy asked, List<PreflightFact> facts) {
        List<PreflightFact> all = Stream.concat(facts.stream(), StateFacts.ofRequest(database, asked).stream())
                .toList();
        return check(database, Optional.of(asked), all).obstacle();
    }

    /** @param from empty for the recovery of a platform */
    static HistoryAction action(Existing database, Optional<Copy> from) {
        return from.map(copy -> HistoryAction.of(copy, database.spec().databaseId()))
                .orElse(HistoryAction.RECOVERY);
    }

    /**
     * Adds the database's slots and subscriptions to the facts.
     *
     * @param from empty for the recovery of a platform
     */
    PreflightVerdict check(Existing database, Optional<Copy> from, List<? extends PreflightFact> facts) {
        return Preflight.check(
                action(database, from),
                Stream.concat(
                                facts.stream(),
                                StateFacts.ofReplication(storage.known(database)).stream()
                                        .filter(fact -> !database.isHidden()))
                        .toList());
    }
}
