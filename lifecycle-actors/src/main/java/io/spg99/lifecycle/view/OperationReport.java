package io.spg99.lifecycle.view;

import io.spg99.lifecycle.model.Upgraded;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a Database actor tells the catalog about its long operations, together with its view.
 *
 * @param changed the operations that have begun, advanced or ended since the last report
 * @param afterStart present in the first report of an actor, whose predecessor may not have reported an end
 */
public record OperationReport(List<LongOperation> changed, Optional<Ended> afterStart) {

    public static final OperationReport NONE = new OperationReport(List.of(), Optional.empty());

    /**
     * What the journal says about the operations that no longer run. Any ended operation that it does not list has
     * failed.
     *
     * @param errors by the operation's ID, as far as they are known
     * @param upgrades the same for the results of upgrades
     */
    public record Ended(
            Set<String> succeeded, Map<String, String> errors, Map<String, Upgraded> upgrades, Set<String> cancelled) {

        public Ended {
            succeeded = Set.copyOf(succeeded);
            errors = Map.copyOf(errors);
            upgrades = Map.copyOf(upgrades);
            cancelled = Set.copyOf(cancelled);
        }
    }

    public OperationReport {
        changed = List.copyOf(changed);
    }
}
