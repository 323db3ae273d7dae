package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.gateway.pool.ConnectionPools;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.gateway.pool.PoolsSettings;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Freeze, drain, resume and move, through the pool actor's protocol, with clients at work. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class FreezeTest {

    /** No test waits this long, so a freeze with this limit never ends by itself. */
    private static final Duration LONG = Duration.ofMinutes(10);

    /** Marks a test whose freeze must outlast the Gateway's timeouts and its lease, which are short for it. */
    private static final String SHORT_TIMEOUTS = "short-timeouts";

    private GatewayPostgres postgres;
    private GatewayFixture gateway;
    private ActorRef<PoolsCommand> pools;
    private TestProbe<FreezeEvent> freezes;
    /** What the database is told. */
    private TestProbe<PoolsEvent> events;

    private ExecutorService clients;
    private int generation = 2;

    @BeforeEach
    void start(GatewayPostgres shared, TestInfo test) throws Exception {
        boolean shortTimeouts = test.getTags().contains(SHORT_TIMEOUTS);
        String timeouts = shortTimeouts ? ", wake-timeout = 3s, pool.checkout-timeout = 3s" : "";
        Duration ttl = Duration.ofSeconds(shortTimeouts ? 6 : 600);
        postgres = shared;
        clients = Executors.newCachedThreadPool();
        List<TestProbe<PoolsEvent>> told = new ArrayList<>();
        gateway = new GatewayFixture(shared, "pool.linger = 5s" + timeouts, (actors, fake) -> {
            told.add(actors.createTestProbe());
            pools = actors.spawn(ConnectionPools.create(
                    told.getFirst().ref(), new PoolsSettings(ttl, Duration.ZERO, 10, 20), Clock.systemUTC()));
            return (databaseId, command) -> pools.tell(new PoolsCommand.FromGateway(command));
        });
        events = told.getFirst();
        freezes = gateway.actors.createTestProbe();
        writerReady();
    }

    @AfterEach
    void stop() throws Exception {
        clients.shutdownNow();
        gateway.stop();
        Awaitility.await("the end of its connections").until(() -> backends().isEmpty());
    }

    private void writerReady() {
        pools.tell(new PoolsCommand.WriterReady(generation, location()));
    }

    private WriterLocation location() {
        return new WriterLocation("127.0.0.1", postgres.port(), Optional.empty());
    }

    private void freeze(Duration limit) {
        pools.tell(new PoolsCommand.Freeze(limit, freezes.ref()));
    }

    private void drained() {
        assertEquals(new FreezeEvent.Drained(generation), freezes.receiveMessage());
    }

    @Test
    void givenRunningTransaction_whenFrozen_thenItFinishesAndOthersWaitUntilResumed() throws Exception {
        try (Connection running = gateway.connect();
                Connection other = gateway.connect()) {
            running.setAutoCommit(false);
            query(running, "SELECT 1");
            freeze(LONG);
            Future<String> waiting = clients.submit(() -> query(other, "SELECT 2"));
            Future<Connection> login = clients.submit(() -> gateway.connect());
            freezes.expectNoMessage(Duration.ofMillis(200));
            assertEquals("3", query(running, "SELECT 3"));
            running.commit();
            drained();
            assertFalse(waiting.isDone());
            assertFalse(login.isDone());
            pools.tell(PoolsCommand.Resume.INSTANCE);
            assertEquals("2", waiting.get(HANG_SECONDS, TimeUnit.SECONDS));
            login.get(HANG_SECONDS, TimeUnit.SECONDS).close();
        }
    }

    @Test
    void givenFreezeThatIsNotDrained_whenResumed_thenEverythingGoesOnAndTheNextFreezeWorks() throws Exception {
        try (Connection running = gateway.connect();
                Connection other = gateway.connect()) {
            running.setAutoCommit(false);
            query(running, "SELECT 1");
            for (int i = 0; i < 5; i++) {
                freeze(LONG);
                pools.tell(PoolsCommand.Resume.INSTANCE);
                assertInstanceOf(FreezeEvent.Thawed.class, freezes.receiveMessage());
                assertEquals("2", query(other, "SELECT 2"));
            }
            running.commit();
            freeze(LONG);
            drained();
            pools.tell(PoolsCommand.Resume.INSTANCE);
        }
    }

    @Test
    void givenListenerWhoseQueryIsHeldBack_whenCancelled_then57014AndItGoesOnListening() throws Exception {
        try (Connection listener = gateway.connect();
                Statement statement = listener.createStatement()) {
            execute(listener, "LISTEN something");
            freeze(LONG);
            drained();
            Future<SQLException> held =
                    clients.submit(() -> assertThrows(SQLException.class, () -> statement.execute("SELECT 1 / 0")));
            // Whether it has come there is not told: a request that finds nothing to cancel is repeated.
            Awaitility.await("the end of the query").until(() -> {
                statement.cancel();
                return held.isDone();
            });
            assertEquals("57014", held.get().getSQLState());
            pools.tell(PoolsCommand.Resume.INSTANCE);
            assertEquals("t", query(listener, "SELECT count(*) = 1 FROM pg_listening_channels()"));
        }
    }

    @Test
    void givenPinnedSession_whenFrozen_thenItIsInTheWayUntilItIsNot() throws Exception {
        try (Connection pinned = gateway.connect();
                Connection listener = gateway.connect()) {
            execute(pinned, "CREATE TEMP TABLE here (i int)");
            execute(listener, "LISTEN something");
            freeze(LONG);
            freezes.expectNoMessage(Duration.ofMillis(300));
            execute(pinned, "DROP TABLE here");
            drained();
            pools.tell(PoolsCommand.Resume.INSTANCE);
        }
    }

    @Test
    void givenAListener_whenTheWriterMovesAgainAndAgain_thenItHearsAllThatWasCommitted() throws Exception {
        AtomicBoolean enough = new AtomicBoolean();
        Set<String> heard = new HashSet<>();
        try (Connection listener = gateway.connect()) {
            execute(listener, "LISTEN moved");
            List<Future<Integer>> notifiers = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                int client = i;
                notifiers.add(clients.submit(() -> {
                    int count = 0;
                    try (Connection connection = gateway.connect()) {
                        do {
                            execute(connection, "NOTIFY moved, '" + client + "/" + count + "'");
                            count++;
                        } while (!enough.get());
                    }
                    return count;
                }));
            }
            for (int move = 0; move < 5; move++) {
                freeze(LONG);
                drained();
                generation++;
                writerReady();
                hear(listener, heard);
            }
            enough.set(true);
            int sent = 0;
            for (Future<Integer> notifier : notifiers) {
                sent += notifier.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
            int all = sent;
            Awaitility.await("all notifications").until(() -> {
                hear(listener, heard);
                return heard.size() == all;
            });
        }
    }

    /** What has come within a tenth of a second. */
    private static void hear(Connection listener, Set<String> heard) throws SQLException {
        // Own limit: the caller asks again until it has all notifications.
        for (PGNotification notification : listener.unwrap(PGConnection.class).getNotifications(100)) {
            heard.add(notification.getParameter());
        }
    }

    /** Fails if nobody wants a writer in this time. */
    private void awaitDemand(Duration limit) {
        events.fishForMessage(
                limit,
                event -> event instanceof PoolsEvent.Demand
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
    }

    @Test
    void givenAListener_whenTheDatabaseSleeps_thenItWakesNothing_andHearsWhoWakesIt() throws Exception {
        try (Connection listener = gateway.connect();
                Connection other = gateway.connect()) {
            execute(listener, "LISTEN slept");
            query(other, "SELECT 1");
            pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.STOPPED));
            assertThrows(AssertionError.class, () -> awaitDemand(Duration.ofMillis(500)), "a listener wakes nothing");
            generation++;
            Future<?> notified = clients.submit(() -> {
                execute(other, "NOTIFY slept, 'woken'");
                return null;
            });
            awaitDemand(HANG);
            writerReady();
            notified.get(HANG_SECONDS, TimeUnit.SECONDS);
            Set<String> heard = new HashSet<>();
            Awaitility.await("the notification").until(() -> {
                hear(listener, heard);
                return heard.contains("woken");
            });
        }
    }

    @Test
    void givenTransactionThatLasts_whenTheLimitPasses_thenEverythingGoesOn() throws Exception {
        try (Connection running = gateway.connect();
                Connection other = gateway.connect()) {
            running.setAutoCommit(false);
            query(running, "SELECT 1");
            freeze(Duration.ofMillis(500));
            assertEquals("2", query(other, "SELECT 2"));
            assertEquals(new FreezeEvent.Thawed(2, 1, 0), freezes.receiveMessage());
            running.commit();
        }
    }

    @Test
    void givenClientsAtWork_whenTheWriterMovesAgainAndAgain_thenNoneOfThemNotices() throws Exception {
        Properties prepared = gateway.properties();
        prepared.setProperty("prepareThreshold", "1");
        AtomicBoolean enough = new AtomicBoolean();
        List<Future<Integer>> work = new ArrayList<>();
        try (Connection setup = gateway.connect()) {
            execute(setup, "CREATE TABLE IF NOT EXISTS moving (client int PRIMARY KEY, n int)");
            execute(setup, "TRUNCATE moving");
        }
        for (int i = 0; i < 32; i++) {
            int client = i;
            work.add(clients.submit(() -> worker(prepared, client, enough)));
        }
        for (int move = 0; move < 5; move++) {
            freeze(LONG);
            drained();
            assertEquals("", transactions());
            generation++;
            writerReady();
            awaitProgress();
        }
        enough.set(true);
        for (Future<Integer> worker : work) {
            assertTrue(worker.get(HANG_SECONDS, TimeUnit.SECONDS) > 0);
        }
    }

    /** Counts in a table and in its head, with a setting of its own; any error is a failure. */
    private Integer worker(Properties properties, int client, AtomicBoolean enough) throws SQLException {
        try (Connection connection = gateway.connect(properties)) {
            execute(connection, "SET search_path = \"schema " + client + "\", public");
            execute(connection, "INSERT INTO public.moving VALUES (" + client + ", 0)");
            connection.setAutoCommit(false);
            int count = 0;
            try (PreparedStatement update =
                    connection.prepareStatement("UPDATE public.moving SET n = n + 1 WHERE client = ? RETURNING n")) {
                do { // once at least, however late it has come
                    update.setInt(1, client);
                    try (ResultSet rows = update.executeQuery()) {
                        assertTrue(rows.next());
                        count++;
                        assertEquals(count, rows.getInt(1));
                    }
                    assertEquals("\"schema " + client + "\", public", query(connection, "SHOW search_path"));
                    connection.commit();
                } while (!enough.get());
            }
            return count;
        }
    }

    private String transactions() throws SQLException {
        try (Connection admin = postgres.admin()) {
            return query(
                    admin,
                    "SELECT coalesce(string_agg(concat_ws(' ', state, wait_event, query), '; '), '')"
                            + " FROM pg_stat_activity WHERE usename = '" + GatewayPostgres.USER
                            + "' AND xact_start IS NOT NULL");
        }
    }

    @Test
    void givenAWriterInUse_whenTheNextOneIsComing_thenThereAreConnectionsToItBeforeTheSwitch() throws Exception {
        try (Connection one = gateway.connect();
                Connection two = gateway.connect()) {
            one.setAutoCommit(false);
            query(one, "SELECT 1");
            query(two, "SELECT 1");
            Set<String> before = backends();
            one.commit();
            pools.tell(new PoolsCommand.WriterComing(generation + 1, location()));
            Set<String> ahead = new HashSet<>();
            Awaitility.await("as many as are used").until(() -> {
                ahead.addAll(backends());
                ahead.removeAll(before);
                return ahead.size() >= 2;
            });
            assertTrue(before.contains(query(two, "SELECT pg_backend_pid()")), "they are not used yet");
            freeze(LONG);
            drained();
            generation++;
            writerReady();
            assertTrue(ahead.contains(query(one, "SELECT pg_backend_pid()")));
            assertTrue(ahead.contains(query(two, "SELECT pg_backend_pid()")));
        }
    }

    private void awaitProgress() throws SQLException {
        try (Connection admin = postgres.adminOf(GatewayPostgres.DATABASE)) {
            int before = Integer.parseInt(query(admin, "SELECT coalesce(sum(n), 0) FROM moving"));
            Awaitility.await("work to go on")
                    .until(() -> Integer.parseInt(query(admin, "SELECT coalesce(sum(n), 0) FROM moving")) > before);
        }
    }

    @Test
    @Tag(SHORT_TIMEOUTS)
    void givenMoreClientsThanConnections_whenFrozenForLongerThanTheyMayWaitForOne_thenAllAreServedAfterwards()
            throws Exception {
        List<Connection> sessions = new ArrayList<>();
        for (int i = 0; i < 25; i++) {
            sessions.add(gateway.connect());
        }
        freeze(LONG);
        drained();
        List<Future<String>> answers = sessions.stream()
                .map(session -> clients.submit(() -> query(session, "SELECT 1 FROM pg_sleep(0.3)")))
                .toList();
        Awaitility.await("longer than checkout-timeout")
                .pollDelay(Duration.ofMillis(3200))
                .until(() -> answers.stream().noneMatch(Future::isDone));
        pools.tell(PoolsCommand.Resume.INSTANCE);
        for (Future<String> answer : answers) {
            assertEquals("1", answer.get(HANG_SECONDS, TimeUnit.SECONDS));
        }
        for (Connection session : sessions) {
            session.close();
        }
    }

    @Test
    @Tag(SHORT_TIMEOUTS)
    void givenPgbenchWith32Clients_whenFrozenFor6Seconds_thenNoError() throws Exception {
        Process init = pgbench("-i", "-q", "-s", "1");
        init.getInputStream().readAllBytes();
        assertEquals(0, init.waitFor());
        Process bench = pgbench("-n", "-c", "32", "-j", "2", "-T", "9", "-M", "prepared", "-S");
        Awaitility.await("pgbench at work").until(() -> backends().size() >= 10);
        freeze(LONG);
        drained();
        // The freeze is what is measured: nothing else tells when it has lasted long enough.
        Awaitility.await("6 s of freeze")
                .pollDelay(Duration.ofSeconds(6))
                .untilAsserted(() -> assertEquals("", transactions()));
        pools.tell(PoolsCommand.Resume.INSTANCE);
        String output = new String(bench.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, bench.waitFor(), output);
        assertTrue(output.contains("number of failed transactions: 0 "), output);
    }

    private Set<String> backends() throws SQLException {
        try (Connection admin = postgres.admin();
                Statement statement = admin.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT pid FROM pg_stat_activity WHERE usename = '" + GatewayPostgres.USER + "'")) {
            Set<String> pids = new HashSet<>();
            while (rows.next()) {
                pids.add(rows.getString(1));
            }
            return pids;
        }
    }

    private Process pgbench(String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of("pgbench"));
        command.addAll(List.of(options));
        command.add("host=localhost port=" + gateway.server.port() + " user=" + GatewayPostgres.USER
                + " dbname=app sslmode=require");
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("PGPASSWORD", GatewayFixture.PASSWORD);
        try {
            return builder.start();
        } catch (IOException e) {
            assumeTrue(false, "pgbench is not installed");
            throw e;
        }
    }

    private static String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next());
            return rows.getString(1);
        }
    }
}
