package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** One database of a {@link FaultPlatform}, as its tenant reaches it through the Gateway. */
public record FaultDatabase(
        FaultPlatform platform, String tenant, String name, String id, String timeline, String user, String password) {

    /** Asked of the agent: clients whose commit waits for the quorum. */
    public static final String WAITING =
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type = 'client backend'";

    public String url() {
        return platform.dev().jdbcUrl(name);
    }

    /** For libpq. */
    public String dsn() {
        return "postgres://%s:%s@%s:%s/%s?sslmode=require"
                .formatted(
                        user,
                        password,
                        platform.dev().get("gateway_host"),
                        platform.dev().get("gateway_port"),
                        name);
    }

    public Connection connect() throws SQLException {
        return DriverManager.getConnection(url(), user, password);
    }

    public void execute(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    public long number(String query) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    public JsonNode describe() {
        return platform.dev().api().database(tenant, name);
    }

    public long generation() {
        return describe().path("generation").asLong();
    }

    /** Waits until a generation above {@code generation} is ready. */
    public void awaitReadyAfter(long generation) {
        platform.dev()
                .api()
                .awaitDatabase(
                        tenant,
                        name,
                        WaitLimits.HANG,
                        json -> json.path("generation").asLong() > generation
                                && json.path("state").asText().equals("ready"));
    }

    /** Every process of the running compute. */
    public List<Long> processes() {
        return PostgresProcesses.ofDatabase(platform.data(), id);
    }

    public long postmaster() {
        return PostgresProcesses.postmaster(platform.data(), id);
    }

    /**
     * Asks the API for the generation only if several run. Tests use the agent while the Safekeepers have no quorum, and
     * the API then may not answer, because it records the use of a key in the system database.
     */
    public WriterAgent agent() throws IOException {
        Optional<WriterAgent> only = WriterAgent.ofOnlyServer(platform.data(), id);
        return only.isPresent() ? only.get() : WriterAgent.of(platform.data(), id, generation());
    }

    /** Waits until three Safekeepers have what the writer had written a moment ago. */
    public void awaitAllFollow() throws Exception {
        awaitAllFollow(WaitLimits.HANG);
    }

    public void awaitAllFollow(Duration limit) throws Exception {
        WriterAgent agent = agent();
        long written = agent.number("SELECT pg_current_wal_lsn() - '0/0'");
        Awaitility.await("three Safekeepers follow")
                .atMost(limit)
                .pollInterval(Duration.ofMillis(50))
                .until(() ->
                        agent.number("SELECT count(*) FROM pg_stat_replication WHERE flush_lsn - '0/0' >= " + written)
                                == 3);
    }

    /** Waits until a Safekeeper has what the writer had written a moment ago. */
    public void awaitFollows(String safekeeper) throws Exception {
        WriterAgent agent = agent();
        long written = agent.number("SELECT pg_current_wal_lsn() - '0/0'");
        Awaitility.await(safekeeper + " follows")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> agent.number("SELECT count(*) FROM pg_stat_replication WHERE application_name = '"
                                + safekeeper + "' AND flush_lsn - '0/0' >= " + written)
                        == 1);
    }

    /** A ledger whose clients are at work, {@code entries} transactions done. */
    public Ledger openLedger(int clients, int entries) throws Exception {
        Ledger ledger = new Ledger(url(), user, password);
        ledger.createTable();
        ledger.start(clients);
        ledger.awaitProgress(entries);
        return ledger;
    }

    /** Asks for another profile, without waiting for it. */
    public void scale(String profile) {
        platform.dev()
                .api()
                .post("/v2/tenants/" + tenant + "/dbs/" + name + "/scale", "{\"profile\":\"" + profile + "\"}");
    }

    /** Waits until the writer has a profile and nothing moves. */
    public JsonNode awaitProfile(String profile) {
        return await(json -> json.path("current_profile").asText().equals(profile)
                && json.path("state").asText().equals("ready")
                && List.of("STEADY", "COOLDOWN")
                        .contains(json.path("scale_state").asText()));
    }

    public JsonNode awaitScaleState(String state) {
        return await(json -> json.path("scale_state").asText().equals(state));
    }

    public JsonNode await(Predicate<JsonNode> wanted) {
        return platform.dev().api().awaitDatabase(tenant, name, WaitLimits.HANG, wanted);
    }

    public String path() {
        return "/v2/tenants/" + tenant + "/dbs/" + name;
    }

    /** @param at a time, an LSN or {@code now} */
    public FaultDatabase branch(String branch, Object at) {
        ApiClient.Answer made = platform.dev()
                .api()
                .post(
                        "/v2/tenants/" + tenant + "/dbs",
                        "{\"name\":\"%s\",\"from\":{\"database\":\"%s\",\"at\":\"%s\"}}".formatted(branch, name, at));
        assertEquals(201, made.status(), made.body()::toString);
        return new FaultDatabase(
                platform,
                tenant,
                branch,
                made.body().path("id").asText(),
                made.body().path("timeline_id").asText(),
                user,
                password);
    }

    /** Returns when the restore is over. */
    public void restore(Object at) {
        String before = describe().path("timeline_id").asText();
        ApiClient.Answer answer = platform.dev().api().post(path() + "/restore", "{\"at\":\"" + at + "\"}");
        assertEquals(202, answer.status(), answer.body()::toString);
        JsonNode after = await(json -> !json.path("restoring").asBoolean());
        assertNotEquals(before, after.path("timeline_id").asText(), after::toString);
    }

    public JsonNode history() {
        ApiClient.Answer answer = platform.dev().api().get(path() + "/history");
        assertEquals(200, answer.status(), answer.body()::toString);
        return answer.body();
    }

    /** Fails unless amcheck finds every B-tree index and every table sound. */
    public void amcheck() throws IOException, SQLException {
        number("SELECT 1");
        await(json -> json.path("state").asText().equals("ready"));
        try (Connection agent = agent().connect(name);
                Statement statement = agent.createStatement()) {
            statement.execute("CREATE EXTENSION IF NOT EXISTS amcheck");
            amcheck(agent);
        }
    }

    /** @param agent a superuser's connection to a database that has the extension */
    public static void amcheck(Connection agent) throws SQLException {
        try (Statement statement = agent.createStatement()) {
            statement.execute(
                    "SELECT bt_index_check(indexrelid, true) FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid"
                            + " WHERE relam = (SELECT oid FROM pg_am WHERE amname = 'btree')");
            try (ResultSet damage = statement.executeQuery(
                    "SELECT relname, msg FROM pg_class, verify_heapam(oid) WHERE relkind = 'r' AND relpersistence = 'p'")) {
                assertEquals("", damage.next() ? damage.getString(1) + ": " + damage.getString(2) : "");
            }
        }
    }

    /** In order. */
    public void stop() {
        platform.dev().api().stop(tenant, name);
    }

    public void delete() {
        platform.dev().api().delete("/v2/tenants/" + tenant + "?cascade=true&purge=true");
    }
}
