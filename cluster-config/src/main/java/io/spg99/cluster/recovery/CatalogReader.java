package io.spg99.cluster.recovery;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.input.UserError;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.storage.history.TimelineOwner;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.util.Try;

/** Reads the databases from a system database: their names from the catalog, and their storage from the journal. */
final class CatalogReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogReader.class);

    private static final String HAS_TABLES =
            "SELECT to_regclass('catalog.database') IS NOT NULL AND to_regclass('public.snapshot') IS NOT NULL";

    private static final String DATABASES = """
            SELECT d.id, t.name, d.name FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
            ORDER BY t.name, d.name""";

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

    /** @param stored empty if the database's events cannot be read */
    record Entry(TimelineOwner owner, Optional<StoredDatabase> stored) {}

    /** It runs no actors, and is needed only for the journal's serializers. */
    private final ActorSystem system;

    CatalogReader(Config settings) {
        this.system = ActorSystem.create(
                "journal-reader", ConfigFactory.parseString("""
                pekko.actor.provider = local
                pekko.daemonic = on
                """).withFallback(settings));
    }

    /** Returns the databases in the order of their names. Blocks. */
    List<Entry> read(Connection connection) throws SQLException {
        requireTables(connection);
        List<Entry> entries = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                PreparedStatement journal = connection.prepareStatement(ENTRIES);
                ResultSet rows = statement.executeQuery(DATABASES)) {
            while (rows.next()) {
                TimelineOwner owner = new TimelineOwner(rows.getString(1), rows.getString(2), rows.getString(3));
                entries.add(new Entry(owner, replay(journal, owner.databaseId())));
            }
        }
        return entries;
    }

    private static void requireTables(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(HAS_TABLES)) {
            if (!row.next() || !row.getBoolean(1)) {
                throw new UserError("the WAL in the bucket ends before the platform's catalog was created, so nothing"
                        + " can be recovered. " + Recovery.EARLIER_RELEASES);
            }
        }
    }

    private Optional<StoredDatabase> replay(PreparedStatement journal, String database) throws SQLException {
        journal.setString(1, StoredDatabase.persistenceId(database));
        journal.setString(2, StoredDatabase.persistenceId(database));
        Serialization serialization = SerializationExtension.get(system);
        List<Object> entries = new ArrayList<>();
        try (ResultSet rows = journal.executeQuery()) {
            while (rows.next()) {
                Try<Object> entry = serialization.deserialize(rows.getBytes(4), rows.getInt(2), rows.getString(3));
                if (entry.isFailure()) {
                    throw new IllegalStateException(entry.failed().get());
                }
                entries.add(entry.get());
            }
            return Optional.of(StoredDatabase.replay(entries));
        } catch (IllegalStateException e) {
            LOG.error("cannot read the events of a database: database={}", database, e);
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        system.terminate();
    }
}
