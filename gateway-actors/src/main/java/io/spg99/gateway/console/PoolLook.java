package io.spg99.gateway.console;

import io.spg99.gateway.lease.Lease;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A snapshot of one pool, for the admin console.
 *
 * @param lease empty while the database sleeps or wakes
 * @param paused whether {@code PAUSE} has paused it
 * @param frozen whether the database has frozen it to switch the writer
 * @param waitMicros the total of all waits for a server connection
 */
public record PoolLook(
        String databaseId,
        String database,
        String user,
        Optional<Lease> lease,
        boolean paused,
        boolean frozen,
        List<Client> clients,
        List<Server> servers,
        long transactions,
        long received,
        long sent,
        long waitMicros) {

    /** The state of a client or of a server connection, as it is shown. */
    public enum State {
        ACTIVE,
        WAITING,
        IDLE,
        LOGIN
    }

    /**
     * @param id the session's ID in the log
     * @param waitMicros the length of its current wait, or zero
     * @param backend process id of its server connection; zero if it has none
     * @param pinned why it keeps its server connection beyond transactions
     * @param role the role that it has logged in as; empty for the database's owner
     */
    public record Client(
            String id,
            State state,
            String host,
            int port,
            Instant since,
            long waitMicros,
            int backend,
            String tls,
            String application,
            boolean dedicated,
            List<String> pinned,
            Optional<String> role) {}

    /**
     * @param client the ID of the client that uses it; empty if none does
     * @param role the role that it has logged in as; empty for the database's owner
     */
    public record Server(
            State state,
            String address,
            Instant since,
            int backend,
            String client,
            int generation,
            Optional<String> role) {}

    /** Adds another pool of the same database, which another thread serves. */
    public PoolLook plus(PoolLook other) {
        return new PoolLook(
                databaseId,
                database,
                user,
                lease.or(other::lease),
                paused || other.paused,
                frozen || other.frozen,
                Stream.concat(clients.stream(), other.clients.stream()).toList(),
                Stream.concat(servers.stream(), other.servers.stream()).toList(),
                transactions + other.transactions,
                received + other.received,
                sent + other.sent,
                waitMicros + other.waitMicros);
    }

    int clients(State state) {
        return (int) clients.stream().filter(client -> client.state() == state).count();
    }

    int servers(State state) {
        return (int) servers.stream().filter(server -> server.state() == state).count();
    }

    /** Whether the {@code target} of a command names this pool's database. */
    public boolean is(String target) {
        return target.equals(database) || target.equals(user + "." + database) || target.equals(databaseId);
    }
}
