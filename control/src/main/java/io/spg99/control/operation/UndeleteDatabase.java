package io.spg99.control.operation;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.control.operation.DatabaseOperations.Undelete;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Brings a deleted database back, and its tenant if that was deleted too. */
record UndeleteDatabase(
        Databases databases,
        DatabaseReplies replies,
        DatabaseRows rows,
        DeletedRows deletedRows,
        DatabaseTargets targets) {

    private static final String TENANT = "tenant";

    CompletionStage<AppliedChange> undelete(Caller caller, Undelete request) {
        CallerRights.require(caller, DatabaseUse.UNDELETE);
        return targets.lastDeleted(caller, request.target())
                .thenCompose(found -> found.map(row -> undelete(caller, request, row))
                        .orElseGet(() -> explainAbsence(caller, request.target())));
    }

    private CompletionStage<AppliedChange> explainAbsence(Caller caller, DatabaseTarget target) {
        return targets.lookUp(caller, target, DatabaseUse.READ)
                .exceptionally(noTenant -> Optional.empty())
                .thenApply(existing -> {
                    if (existing.isEmpty()) {
                        throw Refused.notFound(
                                        "no deleted database of this name is kept; GET /v2/dbs?deleted=true lists those that are")
                                .mentioning("GET /v2/dbs?deleted=true");
                    }
                    throw Refused.conflict(
                            SessionRules.isBeingDeleted(existing.get().row())
                                    ? "the database is still being deleted: try again when it is gone"
                                    : "the database is not deleted, and no earlier one of its name is kept");
                });
    }

    private CompletionStage<AppliedChange> undelete(Caller caller, Undelete request, DatabaseRow row) {
        DatabaseSpec old = row.spec();
        DatabaseSpec names = old.withName(request.name().orElse(old.name()))
                .withTenant(request.tenant().orElse(old.tenant()));
        DatabaseNames.require(caller, names.name());
        DatabaseNames.requireNotTemporary(old, names.name());
        if (row.deleting()) {
            CallerRights.require(
                    caller.apiKey().orElseThrow(),
                    Permission.CAN_CREATE_TENANT,
                    "the database's tenant was deleted, and comes back with it");
        } else if (!names.tenant().equals(old.tenant())) {
            throw Refused.badField(
                    TENANT, "the database's tenant exists, and keeps its name: leave out field \"tenant\"");
        }
        return deletedRows
                .undelete(row, names)
                .thenCompose(listed -> databases
                        .undelete(names, row.deletedAt().orElseThrow())
                        .exceptionally(failure -> new DatabaseReply.Unavailable("the database does not answer"))
                        .thenCombine(rows.knownToAllGateways(), (reply, known) -> reply))
                .thenCompose(reply -> replies.applied(
                        reply instanceof DatabaseReply.Unavailable later
                                ? new DatabaseReply.Unavailable(
                                        "the database is listed again, and the platform completes the undelete within a minute: "
                                                + later.message())
                                : reply));
    }
}
