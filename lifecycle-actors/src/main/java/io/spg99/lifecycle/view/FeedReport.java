package io.spg99.lifecycle.view;

import java.util.List;
import java.util.stream.Stream;

/**
 * The changes that go into the event feed together with a view, oldest first.
 *
 * @param doubted earlier changes of the state, some of which the feed may have already
 * @param fresh these were never sent
 */
public record FeedReport(List<StateChange> doubted, List<StateChange> fresh) {

    public static final FeedReport NONE = new FeedReport(List.of(), List.of());

    public FeedReport {
        doubted = List.copyOf(doubted);
        fresh = List.copyOf(fresh);
    }

    /** Returns the changes that the feed lacks, if the stored view has this state. */
    public List<StateChange> missingAfter(String storedState) {
        int arrived = doubted.stream().map(StateChange::to).toList().lastIndexOf(storedState);
        Stream<StateChange> lost = doubted.stream()
                .skip(arrived + 1L)
                .dropWhile(change -> !change.from().equals(storedState));
        return Stream.concat(lost, fresh.stream()).toList();
    }
}
