package io.spg99.control.sibling;

import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Port: the operations and the logs that statements share with the HTTP API. */
public interface TenantApi {

    enum Action {
        CREATE,
        CHANGE,
        RENAME,
        DELETE
    }

    /**
     * An entry of the audit log.
     *
     * @param actor  stands where the name of an API key would
     * @param fields the arguments, as the API would name them
     * @param login  the temporary login of the session
     */
    record Audited(
            Action action,
            String actor,
            Tenant tenant,
            String database,
            Map<String, ?> fields,
            Optional<Login> login) {}

    /** @param database the one that the login opens */
    record Login(DatabaseSpec database, String id) {}

    /** Runs the work, and records its outcome in the audit log and among the events. */
    <T> CompletionStage<T> record(Audited request, Supplier<CompletionStage<T>> work);

    DatabaseOperations operations();
}
