package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * One database takes all that it can get of each shared resource in turn. Meanwhile a ledger runs in a database of another
 * tenant, and one in a database of the same tenant. The platform needs the {@link #SETTINGS} and a small disk.
 */
public final class Neighbours implements AutoCloseable {

    public static final int DISK_MEGABYTES = 900;

    private static final int CLIENTS = 100;
    private static final int REQUESTS = 8;

    public static final List<String> SETTINGS = List.of(
            "-Dspg99.gateway.max-connections=" + CLIENTS,
            "-Dspg99.lifecycle.sql.max-running=" + REQUESTS,
            "-Dspg99.compute.memory=1280MiB",
            "-Dspg99.compute.room-timeout=3s");

    /** A full node would otherwise stop a database between two uses. */
    private static final String AWAKE = "\"idle_timeout\":\"never\"";

    private record Database(String tenant, String name, String user, String password) {
        Database sibling(String other) {
            return new Database(tenant, other, user, password);
        }

        String path() {
            return "/v2/tenants/%s/dbs/%s".formatted(tenant, name);
        }
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ApiClient api;
    private final String gateway;
    private final Database loud;
    private final Database sleeper;
    private final List<Database> calm;
    private final List<Ledger> ledgers = new ArrayList<>();

    /** @param gateway its host and port */
    public Neighbours(ApiClient api, String gateway) {
        this.api = api;
        this.gateway = gateway;
        this.loud = createTenant("loud");
        Database quiet = createTenant("quiet");
        this.sleeper = create(quiet.sibling("sleeper"), AWAKE);
        this.calm = List.of(create(quiet, AWAKE), create(loud.sibling("sibling"), AWAKE));
        create(loud, AWAKE + ",\"autoscale\":true,\"max_profile\":\"L2\",\"logical_replication\":true");
    }

    /** Takes the API's URL and the Gateway's address, and the key from {@code SPG99_TOKEN}. It runs beside a container. */
    public static void main(String[] arguments) throws Exception {
        try (Neighbours neighbours =
                new Neighbours(new ApiClient(arguments[0], System.getenv("SPG99_TOKEN")), arguments[1])) {
            neighbours.exhaustEachResource();
        }
    }

    public void exhaustEachResource() throws Exception {
        for (Database database : calm) {
            Ledger ledger =
                    new Ledger(url(database), database.user(), database.password()).thinking(Duration.ofMillis(100));
            ledgers.add(ledger);
            ledger.createTable();
            ledger.start(1);
        }
        List<JsonNode> generations = generations();

        takeAllCpus();
        takeAllConnections();
        takeAllRequests();
        fillDiskWithATemporaryTable();
        fillDiskWithASlot();
        takeAllMemory();

        for (Ledger ledger : ledgers) {
            ledger.stop();
            assertEquals(Map.of(), ledger.failures());
            ledger.verify();
        }
        assertEquals(generations, generations());
    }

    /** The queries are short, because a change of size waits while one has run for a second, also on a slow machine. */
    private void takeAllCpus() throws Exception {
        AtomicBoolean enough = new AtomicBoolean();
        List<Future<Boolean>> sessions =
                several(Math.min(2 * Runtime.getRuntime().availableProcessors(), 80), () -> {
                    try (Connection session = connect(loud)) {
                        while (!enough.get()) {
                            AgentStatements.execute(
                                    session, "SELECT count(*) FROM (SELECT generate_series(1, 200000)) s");
                        }
                    }
                    return true;
                });
        awaitLoud(view -> view.path("held_back").asText().contains("CPUs"));
        eventually("it is listed first")
                .until(() -> api.get("/v2/dbs?sort=-cpu_used&limit=1")
                        .body()
                        .findValue("id")
                        .equals(view(loud).path("id")));
        assertNeighboursWork();
        awaitLoud(view -> view.path("current_profile").asText().equals("L2"));
        enough.set(true);
        // A writer that was taken for a hanging one would have ended these sessions.
        for (Future<Boolean> session : sessions) {
            assertTrue(session.get());
        }
        assertEquals(
                200, api.call("PATCH", loud.path(), "{\"autoscale\":false}").status());
    }

    private void takeAllConnections() throws Exception {
        List<Connection> leaked = new ArrayList<>();
        try {
            assertRefused("53300", () -> {
                while (leaked.size() <= CLIENTS) {
                    leaked.add(connect(loud));
                }
                return leaked;
            });
            assertNeighboursWork();
        } finally {
            for (Connection connection : leaked) {
                connection.close();
            }
        }
    }

    private void takeAllRequests() throws Exception {
        List<Future<Integer>> waiting;
        try (Connection holder = connect(loud)) {
            AgentStatements.execute(holder, "BEGIN; SELECT pg_advisory_xact_lock(1)");
            waiting = several(
                    REQUESTS + 1,
                    () -> overHttp(loud, "SELECT pg_advisory_xact_lock(1)").status());
            eventually("a request is refused").until(() -> waiting.stream().anyMatch(Future::isDone));
            assertEquals(429, overHttp(loud, "SELECT 1").status());
            assertNeighboursWork();
        }
        for (Future<Integer> request : waiting) {
            assertTrue(Set.of(200, 429).contains(request.get()));
        }
    }

    /** The rows of the failed statement stay until the session ends. */
    private void fillDiskWithATemporaryTable() throws Exception {
        try (Connection analyst = connect(loud)) {
            AgentStatements.execute(analyst, "CREATE TEMP TABLE report (body text) WITH (fillfactor = 10)");
            assertRefused("53100", () -> {
                AgentStatements.execute(
                        analyst, "INSERT INTO report SELECT repeat('x', 1000) FROM generate_series(1, 200000)");
                return analyst;
            });
            awaitLoud(view -> view.path("held_back").asText().contains("disk"));
            assertNeighboursWork();
        }
    }

    private void fillDiskWithASlot() throws Exception {
        execute(loud, "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");
        try (Connection shop = connect(loud)) {
            eventually("the slot is dropped").pollInterval(Duration.ofMillis(1)).until(() -> {
                try {
                    AgentStatements.execute(shop, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 8000000))");
                } catch (SQLException full) {
                    assertEquals("53100", full.getSQLState(), full::toString);
                }
                return Queries.one(
                                shop,
                                "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'forgotten'",
                                Queries.TEXT)
                        .equals("0");
            });
        }
        assertNeighboursWork();
    }

    /** The databases wake at the same time, so they also fill the queue of starts. */
    private void takeAllMemory() throws Exception {
        assertRefused(
                "53200", () -> execute(loud, "SELECT array_agg(repeat('x', 1000000)) FROM generate_series(1, 2000)"));
        List<Future<Database>> wakes =
                IntStream.range(0, 24)
                        .mapToObj(number -> create(loud.sibling("more" + number), AWAKE))
                        .toList()
                        .stream()
                        .map(database -> threads.submit(() -> execute(database, "SELECT 1")))
                        .toList();
        assertNeighboursWork();
        eventually("all wakes have ended").until(() -> wakes.stream().allMatch(Future::isDone));
        List<String> refusals = wakes.stream()
                .filter(wake -> wake.state() == Future.State.FAILED)
                .map(wake -> wake.exceptionNow() instanceof SQLException e
                        ? e.getSQLState()
                        : wake.exceptionNow().toString())
                .toList();
        assertEquals(Set.of("53000"), Set.copyOf(refusals));
        assertNeighboursWork();
    }

    private void assertNeighboursWork() throws Exception {
        for (Database database : calm) {
            execute(database, "CREATE TABLE visit AS SELECT generate_series(1, 1000); DROP TABLE visit");
            ApiClient.Answer answer = overHttp(database, "SELECT 1");
            assertEquals(200, answer.status(), answer::toString);
        }
        execute(sleeper, "CREATE TABLE visit (); DROP TABLE visit");
        api.stop(sleeper.tenant(), sleeper.name());
        for (Ledger ledger : ledgers) {
            ledger.awaitProgress(5);
            assertEquals(Map.of(), ledger.failures());
        }
    }

    private static void assertRefused(String sqlState, Callable<?> work) {
        SQLException refusal = assertThrows(SQLException.class, work::call);
        assertEquals(sqlState, refusal.getSQLState(), refusal::toString);
    }

    private <T> List<Future<T>> several(int count, Callable<T> work) {
        return IntStream.range(0, count).mapToObj(any -> threads.submit(work)).toList();
    }

    private Database createTenant(String name) {
        JsonNode made =
                api.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(name)).body();
        return new Database(
                name,
                "shop",
                made.required("pg_user").asText(),
                made.required("pg_password").asText());
    }

    private Database create(Database database, String settings) {
        ApiClient.Answer answer = api.call("PUT", database.path(), "{" + settings + "}");
        assertEquals(201, answer.status(), answer::toString);
        return database;
    }

    private List<JsonNode> generations() {
        return calm.stream()
                .map(database -> view(database).required("generation"))
                .toList();
    }

    private JsonNode view(Database database) {
        return api.database(database.tenant(), database.name());
    }

    private void awaitLoud(Predicate<JsonNode> wanted) {
        api.awaitDatabase(loud.tenant(), loud.name(), WaitLimits.HANG, wanted);
    }

    private ApiClient.Answer overHttp(Database database, String sql) {
        return api.post(database.path() + "/sql", "{\"query\":\"%s\"}".formatted(sql));
    }

    private Database execute(Database database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            AgentStatements.execute(connection, sql);
        }
        return database;
    }

    private Connection connect(Database database) throws SQLException {
        return DriverManager.getConnection(url(database), database.user(), database.password());
    }

    private String url(Database database) {
        return "jdbc:postgresql://%s/%s?sslmode=require".formatted(gateway, database.name());
    }

    private static ConditionFactory eventually(String what) {
        return Awaitility.await(what).atMost(WaitLimits.HANG).pollDelay(Duration.ZERO);
    }

    @Override
    public void close() {
        ledgers.forEach(Ledger::close);
        threads.shutdownNow();
    }
}
