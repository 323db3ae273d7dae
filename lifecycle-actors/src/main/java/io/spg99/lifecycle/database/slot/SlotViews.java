package io.spg99.lifecycle.database.slot;

import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.view.SlotView;
import java.util.List;
import java.util.Optional;

/** Turns the agent's reports into what users see. */
public final class SlotViews {

    private SlotViews() {}

    /** Returns the last reported slots. None is active without a writer, whatever a lost writer last reported. */
    public static List<SlotView> of(Existing database, Measures known) {
        return known.slots().orElse(List.of()).stream()
                .map(slot -> new SlotView(
                        slot.name(),
                        slot.plugin(),
                        slot.active() && database.lifecycle() == Lifecycle.READY,
                        slot.restart().toString(),
                        slot.confirmed().toString(),
                        slot.lagBytes(),
                        slot.retainedBytes(),
                        warning(slot)))
                .toList();
    }

    static Optional<String> warning(SlotReport.Slot slot) {
        return !SlotReport.Usage.isAtRisk(slot.usage())
                ? Optional.empty()
                : Optional.of("The slot %s %s. It is dropped at the limit."
                        .formatted(slot.name(), slot.usage().description()));
    }
}
