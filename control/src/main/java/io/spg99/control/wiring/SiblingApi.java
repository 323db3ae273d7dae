package io.spg99.control.wiring;

import io.spg99.control.audit.StatementLog;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.sibling.TenantApi;
import io.spg99.control.sibling.TenantApi.Audited;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Gives the statements of SQL the operations and the logs of this control node. */
record SiblingApi(DatabaseOperations operations, StatementLog log) implements TenantApi {

    @Override
    public <T> CompletionStage<T> record(Audited statement, Supplier<CompletionStage<T>> work) {
        return log.record(statement, work);
    }
}
