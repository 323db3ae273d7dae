package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.DeletedRows;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.operation.DatabaseOperations.Undelete;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Brings a deleted database back, and its tenant if that was deleted too. */
record UndeleteDatabase(
        Databases databases, DatabaseReplies replies, DatabaseRows rows, DeletedRows deletedRows, Targets targets) {

    private static final String TENANT = "tenant";

    CompletionStage<Applied> undelete(Caller caller, Undelete request) {
        Rights.require(caller, Use.UNDELETE);
        return targets.lastDeleted(caller, request.target())
                .thenCompose(found -> found.map(row -> undelete(caller, request, row))
                        .orElseGet(() -> explainAbsence(caller, request.target())));
    }

    private CompletionStage<Applied> explainAbsence(Caller caller, Target target) {
        return targets.lookUp(caller, target, Use.READ)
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

    private CompletionStage<Applied> undelete(Caller caller, Undelete request, DatabaseRow row) {
        DatabaseSpec old = row.spec();
        DatabaseSpec names = old.withName(request.name().orElse(old.name()))
                .withTenant(request.tenant().orElse(old.tenant()));
        DatabaseNames.require(caller, names.name());
        if (row.deleting()) {
            Rights.require(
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
