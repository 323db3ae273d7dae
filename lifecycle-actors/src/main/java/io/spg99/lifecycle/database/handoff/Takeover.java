package io.spg99.lifecycle.database.handoff;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.TakeoverStarted;
import io.spg99.lifecycle.database.message.HandoffTimer;
import io.spg99.lifecycle.metrics.StandbyMetrics;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Replaces a lost writer with its standby, through the same {@link CandidatePromotion} with which a {@link Handoff} ends.
 *
 * <pre>
 * state         event                               action
 * no handoff    the writer is lost, with a standby  TakeoverStarted; pools: WriterGone; the promotion begins
 * TAKING_OVER   the promotion is complete           WriterSwitched
 * TAKING_OVER   the standby stalls or is too slow   as if it were lost too: the next generation boots
 * </pre>
 */
public final class Takeover {

    /** @param recovery the estimated time of an ordinary start */
    private record Offer(int standby, Duration recovery) {}

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final Handoff handoff;
    private final CandidatePromotion promotion;
    private final HandoffTimings timings;
    private final StandbyMetrics metrics;

    /** The last standby that has caught up. It may have ended since. */
    private Optional<Offer> offer = Optional.empty();

    public Takeover(
            DatabaseContext actor, Computes computes, PoolsChild pools, Handoff handoff, CandidatePromotion promotion) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.handoff = handoff;
        this.promotion = promotion;
        this.timings = actor.services().handoffTimings();
        this.metrics = actor.services().handoffs().standbys();
    }

    /**
     * Says that the candidate is a standby that has caught up.
     *
     * @param recovery the estimated time of an ordinary start
     */
    public void offerStandby(int generation, Duration recovery) {
        offer = Optional.of(new Offer(generation, recovery));
    }

    public boolean hasStandby() {
        return offer.filter(last -> computes.isCandidate(last.standby())).isPresent();
    }

    /**
     * Promotes the standby. The promises fence the writer, in case it still runs.
     *
     * @param reason why the writer was lost
     */
    public DatabaseStep begin(Existing database, String reason) {
        Offer standby = offer.orElseThrow();
        offer = Optional.empty();
        handoff.reset();
        HandoffStopwatch stopwatch = new HandoffStopwatch(actor);
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        TakeoverStarted started = new TakeoverStarted(reason, actor.now());
        return DatabaseStep.go(
                "writer lost: " + reason,
                promotion.begin(database, standby.standby(), new OfStandby(reason, standby.recovery()), stopwatch),
                started);
    }

    /** While the standby replays its backlog, the time limit follows its progress. */
    private final class OfStandby implements CandidatePromotion.Purpose {

        private final String lossOfWriter;
        private final TakeoverReplay replay;

        OfStandby(String lossOfWriter, Duration recovery) {
            this.lossOfWriter = lossOfWriter;
            this.replay = new TakeoverReplay(timings.takeoverStall(), recovery);
        }

        @Override
        public String name() {
            return "takeover";
        }

        @Override
        public String reasonOfSwitch() {
            return "the standby has taken over, because the writer was lost: " + lossOfWriter;
        }

        @Override
        public void onPromised(Lsn recoveryLsn) {
            replay.onPromised(recoveryLsn);
            actor.timers().start(HandoffTimer.SWITCH, timings.takeoverStall());
        }

        @Override
        public DatabaseStep onReplayed(Lsn replayed) {
            return switch (replay.onReplayed(replayed, actor.now())) {
                case UNCHANGED -> DatabaseStep.NOTHING;
                case PROGRESSES ->
                    DatabaseStep.act(() -> actor.timers().start(HandoffTimer.SWITCH, timings.takeoverStall()));
                case TOO_SLOW -> fail("the standby is so far behind that an ordinary start is faster");
            };
        }

        @Override
        public void onPromoted() {
            replay.onPromoted();
            actor.timers().start(HandoffTimer.SWITCH, timings.switchLimit());
        }

        @Override
        public Optional<String> stall() {
            return replay.isReplaying()
                    ? Optional.of("the standby has made no progress for "
                            + timings.takeoverStall().toMillis() + " ms")
                    : Optional.empty();
        }

        @Override
        public void onSwitched(Map<String, Duration> phases) {
            metrics.takeoverEnded(true);
            handoff.onWriterReplaced();
        }

        @Override
        public DatabaseStep fail(String reason) {
            return new DatabaseStep.Lost(reason);
        }

        @Override
        public String onLost(String reason) {
            metrics.takeoverEnded(false);
            return lossOfWriter + "; the takeover failed: " + reason;
        }
    }
}
