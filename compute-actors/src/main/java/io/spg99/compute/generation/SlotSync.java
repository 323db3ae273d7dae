package io.spg99.compute.generation;

import io.spg99.base.thread.IoSupplier;
import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.server.GenerationFiles;
import io.spg99.compute.slot.OlderWal;
import io.spg99.compute.slot.SlotLimits;
import io.spg99.compute.slot.SlotReport;
import io.spg99.compute.slot.SlotRequest;
import io.spg99.compute.slot.SlotStore;
import io.spg99.compute.spec.Recovery;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * Schedules the agent's work for the slots of a writer with logical replication, and reports them to the owner. The
 * slots are stored regularly, and at once when a session waits for that. In other generations it does nothing.
 */
final class SlotSync {

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final GenerationContext context;
    private final GenerationServer server;

    /** Present once a generation with logical replication serves. */
    private Optional<SlotStore> store = Optional.empty();

    /** Present from then until a consumer has needed it. */
    private Optional<IoSupplier<OlderWal>> olderWal = Optional.empty();

    /** Whether a request has come since the last round began. */
    private boolean storeAgain;

    SlotSync(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.server = server;
    }

    void start(Recovery recovery, SlotLimits limits) {
        GenerationFiles files = context.node().files();
        Optional<DiskShare> disk = context.node().diskShare(context.spec());
        store = Optional.of(files.slotStore(context.spec(), server.address(), limits, disk));
        WriterAddress writer = server.address();
        olderWal = Optional.of(() -> files.olderWal(context.spec(), writer, recovery, disk));
        context.timers().startTimerWithFixedDelay(Timer.STORE_SLOTS, Timer.STORE_SLOTS, Duration.ZERO, INTERVAL);
    }

    void onRequest(SlotRequest request) {
        switch (request) {
            case STORE -> store();
            case FETCH_WAL -> fetchWal();
        }
    }

    void store() {
        storeAgain = !context.canStart(GenerationStep.STORE_SLOTS);
        if (!storeAgain && store.isPresent()) {
            SlotStore slots = store.get();
            context.steps().run(GenerationStep.STORE_SLOTS, () -> report(slots.storeProgress()));
        }
    }

    void onStored() {
        if (storeAgain) {
            store();
        }
    }

    private void fetchWal() {
        if (olderWal.isPresent() && context.canStart(GenerationStep.FETCH_OLDER_WAL)) {
            IoSupplier<OlderWal> older = olderWal.get();
            context.steps()
                    .run(GenerationStep.FETCH_OLDER_WAL, () -> older.get().provide());
        }
    }

    void onWalFetched() {
        olderWal = Optional.empty();
    }

    /** The timer repeats a round, and a consumer that still waits repeats its request. */
    void onFailed(GenerationStep step, String reason) {
        if (context.isServing()) {
            server.resumeBackends();
            context.log()
                    .info(
                            "work for replication slots has failed and will be repeated: step={} reason={}",
                            step,
                            reason);
        }
    }

    /** Returns the work that stores the exact positions, for the step that prepares a stop. */
    Runnable lastStore() {
        Optional<SlotStore> slots = store;
        return () -> slots.flatMap(SlotStore::storeLast).ifPresent(this::report);
    }

    /** Runs in a step, and so before the generation sends Ended. */
    private void report(SlotReport report) {
        context.owner().tell(new GenerationEvent.Slots(context.spec().generation(), report));
    }
}
