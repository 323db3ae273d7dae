package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.failedStage;

import io.spg99.catalog.record.EventRows;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.rule.Refused;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** A branch can fail after its request was answered, and is then deleted. This tells a client that polls it why. */
public record FailedBranches(PathTargets targets, EventRows events) {

    /**
     * Adds the reason to a 404 for such a branch. A branch key must use the id, which it knows only of its own
     * branches.
     */
    CompletionStage<HttpResponse> explain(ApiRequest request, CompletionStage<HttpResponse> answer) {
        return answer.exceptionallyCompose(failure -> {
            if (!(Refused.cause(failure) instanceof Refused error && error.kind() == Refused.Kind.NOT_FOUND)) {
                return failedStage(failure);
            }
            return targets.tenant(request)
                    .thenCompose(tenant -> events.failedBranch(
                            tenant.id(),
                            request.path("database"),
                            !request.key().isBranchKey()))
                    .thenCompose(reason -> failedStage(reason.map(text -> Refused.missing("failed_branch", text))
                            .orElse(error)));
        });
    }
}
