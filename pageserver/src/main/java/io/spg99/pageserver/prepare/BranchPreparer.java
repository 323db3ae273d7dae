package io.spg99.pageserver.prepare;

import io.spg99.base.thread.IoSupplier;
import io.spg99.storage.agent.OwnerRules;
import io.spg99.storage.history.SealRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Holds the rules and the time limit with which a node prepares branches.
 *
 * @param limit for all steps of one branch together
 */
public record BranchPreparer(OwnerRules rules, Duration limit) {

    /** The preparer for a sealer that only restores and recovers. It fails a seal that needs a preparation. */
    public static final BranchPreparer NONE = new BranchPreparer(
            (name, image, profile, libraries) -> {
                throw new IOException("this sealer cannot prepare branches");
            },
            Duration.ZERO);

    /**
     * Returns empty if the request has no preparation. Blocks.
     *
     * @param isDeleted tells whether the new timeline was deleted meanwhile
     */
    public Optional<PreparationRun> open(SealRequest request, IoSupplier<Boolean> isDeleted) throws IOException {
        if (request.prepare().isEmpty()) {
            return Optional.empty();
        }
        SealRequest.Prepare prepare = request.prepare().get();
        OwnerRules.Server server = rules.open(
                "spg99-prepare-" + request.timeline().value(), request.image(), prepare.profile(), request.libraries());
        return Optional.of(new PreparationRun(server, prepare, request.owner().name(), limit, isDeleted));
    }
}
