package io.spg99.lifecycle.http;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.operation.DatabaseOperations;
import io.spg99.lifecycle.sibling.SiblingServer;
import io.spg99.lifecycle.sibling.SiblingStatements;
import io.spg99.lifecycle.sibling.TenantApi;
import io.spg99.lifecycle.sibling.TenantApi.Audited;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/** Gives the statements of SQL the operations and the logs of this control node. */
record SiblingApi(DatabaseOperations operations, StatementLog log) implements TenantApi {

    /** Answers the statements of all nodes until the actor system ends. */
    void serve(ActorSystem<?> system, Catalog catalog) {
        SiblingStatements statements = new SiblingStatements(
                catalog.siblings(),
                catalog.roles(),
                catalog.tenants(),
                this,
                system.settings().config().getBoolean(SiblingStatements.SETTING));
        Supervisor.of(system)
                .spawn(SiblingServer.create(statements::answer), "siblings-" + UUID.randomUUID(), OnFailure.RESTART);
    }

    @Override
    public <T> CompletionStage<T> record(Audited statement, Supplier<CompletionStage<T>> work) {
        return log.record(statement, work);
    }
}
