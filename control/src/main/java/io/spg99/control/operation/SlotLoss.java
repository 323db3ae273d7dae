package io.spg99.control.operation;

import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.view.SlotView;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** A change of build and an upgrade drop all replication slots, which their requests must accept. */
final class SlotLoss {

    private SlotLoss() {}

    /** Call this last before the operation begins. From then on, the database's actor watches for a first slot. */
    static CompletionStage<Void> requireAccepted(DatabaseReplies replies, FoundDatabase found, boolean dropsSlots) {
        return replies.current(found.id()).thenAccept(now -> {
            List<String> slots =
                    now.view().readers().slots().stream().map(SlotView::name).toList();
            if (!dropsSlots && !slots.isEmpty()) {
                throw new Refused(
                                Refused.Kind.CONFLICT,
                                ("this would drop the database's replication slots (%s) with their unread changes: drop them"
                                                + " when their consumers are done, or accept the loss with field \"%s\"")
                                        .formatted(String.join(", ", slots), ChangeRequest.DROP_SLOTS),
                                Map.of("slots", slots),
                                Refused.Words.NONE)
                        .mentioning(ChangeRequest.DROP_SLOTS);
            }
        });
    }
}
