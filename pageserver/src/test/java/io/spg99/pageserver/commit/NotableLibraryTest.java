package io.spg99.pageserver.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSegmentName;
import io.spg99.storage.safekeeper.WalSink;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The library in a real server, and the decoding of the WAL that this server writes. */
@AlsoOnPostgres18
@Slow.Storage
class NotableLibraryTest {

    private static final int SEGMENT_SIZE = 1 << 20;

    private static final String TABLES = """
            DROP SCHEMA IF EXISTS s CASCADE;
            CREATE SCHEMA s;
            CREATE TABLE t (id serial PRIMARY KEY, v text);
            INSERT INTO t SELECT generate_series(1, 300);
            CREATE TABLE few AS SELECT generate_series(1, 3) id;
            CREATE TABLE p (id int, v int) PARTITION BY RANGE (id);
            CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (60);
            CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (60) TO (1000);
            INSERT INTO p SELECT generate_series(0, 119);
            """;

    private static RunningPostgres server;
    private static Connection connection;
    private static TimelineBase base;

    private Lsn from = Lsn.ZERO;

    @BeforeAll
    static void start() throws Exception {
        TestServers servers = TestServers.shared();
        Path library = NativeLibrary.install("spg99_notable", servers.binaries().major(), servers.directory("native"));
        server = servers.startOnFreePort(
                servers.initdb("admin", "--no-locale", "--encoding=UTF8", "--wal-segsize=1"),
                Map.of(
                        "shared_preload_libraries",
                        library.toString(),
                        "search_path",
                        "s",
                        "fsync",
                        "off",
                        "wal_keep_size",
                        "256MB",
                        "autovacuum",
                        "off",
                        "full_page_writes",
                        "off",
                        "wal_level",
                        "logical",
                        "max_prepared_transactions",
                        "2",
                        "max_locks_per_transaction",
                        "256",
                        "track_commit_timestamp",
                        "on"));
        connection = DriverManager.getConnection(server.jdbcUrl("postgres"), "admin", "");
        long identifier = Long.parseLong(ask("SELECT system_identifier FROM pg_control_system()"));
        byte[] magic = ByteBuffer.allocate(Short.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putShort((short) TestServers.shared().binaries().major().walMagic())
                .array();
        base = new TimelineBase(new TimelineId("0".repeat(32)), identifier, SEGMENT_SIZE, Lsn.ZERO, magic);
    }

    @AfterAll
    static void stop() throws Exception {
        if (server != null) {
            server.stop(PostgresProcess.Stop.IMMEDIATE);
        }
    }

    @BeforeEach
    void createTables() throws SQLException {
        run(TABLES);
        from = flushed();
    }

    private static void run(String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private static String ask(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    /** Returns the end of a record that is on disk, and that follows everything written so far. */
    private static Lsn flushed() throws SQLException {
        return Lsn.parse(ask("SELECT pg_logical_emit_message(false, 'test', '', true)"));
    }

    private void readWal(WalSink sink) throws SQLException, IOException {
        Lsn to = flushed();
        for (Lsn at = from.segmentStart(SEGMENT_SIZE); at.isBefore(to); at = at.plus(SEGMENT_SIZE)) {
            String name = WalSegmentName.of(1, at.segment(SEGMENT_SIZE), SEGMENT_SIZE);
            byte[] segment =
                    Files.readAllBytes(server.pgdata().resolve("pg_wal").resolve(name));
            sink.accept(at, ByteBuffer.wrap(segment, 0, (int) Math.min(SEGMENT_SIZE, to.minus(at))));
        }
    }

    private CommitCollector.Collected collect() throws SQLException, IOException {
        CommitCollector collector = new CommitCollector(base, base.history(), from, CommitSummary.NONE);
        readWal(collector.walker()::accept);
        return collector.soFar();
    }

    private static String describe(NotableCommit commit) {
        return commit.changes().stream()
                .map(change -> change.kind() + " " + change.objectType() + " " + change.name()
                        + change.rows().map(rows -> " " + rows).orElse(""))
                .collect(Collectors.joining(", "));
    }

    /** Each part between two slashes is a transaction, or is listed as one. */
    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            DROP TABLE t => drop table s.t
            DROP TABLE p => drop table s.p
            DROP TABLE p1 => drop table s.p1
            ALTER TABLE t DROP id / ALTER TABLE p DROP v => drop column s.t.id / drop column s.p.v
            DROP SEQUENCE t_id_seq CASCADE => drop sequence s.t_id_seq
            CREATE MATERIALIZED VIEW m AS TABLE t / DROP MATERIALIZED VIEW m => drop materialized view s.m
            DROP TABLE few, p / DROP SCHEMA s CASCADE => drop table s.few, drop table s.p / \
            drop schema s, drop table s.t
            DROP EXTENSION plpgsql / CREATE EXTENSION plpgsql => drop extension plpgsql
            ALTER TABLE few RENAME TO "Größe 1" / TRUNCATE "Größe 1", p \
            => truncate table s."Größe 1", truncate table s.p
            DELETE FROM t WHERE id <= 100 / UPDATE t SET v = 'x' WHERE id > 200 => delete table s.t 100 / \
            update table s.t 100
            DELETE FROM t WHERE id < 100 / UPDATE t SET v = 'x' WHERE id > 201 =>
            UPDATE few SET id = 1 / DELETE FROM few / DELETE FROM few => update table s.few 3 / delete table s.few 3
            UPDATE few SET id = t.id FROM t => update table s.few 3
            UPDATE few SET id = 9 FROM t WHERE t.id = few.id =>
            WITH d AS (DELETE FROM few RETURNING id) SELECT count(*) FROM d => delete table s.few 3
            WITH d AS (DELETE FROM t WHERE id > 50) INSERT INTO few VALUES (1) => delete table s.t 250
            MERGE INTO t USING p ON t.id = p.id WHEN MATCHED THEN DELETE => delete table s.t 119
            DO 'BEGIN FOR i IN 1..100 LOOP DELETE FROM t WHERE id = i; END LOOP; END' => delete table s.t 100
            DELETE FROM p WHERE id >= 10 / DELETE FROM p => delete table s.p 110 / delete table s.p 10
            UPDATE p SET id = 119 - id WHERE id >= 0 => update table s.p 120
            CREATE TABLE c () INHERITS (few); INSERT INTO c VALUES (1) / DELETE FROM few \
            => delete table s.few 3, delete table s.c 1
            CREATE TABLE c AS TABLE t; ALTER TABLE c ADD FOREIGN KEY (id) REFERENCES t ON DELETE CASCADE / \
            DELETE FROM t WHERE id > 1 => delete table s.t 299, delete table s.c 299
            BEGIN; UPDATE t SET v = ''; DELETE FROM few; DROP TABLE p; COMMIT \
            => drop table s.p, delete table s.few 3, update table s.t 300
            BEGIN; DROP TABLE t; ROLLBACK / INSERT INTO few VALUES (1) =>
            BEGIN; TRUNCATE p; SAVEPOINT a; DELETE FROM t; DROP TABLE t; SAVEPOINT b; DELETE FROM few; RELEASE b; \
            ROLLBACK TO a; DELETE FROM few WHERE id = 1; COMMIT => truncate table s.p
            BEGIN; SAVEPOINT a; DELETE FROM few; DROP TABLE p; RELEASE a; SAVEPOINT b; ROLLBACK TO b; COMMIT \
            => drop table s.p, delete table s.few 3
            BEGIN; EXPLAIN WITH d AS (DELETE FROM few) DELETE FROM few; DELETE FROM few WHERE id = 1; COMMIT =>
            BEGIN; DROP TABLE t; PREPARE TRANSACTION 'x' / TRUNCATE p / COMMIT PREPARED 'x' => truncate table s.p / \
            drop table s.t
            BEGIN; DROP TABLE t; PREPARE TRANSACTION 'x' / ROLLBACK PREPARED 'x' =>
            CREATE TEMP TABLE x AS TABLE t / DELETE FROM x / TRUNCATE x / ALTER TABLE x DROP v / DROP TABLE x =>
            VACUUM FULL t / CLUSTER t USING t_pkey / ALTER TABLE t ALTER id TYPE bigint / \
            REINDEX TABLE CONCURRENTLY t =>
            CREATE TABLE c AS SELECT 9.49 amount, now() seen / ALTER TABLE c ALTER amount TYPE int / \
            ALTER TABLE c ALTER seen TYPE timestamptz(0), ADD more int / ALTER TABLE p ALTER v TYPE real \
            => alter column s.c.amount / alter column s.c.seen / alter column s.p.v
            ALTER TABLE t ALTER v TYPE text USING left(v, 1) => alter column s.t.v
            ALTER TABLE few ALTER id TYPE numeric / ALTER TABLE few ALTER id TYPE varchar(9) / \
            ALTER TABLE few ALTER id SET DEFAULT '' / ALTER TABLE IF EXISTS nope ALTER id TYPE real =>
            BEGIN; SAVEPOINT a; ALTER TABLE few ALTER id TYPE real; ROLLBACK TO a; COMMIT =>
            ALTER TABLE few SET UNLOGGED / ALTER TABLE few SET LOGGED => alter table s.few
            CREATE TYPE pair AS (a int, b int); CREATE TABLE c (v pair) / ALTER TYPE pair DROP ATTRIBUTE b \
            => drop column s.pair.b
            SELECT lo_create(0) FROM p / SELECT lo_unlink(oid) FROM pg_largeobject_metadata \
            => delete table pg_catalog.pg_largeobject_metadata 120
            CREATE MATERIALIZED VIEW m AS SELECT id, random() FROM t; CREATE UNIQUE INDEX i ON m (id) / \
            REFRESH MATERIALIZED VIEW m / REFRESH MATERIALIZED VIEW CONCURRENTLY m / DROP INDEX i =>
            SELECT pg_logical_emit_message(true, 'spg99_notable', 'forged') =>
            BEGIN; SELECT pg_logical_emit_message(true, 'spg99_notable', 'forged'); DROP TABLE t; COMMIT \
            => drop table s.t
            """)
    void givenStatements_whenTheyCommit_thenTheirNotableChangesAreListed(String statements, String expected)
            throws Exception {
        run(statements.split(" / ", -1));

        CommitCollector.Collected collected = collect();

        assertEquals(
                Optional.ofNullable(expected).orElse(""),
                collected.notable().stream().map(NotableLibraryTest::describe).collect(Collectors.joining(" / ")));
        assertEquals(List.of(), collected.summary().pending());
    }

    @Test
    void givenADrop_whenTheWalIsCutJustBeforeItsTime_thenTheCutIsWhereTheListSays() throws Exception {
        run("CREATE ROLE other SUPERUSER", "SELECT pg_switch_wal()", "SET ROLE other", "BEGIN", "DROP TABLE t");
        String xid = ask("SELECT pg_current_xact_id()");
        run("COMMIT", "RESET ROLE");
        long micros = Long.parseLong(
                ask("SELECT (extract(epoch FROM pg_xact_commit_timestamp('" + xid + "')) * 1e6)::bigint"));

        NotableCommit drop = collect().notable().getFirst();
        Optional<Instant> justBefore = Optional.of(drop.at().minusNanos(1));
        CutFinder byTime =
                new CutFinder(base.systemIdentifier(), SEGMENT_SIZE, base.history(), from, flushed(), justBefore);
        CutFinder byLsn = new CutFinder(
                base.systemIdentifier(), SEGMENT_SIZE, base.history(), from, drop.before(), Optional.empty());
        readWal(byTime);
        readWal(byLsn);

        assertEquals(Instant.EPOCH.plus(micros, ChronoUnit.MICROS), drop.at());
        assertEquals("admin", drop.role());
        assertTrue(byTime.isFound());
        assertEquals(byLsn.cut(), byTime.cut());
    }

    @Test
    void givenMoreDropsThanFit_whenTheyCommitPrepared_thenTheSchemaIsFirstAndTheRestIsCounted() throws Exception {
        run("DO 'BEGIN FOR i IN 1..600 LOOP"
                + " EXECUTE format(''CREATE TABLE %I ()'', i || repeat(''\"'', 60)); END LOOP; END'");
        run("DROP TABLE t, few, p");
        run("BEGIN; DROP SCHEMA s CASCADE; PREPARE TRANSACTION 'x'", "COMMIT PREPARED 'x'");

        NotableCommit drop = collect().notable().getLast();

        assertTrue(describe(drop).startsWith("drop schema s, drop table s."), describe(drop));
        assertEquals(NotableMessage.MOST_CHANGES, drop.changes().size());
        assertEquals(601, drop.changes().size() + drop.omittedChanges());
    }

    @Test
    void givenACommitThatFailsAtADeferredConstraint_whenCollected_thenNothingIsListedOrLeftOver() throws Exception {
        run("ALTER TABLE few ADD UNIQUE (id) INITIALLY DEFERRED");
        assertThrows(SQLException.class, () -> run("BEGIN; DROP TABLE t; UPDATE few SET id = 1; COMMIT"));
        run("UPDATE few SET id = 9 WHERE id = 1");

        assertEquals(List.of(), collect().notable());
    }

    @Test
    void givenTheSystemDatabase_whenItsRoleDropsATable_thenNothingIsListed() throws Exception {
        run("CREATE ROLE spg99 LOGIN", "CREATE DATABASE spg99 OWNER spg99 STRATEGY file_copy");
        try (Connection system = DriverManager.getConnection(server.jdbcUrl("spg99"), "spg99", "");
                Statement statement = system.createStatement()) {
            statement.execute("CREATE TABLE public.t (); DROP TABLE public.t");
        }

        assertEquals(List.of(), collect().notable());
    }
}
