package io.spg99.gateway.server;

import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.PooledByteBufAllocator;
import io.spg99.testrules.Slow;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a client could do to hurt, and the limits against it; the start and the stop of a Gateway. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class HostileClientsTest {

    private static final int VERSION_3 = 3 << 16;
    private static final Map<String, String> PARAMETERS =
            Map.of("user", GatewayPostgres.USER, "database", GatewayPostgres.DATABASE);

    private final GatewayPostgres postgres;
    private final Deque<GatewayFixture> started = new ArrayDeque<>();

    HostileClientsTest(GatewayPostgres postgres) {
        this.postgres = postgres;
    }

    private void start(String overrides) throws Exception {
        started.push(new GatewayFixture(postgres, overrides));
        gateway().databases.awake();
    }

    private GatewayFixture gateway() {
        return started.element();
    }

    @AfterEach
    void stop() throws Exception {
        gateway().stop();
    }

    private RawClient raw() throws IOException {
        return new RawClient(gateway().server.port());
    }

    private void assertServes() throws SQLException {
        try (Connection connection = gateway().connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT 1")) {
            assertTrue(rows.next());
        }
    }

    @Test
    void givenWrongPasswordsFromOneAddress_thenItsChecksWaitLongerAndARightOneStillLogsIn() throws Exception {
        start("login-backoff { free-failures = 2, first = 300ms, longest = 600ms }");
        logInWrongly("nobody_here");
        long began = System.nanoTime();
        logInWrongly("nobody_else");
        assertEquals(0, delays());
        for (int earliestMillis : List.of(300, 900, 1500)) {
            logInWrongly("nobody_here");
            assertTrue(millisSince(began) >= earliestMillis);
        }

        assertServes();
        assertTrue(millisSince(began) >= 2100);
        double delayed = delays();
        assertServes();
        began = System.nanoTime();
        logInWrongly(GatewayPostgres.USER);
        assertEquals(delayed, delays());
        assertServes();
        assertTrue(millisSince(began) >= 600);
    }

    @Test
    void givenAPoolThatHasTriedAnOldPassword_whenTheDelayHasPassedSince_thenTheRightOneDoesNotWait() throws Exception {
        start("login-backoff { free-failures = 1, first = 50ms, longest = 50ms }");
        for (int i = 0; i < 10; i++) {
            logInWrongly(GatewayPostgres.USER);
        }
        long lastWrong = System.nanoTime();
        double delayed = delays();
        Awaitility.await("the delay to pass").until(() -> millisSince(lastWrong) > 50);

        assertServes();

        assertEquals(delayed, delays());
    }

    @Test
    void givenAGuesserThatLeavesEarly_thenNoneOfItsPasswordsIsChecked() throws Exception {
        start("login-backoff { free-failures = 0, first = 5m, longest = 5m }");
        logInWrongly(GatewayPostgres.USER);

        for (String guess : List.of(GatewayFixture.PASSWORD, "wrong", GatewayFixture.PASSWORD)) {
            double delayed = delays();
            try (RawClient guesser = raw()) {
                guesser.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, guess);
                gateway().awaitMetric("spg99_gateway_login_delays_total", delayed + 1);
            }
        }

        assertEquals(1, gateway().metric("spg99_gateway_login_failures_total"));
    }

    private static long millisSince(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos).toMillis();
    }

    private double delays() {
        return gateway().metrics.counter("spg99.gateway.login.delays").count();
    }

    private void logInWrongly(String user) {
        Properties properties = gateway().properties();
        properties.setProperty("user", user);
        properties.setProperty("password", "wrong");
        SQLException error = assertThrows(SQLException.class, () -> gateway().connect(properties));
        assertEquals("28P01", error.getSQLState());
    }

    @Test
    void givenManyWrongPasswordsThatWait_thenTheyHaveNoThreadAndOthersAreServed() throws Exception {
        start("login-backoff { free-failures = 0, first = 5m, longest = 5m }");
        assertServes();
        logInWrongly("nobody_here");
        int threads = Thread.activeCount();
        Deque<RawClient> waiting = new ArrayDeque<>();
        for (int i = 0; i < 100; i++) {
            RawClient client = raw();
            waiting.push(client);
            client.sendPassword("nobody_here", GatewayPostgres.DATABASE, "wrong");
        }
        Awaitility.await("all of them to wait").until(() -> delays() == 100);
        assertServes();
        assertTrue(Thread.activeCount() < threads + 50, "a thread each");
        for (RawClient client : waiting) {
            client.close();
        }
    }

    @Test
    void givenThousandHalfOpenConnections_thenServiceGoesOnAndTheyTimeOut() throws Exception {
        start("login-timeout = 1500ms");
        assertServes();
        long before = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
        List<Socket> halfOpen = new ArrayList<>();
        try {
            for (int i = 0; i < 1_000; i++) {
                Socket socket = new Socket(
                        InetAddress.getLoopbackAddress(), gateway().server.port());
                halfOpen.add(socket);
                if (i % 2 == 0) {
                    socket.getOutputStream().write(new byte[] {0, 0, 0, 8, 4, (byte) 0xd2, 0x16, 0x2f});
                }
            }
            assertServes();
            long grown = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory() - before;
            assertTrue(grown < 32L << 20, "direct memory grew by " + grown);
            for (Socket socket : halfOpen) {
                socket.setSoTimeout(HANG_MILLIS);
                while (socket.getInputStream().read() >= 0) {}
            }
        } finally {
            for (Socket socket : halfOpen) {
                socket.close();
            }
        }
        assertServes();
    }

    @Test
    void givenRandomBytes_thenAnErrorOrTheEndAndServiceGoesOn() throws Exception {
        start("login-timeout = 500ms");
        long seed = 42;
        Random random = new Random(seed);
        for (int i = 0; i < 60; i++) {
            byte[] noise = new byte[1 + random.nextInt(30_000)];
            random.nextBytes(noise);
            if (i % 3 == 0) {
                noise[0] = 0;
            }
            try (RawClient client = raw()) {
                if (i % 2 == 0) {
                    assertEquals('S', client.sslRequest().answer());
                    if (i % 4 == 0) {
                        client.startTls();
                    }
                }
                client.send(noise);
                assertTrue(client.closed());
            } catch (IOException e) {
                // Closed while we still wrote: as good.
            }
        }
        assertServes();
    }

    @Test
    void givenOversizedOrTruncatedStartupPackets_then08P01() throws Exception {
        start("");
        for (byte[] packet : List.of(
                new byte[] {0x7f, -1, -1, -1}, new byte[] {0, 0, 0x27, 0x11}, new byte[] {0, 0, 0, 7}, new byte[8])) {
            try (RawClient client = raw()) {
                assertTrue(client.send(packet).message().contains("C08P01\nMinvalid length of startup packet"));
                assertTrue(client.closed());
            }
        }
        gateway().stop();
        start("login-timeout = 300ms");
        try (RawClient client = raw()) {
            // The rest never comes: the login timeout ends it.
            assertTrue(client.send(new byte[] {0, 0, 1, 0, 0, 3}).closed());
        }
    }

    @Test
    void givenClientThatIsTooLate_thenItIsToldSoUnlessItWaitsForTls() throws Exception {
        start("login-timeout = 500ms");
        try (RawClient silent = raw()) {
            assertTooLate(silent);
        }
        try (RawClient inTls = raw()) {
            inTls.sslRequest().answer();
            assertTooLate(inTls.startTls());
        }
        try (RawClient withPassword = raw()) {
            withPassword.sslRequest().answer();
            withPassword.startTls().startup(VERSION_3, PARAMETERS);
            assertTrue(withPassword.message().startsWith("R"));
            assertTooLate(withPassword);
        }
        try (RawClient beforeTls = raw()) {
            assertEquals('S', beforeTls.sslRequest().answer());
            assertTrue(beforeTls.closed());
        }
    }

    /** The limit exceeds Netty's own for a handshake, which is ten seconds. */
    @Test
    void givenAClientThatIsSlowToBeginTls_thenItHasTheWholeTimeOfALogin() throws Exception {
        start("login-timeout = 11s");
        long began = System.nanoTime();
        try (RawClient slow = raw()) {
            assertEquals('S', slow.sslRequest().answer());
            assertTrue(slow.closed());
        }
        assertTrue(millisSince(began) >= 11_000);
    }

    private static void assertTooLate(RawClient client) throws IOException {
        String answer = client.message();
        assertTrue(answer.contains("C57014\nMcanceling authentication due to timeout"), answer);
        assertTrue(client.closed());
    }

    @Test
    void givenTerminateAsTheFirstMessage_thenTheConnectionIsClosedWithoutAnAnswer() throws Exception {
        start("");
        try (RawClient client = raw()) {
            client.send(new byte[] {'X', 0, 0, 0, 4});
            assertThrows(EOFException.class, client::answer);
        }
        assertServes();
    }

    @Test
    void givenPlainBytesAfterSslRequest_thenTlsIsOfferedAndTheyAreNotTakenForEncryptedOnes() throws Exception {
        start("");
        byte[] query = {'Q', 0, 0, 0, 5, 0};
        byte[] terminate = {'X', 0, 0, 0, 4};
        for (byte[] early : List.of(query, terminate)) {
            try (RawClient client = raw()) {
                assertEquals('S', client.sslRequest().send(early).answer());
                assertTrue(client.closed());
            }
            byte[] together = new byte[8 + early.length];
            System.arraycopy(new byte[] {0, 0, 0, 8, 4, (byte) 0xd2, 0x16, 0x2f}, 0, together, 0, 8);
            System.arraycopy(early, 0, together, 8, early.length);
            try (RawClient client = raw()) {
                assertEquals('S', client.send(together).answer());
                assertTrue(client.closed());
            }
        }
        assertServes();
    }

    @Test
    void givenGssRequestThenNewerProtocol_thenDeclinedAndNegotiatedDown() throws Exception {
        start("");
        try (RawClient client = raw()) {
            assertEquals('N', client.packet(80877104).answer());
            assertEquals('S', client.sslRequest().answer());
            client.startTls().startup(VERSION_3 + 9, Map.of("user", GatewayPostgres.USER, "_pq_.option", "1"));
            String negotiation = client.message();
            assertEquals("v\n\u0003\n\u0002\n\n\n\u0001_pq_.option\n", negotiation);
            assertEquals("R\n\n\n\nSCRAM-SHA-256-PLUS\nSCRAM-SHA-256\n\n", client.message());
        }
        try (RawClient client = raw()) {
            client.sslRequest().answer();
            String answer = client.startTls().startup(2 << 16, PARAMETERS).message();
            assertTrue(answer.contains("C0A000\nMunsupported frontend protocol 2.0"), answer);
        }
    }

    @Test
    void givenAKnownProtocol_thenTheClientKeepsIt() throws Exception {
        start("");
        try (RawClient client = raw()) {
            client.sslRequest().answer();
            String answer = client.startTls().startup(VERSION_3 + 2, PARAMETERS).message();
            assertTrue(answer.startsWith("R"), answer);
        }
        try (RawClient client = raw()) {
            client.sslRequest().answer();
            client.startTls().startup(VERSION_3, Map.of("user", GatewayPostgres.USER, "_pq_.option", "1"));
            assertEquals("v\n\u0003\n\n\n\n\n\u0001_pq_.option\n", client.message());
        }
    }

    @Test
    void givenNoUser_then28000() throws Exception {
        start("");
        try (RawClient client = raw()) {
            client.sslRequest().answer();
            String answer = client.startTls()
                    .startup(VERSION_3, Map.of("database", "app"))
                    .message();
            assertTrue(answer.contains("C28000\n"), answer);
        }
    }

    @Test
    void givenOversizedPasswordMessage_then08P01() throws Exception {
        start("");
        try (RawClient client = raw()) {
            client.sslRequest().answer();
            client.startTls().startup(VERSION_3, PARAMETERS).message();
            String answer = client.send(new byte[] {'p', 0x3f, -1, -1, -1}).message();
            assertTrue(answer.contains("C08P01\n"), answer);
            assertTrue(client.closed());
        }
    }

    @Test
    void givenCancelRequestWithAWrongKey_thenItIsClosedWithoutAWord() throws Exception {
        start("");
        try (RawClient client = raw()) {
            assertTrue(client.packet(80877102, 1, 2).closed());
        }
    }

    @Test
    void givenTooManyBeforeLogin_then53300() throws Exception {
        start("max-pre-auth-connections = 2");
        try (RawClient first = raw();
                RawClient second = raw()) {
            first.send(new byte[1]);
            second.send(new byte[1]);
            Awaitility.await("the limit to be reached").until(() -> {
                try (RawClient third = raw()) {
                    return third.sslRequest().answer() == 'E';
                }
            });
        }
        Awaitility.await("room again").ignoreExceptions().until(() -> {
            assertServes();
            return true;
        });
    }

    @Test
    void givenTooManyLoggedIn_then53300() throws Exception {
        start("max-connections = 1");
        try (Connection only = gateway().connect()) {
            SQLException refused =
                    assertThrows(SQLException.class, () -> gateway().connect());
            assertEquals("53300", refused.getSQLState());
            assertTrue(only.isValid(HANG_SECONDS));
        }
    }

    @Test
    void givenOneDatabaseHasAllConnections_thenItsSiblingAndTheAdminConsoleLogIn() throws Exception {
        start("max-connections = 12");
        List<Connection> leaked = new ArrayList<>();
        try (RawClient sibling = raw()) {
            for (int count = 0; count < 12; count++) {
                leaked.add(gateway().connect());
            }
            SQLException refused =
                    assertThrows(SQLException.class, () -> gateway().connect());
            assertTrue(refused.toString().contains("this database has 12 of its connections"), refused::toString);
            assertEquals(
                    "db-1",
                    gateway().server.largestIfFull().orElseThrow().holder().database());

            try (RawClient admin = raw()) {
                admin.sslRequest().answer();
                admin.startTls().startup(VERSION_3, Map.of("user", "anybody", "database", "spg99"));
                admin.message();
                admin.sendSasl("", GatewayFixture.API_KEY + "\0");
                assertTrue(admin.message().startsWith("R"));
                sibling.sendPassword(GatewayPostgres.USER, GatewayFixture.PARENT, GatewayFixture.PASSWORD);
                sibling.message();
                assertTrue(sibling.message().startsWith("R"));
            }
        } finally {
            for (Connection connection : leaked) {
                connection.close();
            }
        }
    }

    @Test
    void givenOneUsersLoginsHaveAllPlaces_thenAnotherUserLogsInFromTheSameAddress() throws Exception {
        start("max-pre-auth-connections = 8");
        List<RawClient> stuck = new ArrayList<>();
        try {
            for (int count = 0; count <= 8; count++) {
                RawClient client = raw();
                stuck.add(client);
                client.sslRequest().answer();
                client.startTls().startup(VERSION_3, Map.of("user", "tnt_slow", "database", "shop"));
                String answer = client.message();
                assertTrue(count < 8 ? answer.startsWith("R") : answer.contains("too many logins"), answer);
            }

            assertServes();
        } finally {
            for (RawClient client : stuck) {
                client.close();
            }
        }
    }

    @Test
    void givenBusyPort_whenStarting_thenTheErrorSaysWhatToDo() throws Exception {
        start("");
        ExecutionException failure = assertThrows(
                ExecutionException.class,
                () -> new GatewayFixture(postgres, "port = " + gateway().server.port()).stop());
        assertTrue(String.valueOf(failure.getMessage()).contains("choose another port"), failure.getMessage());
    }

    @Test
    void givenSessions_whenStopping_thenTheyAreTold57P01() throws Exception {
        start("");
        try (Connection connection = gateway().connect();
                Statement statement = connection.createStatement()) {
            gateway().server.stop(Duration.ofSeconds(3)).toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
            SQLException told = assertThrows(SQLException.class, () -> statement.execute("SELECT 1"));
            assertEquals("57P01", told.getSQLState());
            assertThrows(SQLException.class, () -> gateway().connect());
        }
    }

    /** libpq tries its next host only after 57P03, and only if AuthenticationOk has not come before it. */
    @Test
    void givenUnfinishedLogins_whenStopping_thenEachGets57P03BeforeAuthenticationOk() throws Exception {
        start("wake-notice-after = 10m");
        gateway().databases.asleep();
        try (RawClient waiting = new RawClient(gateway().server.port());
                RawClient asked = new RawClient(gateway().server.port());
                RawClient early = new RawClient(gateway().server.port())) {
            waiting.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            assertTrue(waiting.message().contains("v="), "the end of SCRAM");
            asked.sslRequest().answer();
            asked.startTls().startup(VERSION_3, PARAMETERS).message();
            early.sslRequest().answer();

            gateway().server.stop(Duration.ofMinutes(10));

            assertRefusedForStop(waiting);
            assertRefusedForStop(asked);
            assertRefusedForStop(early.startTls().startup(VERSION_3, PARAMETERS));
        }
    }

    private static void assertRefusedForStop(RawClient client) throws IOException {
        String message = client.message();
        assertTrue(message.startsWith("E") && message.contains("C57P03"), message);
    }

    @Test
    void givenComputeWithAForeignCertificate_whenConnecting_thenItIsNotTrusted() throws Exception {
        start("wake-timeout = 1s, tls.backend-name = someone.else");
        SQLException refused = assertThrows(SQLException.class, () -> gateway().connect());
        assertEquals("57P03", refused.getSQLState());
        assertTrue(gateway()
                .metrics
                .scrape()
                .lines()
                .anyMatch(line -> line.matches("gw_backend_tls_handshake_errors_total [1-9].*")));
    }
}
