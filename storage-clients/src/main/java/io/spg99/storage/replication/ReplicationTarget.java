package io.spg99.storage.replication;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The server and the credentials of a replication connection.
 *
 * @param user            a role for a writer, or the timeline's ID for a Safekeeper
 * @param applicationName the connection's name in {@code pg_stat_replication}
 * @param connectTimeout  limit of the TCP connect
 * @param silence         the connection counts as broken after this time without a byte; whole seconds
 * @param socket          the server's Unix socket; used instead, without TLS, where it can be reached
 * @param group           what a Safekeeper tells a writer, which refuses the Safekeepers of other groups
 */
public record ReplicationTarget(
        String host,
        int port,
        String user,
        String applicationName,
        TlsIdentity identity,
        Duration connectTimeout,
        Duration silence,
        Optional<Path> socket,
        SafekeeperGroup group) {

    /** Returns the startup options with which the Safekeepers of a group log in. The first group has none. */
    public static String optionsOf(SafekeeperGroup group) {
        return group.isFirst() ? "" : "-c spg99_safekeeper.group=" + group;
    }

    /** Returns a copy that connects by TCP. */
    public ReplicationTarget byTcp() {
        return new ReplicationTarget(
                host, port, user, applicationName, identity, connectTimeout, silence, Optional.empty(), group);
    }
}
