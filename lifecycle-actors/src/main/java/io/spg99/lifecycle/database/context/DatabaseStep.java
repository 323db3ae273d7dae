package io.spg99.lifecycle.database.context;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import java.util.List;
import java.util.function.Consumer;

/**
 * What a part of the Database actor wants to happen next: the events to persist, if any, and the action that follows
 * them. Only the actor performs steps, so its parts need no access to Pekko's effects.
 */
public sealed interface DatabaseStep {

    Go NOTHING = new Go("", List.of(), state -> {});

    record Go(String reason, List<DatabaseEvent> events, Consumer<Existing> then) implements DatabaseStep {

        /** Returns the same step, with {@code next} run after its own action. */
        public Go andThen(Consumer<Existing> next) {
            return new Go(reason, events, then.andThen(next));
        }
    }

    /** There is no writer any more and no candidate that could be one. */
    record Lost(String reason) implements DatabaseStep {}

    static Go go(String reason, Consumer<Existing> then, DatabaseEvent... events) {
        return new Go(reason, List.of(events), then);
    }

    static Go act(Runnable action) {
        return new Go("", List.of(), state -> action.run());
    }
}
