package io.spg99.gateway.backend;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** The roles for which PostgreSQL has lately refused a pool's shared connection because of a CONNECTION LIMIT. */
final class RefusedRoles {

    private static final Duration FORGET_AFTER = Duration.ofSeconds(10);

    private record Refusal(long atNanos, Duration pause) {}

    private final Map<String, Refusal> refusals = new HashMap<>();

    /** Records a refusal. The pool opens no shared connection for the role during the pause. */
    void pause(ClientRole role, Duration pause) {
        refusals.put(role.name(), new Refusal(System.nanoTime(), pause));
    }

    boolean pauses(ClientRole role) {
        Refusal last = refusals.get(role.name());
        return last != null && System.nanoTime() - last.atNanos() < last.pause().toNanos();
    }

    boolean contains(ClientRole role) {
        return refusals.containsKey(role.name());
    }

    OptionalLong nanosSinceRefusal(ClientRole role) {
        Refusal last = refusals.get(role.name());
        return last == null ? OptionalLong.empty() : OptionalLong.of(System.nanoTime() - last.atNanos());
    }

    void expire(long nowNanos) {
        refusals.values().removeIf(refusal -> nowNanos - refusal.atNanos() > FORGET_AFTER.toNanos());
    }
}
