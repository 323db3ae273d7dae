package io.spg99.compute.generation;

import io.spg99.compute.capacity.MemoryCharge;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.MemoryNeed;
import io.spg99.compute.capacity.MemoryRelief;
import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.server.ServerUsage;
import io.spg99.compute.spec.GenerationSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Keeps a generation's entry in its node's ledger of memory, and passes the node's requests on to the owner. */
final class ServerMemory implements MemoryRelief {

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(500);

    private final GenerationContext context;
    private final Urgency urgency;
    private final MemoryCharge charge;

    /** True while the generation is a tenant's writer that nobody has asked to stop. */
    private boolean needed;

    private boolean released;

    ServerMemory(GenerationContext context, Urgency urgency, Instant since) {
        this.context = context;
        this.urgency = urgency;
        GenerationSpec spec = context.spec();
        MemoryLedger ledger = context.node().memory();
        MemoryNeed need = spec.profile().need();
        // The name of the tenant's user stays the same when the tenant is renamed.
        Optional<String> tenant = Optional.of(spec.roleName()).filter(any -> urgency != Urgency.ALWAYS);
        if (spec.standby()) {
            this.charge = ledger.requestStandby(tenant, spec.databaseId(), need, since);
            charge.givesWay(Optional.of(() -> context.self().tell(InternalCommand.MemoryWanted.INSTANCE)));
        } else {
            this.charge = spec.prepareOnly()
                    ? ledger.request(tenant, need, urgency, since)
                    : ledger.requestWriter(tenant, spec.databaseId(), need, urgency, since);
            charge.belongsTo(spec.databaseId());
        }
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
        MemoryNeed need = spec.profile().need();
        context.owner()
                .tell(new GenerationEvent.AwaitsRoom(
                        spec.generation(), ledger.whyNoRoom(need), ledger.isTooSmallFor(need)));
    }

    void onTakeOver() {
        charge.givesWay(Optional.empty());
    }

    void onServing() {
        if (urgency != Urgency.ALWAYS) {
            needed = true;
            if (context.spec().prepareOnly() && !context.spec().standby()) {
                charge.tookOver(context.now());
            }
            charge.serves(this);
        }
    }

    void onStay() {
        charge.stays(context.now());
    }

    void onSampled(ServerUsage usage) {
        charge.measured(usage.memory());
    }

    void onLastUsed(Optional<Instant> when) {
        charge.lastUsed(when);
    }

    /** @param requested whether it stops in order, so that no next writer needs its memory */
    void onEnding(boolean requested) {
        needed &= !requested;
        charge.ends();
    }

    /** It is harmless to call this again. */
    void release() {
        if (released) {
            return;
        }
        released = true;
        if (needed) {
            charge.keepFor(context.spec().databaseId());
        } else {
            charge.release();
        }
    }

    @Override
    public void sleep() {
        context.owner().tell(new GenerationEvent.SleepWanted(context.spec().generation()));
    }

    @Override
    public boolean canMove() {
        return true;
    }

    @Override
    public void move(long bytes, Optional<String> target) {
        context.owner().tell(new GenerationEvent.MoveWanted(context.spec().generation(), bytes, target));
    }

    @Override
    public Optional<MovableWriter> describe(long bytes) {
        GenerationSpec spec = context.spec();
        double cpus = context.node().cpu().wantedBy(context.node().files().run().pgdata(spec));
        return Optional.of(new MovableWriter(spec.databaseId(), ImageKeys.buildOf(spec.image()), cpus, bytes));
    }
}
