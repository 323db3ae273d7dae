package io.spg99.control.progress;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.GroupRows;
import io.spg99.catalog.database.OperationRows;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.http.ApiError;
import io.spg99.control.node.DrainRecords;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.SqlNeed;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Passes the cancellation of a long operation to whoever runs it. A key needs the rights that would begin it. */
public record Cancellations(
        OperationRows operations, GroupRows groups, Histories histories, ClusterNodes nodes, DrainRecords drains) {

    private static final Delay LOOK_AGAIN = Delay.growing(Duration.ofMillis(10), Duration.ofMillis(200));

    /** A Database actor writes the record after its answer. */
    private static final Duration RECORD_LIMIT = Duration.ofSeconds(10);

    /** Returns the cancelled record. Repeating the request is harmless. */
    CompletionStage<LongOperation> cancel(Caller.Key caller, OperationRows.Row row) {
        LongOperation operation = row.operation();
        row.tenantId()
                .ifPresent(tenantId -> operation
                        .tenant()
                        .ifPresent(tenant -> caller.audit().concerns(tenantId, tenant, operation.database())));
        requireRights(caller, operation);
        CompletionStage<LongOperation> ended = operation.state() == State.RUNNING
                ? end(operation)
                        .thenCompose(asked -> LOOK_AGAIN.poll(
                                () -> read(operation), now -> now.state() != State.RUNNING, RECORD_LIMIT))
                : completedStage(operation);
        return ended.thenApply(now -> switch (now.state()) {
            case CANCELLED -> now;
            case RUNNING -> throw ApiError.unavailable("the operation's record does not show its end yet: try again");
            case SUCCEEDED, FAILED ->
                throw ApiError.conflict("it is too late to cancel: the operation has "
                        + now.state().word() + " already");
        });
    }

    /** Returns the permissions that cancel an operation, which are those that begin it. */
    public static Set<Permission> needs(LongOperation.Kind kind) {
        return switch (kind) {
            case BRANCH -> DatabaseUse.CREATE.permissions();
            case RESTORE, RESET -> DatabaseUse.RESTORE.permissions();
            case BUILD_CHANGE, UPGRADE -> DatabaseUse.UPGRADE.permissions();
            case RESTORE_POINT, TABLE_RESTORE, IMPORT -> Set.of(Permission.CAN_CREATE_DB);
            case VERIFY, REPAIR, RESIZE, RECONFIGURATION, NODE_MOVE, RECOVERY, MOVE -> Set.of(Permission.CAN_SCALE);
            case GROUP_DRAIN, GROUP_RECOVERY, NODE_DRAIN -> Set.of(Permission.values());
        };
    }

    private static void requireRights(Caller.Key caller, LongOperation operation) {
        ApiKey key = caller.key();
        boolean admitsBranchKeys = false;
        switch (operation.kind()) {
            case BRANCH, RESTORE, RESET -> admitsBranchKeys = true;
            case MOVE -> {
                if (key.tenantId().isPresent()) {
                    CallerRights.requireGlobal(
                            caller, "a key of one tenant cannot cancel a move: use one with scope account");
                }
            }
            case GROUP_DRAIN, GROUP_RECOVERY, NODE_DRAIN ->
                CallerRights.requireGlobal(caller, "only a global API key can manage nodes: use one with scope global");
            case TABLE_RESTORE -> {
                if (key.isLimited()) {
                    CallerRights.require(key, false, Set.of());
                    SqlNeed.OWNER.requireOfLimited(key, "the cancellation of a table restore");
                    return;
                }
            }
            default -> {}
        }
        CallerRights.require(key, admitsBranchKeys, needs(operation.kind()));
    }

    private CompletionStage<?> end(LongOperation operation) {
        String target = operation.target().orElse("");
        return switch (operation.kind()) {
            case BRANCH, RESTORE, RESET, BUILD_CHANGE, UPGRADE, MOVE, RESTORE_POINT -> askActor(operation);
            case RECOVERY, RESIZE, RECONFIGURATION, NODE_MOVE -> askActor(operation);
            case TABLE_RESTORE -> endRecord(operation, "the table restore was cancelled");
            case VERIFY -> endRecord(operation, "the verification was cancelled");
            case REPAIR -> endRecord(operation, "the repair was cancelled");
            case NODE_DRAIN -> undrainNode(target).thenCompose(done -> drains.afterChange(target, Optional.empty()));
            case GROUP_DRAIN ->
                groups.set(SafekeeperGroup.parse(target).orElseThrow(), GroupRows.State.ACTIVE)
                        .thenCompose(done -> drains.afterChange(target, Optional.empty()));
            case GROUP_RECOVERY ->
                throw ApiError.conflict("the databases of a lost group cannot start without its recovery: if the group"
                        + " is back, 'spg99 groups undrain " + target + "' ends the recovery");
            case IMPORT ->
                throw ApiError.conflict("only the client can end an import, because it must also clean the source:"
                        + " press Ctrl-C there, or run 'spg99 db delete %s/%s'"
                                .formatted(
                                        operation.tenant().orElse(""),
                                        operation.database().orElse("")));
        };
    }

    private CompletionStage<Void> askActor(LongOperation operation) {
        return histories
                .cancel(operation.databaseId().orElseThrow(), operation.id())
                .thenAccept(reply -> {
                    if (reply instanceof DatabaseReply.Conflict conflict) {
                        throw ApiError.conflict(conflict.message());
                    }
                    if (reply instanceof DatabaseReply.Unavailable later) {
                        throw ApiError.unavailable(later.message());
                    }
                });
    }

    private CompletionStage<Void> endRecord(LongOperation operation, String reason) {
        return operations
                .cancel(operation.id(), reason)
                .thenCompose(cancelled -> read(operation))
                .thenAccept(now -> {
                    if (now.state() == State.RUNNING) {
                        throw ApiError.conflict("it is too late to cancel: the new table is being committed");
                    }
                });
    }

    private CompletionStage<Void> undrainNode(String name) {
        return nodes.change(name, ClusterNodes.Change.UNDRAIN).thenAccept(outcome -> {
            if (outcome instanceof ClusterNodes.Refused refused) {
                throw ApiError.conflict(refused.reason());
            }
            if (outcome instanceof ClusterNodes.Failed failed) {
                throw ApiError.unavailable(failed.reason());
            }
        });
    }

    private CompletionStage<LongOperation> read(LongOperation operation) {
        return operations
                .find(operation.id())
                .thenApply(row -> row.map(OperationRows.Row::operation).orElse(operation));
    }
}
