package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.storage.thread.Delay;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Gives one database the name {@code to}. The catalog keeps names unique, so its commit decides the rename. The
 * database's actor follows, and the Reconciler tells it again if this node cannot.
 */
record RenameDatabase(OperationServices services, String to) {

    /** An actor postpones a rename only while it starts or replaces its writer, which takes a few seconds. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    private static final Delay ASK_AGAIN = Delay.ofMillis(100);

    /** Completes when the new name works at every Gateway and the old one is free. It stops the writer and the replicas. */
    CompletionStage<Done> rename(Caller caller, Target target) {
        Rights.require(caller, Use.RENAME);
        DatabaseNames.requireValid(to);
        boolean repeated = caller instanceof Caller.Session session && session.repeated();
        return services.targets()
                .tenant(caller, target.tenant())
                .thenCompose(tenant -> services.catalog().siblings().named(tenant.id(), to))
                .thenCompose(taken -> services.targets()
                        .lookUp(caller, target, Use.RENAME)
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
                            return services.otherSessions()
                                    .requireUnusedByOthers(caller, database.spec())
                                    .thenCompose(_ -> renameWhenUnused(database));
                        }));
    }

    CompletionStage<Done> renameWhenUnused(DatabaseRow database) {
        String id = database.spec().databaseId();
        String old = database.spec().name();
        // A plan does not count these, so each rename would give the account one more database.
        if (DatabaseNames.isStandard(old)) {
            throw Refused.denied("rename", "Tools expect a database named \"" + old + "\".", "Copy it instead.");
        }
        return OperationServices.POLLS
                .poll(() -> services.hasClients(id), clients -> !clients, OperationServices.CLIENTS_LIMIT)
                .thenCompose(clients -> {
                    if (clients) {
                        throw SessionRules.inUse(old, "Close its sessions first.");
                    }
                    return Checks.requireInCatalog(Action.RENAME, services.catalog(), database);
                })
                .thenCompose(complete -> services.databases().describe(id))
                .thenCompose(services::applied)
                .thenCompose(now -> renameFrom(id, currentName(database, now.view())));
    }

    private String currentName(DatabaseRow database, DatabaseView view) {
        if (database.deleting() || view.state().equals(Lifecycle.DELETING.word())) {
            throw Refused.conflict("the database is being deleted");
        }
        // The Reconciler finds an unfinished rename by the name in the catalog's view.
        if (database.view().isEmpty() || view.state().equals(Lifecycle.CREATING.word())) {
            throw Refused.conflict("the database is being created or restored: wait until that is over");
        }
        Rights.requireUnprotected(view, Use.RENAME);
        if (view.name().equals(to)) {
            throw Refused.nameTaken(to);
        }
        return view.name();
    }

    private CompletionStage<Done> renameFrom(String id, String from) {
        DatabaseRows rows = services.catalog().databases();
        return rows.rename(id, from, to)
                .thenCompose(
                        decided -> tellActor(id, from).thenCombine(rows.knownToAllGateways(), (told, known) -> known));
    }

    private CompletionStage<Applied> tellActor(String id, String from) {
        return ASK_AGAIN
                .poll(
                        () -> services.databases()
                                .rename(id, from, to)
                                .exceptionally(
                                        failure -> new DatabaseReply.Unavailable("the database does not answer")),
                        reply -> !(reply instanceof DatabaseReply.Unavailable),
                        LONGEST_WAIT)
                .thenCompose(reply -> services.applied(
                        reply instanceof DatabaseReply.Unavailable later
                                ? new DatabaseReply.Unavailable("the database has the name \"" + to
                                        + "\", but refuses logins until the platform has completed the rename: "
                                        + later.message())
                                : reply));
    }
}
