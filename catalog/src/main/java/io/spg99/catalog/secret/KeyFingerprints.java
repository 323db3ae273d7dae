package io.spg99.catalog.secret;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.update;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.pekko.Done;

/** Reads, writes and locks the rows of {@code catalog.platform_key} in the caller's transaction. */
final class KeyFingerprints {

    /** The key of the advisory lock is "spg99key" in ASCII. */
    private static final long LOCK = 0x73706739396b6579L;

    static final String MASTER_KEY = "master";

    static final String CA = "ca";

    private KeyFingerprints() {}

    /** Returns the fingerprint of the key that seals. It cannot change before the caller's transaction ends. */
    static Optional<String> lockMasterKey(Connection connection) throws SQLException {
        lock(connection, "pg_advisory_xact_lock_shared");
        return read(connection, MASTER_KEY);
    }

    static void lockExclusively(Connection connection) throws SQLException {
        // A frozen node keeps its shared lock, and all other sealing queues behind this request.
        update(connection, "SET LOCAL lock_timeout = '3s'");
        lock(connection, "pg_advisory_xact_lock");
    }

    /** The lock has a statement of its own, so that the next one sees what was committed while this one waited. */
    private static void lock(Connection connection, String function) throws SQLException {
        update(connection, "SELECT " + function + "(?)", LOCK);
    }

    static Optional<String> read(Connection connection, String kind) throws SQLException {
        return first(connection, "SELECT fingerprint FROM catalog.platform_key WHERE kind = ?", TEXT, kind);
    }

    static Done write(Connection connection, String kind, String fingerprint) throws SQLException {
        update(connection, """
                INSERT INTO catalog.platform_key VALUES (?, ?)
                ON CONFLICT (kind) DO UPDATE SET fingerprint = excluded.fingerprint""", kind, fingerprint);
        return Done.getInstance();
    }
}
