package io.spg99.compute.generation;

import io.spg99.compute.capacity.Charge;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Relief;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.generation.InternalCommand.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Keeps a generation's entry in its node's ledger of memory, and passes the node's requests on to the owner. */
final class ServerMemory implements Relief {

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(500);

    private final GenerationContext context;
    private final Urgency urgency;
    private final Charge charge;

    ServerMemory(GenerationContext context, Urgency urgency, Instant since) {
        this.context = context;
        this.urgency = urgency;
        this.charge = context.node().memory().request(context.spec().profile().need(), urgency, since);
    }

    /** Returns true if the generation is admitted now. Otherwise it gets {@link InternalCommand.RoomFound} later. */
    boolean isAdmittedOrWaits() {
        if (charge.admission().isDone()) {
            return true;
        }
        charge.admission().thenRun(() -> context.self().tell(InternalCommand.RoomFound.INSTANCE));
        context.timers()
                .startTimerWithFixedDelay(Timer.REPORT_NO_ROOM, Timer.REPORT_NO_ROOM, Duration.ZERO, REPORT_INTERVAL);
        return false;
    }

    /** Databases become idle as time passes, so the ledger looks again first. */
    void reportNoRoom() {
        MemoryLedger ledger = context.node().memory();
        ledger.review();
        if (charge.admission().isDone() || context.isEnding()) {
            context.timers().cancel(Timer.REPORT_NO_ROOM);
            return;
        }
        GenerationSpec spec = context.spec();
        context.owner()
                .tell(new GenerationEvent.AwaitsRoom(
                        spec.generation(), ledger.whyNoRoom(spec.profile().need())));
    }

    void onServing() {
        if (urgency != Urgency.ALWAYS) {
            charge.serves(this);
        }
    }

    void onSampled(ServerUsage usage) {
        charge.measured(usage.memory());
    }

    void onLastUsed(Optional<Instant> when) {
        charge.lastUsed(when);
    }

    void onEnding() {
        charge.ends();
    }

    void release() {
        charge.release();
    }

    @Override
    public void sleep() {
        context.owner().tell(new GenerationEvent.SleepWanted(context.spec().generation()));
    }

    @Override
    public void move(long bytes) {
        context.owner().tell(new GenerationEvent.MoveWanted(context.spec().generation(), bytes));
    }
}
