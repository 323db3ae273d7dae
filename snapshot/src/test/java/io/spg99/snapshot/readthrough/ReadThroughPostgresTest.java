package io.spg99.snapshot.readthrough;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stock PostgreSQL over a directory that holds only what it must have to start; all else is read through. */
@Slow.Storage
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@AlsoOnPostgres18
class ReadThroughPostgresTest {

    private static final Logger LOG = LoggerFactory.getLogger(ReadThroughPostgresTest.class);

    private static final String HASHES = "select string_agg(format('%s %s', t, h), e'\\n' order by t) from ("
            + "select 'accounts' t, md5(string_agg(md5(a::text), '' order by aid)) h from accounts a"
            + " union all select 'documents', md5(string_agg(md5(d::text), '' order by id)) from documents d"
            + " union all select 'events', md5(string_agg(md5(v::text), '' order by id)) from events v"
            + " union all select 'large', md5(string_agg(md5(lo_get(oid)), '' order by oid))"
            + " from pg_largeobject_metadata) s";

    private static final String CHECKS = "select count(*) from ("
            + "select bt_index_check(c.oid, true) from pg_class c join pg_am m on m.oid = c.relam"
            + " where c.relkind = 'i' and m.amname = 'btree') s";

    private static final String HEAP_CHECKS = "select count(*) from pg_class c, lateral verify_heapam(c.oid) v"
            + " where c.relkind in ('r', 't', 'm') and c.relam = 2 and c.relpersistence = 'p'";

    private Path original;
    private ReadThroughLibrary library;
    private String hashes;

    @BeforeAll
    void makeOriginal() throws Exception {
        library = ReadThroughLibrary.install(TestServers.shared().directory("lib"));
        original = TestCluster.initdb();
        try (TestCluster cluster = TestCluster.start(original, Map.of())) {
            cluster.execute(
                    "create extension amcheck",
                    "create table accounts (aid int primary key, bid int, abalance int, filler char(84))",
                    "insert into accounts select i, i / 100000, 0, '' from generate_series(1, 300000) i",
                    "create table documents (id int primary key, body text, tags int[], at point, span int4range)",
                    "insert into documents select i, (select string_agg(md5((i * j)::text), '') from"
                            + " generate_series(1, 100) j), array[i % 7, i % 11], point(i, i),"
                            + " int4range(i, i + 10) from generate_series(1, 2000) i",
                    "create index on documents using hash (id)",
                    "create index on documents using gin (tags)",
                    "create index on documents using gist (span)",
                    "create index on documents using spgist (at)",
                    "create index on accounts using brin (aid)",
                    "create table events (id bigint generated always as identity, k int) partition by hash (k)",
                    "create table events_0 partition of events for values with (modulus 2, remainder 0)",
                    "create table events_1 partition of events for values with (modulus 2, remainder 1)",
                    "insert into events (k) select i from generate_series(1, 1000) i",
                    "select lo_from_bytea(0, convert_to(repeat('large object', 10000), 'utf8'))",
                    "create table victim as select i from generate_series(1, 10000) i",
                    "vacuum analyze",
                    "create database second");
            hashes = cluster.query(HASHES);
        }
    }

    @AfterAll
    void nothingIsLeft() {
        assertTrue(Files.exists(original), "the original stays as it was until the JVM ends");
    }

    /** A directory without relation files, its agent, and the server over it. */
    private record Started(Path shared, ReadThrough agent, TestCluster cluster) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            cluster.close();
            agent.close();
        }
    }

    private Started start(BlockSource source, ReadThroughSettings settings) throws Exception {
        return start(source, settings, Map.of());
    }

    /** @param files are added to the data directory, by their names */
    private Started start(BlockSource source, ReadThroughSettings settings, Map<String, String> files)
            throws Exception {
        Path root = TestServers.shared().directory("through");
        Path pgdata = root.resolve("pgdata");
        Path shared = root.resolve("shared");
        SortedMap<RelationFile, Integer> sizes = TestCluster.copyWithoutRelations(original, pgdata);
        for (Map.Entry<String, String> file : files.entrySet()) {
            TestServers.shared().user().own(Files.writeString(pgdata.resolve(file.getKey()), file.getValue()));
        }
        ReadThrough.prepare(shared, TestServers.shared().user(), sizes, settings);
        ReadThrough agent =
                ReadThrough.open(pgdata, shared, TestServers.shared().user(), source, settings);
        return new Started(shared, agent, TestCluster.start(pgdata, library.environment(shared, pgdata)));
    }

    @Test
    void givenOnlyTheStartupMinimum_whenStarted_thenEverythingReadsRightAndTheDiskStaysSmall() throws Exception {
        try (Started started = start(TestCluster.source(original), ReadThroughSettings.DEFAULT)) {
            TestCluster cluster = started.cluster();
            assertEquals("1", cluster.query("select 1"));
            List<BlockRange> startup = started.agent().used(Integer.MAX_VALUE);
            LOG.info(
                    "read until the first answer: files={} blocks={}",
                    startup.stream().map(BlockRange::file).distinct().count(),
                    startup.stream().mapToInt(BlockRange::count).sum());
            startup.forEach(range -> LOG.debug(
                    "read until the first answer: file={} first={} count={}",
                    range.file().path(),
                    range.first(),
                    range.count()));
            long disk = TestCluster.diskUse(cluster.pgdata.resolve("base"));
            assertTrue(disk < 8 << 20, "bytes=" + disk);
            long all = TestCluster.diskUse(original.resolve("base"));
            assertTrue(all > 70 << 20, "bytes=" + all);
            assertEquals("100000", cluster.query("select bid * 0 + aid from accounts where aid = 100000"), "one row");
            assertTrue(TestCluster.diskUse(cluster.pgdata.resolve("base")) < 10 << 20);

            assertEquals(hashes, cluster.query(HASHES));
            assertTrue(Integer.parseInt(cluster.query(CHECKS)) > 100);
            assertEquals("0", cluster.query(HEAP_CHECKS));
            assertEquals("0", cluster.query("second", "select count(*) from pg_class where relname = 'accounts'"));
            assertEquals("999", cluster.query("select count(*) from documents where span && int4range(500, 1490)"));
            LOG.info("everything was read: {}", started.agent().figures());
        }
    }

    @Test
    void givenWritesAndRestarts_whenReadAgain_thenNothingIsLostAndNothingOldComesBack() throws Exception {
        Started started = start(TestCluster.source(original), ReadThroughSettings.DEFAULT);
        TestCluster cluster = started.cluster();
        try {
            cluster.execute(
                    "update accounts set abalance = aid where aid % 1000 = 0",
                    "insert into accounts select i, 0, 1, '' from generate_series(300001, 310000) i",
                    "delete from accounts where aid between 100000 and 110000",
                    "vacuum accounts",
                    "truncate victim",
                    "insert into victim select i from generate_series(1, 100) i",
                    "drop table events",
                    "vacuum full documents",
                    "create database copied template second strategy file_copy",
                    "drop database second",
                    "create table fresh as select i from generate_series(1, 1000) i",
                    "checkpoint");
            String expected = cluster.query("select md5(string_agg(md5(a::text), '' order by aid)) from accounts a");
            String size = cluster.query("select pg_database_size('postgres') > 50 * 1024 * 1024");
            assertEquals("t", size, "sizes count files that are not there yet");

            cluster = cluster.restart();
            assertEquals(
                    expected, cluster.query("select md5(string_agg(md5(a::text), '' order by aid)) from accounts a"));
            assertEquals("100", cluster.query("select count(*) from victim"));
            assertEquals("1000", cluster.query("select count(*) from fresh"));
            assertEquals("2000", cluster.query("select count(*) from documents"));
            assertEquals("1", cluster.query("copied", "select count(*) from pg_database where datname = 'copied'"));
            assertTrue(Integer.parseInt(cluster.query(CHECKS)) > 100);
            assertEquals("0", cluster.query(HEAP_CHECKS));
            assertFalse(Files.exists(cluster.pgdata.resolve("base/" + secondOid())));
        } finally {
            cluster.close();
            started.agent().close();
        }
    }

    private String secondOid() throws IOException {
        try (var paths = Files.list(original.resolve("base"))) {
            return paths.map(path -> path.getFileName().toString())
                    .filter(name -> name.chars().allMatch(Character::isDigit))
                    .max((a, b) -> Integer.compare(Integer.parseInt(a), Integer.parseInt(b)))
                    .orElseThrow();
        }
    }

    @Test
    void givenSmallCache_whenAllIsReadAndWritten_thenItStaysSmallAndRight() throws Exception {
        long limit = 16 << 20;
        try (Started started = start(TestCluster.source(original), ReadThroughSettings.DEFAULT.withCacheLimit(limit))) {
            TestCluster cluster = started.cluster();
            for (int round = 0; round < 2; round++) {
                assertEquals(hashes, cluster.query(HASHES));
            }
            cluster.execute("update accounts set abalance = 1 where aid % 100000 = 0", "checkpoint");
            assertEquals("3", cluster.query("select sum(abalance) from accounts"));
            assertTrue(Integer.parseInt(cluster.query(CHECKS)) > 100);
            ReadThroughFigures figures = started.agent().figures();
            LOG.info("with a cache of 16 MB: {}", figures);
            assertTrue(figures.evictedBlocks() > figures.totalBlocks() / 2, figures.toString());
        }
    }

    /** A source that does not answer from {@link #hold} until {@link #release}. */
    private final class Silent implements BlockSource {
        private final BlockSource through = TestCluster.source(original);
        private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

        void hold() {
            gate = new CompletableFuture<>();
        }

        void release() {
            gate.complete(null);
        }

        @Override
        public CompletionStage<ByteBuffer> read(RelationFile file, int first, int count) {
            return gate.thenCompose(open -> through.read(file, first, count));
        }
    }

    @Test
    void givenASourceThatDoesNotAnswer_whenWaitingReadsAreInterrupted_thenTheyEndAndTheBlocksAreRightLater()
            throws Exception {
        Silent source = new Silent();
        // No read ends by its own limit.
        Duration never = HANG.multipliedBy(2);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                Started started =
                        start(source, new ReadThroughSettings(never, never, Duration.ofMillis(50), Long.MAX_VALUE));
                Connection watcher = started.cluster().connect("postgres");
                Connection reader = started.cluster().connect("postgres")) {
            String began = value(watcher, "select pg_postmaster_start_time()");
            String pid = value(reader, "select pg_backend_pid()");
            String waits = "select count(*) from pg_stat_activity where wait_event = 'DataFileRead' and pid = " + pid;
            String signal = "select pg_%s_backend(%s)";
            // The catalogs that these statements need become local.
            value(reader, "select a::text from accounts a where ctid = '(0,1)'");
            value(watcher, waits);
            value(watcher, signal.formatted("cancel", "null"));
            value(watcher, signal.formatted("terminate", "null"));

            String row = "select a::text from accounts a where ctid = '(%d,1)'";
            String timed = "set local statement_timeout = 300; " + row;
            source.hold();
            try {
                Future<String> cancelled = threads.submit(() -> value(reader, row.formatted(1000)));
                await().atMost(HANG).until(() -> value(watcher, waits).equals("1"));
                value(watcher, signal.formatted("cancel", pid));
                assertFails("57014", "user request", cancelled);

                // The first one needs the buffer of the cancelled read.
                for (int block : List.of(1000, 2000)) {
                    assertFails(
                            "57014", "statement timeout", threads.submit(() -> value(reader, timed.formatted(block))));
                }
                assertTrue(value(reader, row.formatted(0)).startsWith("(1,"), "local blocks are still read");

                source.release();
                try (Connection other = started.cluster().connect("postgres")) {
                    String otherPid = value(other, "select pg_backend_pid()");
                    value(other, row.formatted(0));
                    source.hold();
                    Future<String> terminated = threads.submit(() -> value(other, row.formatted(3000)));
                    await().atMost(HANG)
                            .until(() ->
                                    value(watcher, waits.replace(pid, otherPid)).equals("1"));
                    value(watcher, signal.formatted("terminate", otherPid));
                    assertFails("57P01", "administrator command", terminated);
                }
            } finally {
                source.release();
            }
            // This session has yet to read the reply to its first request, which must not answer a later one.
            assertEquals(hashes, value(reader, HASHES));
            assertEquals(began, value(watcher, "select pg_postmaster_start_time()"), "no session was lost in a crash");
            assertEquals(0, started.agent().figures().failedReads());
        }
    }

    @Test
    void givenAStandby_whenReplayAndAQueryMissManyBlocks_thenOnlyTheQueryFetchesTheWholeTable() throws Exception {
        WholeFileBudget budget = new WholeFileBudget(2, () -> WholeFileBudget.Use.ALONE);
        try (Started primary = start(TestCluster.source(original), ReadThroughSettings.DEFAULT);
                Started standby = start(
                        TestCluster.source(original),
                        ReadThroughSettings.DEFAULT,
                        Map.of("standby.signal", "", "postgresql.auto.conf", """
                                primary_conninfo = 'host=%s user=postgres'
                                recovery_prefetch = off
                                """.formatted(
                                        primary.cluster().pgdata)))) {
            standby.agent().fetchWholeFiles(budget, () -> false, Map.of());
            // Without page images, replay has to read each block.
            primary.cluster()
                    .execute("alter system set full_page_writes = off", "select pg_reload_conf()", "checkpoint");
            String rows =
                    "select count((select 1 from accounts where aid = g * 77773 %% 300000 + 1 %s)) from generate_series(%d, %d) g";
            primary.cluster().query(rows.formatted("for update", 1, 1000));
            String replayed = "select pg_last_wal_replay_lsn() >= '%s'"
                    .formatted(primary.cluster().query("select pg_switch_wal()"));
            await().atMost(HANG).until(() -> standby.cluster().query(replayed).equals("t"));
            assertTrue(standby.agent().figures().misses() > 700, standby.agent().figures()::toString);
            assertEquals(0, budget.requestedBlocks());

            standby.cluster().query(rows.formatted("and bid >= 0", 1001, 4000));

            assertTrue(budget.requestedBlocks() > 0);
        }
    }

    @Test
    void givenWaitingReads_whenATransactionTimesOutAClientLeavesOrRecoveryConflicts_thenOnlyThoseEnd()
            throws Exception {
        Silent source = new Silent();
        Duration never = HANG.multipliedBy(2);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                Started primary = start(TestCluster.source(original), ReadThroughSettings.DEFAULT);
                Started standby = start(
                        source,
                        new ReadThroughSettings(never, never, Duration.ofMillis(50), Long.MAX_VALUE),
                        Map.of("standby.signal", "", "postgresql.auto.conf", """
                                primary_conninfo = 'host=%s user=postgres'
                                max_standby_streaming_delay = 0
                                client_connection_check_interval = 50
                                """.formatted(primary.cluster().pgdata)));
                Connection writer = primary.cluster().connect("postgres");
                Connection watcher = standby.cluster().connect("postgres");
                Connection patient = standby.cluster().connect("postgres");
                Connection timed = standby.cluster().connect("postgres");
                Connection leaving = standby.cluster().connect("postgres");
                Connection conflicting = standby.cluster().connect("postgres")) {
            String row = "select aid from accounts where ctid = '(%d,1)'";
            String victim = "select i from victim where ctid = '(%d,1)'";
            String waiting = "select count(*) from pg_stat_activity where wait_event = 'DataFileRead'";
            String hasLeft = "select count(*) = 0 from pg_stat_activity where pid = "
                    + value(leaving, "select pg_backend_pid()");
            String lock = "begin; lock table victim; commit; select pg_switch_wal()";
            // The catalogs that these statements need become local.
            for (String sql : List.of(row.formatted(0), victim.formatted(0), waiting, hasLeft)) {
                value(watcher, sql);
            }

            Future<String> answer;
            source.hold();
            try {
                answer = threads.submit(() -> value(patient, row.formatted(1000)));
                threads.submit(() -> value(leaving, row.formatted(2000)));
                Future<String> conflict = threads.submit(() -> value(conflicting, victim.formatted(30)));
                await().atMost(HANG).until(() -> value(watcher, waiting).equals("3"));

                assertFails(
                        "25P04",
                        "transaction timeout",
                        threads.submit(
                                () -> value(timed, "set local transaction_timeout = 300; " + row.formatted(3000))));
                leaving.abort(Runnable::run);
                await().atMost(HANG).until(() -> value(watcher, hasLeft).equals("t"));
                value(writer, lock);
                assertFails("40001", "conflict with recovery", conflict);
            } finally {
                source.release();
            }
            assertEquals(
                    value(writer, row.formatted(1000)),
                    answer.get(HANG.toSeconds(), TimeUnit.SECONDS),
                    "the checks of its client did not end this read");
        }
    }

    @Test
    void givenAFullCache_whenAReadIsCancelled_thenItsLateBlockDoesNotAnswerTheNextRead() throws Exception {
        Silent source = new Silent();
        Duration never = HANG.multipliedBy(2);
        try (Started started = start(source, new ReadThroughSettings(never, never, Duration.ofMillis(50), 1 << 20));
                Connection reader = started.cluster().connect("postgres")) {
            // The start has filled the cache. The catalogs that this statement needs stay in the server's buffers.
            String row = "select aid from accounts where ctid = '(%d,1)'";
            long rowsOfABlock = Long.parseLong(value(reader, row.formatted(1))) - 1;

            source.hold();
            try {
                SQLException error = assertThrows(
                        SQLException.class,
                        () -> value(reader, "set local statement_timeout = 300; " + row.formatted(1000)));
                assertEquals("57014", error.getSQLState());
            } finally {
                source.release();
            }

            for (int block : List.of(2000, 1000)) {
                assertEquals(block * rowsOfABlock + 1, Long.parseLong(value(reader, row.formatted(block))));
            }
        }
    }

    private static void assertFails(String state, String reason, Future<String> statement) {
        Throwable cause = assertThrows(
                        ExecutionException.class, () -> statement.get(HANG.toSeconds(), TimeUnit.SECONDS))
                .getCause();
        SQLException error = assertInstanceOf(SQLException.class, cause);
        assertEquals(state, error.getSQLState(), error::toString);
        assertTrue(error.toString().contains(reason), error::toString);
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            try (ResultSet rows = statement.getResultSet()) {
                return rows != null && rows.next() ? String.valueOf(rows.getString(1)) : "";
            }
        }
    }

    @Test
    void givenSourceAway_whenQueried_thenItIsAnIoErrorAndThenItWorksAgain() throws Exception {
        AtomicBoolean away = new AtomicBoolean();
        BlockSource through = TestCluster.source(original);
        BlockSource source = (file, first, count) ->
                away.get() ? CompletableFuture.failedFuture(new IOException("away")) : through.read(file, first, count);
        ReadThroughSettings settings = new ReadThroughSettings(
                Duration.ofMillis(500), Duration.ofMillis(500), Duration.ofMillis(50), Long.MAX_VALUE);
        try (Started started = start(source, settings)) {
            TestCluster cluster = started.cluster();
            try (Connection connection = cluster.connect("postgres");
                    Statement statement = connection.createStatement()) {
                String oneRow = "select aid from accounts where aid = 1";
                statement.execute(oneRow);
                away.set(true);
                statement.execute(oneRow); // all local
                SQLException e =
                        assertThrows(SQLException.class, () -> statement.execute("select sum(abalance) from accounts"));
                assertEquals("58030", e.getSQLState());
                assertTrue(String.valueOf(e.getMessage()).contains("could not read"), e.getMessage());
                statement.execute(oneRow);
                away.set(false);
                statement.execute("select sum(abalance) from accounts");
            }
            assertTrue(cluster.isAlive());
        }
    }
}
