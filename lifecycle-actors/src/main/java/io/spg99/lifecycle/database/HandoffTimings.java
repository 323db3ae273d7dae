package io.spg99.lifecycle.database;

import com.typesafe.config.Config;
import io.spg99.base.thread.Delay;
import java.time.Duration;

/**
 * Durations and counts of a handoff; see {@code spg99.lifecycle.handoff} in reference.conf.
 *
 * @param prepareLimit the time for a candidate to catch up with the writer
 * @param lagLimitBytes the WAL that a candidate may lack at the freeze
 * @param answerLimit the time for the writer to prepare for the freeze; after it, the writer counts as hanging
 * @param longestTransaction a transaction that has run longer than this postpones the freeze
 * @param drainLimit how long clients wait for running transactions before the freeze is given up
 * @param freezeLimit the time from the freeze to the switch; Gateways resume by themselves after it
 * @param stopLimit the time for the old writer's clean stop; then it is killed
 * @param switchLimit the time from the old writer's end until the candidate is ready
 * @param retryMin pause after the first failed freeze or candidate; it doubles with each further one
 * @param retryMax the longest such pause
 * @param maxFailures the number of failed candidates in a row after which the handoff has failed
 * @param cooldown time after a switch in which no handoff starts
 * @param takeoverStall how long a standby may make no progress in a takeover; an ordinary start then follows
 */
public record HandoffTimings(
        Duration prepareLimit,
        long lagLimitBytes,
        Duration answerLimit,
        Duration longestTransaction,
        Duration drainLimit,
        Duration freezeLimit,
        Duration stopLimit,
        Duration switchLimit,
        Duration retryMin,
        Duration retryMax,
        int maxFailures,
        Duration cooldown,
        Duration takeoverStall) {

    /** Reads {@code spg99.lifecycle.handoff}. */
    public static HandoffTimings from(Config root) {
        Config config = root.getConfig("spg99.lifecycle.handoff");
        return new HandoffTimings(
                config.getDuration("prepare-limit"),
                config.getBytes("lag-limit"),
                config.getDuration("answer-limit"),
                config.getDuration("longest-transaction"),
                config.getDuration("drain-limit"),
                config.getDuration("freeze-limit"),
                config.getDuration("stop-limit"),
                config.getDuration("switch-limit"),
                config.getDuration("retry-min"),
                config.getDuration("retry-max"),
                config.getInt("max-failures"),
                config.getDuration("cooldown"),
                config.getDuration("takeover-stall"));
    }

    /** Returns the pause after {@code tries} attempts in a row, counted from 1. */
    public Duration retry(int tries) {
        return Delay.doubled(retryMin, retryMax, tries);
    }
}
