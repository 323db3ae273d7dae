package io.spg99.lifecycle.database;

import com.typesafe.config.Config;
import io.spg99.base.thread.Delay;
import java.time.Duration;

/**
 * The time limits and counts of a Database actor; see {@code spg99.lifecycle.database} in reference.conf.
 *
 * @param bootDeadline the limit of one attempt, from the request for promises until the writer is ready
 * @param prepareTimeout the limit for the quorum's answer to Prepare, Create and Delete
 * @param backOffMin the pause after the first failed attempt; doubles with each further one
 * @param backOffMax the longest such pause
 * @param maxFailures failed attempts in a row after which a database is in {@code error}
 * @param errorPause time in {@code error} during which clients are refused without another attempt
 * @param stopDeadline the limit of a clean stop, after which the writer is killed
 * @param killDeadline the limit of a kill, after which the generation's actor is stopped
 * @param leaveDeadline the limit of a clean stop when the actor leaves its node
 * @param shortLife a writer that is lost this soon after it became ready is replaced only after a back-off
 * @param passivateAfter time asleep after which the actor leaves memory
 * @param activityTimeout the limit for the answers of pools and quorum to Describe and Delete
 * @param snapshotEvery events between two snapshots of the actor's state
 */
public record DatabaseTimings(
        Duration bootDeadline,
        Duration prepareTimeout,
        Duration backOffMin,
        Duration backOffMax,
        int maxFailures,
        Duration errorPause,
        Duration stopDeadline,
        Duration killDeadline,
        Duration leaveDeadline,
        Duration shortLife,
        Duration passivateAfter,
        Duration activityTimeout,
        int snapshotEvery) {

    private static final Duration LONGEST_IN_HURRY = Duration.ofSeconds(1);

    /** Reads {@code spg99.lifecycle.database}. */
    public static DatabaseTimings from(Config root) {
        Config config = root.getConfig("spg99.lifecycle.database");
        return new DatabaseTimings(
                config.getDuration("boot-deadline"),
                config.getDuration("prepare-timeout"),
                config.getDuration("back-off-min"),
                config.getDuration("back-off-max"),
                config.getInt("max-failures"),
                config.getDuration("error-pause"),
                config.getDuration("stop-deadline"),
                config.getDuration("kill-deadline"),
                config.getDuration("leave-deadline"),
                config.getDuration("short-life"),
                config.getDuration("passivate-after"),
                config.getDuration("activity-timeout"),
                config.getInt("snapshot-every"));
    }

    /** Returns the timings of the system database, which restarts without long pauses because every node needs it. */
    public DatabaseTimings inHurry() {
        return new DatabaseTimings(
                bootDeadline,
                prepareTimeout,
                backOffMin,
                hurried(backOffMax),
                maxFailures,
                hurried(errorPause),
                stopDeadline,
                killDeadline,
                leaveDeadline,
                shortLife,
                passivateAfter,
                activityTimeout,
                snapshotEvery);
    }

    private static Duration hurried(Duration pause) {
        return pause.compareTo(LONGEST_IN_HURRY) < 0 ? pause : LONGEST_IN_HURRY;
    }

    /** Returns the pause after {@code failures} failed attempts in a row, counted from 1. */
    public Duration backOff(int failures) {
        return Delay.doubled(backOffMin, backOffMax, failures);
    }
}
