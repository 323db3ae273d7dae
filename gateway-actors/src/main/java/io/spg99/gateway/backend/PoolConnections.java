package io.spg99.gateway.backend;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The server connections of one pool, and which of them are free. */
final class PoolConnections implements Iterable<ServerConnection> {

    private final DatabasePools database;
    private final Runnable whenClosed;

    private final Set<ServerConnection> servers = new HashSet<>();
    /** The same connections, by {@link ClientRole#group}. */
    private final Map<String, Set<ServerConnection>> groups = new HashMap<>();
    /** The free connections. The one used last is assigned first, so that the others can time out. */
    private final ArrayDeque<ServerConnection> idle = new ArrayDeque<>();

    /** @param whenClosed runs after a connection was dropped or cut */
    PoolConnections(DatabasePools database, Runnable whenClosed) {
        this.database = database;
        this.whenClosed = whenClosed;
    }

    /** For reading only. It is not wrapped, because a busy pool walks its connections for each transaction. */
    @Override
    public Iterator<ServerConnection> iterator() {
        return servers.iterator();
    }

    Stream<ServerConnection> stream() {
        return servers.stream();
    }

    /** The connections that count as this role's. For reading only. */
    Collection<ServerConnection> of(ClientRole role) {
        return groups.getOrDefault(role.group(), Set.of());
    }

    boolean contains(ServerConnection server) {
        return servers.contains(server);
    }

    List<ServerConnection> snapshot() {
        return List.copyOf(servers);
    }

    /** May be called from any thread, where the number may be out of date. */
    int size() {
        return servers.size();
    }

    /** May be called from any thread, where the number may be out of date. */
    int idleCount() {
        return idle.size();
    }

    /** The caller has already counted it among the connections of the database. */
    void add(ServerConnection server) {
        servers.add(server);
        groups.computeIfAbsent(server.role().group(), group -> new HashSet<>()).add(server);
    }

    /**
     * Forgets a connection without closing it.
     *
     * @return whether it was known
     */
    boolean remove(ServerConnection server) {
        if (!servers.remove(server)) {
            return false;
        }
        groups.computeIfPresent(
                server.role().group(), (group, own) -> own.remove(server) && own.isEmpty() ? null : own);
        database.counts().closed(server.role());
        server.reservation().end();
        idle.remove(server);
        return true;
    }

    // ---- free connections

    void addIdle(ServerConnection server) {
        server.markIdle();
        idle.addLast(server);
    }

    /** The free connections in the order in which they may be closed: the longest idle first, and reserved ones last. */
    List<ServerConnection> idle() {
        return idle.stream()
                .sorted(Comparator.comparing(ServerConnection::isReserved))
                .toList();
    }

    /** Takes the free connection that suits the session best, and among equals the one used last. */
    @Nullable
    ServerConnection takeIdle(SessionView session) {
        ServerConnection best = null;
        SessionView.Fit bestFit = SessionView.Fit.UNUSABLE;
        for (Iterator<ServerConnection> candidates = idle.descendingIterator(); candidates.hasNext(); ) {
            ServerConnection candidate = candidates.next();
            SessionView.Fit fit = session.fit(candidate);
            if (fit == SessionView.Fit.EXACT) {
                candidates.remove();
                return candidate;
            }
            if (fit.compareTo(bestFit) > 0) {
                best = candidate;
                bestFit = fit;
            }
        }
        if (best != null) {
            idle.remove(best);
        }
        return best;
    }

    boolean hasIdleFor(SessionView session) {
        return idle.stream().anyMatch(free -> session.fit(free) != SessionView.Fit.UNUSABLE);
    }

    List<ServerConnection> takeAllIdle(Predicate<ServerConnection> which) {
        List<ServerConnection> taken = idle.stream().filter(which).toList();
        idle.removeIf(which);
        return taken;
    }

    // ---- closing

    /** Closes a connection with a Terminate message. Its session is not told. */
    void drop(ServerConnection server) {
        if (remove(server)) {
            server.detach();
            server.backend().terminate();
            server.release();
            whenClosed.run();
        }
    }

    /** Closes a connection at once, whatever is in flight on it. Its session is not told. */
    void cut(ServerConnection server) {
        if (remove(server)) {
            server.detach();
            server.backend().close();
            server.release();
            whenClosed.run();
        }
    }

    /** @return false if no connection is free */
    boolean dropLongestIdle() {
        return dropFirstIdle(free -> true);
    }

    /** @return false if no connection of this role is free */
    boolean dropLongestIdleOf(ClientRole role) {
        return dropFirstIdle(free -> free.role().sharesWith(role));
    }

    /** @return false if no free connection matches */
    boolean dropFirstIdle(Predicate<ServerConnection> which) {
        if (idle.isEmpty()) {
            return false;
        }
        Optional<ServerConnection> first = idle().stream().filter(which).findFirst();
        first.ifPresent(this::drop);
        return first.isPresent();
    }

    void dropIdle() {
        List.copyOf(idle).forEach(this::drop);
    }

    void dropIdleIf(Predicate<ServerConnection> which) {
        idle().stream().filter(which).forEach(this::drop);
    }

    void dropIf(Predicate<ServerConnection> which) {
        for (ServerConnection server : snapshot()) {
            if (which.test(server)) {
                drop(server);
            }
        }
    }

    /** Closes the free connections now, and the others when they are given back. */
    void retireAll() {
        retireIf(server -> true);
    }

    void retireIf(Predicate<ServerConnection> which) {
        servers.stream().filter(which).forEach(ServerConnection::markOutdated);
        dropIdleIf(which);
    }
}
