package io.spg99.catalog.schema;

import static io.spg99.catalog.sql.Queries.FLAG;
import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.sql.CatalogSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the indexes of an audit log that has entries already, which takes about a minute for a million. A migration would
 * lock the table for that time. The other nodes' writes and reads of it would then take all their connections to the
 * catalog, so that their requests and logins hang. Until the indexes exist, a search is only slow.
 */
public final class AuditIndexes {

    /** Each of its statements ends at the end of a line, and can be repeated. */
    static final String SCRIPT = "audit-indexes.sql";

    /**
     * Its key is "spg99idx" in ASCII. No node waits for this lock, because a concurrent build waits for all older
     * statements, which would be a deadlock. For the same reason it is not the lock of {@link Migrations}.
     */
    private static final long LOCK = 0x7370673939696478L;

    private static final String INVALID =
            "SELECT indexrelid::regclass::text FROM pg_index WHERE indrelid = 'catalog.audit'::regclass AND NOT indisvalid";

    private static final Duration RETRY_PAUSE = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(AuditIndexes.class);

    private AuditIndexes() {}

    /** Returns at once, and tries until this node or another one has finished. */
    public static void start(CatalogSql sql) {
        Delay.of(RETRY_PAUSE).retry(() -> sql.inBackground(AuditIndexes::build), failure -> {
            LOG.info("the audit log's indexes are not built yet: reason={}", failure.getMessage());
            return !sql.isClosed();
        });
    }

    /** Continues after an interruption. The caller must close the connection, which releases the lock. */
    static void build(Connection connection) throws SQLException {
        if (one(connection, "SELECT EXISTS (SELECT FROM catalog.script WHERE name = ?)", FLAG, SCRIPT)) {
            return;
        }
        if (!one(connection, "SELECT pg_try_advisory_lock(?)", FLAG, LOCK)) {
            throw new SQLException("another node is building them");
        }
        LOG.info("building the audit log's indexes");
        try (Statement statement = connection.createStatement()) {
            for (String index : query(connection, INVALID, TEXT)) {
                statement.execute("DROP INDEX CONCURRENTLY " + index);
            }
            for (String step : Migrations.script(SCRIPT).split(";\\R", -1)) {
                statement.execute(step);
            }
        }
        update(connection, "INSERT INTO catalog.script (name) VALUES (?) ON CONFLICT DO NOTHING", SCRIPT);
        LOG.info("the audit log's indexes are built");
    }
}
