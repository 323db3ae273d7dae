package io.spg99.operations.recovery;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.input.UserError;
import io.spg99.catalog.database.StoredDatabases;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.database.StoredArchive;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.storage.history.TimelineOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the databases from a system database: their names from the catalog, and their storage from the journal. */
final class CatalogReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogReader.class);

    private static final String HAS_TABLES =
            "SELECT to_regclass('catalog.database') IS NOT NULL AND to_regclass('public.snapshot') IS NOT NULL";

    private static final String DATABASES = """
            SELECT d.id, coalesce(t.name, d.spec ->> 'tenant'), coalesce(d.name, (d.spec ->> 'name') || ' (deleted)'),
                d.name IS NULL
            FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
            ORDER BY 2, 3""";

    /** The catalog of an earlier release lacks the table. */
    private static final String HAS_JOB_TIMES = "SELECT to_regclass('catalog.job_time') IS NOT NULL";

    private static final String WITH_JOBS = "SELECT database_id FROM catalog.job_time WHERE due_at IS NOT NULL";

    /**
     * @param stored empty if the database's events cannot be read
     * @param archive also empty if the database has no timeline yet
     * @param hasJobs whether it has an active scheduled job
     * @param isDeleted if so, the owner's name is marked, and no command takes it
     */
    record Entry(
            TimelineOwner owner,
            Optional<StoredDatabase> stored,
            Optional<StoredArchive> archive,
            boolean hasJobs,
            boolean isDeleted) {}

    /** This ActorSystem runs no actors, and only provides the journal's serializers. */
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
        Set<String> withJobs = Queries.one(connection, HAS_JOB_TIMES, Queries.FLAG)
                ? Set.copyOf(Queries.query(connection, WITH_JOBS, Queries.TEXT))
                : Set.of();
        return Queries.query(connection, DATABASES, row -> {
            TimelineOwner owner = new TimelineOwner(row.getString(1), row.getString(2), row.getString(3));
            return replay(connection, owner, withJobs.contains(owner.databaseId()), row.getBoolean(4));
        });
    }

    private static void requireTables(Connection connection) throws SQLException {
        if (!Queries.one(connection, HAS_TABLES, Queries.FLAG)) {
            throw new UserError("the WAL in the bucket ends before the platform's catalog was created, so nothing"
                    + " can be recovered. " + PlatformRecovery.EARLIER_RELEASES);
        }
    }

    private Entry replay(Connection connection, TimelineOwner owner, boolean hasJobs, boolean isDeleted)
            throws SQLException {
        String database = owner.databaseId();
        try {
            List<Object> journal = StoredDatabases.entries(connection, SerializationExtension.get(system), database);
            return new Entry(
                    owner,
                    Optional.of(StoredDatabase.replay(journal)),
                    StoredArchive.replay(journal),
                    hasJobs,
                    isDeleted);
        } catch (IllegalStateException e) {
            LOG.error("cannot read the events of a database: database={}", database, e);
            return new Entry(owner, Optional.empty(), Optional.empty(), hasJobs, isDeleted);
        }
    }

    @Override
    public void close() {
        system.terminate();
    }
}
