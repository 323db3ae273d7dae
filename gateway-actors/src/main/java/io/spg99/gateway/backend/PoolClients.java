package io.spg99.gateway.backend;

import io.spg99.gateway.client.AwakeCause;
import io.spg99.gateway.client.ClientService;
import io.spg99.gateway.client.ClientService.Causes;
import io.spg99.gateway.client.ClientService.Ended;
import io.spg99.gateway.client.ClientService.Listed;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.session.PinReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds the answers of the {@link ClientService} in this Gateway's pools. It reads each pool on that pool's event loop. */
public record PoolClients(ServerPools pools) implements ClientService.Sessions {

    @Override
    public CompletionStage<Listed> list(ClientService.ListClients question) {
        Predicate<PoolContext> wanted =
                pool -> question.owner().equals(pool.login().get("user"))
                        && question.databaseId().map(pool.databaseId()::equals).orElse(true);
        return inPools(wanted, pool -> list(pool, question))
                .thenApply(parts -> new Listed(
                        parts.stream()
                                .flatMap(part -> part.clients().stream())
                                .sorted(Comparator.comparing(ConnectedClient::id))
                                .limit(question.limit())
                                .toList(),
                        parts.stream().mapToInt(Listed::total).sum(),
                        question.databaseId().map(this::recent)));
    }

    private ClientService.Recent recent(String databaseId) {
        RecentRequests requests = pools.recentRequests();
        return new ClientService.Recent(requests.instance(), requests.logins(databaseId));
    }

    private Listed list(PoolAdmin pool, ClientService.ListClients question) {
        List<ConnectedClient> page = connected(pool)
                .map(session -> Map.entry(session.status().clientId(), session.status()))
                .filter(entry -> entry.getKey().compareTo(question.after()) > 0)
                .sorted(Map.Entry.comparingByKey())
                .limit(question.limit())
                .map(entry -> describe(pool.context(), entry.getValue()))
                .toList();
        return new Listed(page, (int) connected(pool).count(), Optional.empty());
    }

    /** The session of a client that has left stays in its pool until its query has ended. */
    private static Stream<PooledSession> connected(PoolAdmin pool) {
        return pool.sessions().stream().filter(session -> !session.status().isAbandoned());
    }

    private ConnectedClient describe(PoolContext pool, SessionView session) {
        PoolLook.Client look = session.look();
        String state = switch (look.state()) {
            case LOGIN, WAITING -> "waiting";
            case ACTIVE -> session.idleInTransaction() ? "idle_in_transaction" : "active";
            case IDLE -> "idle";
        };
        return new ConnectedClient(
                session.clientId(),
                pool.databaseId(),
                pool.login().getOrDefault("database", ""),
                session.origin(),
                look.port(),
                state,
                session.dedicated() ? "session" : "transaction",
                look.pinned(),
                session.server().map(used -> used.key().processId()),
                look.since(),
                session.lastRequest(),
                session.temporaryLogin().map(TemporaryLogin::id));
    }

    @Override
    public CompletionStage<Causes> causes(ClientService.FindCauses question) {
        String database = question.databaseId();
        long since = System.currentTimeMillis() - question.idleTimeout().toMillis();
        return inPools(pool -> pool.databaseId().equals(database), this::holders)
                .thenApply(parts -> {
                    // The fifty connections of one application would hide every other cause.
                    Set<List<?>> seen = new HashSet<>();
                    List<AwakeCause> causes = new ArrayList<>(parts.stream()
                            .flatMap(List::stream)
                            .sorted(Comparator.comparing(AwakeCause::lastRequestAt))
                            .filter(cause -> seen.add(List.of(cause.reason(), cause.origin())))
                            .limit(question.limit())
                            .toList());
                    causes.addAll(pools.recentRequests().since(database, since));
                    return new Causes(causes);
                });
    }

    /** Only a session with a server connection can hold something, so this looks at few sessions. */
    private List<AwakeCause> holders(PoolAdmin pool) {
        return pool.connections().stream()
                .flatMap(server -> Stream.ofNullable(server.session()))
                .map(PooledSession::status)
                .filter(session -> session.counted() && !session.allowsSleep())
                .flatMap(session -> reasons(session).stream()
                        .map(reason -> new AwakeCause(
                                reason,
                                session.origin(),
                                Optional.of(session.clientId()),
                                session.lastRequest(),
                                Optional.empty())))
                .toList();
    }

    private static List<String> reasons(SessionView session) {
        if (session.replicates()) {
            return List.of(AwakeCause.REPLICATION);
        }
        List<String> reasons = new ArrayList<>();
        if (session.dedicated()) {
            reasons.add(AwakeCause.SESSION_MODE);
        }
        if (session.running()) {
            reasons.add(session.idleInTransaction() ? AwakeCause.TRANSACTION : AwakeCause.RUNNING_STATEMENT);
        }
        session.pins().stream()
                .filter(pin -> !pin.allowsMove())
                .map(PinReason::label)
                .forEach(reasons::add);
        return reasons;
    }

    @Override
    public CompletionStage<Ended> end(ClientService.EndClient order) {
        return inPools(pool -> pool.databaseId().equals(order.databaseId()), pool -> end(pool, order.clientId()))
                .thenApply(found -> found.stream().flatMap(Optional::stream).findAny())
                .thenApply(client -> new Ended(client.isPresent(), client));
    }

    private Optional<ConnectedClient> end(PoolAdmin pool, String clientId) {
        Optional<PooledSession> found = connected(pool)
                .filter(session -> session.status().clientId().equals(clientId))
                .findAny();
        Optional<ConnectedClient> client = found.map(session -> describe(pool.context(), session.status()));
        found.ifPresent(PooledSession::terminate);
        return client;
    }

    private <T> CompletionStage<List<T>> inPools(Predicate<PoolContext> wanted, Function<PoolAdmin, T> task) {
        List<CompletableFuture<T>> results = pools.all().stream()
                .map(ServerPool::admin)
                .filter(pool -> wanted.test(pool.context()))
                .map(pool -> CompletableFuture.supplyAsync(
                        () -> task.apply(pool), pool.context().loop()))
                .toList();
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(all ->
                        results.stream().map(CompletableFuture::resultNow).toList());
    }
}
