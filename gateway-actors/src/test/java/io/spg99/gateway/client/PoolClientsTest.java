package io.spg99.gateway.client;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.client.ClientService.Causes;
import io.spg99.gateway.client.ClientService.Ended;
import io.spg99.gateway.client.ClientService.Listed;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.GatewayPostgres;
import io.spg99.gateway.server.SharedPostgres;
import io.spg99.gateway.server.TwoServerConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a Gateway tells the API about its clients. Each question and each answer is also serialized. */
@ExtendWith(SharedPostgres.class)
class PoolClientsTest {

    private GatewayFixture gateway;
    private final List<Connection> open = new CopyOnWriteArrayList<>();

    @BeforeEach
    void start(GatewayPostgres postgres) throws Exception {
        gateway = new GatewayFixture(postgres, "");
        gateway.databases.awake();
    }

    @AfterEach
    void stop() throws Exception {
        for (Connection connection : open) {
            connection.close();
        }
        gateway.stop();
    }

    private Connection connect(String name, String... more) throws SQLException {
        Properties properties = TwoServerConnections.with(gateway.properties(), more);
        // The driver then sends the name with the login.
        TwoServerConnections.with(properties, "ApplicationName", name, "assumeMinServerVersion", "17");
        open.add(gateway.connect(properties));
        return open.getLast();
    }

    private <T> T ask(Function<ActorRef<T>, ClientService.Command> question) throws Exception {
        T answer = ClientService.<T>askAll(
                        gateway.actors.system(),
                        replyTo -> gateway.actors
                                .serializationTestKit()
                                .verifySerialization(question.apply(replyTo), true),
                        HANG)
                .toCompletableFuture()
                .get(HANG_SECONDS, TimeUnit.SECONDS)
                .received()
                .getFirst();
        return gateway.actors.serializationTestKit().verifySerialization(answer, true);
    }

    private Listed list(String owner, Optional<String> databaseId, String after, int limit) throws Exception {
        return ask(replyTo -> new ClientService.ListClients(owner, databaseId, after, limit, replyTo));
    }

    private List<ConnectedClient> clients() throws Exception {
        return list(GatewayPostgres.USER, Optional.of("db-1"), "", 10).clients();
    }

    private Set<String> causes(Duration idleTimeout) throws Exception {
        return this.<Causes>ask(replyTo -> new ClientService.FindCauses("db-1", idleTimeout, 10, replyTo))
                .causes()
                .stream()
                .map(cause -> cause.reason() + " " + cause.origin().applicationName())
                .collect(Collectors.toSet());
    }

    private boolean end(String databaseId, String clientId) throws Exception {
        return this.<Ended>ask(replyTo -> new ClientService.EndClient(databaseId, clientId, replyTo))
                .found();
    }

    @Test
    void givenClients_whenListed_thenTheirTenantGetsThemInPages() throws Exception {
        String process = query(connect("first"), "SELECT pg_backend_pid()");
        execute(connect("second"), "BEGIN");
        execute(connect("unnamed", "options", "-c spg99.pool_mode=session"), "SET application_name = 'third'");

        Listed page = list(GatewayPostgres.USER, Optional.empty(), "", 2);
        Listed rest = list(
                GatewayPostgres.USER, Optional.empty(), page.clients().getLast().id(), 2);

        assertEquals(List.of(3, 3), List.of(page.total(), rest.total()));
        ConnectedClient first = page.clients().getFirst();
        assertEquals(new ClientOrigin(GatewayPostgres.USER, "127.0.0.1", "first"), first.origin());
        assertEquals(Optional.of(Integer.valueOf(process)), first.process());
        assertEquals(
                List.of("idle", "idle_in_transaction"),
                page.clients().stream().map(ConnectedClient::state).toList());
        assertEquals(
                List.of("third session"),
                rest.clients().stream()
                        .map(client -> client.origin().applicationName() + " " + client.poolMode())
                        .toList());
        assertEquals(0, list("another tenant", Optional.empty(), "", 2).total());
        assertEquals(0, list(GatewayPostgres.USER, Optional.of("db-0"), "", 2).total());
    }

    @Test
    void givenAClientOfASleepingDatabase_whenListedAndEnded_thenNothingWakes() throws Exception {
        Connection idle = connect("idle");
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        String id = clients().getFirst().id();

        assertFalse(end("db-0", id));
        assertTrue(end("db-1", id));

        assertFalse(end("db-1", id));
        assertEquals(
                "57P01",
                assertThrows(SQLException.class, () -> query(idle, "SELECT 1")).getSQLState());
        assertEquals(List.of(), gateway.databases.told(LeaseCommand.Acquire.class));
    }

    @Test
    void givenARunningStatement_whenItsClientIsEnded_thenItsLocksAreFreed() throws Exception {
        Connection busy = connect("busy");
        execute(busy, "SELECT pg_advisory_lock(70)");
        CompletableFuture<SQLException> failure = CompletableFuture.supplyAsync(
                () -> assertThrows(SQLException.class, () -> execute(busy, "SELECT pg_sleep(3600)")),
                Thread::startVirtualThread);
        try (Connection admin = gateway.postgres.adminOf(GatewayPostgres.DATABASE)) {
            Awaitility.await("the statement")
                    .until(() -> query(
                                    admin,
                                    "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND application_name = 'busy'")
                            .equals("1"));
            assertEquals(Set.of("advisory_lock busy", "running_statement busy"), causes(Duration.ZERO));

            assertTrue(end("db-1", clients().getFirst().id()));

            failure.get(HANG_SECONDS, TimeUnit.SECONDS);
            execute(admin, "SELECT pg_advisory_xact_lock(70)");
        }
    }

    @Test
    void givenClientsOfEachKind_thenOnlyThoseThatPreventSleepAreCauses() throws Exception {
        execute(connect("importer"), "CREATE TEMP TABLE staged (n int)");
        execute(connect("forgetful"), "BEGIN");
        connect("agent", "options", "-c spg99.pool_mode=session");
        connect("agent", "options", "-c spg99.pool_mode=session");
        execute(connect("listener"), "LISTEN news; SELECT pg_backend_pid()");
        execute(connect("spg99_health"), "BEGIN");
        connect("cron").close();

        Awaitility.await()
                .untilAsserted(() -> assertEquals(
                        Set.of("temporary_object importer", "transaction forgetful", "session_mode agent"),
                        causes(Duration.ZERO)));
        Set<String> recent = causes(Duration.ofHours(1));
        assertTrue(recent.contains(AwakeCause.RECENT_STATEMENT + " cron"), recent::toString);
        assertFalse(recent.contains(AwakeCause.RECENT_STATEMENT + " spg99_health"), recent::toString);
    }

    @Test
    void givenNoLease_whenAClientWaits_thenTheDatabaseLearnsWhoItIs() throws Exception {
        connect("nightly");

        assertEquals(List.of(new ClientOrigin(GatewayPostgres.USER, "127.0.0.1", "nightly")), gateway.databases.named);
    }

    @Test
    void givenAWakeForEach_whenACustomerWaitsToo_thenTheDatabaseLearnsThat() throws Exception {
        gateway.databases.asleep();
        try (ExecutorService clients = Executors.newCachedThreadPool()) {
            Future<Connection> each = clients.submit(() -> connect(ClientOrigin.BACKGROUND_APPLICATION));
            Awaitility.await().until(() -> gateway.databases.named.size() == 1);

            Future<Connection> customer = clients.submit(() -> connect("shop"));

            Awaitility.await().until(() -> gateway.databases.named.size() == 2);
            assertEquals("shop", gateway.databases.named.getLast().applicationName());
            gateway.databases.awake();
            each.get(HANG_SECONDS, TimeUnit.SECONDS);
            customer.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    private RecentLogin recent(String name) throws Exception {
        String database = clients().getFirst().databaseId();
        return list(GatewayPostgres.USER, Optional.of(database), "", 1).recent().orElseThrow().logins().stream()
                .filter(login -> login.origin().applicationName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void givenSessionsThatHaveEnded_thenOnlyTheLostOnesHaveALoss() throws Exception {
        Connection customer = connect("customer");
        Connection orderly = connect(ClientOrigin.BACKGROUND_APPLICATION);
        assertThrows(SQLException.class, () -> query(orderly, "SELECT 1 / 0"));
        orderly.close();
        for (int i = 0; i < RecentLogins.MAX_ORIGINS; i++) {
            connect("web" + i).close();
        }
        Connection ended = connect("ended", "options", "-c spg99.pool_mode=session");
        assertThrows(SQLException.class, () -> query(ended, "SELECT pg_terminate_backend(pg_backend_pid())"));
        Connection killed = connect("killed");
        CompletableFuture<SQLException> waiting = CompletableFuture.supplyAsync(
                () -> assertThrows(SQLException.class, () -> query(killed, "SELECT pg_sleep(3600) AS killed")));
        String sleeper = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE '%killed'";
        Awaitility.await()
                .until(() -> query(customer, "SELECT count(*) " + sleeper).equals("1"));

        killed.abort(Runnable::run);
        waiting.join();

        Awaitility.await()
                .until(() -> recent("killed").lostAt().isPresent()
                        && recent("ended").lostAt().isPresent());
        assertTrue(recent(ClientOrigin.BACKGROUND_APPLICATION).usedAt().isPresent());
        assertEquals(
                Optional.empty(), recent(ClientOrigin.BACKGROUND_APPLICATION).lostAt());
        query(customer, "SELECT count(pg_terminate_backend(pid)) " + sleeper);
    }
}
