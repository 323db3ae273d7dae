package io.spg99.control.rule;

import io.spg99.lifecycle.view.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Port: one request's entry in the audit log. */
public interface AuditTrail {

    /** Records nothing, for a caller that only reads. */
    AuditTrail NONE = new AuditTrail() {
        @Override
        public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
            throw new IllegalStateException("a request that is not recorded cannot run an operation");
        }
    };

    /** Runs an operation, and has its outcome recorded, also if that is a refusal. */
    <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation);

    /** Notes the names of a deleted tenant or database, which the request may have named by its ID. */
    default void concerns(String tenantId, String tenant, Optional<String> database) {}

    /** Notes the databases that go with the request's object. Await it before they are purged. It never fails. */
    default CompletionStage<?> deletes(List<String> databaseIds) {
        return CompletableFuture.completedStage(true);
    }

    default void changed(List<Operation.Change> settings) {}
}
