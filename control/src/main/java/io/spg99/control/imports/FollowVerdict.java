package io.spg99.control.imports;

import java.util.Optional;

/**
 * Judges one import by its readings. A failing worker is started again every few seconds, so only a worker that is the
 * same in two readings is known to work.
 *
 * @param failures the readings since it was last known to work
 * @param errors of the workers since then; a lost connection causes one, and a change that does not fit causes more
 */
record FollowVerdict(FollowReading last, int failures, long errors) {

    static final FollowVerdict NONE = new FollowVerdict(FollowReading.Other.UNKNOWN, 1, 0);

    /** A change of size or a restart of the source causes fewer failed readings than this. */
    private static final int FAILURES = 4;

    /** After the loss of a node, a database with a subscription wakes by itself within a minute. */
    private static final int FAILURES_WITHOUT_WORKER = 16;

    FollowVerdict next(FollowReading reading) {
        if (reading == FollowReading.Other.UNKNOWN) {
            return this;
        }
        if (reading instanceof FollowReading.Enabled now && last instanceof FollowReading.Enabled before) {
            return now.worker() != 0 && now.equals(before)
                    ? new FollowVerdict(now, 0, 0)
                    : new FollowVerdict(now, failures + 1, errors + Math.max(0, now.errors() - before.errors()));
        }
        return new FollowVerdict(reading, failures + 1, errors);
    }

    /**
     * Returns the error that the import is to show. It quotes no message of the worker, which could show a row.
     *
     * @param shown stays while the readings are not yet clear
     * @param database as {@code TENANT/DB}
     */
    Optional<String> error(Optional<String> shown, String database) {
        if (failures < (last instanceof FollowReading.Enabled ? FAILURES : FAILURES_WITHOUT_WORKER)) {
            return failures == 0 ? Optional.empty() : shown;
        }
        String giveUp = "run 'spg99 db cutover %1$s --abort', which frees the source's WAL, and import again.";
        String cause;
        if (last == FollowReading.Other.STOPPED) {
            cause = "The database is not running. Start it with 'spg99 db start %1$s', or ";
        } else if (last == FollowReading.Other.DISABLED) {
            cause = "The subscription is disabled. 'spg99 db import %1$s --follow' enables it. If that fails, ";
        } else if (errors > 1) {
            cause = "A change does not fit its table, and 'spg99 logs %1$s' shows which. Undoing a change of the"
                    + " schema at the source does not help, so ";
        } else {
            cause = "The source cannot be reached, or refuses the login or the slot, and 'spg99 logs %1$s' shows"
                    + " which. Following goes on when that is mended. After a change of the password, run 'spg99 db import %1$s --follow --from DSN'. Otherwise, ";
        }
        return Optional.of(
                ("No change arrives, and the source's disk fills with WAL. " + cause + giveUp).formatted(database));
    }
}
