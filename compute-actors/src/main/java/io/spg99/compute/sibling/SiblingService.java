package io.spg99.compute.sibling;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Port: the part of the control plane that answers requests about siblings. */
@FunctionalInterface
public interface SiblingService {

    /** Serves a server that belongs to no platform, and so has no siblings. */
    SiblingService NONE = (request, wanted) -> CompletableFuture.completedStage(
            request.kind() == SiblingRequest.Kind.LIST
                    ? SiblingAnswer.DONE
                    : SiblingAnswer.error(
                            "42501",
                            "permission denied to create or change other databases",
                            "Use the API: POST /v2/tenants/{tenant}/dbs creates a database."));

    /**
     * Completes within ten minutes. A refusal is an answer, and not a failure.
     *
     * @param wanted tells whether the session still waits; it may read a local file
     */
    CompletionStage<SiblingAnswer> ask(SiblingRequest request, BooleanSupplier wanted);
}
