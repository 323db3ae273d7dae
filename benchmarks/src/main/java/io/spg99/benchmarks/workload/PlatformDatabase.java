package io.spg99.benchmarks.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.thread.Parallel;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** A database of a platform, which is branched and restored through the HTTP API. */
public final class PlatformDatabase implements MeasuredDatabase {

    private final DevProcess dev;
    private final ApiClient api;
    private final String tenant;
    private final String list;
    private final String name;
    private final int accounts;
    private final AtomicInteger branches = new AtomicInteger();

    public PlatformDatabase(DevProcess dev, int accounts) {
        this(dev, "accounts_" + accounts, accounts);
    }

    public PlatformDatabase(DevProcess dev, String name, int accounts) {
        this.dev = dev;
        this.api = dev.api();
        this.tenant = dev.get("tenant");
        this.list = "/v2/tenants/" + tenant + "/dbs";
        this.name = name;
        this.accounts = accounts;
    }

    @Override
    public int accounts() {
        return accounts;
    }

    @Override
    public Connection connect() throws SQLException {
        return dev.connect(name);
    }

    public Connection connectToReplica() throws SQLException {
        return dev.connect(name + ".read");
    }

    public String jdbcUrl() {
        return dev.jdbcUrl(name);
    }

    public PgBench pgbench() {
        Map<String, String> login = new HashMap<>(BenchLogins.gateway(dev));
        login.put("PGDATABASE", name);
        return new PgBench(name, login);
    }

    /** @param settings a JSON object */
    public void change(String settings) {
        accepted(api.call("PATCH", list + "/" + name, settings));
    }

    /** Creates the database with this profile, and leaves it empty. */
    public void create(String profile) {
        accepted(api.post(
                list, "{\"name\": \"%s\", \"size\": \"%s\", \"idle_timeout\": \"never\"}".formatted(name, profile)));
    }

    @Override
    public void fill() throws IOException, SQLException {
        accepted(api.post(list, "{\"name\": \"%s\", \"idle_timeout\": \"never\"}".formatted(name)));
        try (Connection connection = connect()) {
            PgBenchTables.fill(pgbench(), connection, accounts);
        }
    }

    @Override
    public void rest() {
        CommonSteps.sleep(dev, name, LIMIT);
    }

    /** Returns the API's answer, when the branch exists. */
    public JsonNode branch() {
        return branch("now");
    }

    private JsonNode branch(String at) {
        String branch = name + "_" + branches.incrementAndGet();
        JsonNode made = accepted(api.post(
                list,
                "{\"name\": \"%s\", \"from\": {\"database\": \"%s\", \"at\": \"%s\"}}".formatted(branch, name, at)));
        if (isCreating(made)) {
            JsonNode later = api.awaitDatabase(
                    tenant, branch, LIMIT, database -> !isCreating(database) || database.hasNonNull("last_error"));
            if (later.hasNonNull("last_error")) {
                throw new IllegalStateException("the branch failed: " + later.path("last_error"));
            }
        }
        return made;
    }

    private static boolean isCreating(JsonNode database) {
        return database.path("state").asText().equals("creating");
    }

    @Override
    public Duration copyToFirstRow(Check check) throws IOException {
        long begin = System.nanoTime();
        JsonNode made = branch();
        Duration taken = readFirstRow(made, begin, check);
        delete(made);
        return taken;
    }

    /** The times from the requests until all branches exist, and until each has returned a row. */
    public record Batch(Duration created, Duration read) {}

    /** Asks for branches of one moment at once, then connects to all at once, and deletes them. */
    public Batch branchTogether(int count) throws IOException {
        List<String> moments = Collections.nCopies(count, Instant.now().toString());
        long begin = System.nanoTime();
        List<JsonNode> made = Parallel.map(moments, count, this::branch);
        Duration created = Duration.ofNanos(System.nanoTime() - begin);
        List<Duration> read = Parallel.map(made, count, branch -> readFirstRow(branch, begin, copy -> {}));
        made.forEach(this::delete);
        return new Batch(created, Collections.max(read));
    }

    private Duration readFirstRow(JsonNode made, long begin, Check check) throws IOException {
        String branch = made.path("name").asText();
        String[] login = URI.create(made.path("dsn").asText()).getUserInfo().split(":", 2);
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(branch), login[0], login[1])) {
            readRow(connection);
            Duration taken = Duration.ofNanos(System.nanoTime() - begin);
            check.run(connection);
            return taken;
        } catch (SQLException e) {
            throw new IOException("cannot read the branch " + branch, e);
        }
    }

    private void delete(JsonNode made) {
        String branch = made.path("name").asText();
        accepted(api.delete(list + "/" + branch + "?force=true&purge=true"));
        api.awaitDatabase(tenant, branch, LIMIT, database -> !database.has("state"));
    }

    public String timeline() {
        return api.database(tenant, name).path("timeline_id").asText();
    }

    /** Returns when the restore is over. */
    public void restore(Instant to) {
        String before = timeline();
        accepted(api.post(list + "/" + name + "/restore", "{\"at\": \"%s\"}".formatted(to)));
        JsonNode after = api.awaitDatabase(
                tenant, name, LIMIT, database -> !database.path("restoring").asBoolean());
        if (after.path("timeline_id").asText().equals(before)) {
            throw new IllegalStateException("the restore failed: " + after.path("last_error"));
        }
    }

    /** Returns when the database is in this group of Safekeepers. */
    public void move(int group) {
        accepted(api.post(list + "/" + name + "/move", "{\"safekeeper_group\": %d}".formatted(group)));
        api.awaitDatabase(
                tenant,
                name,
                LIMIT,
                database -> database.path("safekeeper_group").asInt() == group);
    }

    public int group() {
        return api.database(tenant, name).path("safekeeper_group").asInt();
    }

    private static JsonNode accepted(ApiClient.Answer answer) {
        if (answer.status() / 100 != 2) {
            throw new IllegalStateException("the API refused: status=" + answer.status() + " body=" + answer.body());
        }
        return answer.body();
    }
}
