package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.BranchSources;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.settings.Labels;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the databases of one tenant. */
public record TenantDatabases(
        PathTargets targets, DatabaseRows rows, BranchSources sources, LiveViews live, DeletedDatabases deleted) {

    private record Page(List<ObjectNode> items, long total, int limit, long offset) {}

    /** The states by which the list can be filtered. */
    private static final List<Lifecycle> STATES = Arrays.stream(Lifecycle.values())
            .filter(state -> state != Lifecycle.ABSENT && state != Lifecycle.DELETED)
            .toList();

    CompletionStage<HttpResponse> list(ApiRequest request) {
        if (request.flag(DeletedDatabases.DELETED)) {
            return deleted.ofTenant(request);
        }
        Optional<Lifecycle> state = state(request);
        ChangedSince changed = ChangedSince.of(request);
        Labels labels = request.labels();
        int limit = request.limit();
        long offset = request.offset();

        Optional<ApiKey> branchKey = request.caller().filter(ApiKey::isBranchKey);
        return targets.tenant(request)
                .thenCompose(tenant -> parentFilter(request, tenant)
                        .thenCompose(parent -> rows.list(
                                tenant.id(), state, parent, branchKey, labels, limit, offset, changed.time())))
                .thenCompose(page -> live.of(page.items())
                        .thenCompose(described -> live.items(described, request.sight()))
                        .thenApply(items -> changed.answer(new Page(items, page.total(), limit, offset))));
    }

    /** A name means the database that has it now. If none has, it means the deleted ones that had it. */
    private CompletionStage<Optional<String>> parentFilter(ApiRequest request, Tenant tenant) {
        Optional<String> text = request.query("parent");
        if (text.isEmpty()) {
            return completedStage(text);
        }
        String reference = text.flatMap(FromField::reference)
                .orElseThrow(() -> ApiError.parameter("parent", FromField.REFERENCE_RULE));
        return sources.idOrName(tenant, BranchSource.within(tenant, reference, "parent"))
                .thenApply(Optional::of);
    }

    static Optional<Lifecycle> state(ApiRequest request) {
        return request.choice("state", STATES, Lifecycle::word);
    }
}
