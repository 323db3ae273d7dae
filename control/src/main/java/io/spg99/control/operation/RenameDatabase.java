package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.control.operation.DatabaseOperations.Rename;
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
import java.util.concurrent.CompletionStage;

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
    CompletionStage<Renamed> rename(Caller caller, Rename request) {
        CallerRights.require(caller, DatabaseUse.RENAME);
        DatabaseTarget target = request.target();
        String to = request.to();
        DatabaseNames.requireValid(to);
        boolean repeated = caller instanceof Caller.Session session && session.repeated();
        return targets.tenant(caller, target.tenant())
                .thenCompose(tenant -> siblings.named(tenant.id(), to))
                .thenCompose(taken -> targets.lookUp(caller, target, DatabaseUse.RENAME)
                        .thenCompose(found -> {
                            if (repeated && found.isEmpty() && taken.isPresent()) {
                                return completedStage(
                                        new Renamed(taken.get().row().id(), target.database(), to));
                            }
                            DatabaseRow database = found.orElseThrow(() -> Refused.noDatabase(target.database()))
                                    .row();
                            DatabaseNames.require(caller, to);
                            if (caller instanceof Caller.Key
                                    && database.spec().name().equals(to)) {
                                return repeat(database, to);
                            }
                            DatabaseNames.requireNotTemporary(database.spec(), to);
                            if (taken.isPresent()) {
                                throw Refused.nameTaken(to);
                            }
                            return requireRenamable(caller, database)
                                    .thenCompose(_ -> otherSessions.requireUnusedByOthers(caller, database.spec()))
                                    .thenCompose(_ -> renameWhenUnused(caller, database, request));
                        }));
    }

    /** The catalog has the name already, but the first request may have failed to tell the actor. */
    private CompletionStage<Renamed> repeat(DatabaseRow database, String to) {
        return replies.current(database.id())
                .thenCompose(now -> now.view().name().equals(to)
                        ? rows.knownToAllGateways().thenApply(_ -> new Renamed(database.id(), to, to))
                        : renameFrom(database.id(), now.view().name(), to));
    }

    private CompletionStage<Void> requireRenamable(Caller caller, DatabaseRow database) {
        String old = database.spec().name();
        // A plan does not count the standard databases, so each rename would give the account one more database.
        if (DatabaseNames.isStandard(old)) {
            throw caller instanceof Caller.Key
                    ? Refused.conflict("tools expect a database named \"" + old + "\": create a branch of it instead")
                    : Refused.denied("rename", "Tools expect a database named \"" + old + "\".", "Copy it instead.");
        }
        return siblings.withId(database.id()).thenAccept(entry -> {
            if (entry.filter(SiblingRows.Entry::importing).isPresent()) {
                throw Refused.conflict("the import into the database is unfinished: rename it when that is complete");
            }
        });
    }

    private CompletionStage<Renamed> renameWhenUnused(Caller caller, DatabaseRow database, Rename request) {
        String id = database.id();
        String to = request.to();
        CompletionStage<Boolean> inUse = request.force()
                ? completedStage(false)
                : OperationWaits.POLLS.poll(
                        () -> replies.hasClients(id), clients -> !clients, OperationWaits.CLIENTS_LIMIT);
        return inUse.thenCompose(clients -> {
                    if (clients) {
                        throw caller instanceof Caller.Key
                                ? Refused.of(
                                                Refused.Kind.IN_USE,
                                                "the database has clients: close them, or end them with force=true")
                                        .mentioning("force=true")
                                : SessionRules.inUse(database.spec().name(), "Close its sessions first.");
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

    private CompletionStage<Renamed> renameFrom(String id, String from, String to) {
        return rows.rename(id, from, to)
                .thenCompose(decided -> tellActor(id, from, to)
                        .thenCombine(rows.knownToAllGateways(), (_, _) -> new Renamed(id, from, to)));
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
