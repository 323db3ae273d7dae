package io.spg99.gateway.pool;

import io.spg99.base.time.ClusterClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Knows since when nobody has used a database's writer, and when that is due to be reported. */
final class IdleTimes {

    /** A writer counts as unused once its last client has been gone for this long. */
    private static final Duration UNUSED_AFTER = Duration.ofSeconds(2);

    /** It is longer, because a Gateway may report the end of the asker's own connection after the request. */
    private static final Duration UNUSED_CHECK = UNUSED_AFTER.plusSeconds(1);

    private final Clock clock;

    /** It is zero for a database that never sleeps. */
    private Duration timeout;

    /** Since when no connection has kept the database awake. */
    private Instant idleSince;

    private Instant lastUsed;

    /** When to check once whether the current writer is unused. It is empty unless that was asked for. */
    private Optional<Instant> unusedCheck = Optional.empty();

    IdleTimes(Duration timeout, Clock clock) {
        this.timeout = timeout;
        this.clock = clock;
        idleSince = clock.instant();
        lastUsed = clock.instant();
    }

    Instant lastUsed() {
        return lastUsed;
    }

    void markUsed() {
        lastUsed = clock.instant();
    }

    /** Takes whether a connection kept the database awake before a change of the leases, and whether one does now. */
    void useChanged(boolean usedBefore, boolean used) {
        if (used || usedBefore) {
            markUsed();
        }
        if (usedBefore && !used) {
            idleSince = lastUsed;
        }
    }

    // ---- the idle timeout

    void setTimeout(Duration next) {
        timeout = next;
    }

    boolean hasTimeout() {
        return !timeout.isZero();
    }

    /** Returns when the timeout ends if nobody uses the writer until then. */
    Instant timeoutEnd() {
        return idleSince.plus(timeout);
    }

    void restartTimeout(Instant now) {
        idleSince = now;
    }

    /** After the clock was set back, the old start would keep the database awake until the wrong time has come. */
    void restartTimeoutIfAhead(Instant now) {
        if (ClusterClock.isAhead(idleSince, now)) {
            restartTimeout(now);
        }
    }

    // ---- the single check for an unused writer

    Optional<Instant> unusedCheck() {
        return unusedCheck;
    }

    void scheduleUnusedCheck() {
        unusedCheck = Optional.of(clock.instant().plus(UNUSED_CHECK));
    }

    void cancelUnusedCheck() {
        unusedCheck = Optional.empty();
    }

    /** Makes the check if it is due. Returns true if it has found no recent use. */
    boolean checkUnused(Instant now) {
        if (unusedCheck.filter(due -> !due.isAfter(now)).isEmpty()) {
            return false;
        }
        cancelUnusedCheck();
        return !lastUsed.plus(UNUSED_AFTER).isAfter(now);
    }
}
