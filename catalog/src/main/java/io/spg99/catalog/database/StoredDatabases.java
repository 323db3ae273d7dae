package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.query;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.postgres.wal.TimelineId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.serialization.Serialization;
import scala.util.Try;

/** Reads from the journal what storage a database has. It starts no actor. */
public final class StoredDatabases {

    private static final String ENTRIES = """
            WITH newest AS (
              SELECT sequence_number, snapshot_ser_id, snapshot_ser_manifest, snapshot_payload FROM public.snapshot
              WHERE persistence_id = ? ORDER BY sequence_number DESC LIMIT 1)
            SELECT * FROM newest
            UNION ALL
            SELECT sequence_number, event_ser_id, event_ser_manifest, event_payload FROM public.event_journal
            WHERE persistence_id = ? AND NOT deleted
              AND sequence_number > coalesce((SELECT sequence_number FROM newest), 0)
            ORDER BY 1""";

    private static final String DATABASES = """
            SELECT d.id, concat(d.spec ->> 'tenant', '/', d.spec ->> 'name') FROM catalog.database d
            WHERE d.id > ? ORDER BY d.id LIMIT 200""";

    private final CatalogSql sql;
    private final Serialization serialization;

    public StoredDatabases(CatalogSql sql, Serialization serialization) {
        this.sql = sql;
        this.serialization = serialization;
    }

    /** The stage fails with an {@link IllegalStateException} if the events cannot be read. */
    public CompletionStage<StoredDatabase> of(String databaseId) {
        return sql.ofDatabase(databaseId).transaction(connection -> read(connection, serialization, databaseId));
    }

    /**
     * Returns what {@link StoredDatabase#inUse} gives for all databases. The stage fails with a {@link CatalogConflict}
     * if the events of one cannot be read.
     */
    public CompletionStage<Set<TimelineId>> timelinesInUse(int recovery) {
        return addInUse(new HashSet<>(), "", recovery);
    }

    /** Each transaction reads only some databases, so that other requests get its connection in between. */
    private CompletionStage<Set<TimelineId>> addInUse(Set<TimelineId> used, String afterId, int recovery) {
        return sql.<String>transaction(connection -> {
                    String lastId = afterId;
                    for (Map.Entry<String, String> database : query(
                            connection, DATABASES, row -> Map.entry(row.getString(1), row.getString(2)), afterId)) {
                        lastId = database.getKey();
                        used.addAll(
                                require(connection, lastId, database.getValue()).inUse(recovery));
                    }
                    return lastId;
                })
                .thenCompose(
                        lastId -> lastId.equals(afterId) ? completedStage(used) : addInUse(used, lastId, recovery));
    }

    private StoredDatabase require(Connection connection, String databaseId, String name) throws SQLException {
        try {
            return read(connection, serialization, databaseId);
        } catch (IllegalStateException e) {
            throw new CatalogConflict("the events of " + name + " cannot be read, so it may use any timeline:"
                    + " upgrade this node if others have a newer version");
        }
    }

    /**
     * Blocks.
     *
     * @throws IllegalStateException if the events cannot be read, as when a newer program has written them
     */
    public static StoredDatabase read(Connection connection, Serialization serialization, String databaseId)
            throws SQLException {
        return StoredDatabase.replay(entries(connection, serialization, databaseId));
    }

    /** Returns a database's newest snapshot and its later events. It blocks and fails as {@link #read} does. */
    public static List<Object> entries(Connection connection, Serialization serialization, String databaseId)
            throws SQLException {
        Queries.Reader<Object> deserialize = row -> {
            Try<Object> entry = serialization.deserialize(row.getBytes(4), row.getInt(2), row.getString(3));
            if (entry.isFailure()) {
                throw new IllegalStateException(
                        "the events of a database cannot be read",
                        entry.failed().get());
            }
            return entry.get();
        };
        String persistenceId = StoredDatabase.persistenceId(databaseId);
        return query(connection, ENTRIES, deserialize, persistenceId, persistenceId);
    }
}
