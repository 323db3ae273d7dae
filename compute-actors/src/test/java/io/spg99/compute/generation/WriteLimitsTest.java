package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.limit.LimitCounters;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.log.SlowedWrites;
import io.spg99.compute.pace.PaceFile;
import io.spg99.compute.pace.Pacing;
import io.spg99.compute.pace.SnapshotProgress;
import io.spg99.compute.pace.WritePace;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** The library spg99_limits. One server runs all tests, and its limits change while it runs. */
@Slow.Sql
class WriteLimitsTest {

    private static final ActorTestKit KIT =
            ActorTestKit.create(ConfigFactory.parseString("spg99.compute.slow-writes-at-lag = 1MiB")
                    .withFallback(ConfigFactory.load("application-test")));

    private static final long MB = 1_000_000;

    /** A statement of a few MB takes minutes at this rate. */
    private static final long SLOW_RATE = 10_000;

    private static final long BEYOND_ANY_DISK = 1L << 60;

    private static final String ROWS = "SELECT n, repeat('x', 200) FROM generate_series(1, %d) n";
    private static final String COPY = "COPY t FROM STDIN";

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;

    private Connection session;
    private Connection other;

    @BeforeAll
    static void start() throws Exception {
        database = new TestDatabase(KIT);
        LimitCounters.measure(database.run, database.platform.user(), new SimpleMeterRegistry());
        generation = database.start(2);
        // The tests set the server's floor themselves.
        generation.node.disk().close();
        writer = generation.configured().writer();
    }

    /** An orderly stop shows that no test has ended the generation, and that a stop needs neither room nor time. */
    @AfterAll
    static void stop() throws Exception {
        try (Connection last = database.connect(writer)) {
            run(last, "CREATE SEQUENCE counter; SELECT nextval('counter')");
        }
        limit(MB, SLOW_RATE);
        floor(BEYOND_ANY_DISK, Duration.ZERO);
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    @BeforeEach
    void createTable() throws SQLException {
        session = database.connect(writer);
        other = database.connect(writer);
        run(session, "CREATE SCHEMA test; CREATE TABLE test.t (id int, body text) WITH (autovacuum_enabled = off)");
        run(session, "SET search_path = test");
        run(other, "SET search_path = test");
    }

    @AfterEach
    void dropTable() throws SQLException, IOException {
        limit(0, 0);
        floor(0, Duration.ZERO);
        session.close();
        run(other, "DROP SCHEMA test CASCADE");
        other.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t SELECT n, repeat('x', 200) FROM generate_series(1, 100000) n",
                COPY,
                "CREATE INDEX ON t (body, id)",
                "SET LOCAL spg99.durable_unlogged_tables = off; CREATE UNLOGGED TABLE copied AS TABLE t",
                "UPDATE t SET id = id + 1"
            })
    void givenAStorageLimit_thenALongWriteFailsBeforeTheFilesExceedIt(String sql) throws Exception {
        fill(20_000);
        long limit = size() + 2 * MB;
        limit(limit, 0);

        SQLException refused = assertFull(sql);

        assertTrue(refused.toString().contains("Hint: Free space with DROP"), refused.getMessage());
        assertTrue(size() <= limit, "size=" + size());
        assertEquals("20000", ask(session, "SELECT count(*) FROM t"));
    }

    @Test
    void givenTheLimitIsReached_thenWritesWorkAgainAfterSpaceIsFreedOrTheLimitIsRaised() throws Exception {
        String insert = "INSERT INTO t " + ROWS.formatted(5_000);
        limit(size() + 4 * MB, 0);
        for (String freeing : List.of("DELETE FROM t; VACUUM (TRUNCATE false) t", "TRUNCATE t")) {
            assertFull("INSERT INTO t " + ROWS.formatted(100_000));
            assertFull(insert);
            for (String statement : freeing.split(";", -1)) {
                run(session, statement);
            }
            run(session, insert);
        }
        assertFull("INSERT INTO t " + ROWS.formatted(100_000));

        limit(size() + 4 * MB, 0);

        run(session, insert);
    }

    @ParameterizedTest
    @ValueSource(strings = {"VACUUM t", "VACUUM (ANALYZE, VERBOSE, FULL false) t (id)", "VACUUM"})
    void givenAnAscendingKeyAtTheLimit_whenOldRowsAreDeletedAndVacuumedOnce_thenNewRowsFit(String vacuum)
            throws Exception {
        run(session, "ALTER TABLE t ADD PRIMARY KEY (id)");
        fill(20_000);
        // The limit leaves no room, whatever VACUUM frees in the catalogs.
        limit(size() - 2 * MB, 0);
        String insert = "INSERT INTO t SELECT n, repeat('x', 200) FROM generate_series(20001, 30000) n";
        assertFull(insert);

        run(session, "DELETE FROM t WHERE id < 16000");
        run(session, vacuum);

        run(session, insert);
    }

    @Test
    void givenADatabaseFarBeyondItsLimit_thenReadingDeletingVacuumAndTheAgentWork() throws Exception {
        run(session, "CREATE INDEX ON t (id); CREATE INDEX ON t (id, body); CREATE INDEX ON t USING hash (id)");
        run(session, "CREATE INDEX ON t USING gin ((ARRAY[id]))");
        fill(10_000);
        limit(MB, 0);

        assertFull("CREATE TABLE more (id int PRIMARY KEY)");
        run(session, "SET work_mem = '64kB'; SELECT * FROM t ORDER BY body, id DESC OFFSET 9999");
        run(session, "DELETE FROM t WHERE id > 100");
        run(session, "SET min_parallel_index_scan_size = 0");
        for (String sql : List.of("VACUUM (ANALYZE, PARALLEL 2) t", "VACUUM FULL t", "TRUNCATE t", "DROP TABLE t")) {
            run(session, sql);
        }
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), database.name, "", HANG)) {
            run(agent, "CREATE TABLE test.agents AS SELECT generate_series(1, 10000)");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REINDEX INDEX by_id",
                "REINDEX (CONCURRENTLY) TABLE t",
                "CLUSTER t USING by_id",
                "REFRESH MATERIALIZED VIEW report WITH NO DATA",
                "REFRESH MATERIALIZED VIEW report",
                "DELETE FROM owner WHERE id = 1",
                "WITH gone AS (DELETE FROM owner WHERE id = 2 RETURNING id) TABLE gone",
                "UPDATE t SET body = NULL",
                "UPDATE pet SET first = NULL, second = NULL FROM owner WHERE first = owner.id",
                // These are the first statements of vacuumlo.
                "CREATE TEMP TABLE vacuum_l AS SELECT oid AS lo FROM pg_largeobject_metadata; ANALYZE vacuum_l"
            })
    void givenTheLimitIsExceeded_thenAStatementThatFreesSpaceMayUseSomeFirst(String sql) throws Exception {
        fill(2_000);
        run(session, """
                CREATE INDEX by_id ON t (id);
                CREATE MATERIALIZED VIEW report AS TABLE t;
                CREATE INDEX ON report (id);
                DELETE FROM t WHERE id > 1000;
                CREATE TABLE owner (id int PRIMARY KEY);
                INSERT INTO owner VALUES (0), (1), (2);
                CREATE TABLE pet (
                    first int REFERENCES owner ON DELETE SET NULL,
                    second int DEFAULT 0 REFERENCES owner ON DELETE SET DEFAULT);
                INSERT INTO pet SELECT 1, 2 FROM generate_series(1, 1000);
                SELECT lo_create(0)""");
        limit(MB, 0);

        run(session, sql);

        assertFull("CREATE TEMP TABLE copied AS TABLE t");
        assertFull("INSERT INTO t " + ROWS.formatted(10_000));
    }

    /** Only a new page of a catalog shows that these statements are exempt, so each of them must need one. */
    @ParameterizedTest
    @ValueSource(strings = {"ALTER TABLE wide DROP COLUMN c%d", "ALTER TABLE whole DETACH PARTITION part%d"})
    void givenFullCatalogsAtTheLimit_thenColumnsAndPartitionsCanBeRemoved(String statement) throws Exception {
        run(session, """
                CREATE TABLE wide ();
                CREATE TABLE whole (id int) PARTITION BY LIST (id);
                DO $$BEGIN FOR n IN 1..80 LOOP
                    EXECUTE format('ALTER TABLE wide ADD c%s int', n);
                    EXECUTE format('CREATE TABLE part%s PARTITION OF whole FOR VALUES IN (%s)', n, n);
                END LOOP; END$$""");
        run(session, "VACUUM FULL pg_attribute, pg_class");
        limit(MB, 0);

        run(session, "BEGIN");
        for (int n = 1; n <= 80; n++) {
            run(session, statement.formatted(n));
        }
        run(session, "COMMIT");
    }

    /** Each round would keep more space than the one before. The function lies about being immutable. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET id = NULL; UPDATE t SET id = NULL",
                "REINDEX INDEX lying",
                "REINDEX INDEX CONCURRENTLY lying",
                "VACUUM FULL t",
                "REFRESH MATERIALIZED VIEW growing",
                "CREATE TEMP TABLE vacuum_l AS TABLE t; ALTER TABLE vacuum_l RENAME TO kept%d"
            })
    void givenAnExemptStatement_whenItIsRepeatedToGrow_thenItFailsAtTheCeiling(String sql) throws Exception {
        run(session, """
                ALTER TABLE t ALTER body SET STORAGE PLAIN;
                INSERT INTO t SELECT n, repeat('x', 7000) FROM generate_series(1, 1000) n;
                CREATE FUNCTION round() RETURNS int LANGUAGE plpgsql IMMUTABLE
                    AS $$BEGIN RETURN current_setting('test.round'); END$$;
                SET test.round = 0;
                CREATE INDEX lying ON t ((left(body, 450)), id) WITH (fillfactor = 10) WHERE id < 700 * round();
                CREATE MATERIALIZED VIEW growing AS SELECT t.* FROM t, generate_series(1, 1000 * round()) n WHERE id = 1""");
        run(session, "INSERT INTO t SELECT n, repeat('y', 800) FROM generate_series(1001, 6000) n");
        limit(MB, 0);

        SQLException refused = assertThrows(SQLException.class, () -> {
            for (int round = 1; round <= 9; round++) {
                run(session, "SET test.round = " + round);
                run(session, sql.formatted(round));
            }
        });

        assertEquals("53100", refused.getSQLState(), refused.getMessage());
        assertTrue(size() <= 2 * MB + 32 * MB, "size=" + size());
    }

    @Test
    void givenADatabaseAboveTheCeiling_thenItCanBeCompacted_butNoTransactionPilesUpCopies() throws Exception {
        run(session, """
                ALTER TABLE t ALTER body SET STORAGE PLAIN;
                INSERT INTO t SELECT n, repeat('x', 7000) FROM generate_series(1, 4000) n;
                CREATE INDEX by_id ON t (id)""");
        limit(MB, 0);

        run(session, "REINDEX TABLE t");
        run(session, "BEGIN");
        assertFull("CLUSTER t USING by_id;".repeat(3));
        run(session, "ROLLBACK");
        run(session, "DELETE FROM t WHERE id > 3500");
        run(session, "VACUUM FULL");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t SELECT generate_series(1, 10000)",
                "WITH w AS (INSERT INTO t SELECT generate_series(1, 10000)) SELECT 1 INTO object",
                "CREATE INDEX ON t (id)",
                "object := lo_from_bytea(0, content)"
            })
    void givenATriggerOfAStatementThatFreesSpace_thenItsWritesAreLimited(String write) throws Exception {
        run(session, """
                CREATE TABLE emptied ();
                CREATE FUNCTION write() RETURNS trigger LANGUAGE plpgsql AS $$
                DECLARE
                    object oid;
                    content bytea := (SELECT string_agg(sha256(n::text::bytea), '') FROM generate_series(1, 9999) n);
                BEGIN %s; RETURN NULL; END$$;
                CREATE TRIGGER write AFTER TRUNCATE ON emptied EXECUTE FUNCTION write()""".formatted(write));
        limit(MB, 0);

        assertFull("TRUNCATE emptied");
        assertFull("INSERT INTO t VALUES (1)");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t SELECT n, repeat('x', 200) FROM generate_series(1, 10000) n",
                COPY,
                "CREATE INDEX ON t (id)",
                "CREATE TEMP TABLE copied AS TABLE t",
                "CREATE UNLOGGED TABLE copied AS TABLE t",
                "SET LOCAL work_mem = '64kB'; SELECT * FROM t ORDER BY body, id DESC OFFSET 19999",
                "SELECT pg_current_xact_id(), pg_logical_emit_message(true, 'test', body) FROM t"
            })
    void givenNoRoomOnTheDisk_thenAStatementThatAddsToItWaits_andFailsOrContinues(String sql) throws Exception {
        fill(20_000);
        floor(BEYOND_ANY_DISK, HANG);
        Future<?> failing = inBackground(sql);
        awaitWaitEvent("DiskSpace");
        // It holds no lock that a reader, a checkpoint or the probe for hanging writers needs.
        assertEquals("20000", ask(other, "SELECT count(*) FROM t"));
        generation.node.queries().checkpoint(writer);
        CommitProbe probe = new CommitProbe(writer.socket().orElseThrow(), database.base.segmentSize());
        probe.run();
        assertEquals("PASSED", probe.stage().name());

        floor(BEYOND_ANY_DISK, Duration.ZERO);
        ExecutionException failed =
                assertThrows(ExecutionException.class, () -> failing.get(HANG_SECONDS, TimeUnit.SECONDS));
        SQLException refused = assertInstanceOf(SQLException.class, failed.getCause());
        assertEquals("53100", refused.getSQLState());
        assertTrue(refused.toString().contains("node is nearly full"), refused.getMessage());
        assertFull(sql);

        floor(BEYOND_ANY_DISK, HANG);
        Future<?> continuing = inBackground(sql);
        awaitWaitEvent("DiskSpace");
        floor(0, HANG);
        continuing.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void givenAStatementThatWaitsForRoom_thenItCanBeCancelled_andItsErrorCanBeCaught() throws Exception {
        String pid = ask(session, "SELECT pg_backend_pid()");
        floor(BEYOND_ANY_DISK, HANG);
        Future<?> cancelled = inBackground("INSERT INTO t " + ROWS.formatted(10_000));
        awaitWaitEvent("DiskSpace");
        run(other, "SELECT pg_cancel_backend(" + pid + ")");
        assertCancelled(cancelled);

        floor(BEYOND_ANY_DISK, Duration.ZERO);
        run(session, """
                DO $$BEGIN
                    PERFORM pg_current_xact_id();
                    FOR attempt IN 1..20 LOOP
                        BEGIN
                            PERFORM pg_logical_emit_message(true, 'test', repeat('x', 1000)) FROM generate_series(1, 20000);
                            RAISE 'not refused';
                        EXCEPTION WHEN disk_full THEN
                        END;
                    END LOOP;
                END$$""");
    }

    /** PostgreSQL writes the rest of such a file when it closes it, and removes the file only if that succeeds. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DECLARE kept CURSOR WITH HOLD FOR TABLE t",
                "WITH w AS (UPDATE t SET id = 0 WHERE false) TABLE t"
            })
    void givenAResultThatFindsNoRoomOnTheDisk_thenItsFileIsRemoved(String sql) throws Exception {
        fill(20_000);
        run(session, "SET work_mem = '64kB'");
        floor(BEYOND_ANY_DISK, Duration.ZERO);

        assertFull(sql);

        assertEquals("1", ask(session, "SELECT 1"));
        try (Stream<Path> files = Files.list(diskFile().resolveSibling("base/pgsql_tmp"))) {
            assertEquals(List.of(), files.toList());
        }
    }

    /** A small COPY extends its table after its last check for interrupts. The next check is in the wait for a command. */
    @Test
    void givenAShortageAtTheEndOfAStatement_thenTheIdleSessionGetsNoError() throws Exception {
        run(session, "BEGIN; CREATE TABLE earlier AS SELECT 1");
        floor(BEYOND_ANY_DISK, HANG);

        session.unwrap(PGConnection.class).getCopyAPI().copyIn(COPY, new StringReader("1\tx\n"));

        run(session, "COMMIT");
        assertEquals("1", ask(session, "SELECT count(*) FROM t"));
    }

    @Test
    void givenNoRoomOnTheDisk_thenAStatementWithoutATransactionIdCannotWriteMuchWal() throws Exception {
        String messages =
                "SELECT count(pg_logical_emit_message(false, 'test', repeat('x', 1000))) FROM generate_series(1, %d)";
        floor(BEYOND_ANY_DISK, Duration.ZERO);

        run(session, messages.formatted(4_000));
        assertFull(messages.formatted(20_000));
    }

    @Test
    void givenNoRoomOnTheDisk_thenNotificationsCannotPileUpBehindAListener() throws Exception {
        String notify = "SELECT count(pg_notify('news', repeat('x', 7000) || n)) FROM generate_series(1, 100) n";
        run(other, "LISTEN news");
        run(other, "BEGIN");
        floor(BEYOND_ANY_DISK, HANG);
        try {
            assertFull(notify);

            floor(0, HANG);
            run(session, notify);
        } finally {
            run(other, "ROLLBACK");
        }
        run(other, "SELECT");
        assertEquals(100, other.unwrap(PGConnection.class).getNotifications().length);
    }

    @Test
    void givenNoRoomOnTheDisk_thenStatementsThatFreeSpaceAndTheAgentWork() throws Exception {
        run(session, "CREATE INDEX ON t (id)");
        fill(40_000);
        floor(BEYOND_ANY_DISK, Duration.ZERO);

        for (String sql : List.of(
                "UPDATE t SET body = '' WHERE id = 40000",
                "DELETE FROM t WHERE id > 100",
                "VACUUM t",
                "VACUUM FULL t",
                "TRUNCATE t",
                "DROP TABLE t")) {
            run(session, sql);
        }
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), database.name, "", HANG)) {
            run(agent, "CREATE TABLE test.agents AS SELECT generate_series(1, 10000)");
        }
    }

    @Test
    void givenNoRoomOnTheDisk_thenVacuumFullCannotCopyALargeTable() throws Exception {
        fill(60_000);
        floor(BEYOND_ANY_DISK, Duration.ZERO);

        assertFull("VACUUM FULL t");
    }

    @Test
    void givenALowFloor_thenItHoldsOnlyUntilTheCreditIsUsed() throws Exception {
        setWords(diskFile(), 0, 1, word(diskFile(), 6) + 4 * MB, BEYOND_ANY_DISK, 0);

        fill(1_000);
        assertFull("INSERT INTO t " + ROWS.formatted(40_000));
    }

    /** Only the message shows the floor exactly, because the free space of this machine changes. */
    @Test
    void givenWalThatIsInNoSnapshot_thenItRaisesTheFloorUntilTheSnapshot() throws Exception {
        String insert = "INSERT INTO t " + ROWS.formatted(5_000);
        long floorMb = Math.round(BEYOND_ANY_DISK / 1e6);
        setWords(diskFile(), 4, 0, 2 * MB);
        run(session, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 20 << 20))");
        floor(BEYOND_ANY_DISK, Duration.ZERO);

        assertTrue(assertFull(insert).toString().contains("leave " + (floorMb + 2) + " MB"));
        setWords(diskFile(), 4, word(diskFile(), 9));
        assertTrue(assertFull(insert).toString().contains("leave " + floorMb + " MB"));
        setWords(diskFile(), 5, 0);
    }

    /** The kernel counts the dirty pages of a removed file as cancelled, so the other pages have reached the disk. */
    @Test
    void givenAnotherDatabaseThatCommits_thenALargeSortWritesItsFilesToTheDiskAsItGoes() throws Exception {
        Path counters = database.run.resolve(LimitCounters.FILE);
        assumeFalse(Files.getFileStore(counters).type().equals("tmpfs"), "needs a disk under /tmp");
        floor(1, Duration.ZERO);
        fill(1);
        assertEquals(
                database.id.hashCode() & 0xFFFFFFFFL,
                word(counters, 3) & 0xFFFFFFFFL,
                "its own commit is noted for the others");
        // The mark has the time of the commit, here in the future, and the hash of a database's ID.
        setWords(counters, 4, (long) Integer.MAX_VALUE << 32 | 1);
        Path io = Path.of("/proc", ask(session, "SELECT pg_backend_pid()"), "io");
        long before = bytesOnDisk(io);

        run(
                session,
                "SELECT count(x) FROM (SELECT repeat('x', 1000) || n AS x FROM generate_series(1, 100000) n ORDER BY n DESC OFFSET 0) s");

        setWords(counters, 4, 0);
        assertTrue(bytesOnDisk(io) - before > 25 * MB, "bytes=" + (bytesOnDisk(io) - before));
    }

    private static long bytesOnDisk(Path io) throws IOException {
        return Files.readAllLines(io).stream()
                .filter(line -> line.contains("write_bytes"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * (line.startsWith("cancelled") ? -1 : 1))
                .sum();
    }

    private static Path diskFile() {
        return database.run.resolve(database.id).resolve("2/spg99_disk");
    }

    private static void floor(long bytes, Duration patience) throws IOException {
        setWords(diskFile(), 3, patience.toNanos());
        setWords(diskFile(), 0, bytes, 0, bytes);
    }

    private static void setWords(Path file, int index, long... words) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(words.length * Long.BYTES).order(ByteOrder.nativeOrder());
        content.asLongBuffer().put(words);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(content, (long) index * Long.BYTES);
        }
    }

    @Test
    void givenAWalRate_thenAllSessionsTogetherNeedTheTimeThatItAllows() throws Exception {
        long rate = MB;
        limit(0, rate);
        long began = System.nanoTime();

        // Together they write more than 2 MB. The first second's worth needs no wait.
        Future<?> bulk = inBackground("INSERT INTO t " + ROWS.formatted(5_000));
        for (int i = 0; i < 50; i++) {
            run(other, "INSERT INTO t " + ROWS.formatted(100));
        }
        bulk.get(HANG_SECONDS, TimeUnit.SECONDS);

        Duration took = Duration.ofNanos(System.nanoTime() - began);
        assertTrue(took.compareTo(Duration.ofSeconds(1)) >= 0, "took=" + took);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t SELECT n, repeat('x', 200) FROM generate_series(1, 100000) n",
                COPY,
                "CREATE INDEX ON t (body, id)",
                "DELETE FROM t"
            })
    void givenAWalRate_thenALongStatementWaitsWhileItRunsAndCanBeCancelled(String sql) throws Exception {
        fill(60_000);
        String pid = ask(session, "SELECT pg_backend_pid()");
        limit(0, SLOW_RATE);
        // Without a commit, the wait must be within the statement.
        run(session, "BEGIN");

        Future<?> statement = inBackground(sql);
        awaitWaiting();

        // A reader would wait for a buffer lock that the waiting statement held.
        assertEquals("60000", ask(other, "SELECT count(*) FROM t"));
        run(other, "SELECT pg_cancel_backend(" + pid + ")");
        assertCancelled(statement);
    }

    @Test
    void givenACommitThatWaits_whenItIsCancelled_thenItIsRolledBack() throws Exception {
        String pid = ask(session, "SELECT pg_backend_pid()");
        limit(0, 100);

        Future<?> statement = inBackground("INSERT INTO t " + ROWS.formatted(100));
        awaitWaiting();
        run(other, "SELECT pg_cancel_backend(" + pid + ")");

        assertCancelled(statement);
        assertEquals("0", ask(other, "SELECT count(*) FROM t"));
    }

    @Test
    void givenAStatementThatRuns_whenTheRateChanges_thenItWaitsAndContinuesWithoutALineInTheLog() throws Exception {
        run(other, "SELECT pg_advisory_lock(1)");
        Future<?> statement = inBackground(
                "INSERT INTO t " + ROWS.formatted(20_000) + " WHERE pg_advisory_xact_lock_shared(1) IS NOT NULL");
        awaitWaitEvent("advisory");

        limit(0, SLOW_RATE);
        run(other, "SELECT pg_advisory_unlock(1)");
        awaitWaiting();
        limit(0, 1000 * MB);

        statement.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertThrows(SQLException.class, () -> run(session, "SELECT * FROM end_of_log"));
        for (String logged = ""; !logged.contains("end_of_log"); ) {
            logged = generation.owner.receiveMessage().toString();
            assertFalse(logged.contains("memory contexts") || logged.contains("blocks;"), logged);
        }
    }

    @Test
    void givenSnapshotsThatLag_thenLargeTransactionsWaitOnlyWhileThePageserverMakesProgress() throws Exception {
        TestDatabase lagging = new TestDatabase(KIT);
        TestDatabase.Run lagged = lagging.start(2);
        WriterAddress address = lagged.configured().writer();
        Path pace = lagging.run.resolve(lagging.id).resolve("2").resolve(PaceFile.NAME);
        try (Connection bulk = lagging.connect(address);
                Connection small = lagging.connect(address);
                Connection agent = AgentSession.open(address.socket().orElseThrow(), HANG)) {
            run(bulk, "CREATE TABLE t (id int, body text) WITH (autovacuum_enabled = off)");
            // Without a new snapshot, several times the bound is written without a wait.
            for (int i = 0; i < 2; i++) {
                run(bulk, "INSERT INTO t " + ROWS.formatted(20_000));
                run(agent, "CHECKPOINT");
                lagged.await(GenerationEvent.Load.class);
            }
            assertArrayEquals(new byte[4 * Long.BYTES], Arrays.copyOf(Files.readAllBytes(pace), 4 * Long.BYTES));

            Runnable progress = () -> lagged.actor.tell(new GenerationCommand.SnapshotPublished(
                    lagging.base.end(), Optional.of(ReplayCost.ASSUMED), Optional.empty()));
            await(() -> {
                progress.run();
                return word(pace, 0) > 0;
            });
            String pid = ask(bulk, "SELECT pg_backend_pid()");
            FutureTask<Boolean> load = new FutureTask<>(() -> {
                run(bulk, "INSERT INTO t SELECT generate_series(1, 5000000), repeat('x', 200)");
                return true;
            });
            Thread.ofPlatform().daemon().start(load);
            await(() -> {
                progress.run();
                return ask(small, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SnapshotLag'")
                        .equals("1");
            });
            run(small, "SELECT pg_cancel_backend(" + pid + ")");
            assertCancelled(load);

            // The load has used the rate up. Together, these transactions are as large as one that would wait.
            long waited = word(pace, 3);
            for (int i = 0; i < 5; i++) {
                run(bulk, "INSERT INTO t " + ROWS.formatted(500));
                run(small, "INSERT INTO t " + ROWS.formatted(500));
            }
            assertEquals(waited, word(pace, 3));
        }
        lagged.owner.fishForMessage(
                HANG,
                event -> event instanceof GenerationEvent.Logged logged
                                && logged.lines().getFirst().code().equals(SlowedWrites.CODE)
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        assertTrue(lagged.stop().orderly());
    }

    @Test
    void givenARecoveryBeyondItsBound_thenSmallTransactionsWaitAfterTheirCommit_andNobodyElseDoes() throws Exception {
        TestDatabase lagging = new TestDatabase(KIT);
        TestDatabase.Run lagged = lagging.start(2);
        WriterAddress address = lagged.configured().writer();
        Path pace = lagging.run.resolve(lagging.id).resolve("2").resolve(PaceFile.NAME);
        // A byte takes ten seconds, so the rate is the lowest one.
        Runnable progress = () -> lagged.actor.tell(new GenerationCommand.SnapshotPublished(
                lagging.base.end(), Optional.of(new ReplayCost(0, 10)), Optional.empty()));
        try (Connection small = lagging.connect(address);
                Connection reader = lagging.connect(address);
                Connection agent = AgentSession.open(address.socket().orElseThrow(), HANG)) {
            run(small, "CREATE TABLE t AS SELECT '' AS body");
            run(small, "CREATE TABLE dead WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 200000)");
            run(small, "DELETE FROM dead");
            // Each line of the log checks for a cancel.
            run(small, "SET log_min_duration_statement = 0");
            String pid = ask(small, "SELECT pg_backend_pid()");
            await(() -> {
                progress.run();
                return word(pace, 1) > 0;
            });
            FutureTask<Boolean> update = new FutureTask<>(() -> {
                run(small, "UPDATE t SET body = repeat('x', 1000)");
                return true;
            });
            Thread.ofPlatform().daemon().start(update);
            Callable<Boolean> isWaiting = () -> {
                progress.run();
                return ask(reader, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SnapshotLag'")
                        .equals("1");
            };
            await(isWaiting);

            assertEquals("1000", ask(reader, "SELECT length(body) FROM t"));
            assertEquals("0", ask(reader, "SELECT count(*) FROM pg_locks WHERE pid = " + pid));
            // Each of these writes as much WAL as a large transaction. A wait would last until the update's has ended.
            assertEquals("0", ask(reader, "SELECT count(*) FROM dead"));
            progress.run();
            run(agent, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 500000))");
            await(isWaiting);
            run(reader, "SELECT pg_cancel_backend(" + pid + ")");
            assertTrue(update.get(HANG_SECONDS, TimeUnit.SECONDS), "a cancel only ends the wait");

            FutureTask<String> next = new FutureTask<>(() -> ask(small, "UPDATE t SET body = 'next' RETURNING body"));
            Thread.ofPlatform().daemon().start(next);
            await(isWaiting);
            // The agent's own work, such as a checkpoint, is no client's transaction either.
            run(agent, "BEGIN");
            lagged.actor.tell(GenerationCommand.PrepareHandOver.INSTANCE);
            assertEquals(new GenerationEvent.HandOverPrepared(2, Optional.empty()), TestDatabase.next(lagged.owner));
            run(agent, "ROLLBACK");
            await(() -> {
                progress.run();
                return next.isDone();
            });
            assertEquals("next", next.get(HANG_SECONDS, TimeUnit.SECONDS), "a handoff ends the wait");
        }
        lagged.owner.fishForMessage(
                HANG,
                event -> event instanceof GenerationEvent.Load load
                                && load.wantsSnapshot()
                                && load.heldBack().isPresent()
                                && load.walEnd().isPresent()
                                && load.recovery().orElseThrow().toDays() > 1
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        progress.run();
        assertTrue(lagged.stop().orderly());
    }

    @Test
    void givenACostlyGap_thenPostgresMakesFewerCheckpointsOfItsOwn_untilThePlanEnds() throws Exception {
        TestDatabase spaced = new TestDatabase(KIT);
        TestDatabase.Run running = spaced.start(2);
        // No writer is slowed for so fast a Pageserver.
        Optional<ReplayCost> cost = Optional.of(new ReplayCost(0, 1e-12));
        Consumer<Optional<SnapshotPlan>> tell =
                plan -> running.actor.tell(new GenerationCommand.SnapshotPublished(spaced.base.end(), cost, plan));
        String size = "SHOW max_wal_size";
        Lsn gapEnd = spaced.base.end().plus(9 << 20);
        String checkpointed = "SELECT checkpoint_lsn > '%s' FROM pg_control_checkpoint()".formatted(gapEnd);
        try (Connection agent =
                AgentSession.open(running.configured().writer().socket().orElseThrow(), HANG)) {
            String ofProfile = ask(agent, size);
            // The agent has no reason for a checkpoint here.
            await(() -> {
                tell.accept(Optional.of(new SnapshotPlan(100 << 20, true, false)));
                return ask(agent, size).equals("256MB");
            });
            run(agent, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 10 << 20))");
            // PostgreSQL makes no checkpoint now, so this one is the agent's.
            await(() -> {
                tell.accept(Optional.of(new SnapshotPlan(9 << 20, true, false)));
                return ask(agent, checkpointed).equals("t");
            });
            assertEquals("256MB", ask(agent, size));

            await(() -> {
                tell.accept(Optional.empty());
                return ask(agent, size).equals(ofProfile);
            });
        }
        running.owner.fishForMessage(
                HANG,
                event -> event instanceof GenerationEvent.Load load
                                && load.checkpoint().orElseThrow().isAfter(gapEnd)
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        assertTrue(running.stop().orderly());
    }

    @Test
    void givenAnOutageOfStorage_thenASlowdownEndsAtTheNextSample() throws IOException {
        Path pgdata = database.platform.directory("paced");
        Files.createDirectories(pgdata.resolve("global"));
        Files.copy(
                database.run.resolve(database.id).resolve("2/global/pg_control"), pgdata.resolve("global/pg_control"));
        PaceFile.create(pgdata, database.platform.user());
        SnapshotProgress progress = SnapshotProgress.NONE.after(
                Instant.now(), Lsn.ZERO.plus(1), Optional.of(new ReplayCost(0, 1.0 / 1024)));
        Path pace = pgdata.resolve(PaceFile.NAME);
        Pacing pacing = Pacing.of(WritePace.of(Duration.ofSeconds(1), 0));

        pacing = pacing.apply(pgdata, progress, () -> true, false);
        assertEquals(List.of(256L, 256L), List.of(word(pace, 0), word(pace, 1)));

        pacing = pacing.apply(pgdata, progress, () -> true, true);
        assertEquals(List.of(256L, 0L), List.of(word(pace, 0), word(pace, 1)), "a handoff spares small transactions");

        assertFalse(pacing.apply(pgdata, progress, () -> false, false).slows());
        assertEquals(0, word(pace, 0));
    }

    private static long word(Path file, int index) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(file))
                .order(ByteOrder.nativeOrder())
                .getLong(index * Long.BYTES);
    }

    /** Returns when the server has the limits. */
    private static void limit(long storageBytes, long walRate) {
        generation.actor.tell(new GenerationCommand.SetLimits(new WriteLimits(storageBytes, walRate)));
        Path file = database.run.resolve(database.id).resolve("2/spg99_limits");
        await(() -> {
            ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
            return content.getLong() == storageBytes && content.getLong() == walRate;
        });
    }

    private static void await(Callable<Boolean> condition) {
        KIT.createTestProbe().awaitAssert(HANG, Duration.ofMillis(5), () -> {
            try {
                assertTrue(condition.call());
                return true;
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
    }

    private void awaitWaiting() {
        awaitWaitEvent("WalRateLimit");
    }

    private void awaitWaitEvent(String event) {
        await(() -> ask(other, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = '" + event + "'")
                .equals("1"));
    }

    private void fill(int rows) throws SQLException {
        run(session, "INSERT INTO t " + ROWS.formatted(rows));
    }

    private long size() throws SQLException {
        return Long.parseLong(ask(session, "SELECT pg_database_size(current_database())"));
    }

    private void execute(String sql) throws SQLException, IOException {
        if (sql.equals(COPY)) {
            String rows = ("1\t" + "x".repeat(200) + "\n").repeat(20_000);
            session.unwrap(PGConnection.class).getCopyAPI().copyIn(sql, new StringReader(rows));
        } else {
            run(session, sql);
        }
    }

    private Future<?> inBackground(String sql) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            execute(sql);
            return true;
        });
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private SQLException assertFull(String sql) {
        SQLException refused = assertThrows(SQLException.class, () -> execute(sql), sql);
        assertEquals("53100", refused.getSQLState(), refused.getMessage());
        return refused;
    }

    private static void assertCancelled(Future<?> statement) {
        ExecutionException failed =
                assertThrows(ExecutionException.class, () -> statement.get(HANG_SECONDS, TimeUnit.SECONDS));
        assertEquals(
                "57014", assertInstanceOf(SQLException.class, failed.getCause()).getSQLState());
    }
}
