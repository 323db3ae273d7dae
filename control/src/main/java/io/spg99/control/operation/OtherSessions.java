package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Keeps a role that owns a database from ending the sessions of other roles there. As in PostgreSQL, it may end only
 * those of roles whose privileges it has. The tenant's user and API keys may end all sessions.
 */
record OtherSessions(DatabaseClients gateways, SharedRoleRows sharedRoles) {

    /** A client that has just disconnected can still be listed for a moment. */
    private static final Duration LEAVING = Duration.ofMillis(500);

    private record Clients(List<ConnectedClient> all, boolean mayEndAll) {}

    static Optional<Caller.Session> restricted(Caller caller) {
        return caller instanceof Caller.Session session && !session.isTenant()
                ? Optional.of(session)
                : Optional.empty();
    }

    /** Ends the checked clients one by one, so that it cannot hit one that has logged in since. */
    CompletionStage<Void> endAll(Caller.Session caller, DatabaseSpec database) {
        return requireMayEnd(caller, database).thenCompose(clients -> {
            CompletionStage<Void> ended = completedStage(null);
            for (ConnectedClient client : clients) {
                ended = ended.thenCompose(before -> gateways.end(client));
            }
            return ended;
        });
    }

    /** Returns the database's clients. */
    CompletionStage<List<ConnectedClient>> requireMayEnd(Caller.Session caller, DatabaseSpec database) {
        return awaitOnlyOwn(caller, database, LEAVING).thenApply(clients -> {
            if (!clients.mayEndAll()) {
                throw new Refused(
                        Refused.Kind.FORBIDDEN,
                        "permission denied to terminate process",
                        Map.of(),
                        new Refused.Words(
                                "",
                                "Database \"%s\" has a session of a role whose privileges \"%s\" lacks."
                                        .formatted(database.name(), caller.role()),
                                "Close that session, or do this as the tenant's user."));
            }
            return clients.all();
        });
    }

    /** The idle clients of a sleeping database do not keep it in use, but a drop or a rename would end them. */
    CompletionStage<Void> requireUnusedByOthers(Caller caller, DatabaseSpec database) {
        return restricted(caller)
                .map(session -> awaitOnlyOwn(session, database, OperationWaits.CLIENTS_LIMIT)
                        .thenAccept(clients -> {
                            if (!clients.mayEndAll()) {
                                throw SessionRules.inUse(database.name(), "Close its sessions first.");
                            }
                        }))
                .orElseGet(() -> completedStage(null));
    }

    private CompletionStage<Clients> awaitOnlyOwn(Caller.Session caller, DatabaseSpec database, Duration limit) {
        return OperationWaits.POLLS.poll(
                () -> gateways.of(database).thenCompose(all -> check(caller, database, all)),
                Clients::mayEndAll,
                limit);
    }

    /** A role that is not shared is another role than any of the caller's database, whatever its name is. */
    private CompletionStage<Clients> check(Caller.Session caller, DatabaseSpec database, List<ConnectedClient> all) {
        if (all.isEmpty()) {
            return completedStage(new Clients(all, true));
        }
        Set<String> names = all.stream().map(client -> client.origin().role()).collect(Collectors.toSet());
        return sharedRoles
                .named(caller.database().spec().databaseId(), caller.role())
                .thenCombine(
                        sharedRoles.named(database.databaseId(), List.copyOf(names)),
                        (own, theirs) -> theirs.stream()
                                .collect(Collectors.toMap(
                                        role -> role.name(),
                                        role -> SessionRules.owns(own, Optional.of(role)),
                                        (meant, other) -> meant && other)))
                .thenApply(mayEnd ->
                        new Clients(all, names.stream().allMatch(name -> mayEnd.getOrDefault(name, false))));
    }
}
