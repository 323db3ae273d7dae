package io.spg99.lifecycle.database.history;

import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.Preparation;
import java.util.ArrayList;
import java.util.List;

/** Collects what a Database actor knows for {@code Preflight}. */
final class StateFacts {

    /** The number is limited because the actor's state holds every former timeline. */
    private static final int MOST_FORMER_TIMELINES = 1000;

    private StateFacts() {}

    static List<PreflightFact> forReading(Existing database) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return List.of(PreflightFact.Plain.DELETING);
        }
        return database.base().isEmpty() ? List.of(PreflightFact.Plain.CREATING) : List.of();
    }

    static List<PreflightFact> forReplacing(Existing database, DatabaseServices services) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return List.of(PreflightFact.Plain.DELETING);
        }
        if (TimelineFacts.isBeingReplaced(database, services)) {
            return List.of(PreflightFact.Plain.BEING_REPLACED);
        }
        if (database.lifecycle() == Lifecycle.CREATING) {
            return List.of(PreflightFact.Plain.CREATING);
        }
        return database.timelines().former().size() < MOST_FORMER_TIMELINES
                ? List.of()
                : List.of(new PreflightFact.FullHistory(MOST_FORMER_TIMELINES));
    }

    /** Returns the facts that decide a request for a restore, a reset or a move. */
    static List<PreflightFact> ofRequest(Existing database, Copy asked) {
        DatabaseSpec spec = database.spec();
        List<PreflightFact> facts = new ArrayList<>();
        if (Protection.isOn(spec.tunables().more())) {
            facts.add(new PreflightFact.Protected(spec.tenant(), spec.name()));
        }
        if (asked.preparation().isPresent()) {
            facts.add(PreflightFact.Plain.PREPARATION_ASKED);
        }
        // A parent can begin to require a script when it has branches already. Their keys cannot use the history.
        boolean required = spec.from().isPresent()
                && asked.preparation().flatMap(Preparation::demanded).isPresent();
        if (spec.preparation().isEmpty() && !required) {
            facts.add(PreflightFact.Plain.UNMASKED_HISTORY);
        }
        if (asked.source().databaseId().equals(spec.databaseId())
                && database.timelines().isBeforeMask(asked.source())) {
            facts.add(PreflightFact.Plain.BEFORE_MASK);
        }
        if (database.base().isPresent() && !hasAssumedVersion(database, asked)) {
            facts.add(PreflightFact.Plain.OTHER_VERSION);
        }
        if (database.timelines().hasMostPoints()) {
            facts.add(PreflightFact.Plain.FULL_POINTS);
        }
        SafekeeperGroup group = spec.timeline().group();
        asked.groupMove()
                .filter(move -> !move.from().equals(group))
                .ifPresent(move -> facts.add(new PreflightFact.OtherGroup(group)));
        return facts;
    }

    /** An upgrade or a restore may have ended since the API checked the request. */
    private static boolean hasAssumedVersion(Existing database, Copy asked) {
        PostgresMajor has = ImageKeys.majorOf(database.made().image());
        return has == ImageKeys.majorOf(asked.source().base().image())
                && asked.build().flatMap(PostgresMajor::ofBuild).orElse(has).number() >= has.number();
    }

    static List<PreflightFact> ofReplication(Measures known) {
        List<String> slots = known.slots().orElse(List.of()).stream()
                .map(SlotReport.Slot::name)
                .toList();
        return PreflightFact.ofReplication(slots, known.subscriptions().orElse(List.of()))
                .toList();
    }
}
