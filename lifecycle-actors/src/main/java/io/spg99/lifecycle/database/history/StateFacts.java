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
import io.spg99.lifecycle.model.Protection;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.postgres.PostgresMajor;
import io.spg99.storage.wal.SafekeeperGroup;
import java.util.ArrayList;
import java.util.List;

/** Collects what a Database actor knows for {@link Preflight}. */
final class StateFacts {

    /** Each of them is in the actor's state. */
    private static final int MOST_FORMER_TIMELINES = 1000;

    private StateFacts() {}

    static List<Fact> forReading(Existing database) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return List.of(Fact.Plain.DELETING);
        }
        return database.base().isEmpty() ? List.of(Fact.Plain.CREATING) : List.of();
    }

    static List<Fact> forReplacing(Existing database, DatabaseServices services) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return List.of(Fact.Plain.DELETING);
        }
        if (TimelineFacts.isBeingReplaced(database, services)) {
            return List.of(Fact.Plain.BEING_REPLACED);
        }
        if (database.lifecycle() == Lifecycle.CREATING) {
            return List.of(Fact.Plain.CREATING);
        }
        return database.timelines().former().size() < MOST_FORMER_TIMELINES
                ? List.of()
                : List.of(new Fact.FullHistory(MOST_FORMER_TIMELINES));
    }

    /** Returns the facts that a request for a restore, a reset or a move meets. */
    static List<Fact> ofRequest(Existing database, Copy asked) {
        DatabaseSpec spec = database.spec();
        List<Fact> facts = new ArrayList<>();
        if (Protection.isOn(spec.tunables().more())) {
            facts.add(new Fact.Protected(spec.tenant(), spec.name()));
        }
        if (asked.preparation().isPresent()) {
            facts.add(Fact.Plain.PREPARATION_ASKED);
        }
        // A parent can begin to require a script when it has branches already. Their keys cannot use the history.
        boolean required = spec.from().isPresent()
                && asked.preparation().flatMap(Preparation::demanded).isPresent();
        if (spec.preparation().isEmpty() && !required) {
            facts.add(Fact.Plain.UNMASKED_HISTORY);
        }
        if (asked.source().databaseId().equals(spec.databaseId())
                && database.timelines().isBeforeMask(asked.source())) {
            facts.add(Fact.Plain.BEFORE_MASK);
        }
        if (database.base().isPresent() && !hasAssumedVersion(database, asked)) {
            facts.add(Fact.Plain.OTHER_VERSION);
        }
        if (database.timelines().hasMostPoints()) {
            facts.add(Fact.Plain.FULL_POINTS);
        }
        SafekeeperGroup group = spec.timeline().group();
        asked.groupMove()
                .filter(move -> !move.from().equals(group))
                .ifPresent(move -> facts.add(new Fact.OtherGroup(group)));
        return facts;
    }

    /** An upgrade or a restore may have ended since the API checked the request. */
    private static boolean hasAssumedVersion(Existing database, Copy asked) {
        PostgresMajor has = ImageKeys.majorOf(database.made().image());
        return has == ImageKeys.majorOf(asked.source().base().image())
                && asked.build().flatMap(PostgresMajor::ofBuild).orElse(has).number() >= has.number();
    }

    static List<Fact> ofReplication(Measures known) {
        List<String> slots = known.slots().orElse(List.of()).stream()
                .map(SlotReport.Slot::name)
                .toList();
        return Fact.ofReplication(slots, known.subscriptions().orElse(List.of()))
                .toList();
    }
}
