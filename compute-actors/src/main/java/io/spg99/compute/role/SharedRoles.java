package io.spg99.compute.role;

import io.spg99.postgres.OsUser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Keeps the servers of a node in step with the shared roles in the catalog. It is thread-safe and does not block. */
public final class SharedRoles {

    /** Each comparison starts a PostgreSQL process, and a tenant can have hundreds of awake databases. */
    private static final int AT_ONCE = 4;

    /** A server that hangs delays the comparison of the next one for at most this long. */
    private static final Duration HOLD_LIMIT = Duration.ofSeconds(1);

    /** @param loginsChanged makes the generation read its logins; it must not block */
    public record Server(String databaseId, String tenantUser, String timeline, Path pgdata, Runnable loginsChanged) {}

    /**
     * @param share the names of the database's own roles that become shared ones
     * @param keep always empty, but a node of 0.6.0 cannot read a request without it
     */
    public record Request(List<String> share, List<String> keep) {
        public static final Request NONE = new Request(List.of(), List.of());

        public Request {
            share = List.copyOf(share);
            keep = List.copyOf(keep);
        }
    }

    private final OsUser user;
    private final Executor blocking;
    private final Set<ServerRoles> servers = ConcurrentHashMap.newKeySet();
    private volatile Optional<RoleCatalog> catalog = Optional.empty();

    public SharedRoles(OsUser user, Executor blocking) {
        this.user = user;
        this.blocking = blocking;
    }

    /** A server that has started before this call shares no roles. */
    public void use(RoleCatalog next) {
        catalog = Optional.of(next);
    }

    /** For a server whose database is in no tenant. */
    public ServerRoles none(Server server) {
        return new ServerRoles(Optional.empty(), server, user);
    }

    /** The server is listed before it asks the catalog, so it misses no announcement. Its directory must exist. */
    public ServerRoles open(Server server) {
        ServerRoles roles = new ServerRoles(catalog, server, user);
        if (catalog.isPresent()) {
            servers.add(roles);
        }
        roles.ask(blocking);
        return roles;
    }

    public void close(ServerRoles roles) {
        servers.remove(roles);
    }

    /** Returns true if this node has the database's writer, and that now agrees with the catalog. */
    public CompletionStage<Boolean> sync(String databaseId, Request request) {
        List<ServerRoles> own = matching(roles -> roles.server().databaseId().equals(databaseId));
        return own.isEmpty()
                ? CompletableFuture.completedStage(false)
                : CompletableFuture.supplyAsync(
                        () -> own.stream().anyMatch(roles -> roles.syncQuietly(request)), blocking);
    }

    /** Brings the tenant's servers up to date. */
    public CompletionStage<?> refresh(String tenantUser) {
        return refresh(matching(roles -> roles.server().tenantUser().equals(tenantUser)));
    }

    /** Makes up for lost announcements, and for comparisons that have failed. */
    public CompletionStage<?> refreshAll() {
        return refresh(matching(roles -> !roles.sharesNothing()));
    }

    private List<ServerRoles> matching(Predicate<ServerRoles> wanted) {
        return servers.stream().filter(wanted).toList();
    }

    private CompletionStage<?> refresh(List<ServerRoles> some) {
        if (some.isEmpty()) {
            return CompletableFuture.completedStage(true);
        }
        return catalog.orElseThrow()
                .status(some.stream().map(roles -> roles.server().databaseId()).toList())
                .thenCompose(all -> syncAll(some.stream()
                        .filter(roles -> Optional.ofNullable(
                                        all.get(roles.server().databaseId()))
                                .filter(roles::learn)
                                .isPresent())
                        .toList()));
    }

    private CompletionStage<Void> syncAll(List<ServerRoles> outdated) {
        Deque<CompletableFuture<?>> turns =
                new ArrayDeque<>(Collections.nCopies(AT_ONCE, CompletableFuture.completedFuture(true)));
        List<CompletableFuture<?>> comparisons = new ArrayList<>();
        for (ServerRoles next : outdated) {
            CompletableFuture<?> turn = turns.removeFirst();
            CompletableFuture<Boolean> compared = turn.thenApplyAsync(any -> next.syncQuietly(Request.NONE), blocking);
            comparisons.add(compared);
            turns.addLast(turn.thenCompose(any -> compared.handle((agrees, failure) -> true)
                    .completeOnTimeout(true, HOLD_LIMIT.toMillis(), TimeUnit.MILLISECONDS)));
        }
        return CompletableFuture.allOf(comparisons.toArray(CompletableFuture<?>[]::new));
    }
}
