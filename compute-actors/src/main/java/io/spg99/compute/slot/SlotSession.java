package io.spg99.compute.slot;

import io.spg99.base.file.ClassPathText;
import io.spg99.base.text.Quoting;
import io.spg99.postgres.wal.Lsn;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The agent's SQL for slots, in a session in its own database. {@code slots.sql} has the schema. All methods block. */
record SlotSession(Connection connection) {

    private static final String COLUMNS =
            "name, plugin, two_phase, two_phase_at, failover, restart_lsn, confirmed_flush, catalog_xmin";

    private static final String WAL2JSON = "wal2json";

    /** The table of slots has that plugin under this name. */
    private static final String STORED_WAL2JSON = "wal2json_needs_a_newer_node";

    /** The attempts follow each other faster than a consumer can connect again, and take about a second. */
    private static final int DROP_ATTEMPTS = 300;

    /**
     * A slot of the running server.
     *
     * @param persistent false for a temporary slot, and for one whose creation has not ended
     * @param age of its {@code catalog_xmin}, in transactions
     */
    record Live(SlotState state, boolean persistent, boolean active, long age) {}

    @FunctionalInterface
    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    // The schema and the owner's attribute

    boolean hasSchema() throws SQLException {
        return isTrue("SELECT to_regnamespace('spg99_slots') IS NOT NULL");
    }

    void createSchema() throws SQLException {
        connection.setAutoCommit(false);
        execute(ClassPathText.read(SlotSession.class, "slots.sql"));
        connection.setAutoCommit(true);
    }

    /** Returns a position that the quorum has, and before which no slot needs WAL any more. */
    Lsn deleteAll() throws SQLException {
        Lsn before = position("SELECT pg_current_wal_lsn()");
        execute("TRUNCATE spg99_slots.slot");
        return before;
    }

    void dropSchema() throws SQLException {
        execute("DROP SCHEMA spg99_slots CASCADE");
    }

    void setReplication(String role, boolean allowed) throws SQLException {
        if (isTrue("SELECT rolreplication FROM pg_authid WHERE rolname = ?", role) != allowed) {
            execute("ALTER ROLE " + Quoting.identifier(role) + (allowed ? " REPLICATION" : " NOREPLICATION"));
        }
    }

    // The stored slots

    /** An earlier session may still wait for its commit after the agent has closed it. This waits for its end. */
    void lock(SlotRequest work) throws SQLException {
        execute("SELECT pg_advisory_lock(hashtext(?))", work.name());
    }

    List<SlotState> stored() throws SQLException {
        return query(SlotSession::state, "SELECT " + COLUMNS + " FROM spg99_slots.slot");
    }

    Optional<byte[]> storedSnapshot(Lsn restart) throws SQLException {
        String sql = "SELECT snapshot FROM spg99_slots.slot WHERE restart_lsn = ?::pg_lsn AND snapshot IS NOT NULL";
        return query(row -> row.getBytes(1), sql, restart.toString()).stream().findAny();
    }

    /** Returns when the quorum has the row. The stored snapshot stays as long as the slot restarts at it. */
    void store(SlotState slot, Optional<byte[]> snapshot) throws SQLException {
        execute(
                """
                INSERT INTO spg99_slots.slot VALUES (?, ?, ?, ?::pg_lsn, ?, ?::pg_lsn, ?::pg_lsn, ?::xid, ?::bytea)
                ON CONFLICT (name) DO UPDATE SET
                    plugin = excluded.plugin, two_phase = excluded.two_phase, two_phase_at = excluded.two_phase_at,
                    failover = excluded.failover, restart_lsn = excluded.restart_lsn,
                    confirmed_flush = excluded.confirmed_flush, catalog_xmin = excluded.catalog_xmin,
                    snapshot = coalesce(
                        CASE WHEN slot.restart_lsn = excluded.restart_lsn THEN slot.snapshot END, excluded.snapshot)""",
                slot.name(),
                slot.plugin().replace(WAL2JSON, STORED_WAL2JSON),
                slot.twoPhase(),
                slot.twoPhaseAt().toString(),
                slot.failover(),
                slot.restart().toString(),
                slot.confirmed().toString(),
                Long.toString(slot.catalogXmin()),
                snapshot.orElse(null));
    }

    void delete(String name) throws SQLException {
        execute("DELETE FROM spg99_slots.slot WHERE name = ?", name);
    }

    // The slots of the running server

    void restoreAll(String database) throws SQLException {
        execute("""
                SELECT spg99_slots.restore(name, replace(plugin, ?, ?)::name,
                                           (SELECT oid FROM pg_database WHERE datname = ?), two_phase,
                                           two_phase_at, failover, restart_lsn, confirmed_flush, catalog_xmin)
                FROM spg99_slots.slot""", STORED_WAL2JSON, WAL2JSON, database);
        execute("SELECT spg99_slots.mark_restored()");
    }

    List<Live> capture() throws SQLException {
        return query(row -> new Live(state(row), row.getBoolean(9), row.getBoolean(10), row.getLong(11)), """
                SELECT %s, (live->>'persistent')::boolean, (live->>'active')::boolean, age(catalog_xmin)
                FROM json_array_elements(spg99_slots.capture()) AS live,
                     json_populate_record(NULL::spg99_slots.slot, live)
                ORDER BY name""".formatted(
                        COLUMNS));
    }

    boolean restartsAt(String name, Lsn restart) throws SQLException {
        return isTrue(
                "SELECT restart_lsn = ?::pg_lsn FROM pg_replication_slots WHERE slot_name = ?",
                restart.toString(),
                name);
    }

    /** Ends the slot's consumer, and drops the slot. Returns false if a consumer still has it. */
    boolean drop(String name) throws SQLException {
        String slot = " FROM pg_replication_slots WHERE slot_name = ?";
        for (int attempt = 0; attempt < DROP_ATTEMPTS; attempt++) {
            execute("SELECT pg_terminate_backend(active_pid), pg_sleep(0.002)" + slot, name);
            execute("SELECT pg_drop_replication_slot(slot_name)" + slot + " AND NOT active", name);
            if (!isTrue("SELECT true" + slot, name)) {
                return true;
            }
        }
        return false;
    }

    void moveKeeperToStored() throws SQLException {
        execute("""
                SELECT spg99_slots.move_keeper(
                    coalesce(min(restart_lsn), '0/0'),
                    coalesce((array_agg(catalog_xmin ORDER BY age(catalog_xmin) DESC))[1], '0'))
                FROM spg99_slots.slot""");
    }

    Lsn quorumPosition() throws SQLException {
        return position("SELECT spg99_slots.quorum_position()");
    }

    long unstoredChange() throws SQLException {
        return query(row -> row.getLong(1), "SELECT spg99_slots.unstored_change()")
                .getFirst();
    }

    void markStored(long change) throws SQLException {
        execute("SELECT spg99_slots.mark_stored(?)", change);
    }

    void checkpoint() throws SQLException {
        execute("CHECKPOINT");
    }

    void useOlderWal(Lsn from, Lsn to) throws SQLException {
        execute("SELECT spg99_slots.use_older_wal(?::pg_lsn, ?::pg_lsn)", from.toString(), to.toString());
    }

    private static SlotState state(ResultSet row) throws SQLException {
        return new SlotState(
                row.getString(1),
                row.getString(2).replace(STORED_WAL2JSON, WAL2JSON),
                row.getBoolean(3),
                Lsn.parse(row.getString(4)),
                row.getBoolean(5),
                Lsn.parse(row.getString(6)),
                Lsn.parse(row.getString(7)),
                row.getLong(8));
    }

    private Lsn position(String sql) throws SQLException {
        return query(row -> Lsn.parse(row.getString(1)), sql).getFirst();
    }

    private boolean isTrue(String sql, Object... values) throws SQLException {
        return query(row -> row.getBoolean(1), sql, values).contains(true);
    }

    private void execute(String sql, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, values).execute();
        }
    }

    private <T> List<T> query(RowReader<T> reader, String sql, Object... values) throws SQLException {
        List<T> results = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet rows = bind(statement, values).executeQuery()) {
            while (rows.next()) {
                results.add(reader.read(rows));
            }
        }
        return results;
    }

    private static PreparedStatement bind(PreparedStatement statement, @Nullable Object... values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
