package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.catalog.sql.Queries;
import io.spg99.compute.image.BaseImages;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.Slru;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Uses up the transaction IDs and multixacts of a database, as the superuser of its writer. Snapshots learn of it
 * through the WAL. A hot standby would take skipped IDs for running transactions, so the database must have no replica.
 */
public final class TransactionAge implements AutoCloseable {

    /** The transactions on one page of pg_xact. */
    public static final int XACT_PAGE = 32_768;

    /** The multixacts in one segment of pg_multixact/offsets. */
    public static final int OFFSETS_SEGMENT = 65_536;

    private static final int MEMBERS_PAGE = 1636;

    /** A concurrent ANALYZE of autovacuum can hold back the oldest transaction ID for a moment. */
    private static final int FREEZE_ATTEMPTS = 10;

    private final WriterAgent writer;
    private final Connection client;
    private final Connection superuser;

    /** Wakes a database of the demo tenant, and keeps it awake. */
    public TransactionAge(DevProcess dev, String database) throws IOException, SQLException {
        client = dev.connect(database);
        AgentStatements.execute(client, "SELECT 1");
        writer = WriterAgent.of(dev, database);
        superuser = writer.connect(BaseImages.AGENT_DATABASE);
        Path library = NativeLibrary.install(
                "spg99_age", PgControl.read(writer.directory()).major(), libraries());
        for (String function : List.of(
                "skip_to_transaction(bigint)", "skip_to_multixact(bigint, bigint)", "create_multixacts(bigint)")) {
            AgentStatements.execute(
                    superuser,
                    "CREATE FUNCTION pg_temp.%s RETURNS void LANGUAGE c AS './%s'"
                            .formatted(function, writer.directory().relativize(library)));
        }
    }

    /** A confined server can read its own directory. */
    private Path libraries() {
        return writer.directory().resolve("spg99_age");
    }

    /**
     * Commits a transaction with this ID, which must be less than 2^31 after the last {@link #freeze}.
     *
     * @param id the first on its page of pg_xact, or a multiple of 2,048 on the current page
     */
    public void skipToTransaction(long id) throws SQLException {
        Queries.update(superuser, "SELECT pg_temp.skip_to_transaction(?)", id);
    }

    /** Commits one transaction on each of the next pages of pg_xact, and skips the others. */
    public void addXactPages(long pages) throws SQLException {
        long current = Queries.one(superuser, "SELECT txid_current()", Queries.NUMBER) / XACT_PAGE;
        for (long page = current + 1; page <= current + pages; page++) {
            skipToTransaction(page * XACT_PAGE);
        }
    }

    /**
     * Creates the multixact with this ID. No row may have a multixact.
     *
     * @param id the first of a segment that does not exist
     * @param member its members get the beginning of the page that has this position
     */
    public void skipToMultixact(long id, long member) throws IOException, SQLException {
        // Newer releases of PostgreSQL create this page with the multixact before, which is skipped.
        Path segment = writer.directory()
                .resolve(Slru.MULTIXACT_OFFSETS
                        .segment((int) (id / OFFSETS_SEGMENT))
                        .path());
        OsUser.forPostgres().writePrivate(segment, new byte[RelationFile.BLOCK]);
        Queries.update(
                superuser,
                "SELECT pg_temp.skip_to_multixact(?, ?), pg_temp.create_multixacts(1)",
                id,
                member - member % MEMBERS_PAGE);
    }

    /** Each has two members, and about 56 bytes of WAL. */
    public void createMultixacts(long count) throws SQLException {
        for (long left = count; left > 0; left -= OFFSETS_SEGMENT) {
            Queries.update(superuser, "SELECT pg_temp.create_multixacts(?)", Math.min(left, OFFSETS_SEGMENT));
        }
    }

    /** Freezes all rows, so that PostgreSQL truncates pg_xact and pg_multixact. */
    public void freeze() throws IOException, SQLException {
        for (int attempt = 0; attempt < FREEZE_ATTEMPTS; attempt++) {
            for (String database : AgentStatements.column(superuser, "SELECT datname FROM pg_database")) {
                try (Connection connection = writer.connect(database)) {
                    AgentStatements.execute(connection, "VACUUM (FREEZE)");
                }
            }
            if (writer.number("SELECT max(greatest(age(datfrozenxid), mxid_age(datminmxid))) FROM pg_database") < 100) {
                return;
            }
        }
        throw new IllegalStateException("an old transaction keeps the database from being frozen");
    }

    @Override
    public void close() throws IOException, SQLException {
        try (client;
                superuser) {
            FileTree.delete(libraries());
        }
    }
}
