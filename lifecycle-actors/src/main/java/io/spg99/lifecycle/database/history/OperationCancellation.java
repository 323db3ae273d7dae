package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.provisioning.Creation;
import io.spg99.lifecycle.database.provisioning.Removal;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.view.LongOperation;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Cancels a long operation of a Database actor, or says why that is not possible. The caller is answered only after the
 * event that ends the operation, so no later incarnation of the actor continues it.
 */
public record OperationCancellation(
        DatabaseContext actor,
        DatabaseStatus status,
        Restoration restoration,
        HistoryEventHandler history,
        Creation creation,
        Removal removal) {

    public DatabaseStep.Go onCancel(Existing database, Database.Cancel request) {
        return status.operations()
                .running(request.operationId())
                .map(operation -> cancel(database, operation, request.replyTo()))
                .orElseGet(() -> actor.reply(request.replyTo(), status.accepted(database)));
    }

    private DatabaseStep.Go cancel(Existing database, LongOperation operation, ActorRef<DatabaseReply> replyTo) {
        String name = database.spec().tenant() + "/" + database.spec().name();
        return switch (operation.kind()) {
            case RESTORE, RESET, BUILD_CHANGE, UPGRADE, MOVE ->
                database.timelines().restoring().isPresent()
                        ? status.acceptAfter(restoration.cancel(database), replyTo)
                        : refuse(
                                replyTo,
                                "it is too late to cancel: the database has its new timeline already, and is about to open");
            case BRANCH -> status.acceptAfter(creation.cancelBranch(database, removal::begin), replyTo);
            case RESTORE_POINT -> cancelPoint(database, operation, replyTo);
            case RECOVERY ->
                refuse(replyTo, "a recovery cannot be cancelled, because the database cannot start without it");
            case RESIZE ->
                refuse(
                        replyTo,
                        "a change of size follows the database's settings: 'spg99 db scale %s %s' ends it"
                                .formatted(name, database.runningProfile()));
            case RECONFIGURATION ->
                refuse(
                        replyTo,
                        "a new server follows the database's settings: give logical_replication, outgoing_connections"
                                + " and preload_libraries their former values with 'spg99 db set " + name + "'");
            case NODE_MOVE ->
                refuse(
                        replyTo,
                        "a move to another node follows the state of the nodes: if a drain has begun it, cancel that drain");
            case TABLE_RESTORE, IMPORT, VERIFY, REPAIR, GROUP_DRAIN, GROUP_RECOVERY, NODE_DRAIN ->
                throw new IllegalStateException("no Database actor runs this operation: kind=" + operation.kind());
        };
    }

    private DatabaseStep.Go cancelPoint(Existing database, LongOperation operation, ActorRef<DatabaseReply> replyTo) {
        RestorePoint point = database.timelines().points().stream()
                .filter(one -> one.timelineId().equals(operation.id()))
                .findFirst()
                .orElseThrow();
        if (UpgradePoints.includes(database, point)) {
            return refuse(
                    replyTo,
                    "this restore point is the way back from an upgrade: only 'spg99 point delete' removes it");
        }
        return database.lifecycle() == Lifecycle.CREATING
                ? actor.reply(
                        replyTo, new DatabaseReply.Unavailable("the database is being restored: try again in a moment"))
                : status.acceptAfter(history.points().cancel(point), replyTo);
    }

    private DatabaseStep.Go refuse(ActorRef<DatabaseReply> replyTo, String reason) {
        return actor.reply(replyTo, new DatabaseReply.Conflict(reason));
    }
}
