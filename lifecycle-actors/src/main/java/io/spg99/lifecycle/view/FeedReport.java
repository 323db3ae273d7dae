package io.spg99.lifecycle.view;

import java.util.List;

/**
 * The changes that go into the event feed together with a view, oldest first.
 *
 * @param inDoubt the feed may have some of them already. It then takes them from the first one that leaves the state
 *     of the stored view
 */
public record FeedReport(List<StateChange> changes, boolean inDoubt) {

    public static final FeedReport NONE = new FeedReport(List.of(), false);

    public FeedReport {
        changes = List.copyOf(changes);
    }

    /** Returns the changes that the feed lacks, if the stored view has this state. */
    public List<StateChange> missingAfter(String storedState) {
        return changes.stream()
                .dropWhile(change -> inDoubt && !change.from().equals(storedState))
                .toList();
    }
}
