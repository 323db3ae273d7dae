package io.spg99.lifecycle.database.slot;

import io.spg99.compute.slot.SlotReport;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The Database actor's side of {@link SlotWatch}, which exists only once a writer has reported slots. The last report
 * is persisted with the timeline's other measures, so a sleeping database shows its slots too.
 */
public final class SlotsChild {

    private final DatabaseContext actor;
    private final StorageProgress storage;

    private Optional<ActorRef<SlotWatch.Command>> child = Optional.empty();

    public SlotsChild(DatabaseContext actor, StorageProgress storage) {
        this.actor = actor;
        this.storage = storage;
    }

    /** Returns true if a slot has come or gone, so that the measures should be persisted soon. */
    public boolean onReport(Existing database, SlotReport report) {
        List<SlotReport.Slot> before = storage.known(database).slots().orElse(List.of());
        if (child.isEmpty()) {
            // The next report replaces one on which the child has failed.
            child = Optional.of(actor.context()
                    .spawnAnonymous(Behaviors.supervise(SlotWatch.create(database.spec(), actor.services(), before))
                            .onFailure(SupervisorStrategy.resume())));
        }
        child.orElseThrow().tell(new SlotWatch.Reported(report));
        storage.onSlots(report.slots());
        return !names(before).equals(names(report.slots()));
    }

    /** Subscriptions are kept beside the slots, because the same operations end them. Returns true if they have changed. */
    public boolean onSubscriptions(Existing database, List<String> names) {
        return storage.onSubscriptions(database, names);
    }

    /** A writer without logical replication has removed all slots when it is configured. */
    public void onConfigured(Existing database, int version) {
        if (!GenerationSpec.isLogical(version)
                && storage.known(database).slots().isPresent()) {
            storage.onSlots(List.of());
            stop();
        }
    }

    /** Removes slots that no longer exist from the metrics. */
    public void stop() {
        child.ifPresent(actor.context()::stop);
        child = Optional.empty();
    }

    private static List<String> names(List<SlotReport.Slot> slots) {
        return slots.stream().map(SlotReport.Slot::name).toList();
    }
}
