package io.spg99.compute.generation;

import io.spg99.compute.generation.GenerationEvent.Probed.Stage;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to prove that a writer could commit. It logs in, writes a file, and waits until two Safekeepers have all
 * WAL that the server has made so far. It takes no transaction ID, and writes WAL only to flush that of others.
 */
final class CommitProbe {

    private static final Logger LOG = LoggerFactory.getLogger(CommitProbe.class);

    /** The Database actor judges much sooner. A shorter limit would leave a hanging backend behind at each attempt. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    /** The WAL writer flushes background records within this time. A record of ours would cause further ones. */
    private static final Duration BACKGROUND_FLUSH = Duration.ofMillis(500);

    private static final Duration POLL = Duration.ofMillis(100);

    private static final int WAL_PAGE = 8192;
    private static final int PAGE_HEADER = 24;
    private static final int SEGMENT_HEADER = 40;

    /** The server writes the file, so a frozen disk holds no thread of this process. Copies leave that directory out. */
    private static final String COPY_COMMAND =
            "SELECT format('COPY (SELECT 1) TO %L', current_setting('data_directory') || '/pg_stat_tmp/spg99_probe')";

    private static final String INSERT_POSITION = "SELECT pg_current_wal_insert_lsn()";
    private static final String IS_FLUSHED = "SELECT pg_current_wal_flush_lsn() >= '%s'";

    /** Logical decoding skips the message, because it belongs to the agent's database. */
    private static final String FLUSH = "SELECT pg_logical_emit_message(false, 'spg99', '', true)";

    private static final String IS_CONFIRMED = "SELECT count(*) >= " + SafekeeperId.QUORUM
            + " FROM pg_stat_get_wal_senders() WHERE sync_priority > 0 AND flush_lsn >= '%s'";

    /**
     * Fills the session's cache with all that the later statements need from the catalogs. Those blocks may have to come
     * from a bucket that is away, and only the first stage may wait for that.
     */
    private static final String READ_CATALOGS = String.join(
            ";",
            "SELECT 1",
            INSERT_POSITION,
            IS_FLUSHED.formatted(Lsn.ZERO),
            FLUSH + " WHERE false",
            IS_CONFIRMED.formatted(Lsn.ZERO));

    private final Path socket;
    private final long segmentSize;

    private volatile Stage stage = Stage.LOGIN;

    CommitProbe(Path socket, long segmentSize) {
        this.socket = socket;
        this.segmentSize = segmentSize;
    }

    /** Returns what the probe is waiting for. Any thread may call it. */
    Stage stage() {
        return stage;
    }

    /** Blocks. Any error of the server is an answer, and so passes: a new writer would have the same limits. */
    void run() throws InterruptedException {
        try (Connection connection = AgentSession.open(socket, LIMIT);
                Statement statement = connection.createStatement()) {
            statement.execute(READ_CATALOGS);
            String copy = value(statement, COPY_COMMAND);
            stage = Stage.DISK;
            writeFile(statement, copy);
            stage = Stage.FLUSH;
            Lsn end = flush(statement);
            stage = Stage.SAFEKEEPERS;
            if (becomesTrue(statement, IS_CONFIRMED.formatted(end), LIMIT)) {
                stage = Stage.PASSED;
            }
        } catch (SQLException e) {
            LOG.debug("the probe got an error: stage={}", stage, e);
            if (!(e.getCause() instanceof SocketTimeoutException)) {
                stage = Stage.PASSED;
            }
        }
    }

    /** A commit may hang on the disk before it has made any WAL. A full disk answers, and the probe goes on. */
    private static void writeFile(Statement statement, String copy) throws SQLException {
        try {
            statement.execute(copy);
        } catch (SQLException e) {
            if (statement.getConnection().isClosed()) {
                throw e;
            }
        }
    }

    /** Returns the end of the WAL, once the server has flushed it. */
    private Lsn flush(Statement statement) throws SQLException, InterruptedException {
        Lsn end = endOfRecords(Lsn.parse(value(statement, INSERT_POSITION)), segmentSize);
        if (!becomesTrue(statement, IS_FLUSHED.formatted(end), BACKGROUND_FLUSH)) {
            statement.execute(FLUSH);
        }
        return end;
    }

    /** PostgreSQL names the place of the next record. On an empty page that is behind a header that nobody flushes. */
    static Lsn endOfRecords(Lsn insert, long segmentSize) {
        long position = insert.value();
        if (position % segmentSize == SEGMENT_HEADER) {
            return new Lsn(position - SEGMENT_HEADER);
        }
        return position % WAL_PAGE == PAGE_HEADER ? new Lsn(position - PAGE_HEADER) : insert;
    }

    private static boolean becomesTrue(Statement statement, String query, Duration limit)
            throws SQLException, InterruptedException {
        for (long polls = limit.dividedBy(POLL); !value(statement, query).equals("t"); polls--) {
            if (polls == 0) {
                return false;
            }
            Thread.sleep(POLL);
        }
        return true;
    }

    private static String value(Statement statement, String query) throws SQLException {
        try (ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getString(1);
        }
    }
}
