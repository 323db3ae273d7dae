package io.spg99.compute.sql;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes the last values of sequences to the WAL. PostgreSQL logs a value that is up to 32 ahead. The next generation
 * starts from the WAL, and would continue from that value. Every method blocks.
 *
 * @param connection to the tenant's database, with a lock timeout
 */
record SequenceValues(Connection connection, Path pgdata) {

    /** The names of this many sequences are in memory at a time. */
    private static final int PAGE = 2000;

    /** One transaction locks this many sequences, which fits into the lock table of every profile. */
    private static final int BATCH = 250;

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    /** The errors for a sequence, a schema and an owner that no longer has the name under which it was listed. */
    private static final Set<String> NAME_IS_GONE = Set.of("42P01", "3F000", "42704");

    /** How often a page is listed, if a session that is still ending drops or renames its sequences. */
    private static final int LISTINGS = 5;

    /**
     * Names are qualified, because the search path has none of the tenant's schemas. A sequence that a prepared
     * transaction has altered or dropped cannot be read.
     */
    private static final String LIST = """
            SELECT oid, pg_relation_filepath(oid),
                format('ALTER SEQUENCE %s OWNER TO %I', oid::regclass, pg_get_userbyid(relowner)),
                format('SELECT setval(%s, last_value, is_called) FROM %s WHERE log_cnt > 0', oid, oid::regclass),
                format('SELECT log_cnt FROM %s', oid::regclass)
            FROM pg_class
            WHERE relkind = 'S' AND relpersistence = 'p' AND oid > ?::oid
                AND oid NOT IN (
                    SELECT relation FROM pg_lock_status()
                    WHERE pid IS NULL AND relation IS NOT NULL AND mode NOT IN ('AccessShareLock', 'RowExclusiveLock'))
            ORDER BY oid LIMIT ?""";

    /**
     * @param lock  changes nothing, but locks the sequence. Otherwise a value that another session takes between the
     *              read and the write would be given out twice
     * @param write writes the last value, if PostgreSQL has logged a later one
     * @param read  returns how many values PostgreSQL has logged in advance
     */
    private record Sequence(long oid, String file, String lock, String write, String read) {}

    private record Page(List<Sequence> sequences, boolean wrote) {}

    /** Fills the backend's caches, so that {@link #write} is quicker. */
    void prepare() throws SQLException {
        listAfter(0);
    }

    /**
     * Returns false if the WAL had all values already. Nothing has then taken a transaction ID.
     *
     * @param progress is called after each part of the work
     */
    boolean write(Runnable progress) throws SQLException {
        Page page = writePageAfter(0, progress);
        boolean wrote = page.wrote();
        while (page.sequences().size() == PAGE) {
            page = writePageAfter(page.sequences().getLast().oid(), progress);
            wrote |= page.wrote();
        }
        return wrote;
    }

    private Page writePageAfter(long oid, Runnable progress) throws SQLException {
        boolean wrote = false;
        for (int listing = 1; ; listing++) {
            List<Sequence> page = listAfter(oid);
            List<Sequence> used = page.stream().filter(this::mayHaveBeenUsed).toList();
            try {
                for (int from = 0; from < used.size(); from += BATCH) {
                    List<Sequence> ahead = loggedAhead(used.subList(from, Math.min(used.size(), from + BATCH)));
                    if (!ahead.isEmpty()) {
                        wrote = true;
                        write(ahead);
                    }
                    progress.run();
                }
                progress.run();
                return new Page(page, wrote);
            } catch (SQLException e) {
                if (listing == LISTINGS || !NAME_IS_GONE.contains(String.valueOf(e.getSQLState()))) {
                    throw e;
                }
            }
        }
    }

    /**
     * The read-through cache creates a file when PostgreSQL first opens it. Reading the other sequences would fetch
     * each of them from object storage.
     */
    private boolean mayHaveBeenUsed(Sequence sequence) {
        return Files.exists(pgdata.resolve(sequence.file()));
    }

    private List<Sequence> listAfter(long oid) throws SQLException {
        List<Sequence> page = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(LIST)) {
            query.setLong(1, oid);
            query.setInt(2, PAGE);
            ResultSet rows = query.executeQuery();
            while (rows.next()) {
                page.add(new Sequence(
                        rows.getLong(1), rows.getString(2), rows.getString(3), rows.getString(4), rows.getString(5)));
            }
        }
        return page;
    }

    /** The lock for a write takes a transaction ID, and its commit waits for the Safekeepers. A read needs neither. */
    private List<Sequence> loggedAhead(List<Sequence> batch) throws SQLException {
        List<Sequence> ahead = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            statement.execute(batch.stream().map(Sequence::read).collect(Collectors.joining(";")));
            for (Sequence sequence : batch) {
                ResultSet row = statement.getResultSet();
                if (row.next() && row.getLong(1) > 0) {
                    ahead.add(sequence);
                }
                statement.getMoreResults();
            }
        }
        return ahead;
    }

    private void write(List<Sequence> batch) throws SQLException {
        String locks = batch.stream().map(Sequence::lock).collect(Collectors.joining(";"));
        String writes = batch.stream().map(Sequence::write).collect(Collectors.joining(";"));
        try (Statement statement = connection.createStatement()) {
            try {
                // Several statements in one query are one transaction.
                statement.execute(locks + ";" + writes);
            } catch (SQLException e) {
                if (!LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                    throw e;
                }
                // A prepared transaction holds the lock, and takes no more values. All other transactions have ended.
                statement.execute(writes);
            }
        }
    }
}
