package io.spg99.lifecycle.sibling;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Port: the steps that statements share with the HTTP API, so that its defaults, checks and records apply to them. */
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

    /** Returns the limits that the API gives to a new database. */
    Limits defaultLimits();

    /**
     * Describes a new database without storing anything. With a template, it is a branch at this moment.
     *
     * @param settings by their names in the API; the others get their defaults, or the template's values
     */
    CompletionStage<DatabaseSpec> plan(
            Tenant tenant, String name, Map<String, ?> settings, Optional<DatabaseRow> template);

    /** Fails while a node of an earlier release is a member, and keeps such nodes out from then on. */
    CompletionStage<Void> requireUpgraded();

    CompletionStage<?> rename(DatabaseRow database, String name);

    /**
     * Runs one statement in the database, as the tenant's user.
     *
     * @param addresses those that the database allows
     */
    CompletionStage<?> execute(Tenant tenant, String database, List<String> addresses, String sql);

    /** Returns the error that a session gets for a failure of any step. */
    Refusal explain(Throwable failure);
}
