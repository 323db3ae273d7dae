package io.spg99.lifecycle.sibling;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.operation.DatabaseOperations;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Port: the operations and the logs that statements share with the HTTP API. */
public interface TenantApi {

    enum Action {
        CREATE,
        CHANGE,
        DELETE
    }

    /**
     * An entry of the audit log.
     *
     * @param actor  stands where the name of an API key would
     * @param fields the arguments, as the API would name them
     */
    record Audited(Action action, String actor, Tenant tenant, String database, Map<String, ?> fields) {}

    /** Runs the work, and records its outcome in the audit log and among the events. */
    <T> CompletionStage<T> record(Audited request, Supplier<CompletionStage<T>> work);

    DatabaseOperations operations();

    /** @deprecated {@link DatabaseOperations#create} applies the limits of a new database */
    @Deprecated
    default Limits defaultLimits() {
        return operations().steps().defaultLimits();
    }

    /** @deprecated use {@link DatabaseOperations#create} */
    @Deprecated
    default CompletionStage<DatabaseSpec> plan(
            Tenant tenant, String name, Map<String, ?> settings, Optional<DatabaseRow> template) {
        return operations().steps().plan(tenant, name, settings, template);
    }

    /** @deprecated each of the {@link #operations} requires the format that it needs */
    @Deprecated
    default CompletionStage<Void> requireUpgraded() {
        return operations().steps().requireUpgraded();
    }

    /** @deprecated use {@link DatabaseOperations#rename} */
    @Deprecated
    default CompletionStage<?> rename(DatabaseRow database, String name) {
        return operations().steps().rename(database, name);
    }

    /** @deprecated use {@link DatabaseOperations#change} */
    @Deprecated
    default CompletionStage<?> execute(Tenant tenant, String database, List<String> addresses, String sql) {
        return operations().steps().execute(tenant, database, addresses, sql);
    }

    /** @deprecated use {@link Refusal#of} */
    @Deprecated
    default Refusal explain(Throwable failure) {
        return Refusal.of(failure);
    }
}
