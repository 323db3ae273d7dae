package io.spg99.lifecycle.database.handoff;

import io.spg99.lifecycle.database.context.DatabaseContext;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Measures the phases of one handoff or takeover, for the metrics and the log. */
final class HandoffStopwatch {

    private final DatabaseContext actor;
    private final Map<String, Duration> phases = new LinkedHashMap<>();

    /** The current phase began at this time. */
    private Instant mark;

    /** Clients began to wait at this time. */
    private Instant frozenSince;

    HandoffStopwatch(DatabaseContext actor) {
        this.actor = actor;
        this.mark = actor.now();
        this.frozenSince = mark;
    }

    /** Records the end of a phase, which is also the beginning of the next one. */
    void ended(String phase) {
        Instant now = actor.now();
        phases.put(phase, Duration.between(mark, now));
        mark = now;
    }

    /** Records only the first end of a phase that can be repeated. */
    void endedOnce(String phase) {
        if (!phases.containsKey(phase)) {
            ended(phase);
        }
    }

    void onFrozen() {
        mark = actor.now();
        frozenSince = mark;
    }

    void onThawed() {
        phases.put("frozen", Duration.between(frozenSince, actor.now()));
    }

    Map<String, Duration> phases() {
        return phases;
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        phases.forEach((name, duration) ->
                text.append(String.format(Locale.ROOT, "%s=%.1fms ", name, duration.toNanos() / 1e6)));
        return text.toString().strip();
    }
}
