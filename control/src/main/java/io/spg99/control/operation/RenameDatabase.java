package io.spg99.control.operation;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.CatalogChecks;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Renames a database. The catalog keeps names unique, so its commit decides the rename. The
 * database's actor follows, and the Reconciler tells it again if this node cannot.
 */
record RenameDatabase(
        Databases databases,
        DatabaseReplies replies,
        DatabaseRows rows,
        SiblingRows siblings,
        DatabaseTargets targets,
        CatalogChecks checks,
        OtherSessions otherSessions) {

    /** An actor postpones a rename only while it starts or replaces its writer, which takes a few seconds. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    private static final Delay ASK_AGAIN = Delay.ofMillis(100);

    /**
     * Completes when the new name works at every Gateway and the old one is free. It stops the writer and the replicas.
     */
    CompletionStage<Done> rename(Caller caller, DatabaseTarget target, String to) {
        CallerRights.require(caller, DatabaseUse.RENAME);
        DatabaseNames.requireValid(to);
        boolean repeated = caller instanceof Caller.Session session && session.repeated();
        return targets.tenant(caller, target.tenant())
                .thenCompose(tenant -> siblings.named(tenant.id(), to))
                .thenCompose(taken -> targets.lookUp(caller, target, DatabaseUse.RENAME)
                        .thenCompose(found -> {
                            if (repeated && found.isEmpty() && taken.isPresent()) {
                                return CompletableFuture.completedStage(Done.getInstance());
                            }
                            DatabaseRow database = found.orElseThrow(() -> Refused.noDatabase(target.database()))
                                    .row();
                            DatabaseNames.require(caller, to);
                            if (taken.isPresent()) {
                                throw Refused.nameTaken(to);
                            }
                            return otherSessions
                                    .requireUnusedByOthers(caller, database.spec())
                                    .thenCompose(_ -> renameWhenUnused(database, to));
                        }));
    }

    private CompletionStage<Done> renameWhenUnused(DatabaseRow database, String to) {
        String id = database.spec().databaseId();
        String old = database.spec().name();
        // A plan does not count the standard databases, so each rename would give the account one more database.
        if (DatabaseNames.isStandard(old)) {
            throw Refused.denied("rename", "Tools expect a database named \"" + old + "\".", "Copy it instead.");
        }
        return OperationWaits.POLLS
                .poll(() -> replies.hasClients(id), clients -> !clients, OperationWaits.CLIENTS_LIMIT)
                .thenCompose(clients -> {
                    if (clients) {
                        throw SessionRules.inUse(old, "Close its sessions first.");
                    }
                    return checks.require(HistoryAction.RENAME, database);
                })
                .thenCompose(complete -> replies.current(id))
                .thenCompose(now -> renameFrom(id, currentName(database, now.view(), to), to));
    }

    private static String currentName(DatabaseRow database, DatabaseView view, String to) {
        if (database.deleting() || view.state().equals(Lifecycle.DELETING.word())) {
            throw Refused.conflict("the database is being deleted");
        }
        // The Reconciler finds an unfinished rename by the name in the catalog's view.
        if (database.view().isEmpty() || view.state().equals(Lifecycle.CREATING.word())) {
            throw Refused.conflict("the database is being created or restored: wait until that is over");
        }
        CallerRights.requireUnprotected(view, DatabaseUse.RENAME);
        if (view.name().equals(to)) {
            throw Refused.nameTaken(to);
        }
        return view.name();
    }

    private CompletionStage<Done> renameFrom(String id, String from, String to) {
        return rows.rename(id, from, to)
                .thenCompose(decided ->
                        tellActor(id, from, to).thenCombine(rows.knownToAllGateways(), (told, known) -> known));
    }

    private CompletionStage<AppliedChange> tellActor(String id, String from, String to) {
        return ASK_AGAIN
                .poll(
                        () -> databases
                                .rename(id, from, to)
                                .exceptionally(
                                        failure -> new DatabaseReply.Unavailable("the database does not answer")),
                        reply -> !(reply instanceof DatabaseReply.Unavailable),
                        LONGEST_WAIT)
                .thenCompose(reply -> replies.applied(
                        reply instanceof DatabaseReply.Unavailable later
                                ? new DatabaseReply.Unavailable("the database has the name \"" + to
                                        + "\", but refuses logins until the platform has completed the rename: "
                                        + later.message())
                                : reply));
    }
}
