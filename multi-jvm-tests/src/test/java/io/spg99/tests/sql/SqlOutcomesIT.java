package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.sql.RandomSql.Step;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Every answer of SQL over HTTP says what really happened. Random requests run through each route in one schema, and
 * through psql in another. The answer must agree with psql's, and with what the tables hold afterwards.
 */
@Slow.Sql
@ExtendWith(SharedDev.class)
class SqlOutcomesIT {

    private static final String DATABASE = "outcomes";
    private static final String METERED = "outcomes_metered";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern PSQL_ERROR = Pattern.compile("(?:ERROR|FATAL): +(\\w{5})");

    private enum Form {
        QUERY,
        QUERIES,
        SCRIPT
    }

    /** @param sqlState of the error that ended it, or empty */
    private record Report(List<Long> rowCounts, String sqlState) {}

    private static DevProcess dev;
    private static HttpClient client;
    private static Connection observer;

    /** The bytes of all answers from the database {@link #METERED}. */
    private static long receivedBytes;

    @BeforeAll
    static void start(DevProcess shared) throws Exception {
        dev = shared;
        client = HttpClient.newHttpClient();
        for (String name : List.of(DATABASE, METERED)) {
            assertEquals(
                    201,
                    dev.api().post(databases(), "{\"name\":\"" + name + "\"}").status());
        }
        // Usage is written every ten seconds. These requests come first, so that the other test fills the wait.
        for (boolean withKey : new boolean[] {true, false}) {
            for (int length : new int[] {10, 200_000, 30_000_000}) {
                HttpResponse<String> answer =
                        post(METERED, withKey, Map.of("query", "SELECT repeat('x', " + length + ")"));
                assertEquals(length < 10 << 20 ? 200 : 413, answer.statusCode());
                receivedBytes += answer.body().length();
            }
        }
        observer = DriverManager.getConnection(dev.jdbcUrl(DATABASE), dev.user(), dev.password());
    }

    @AfterAll
    static void stop() throws SQLException {
        observer.close();
        client.close();
    }

    private static String databases() {
        return "/v2/tenants/" + dev.get("tenant") + "/dbs";
    }

    private static String dsn(String database) {
        return dev.get("dsn").replaceFirst("/[^/?]+\\?", "/" + database + "?");
    }

    private static HttpResponse<String> post(String database, boolean withKey, Map<String, ?> body) throws Exception {
        HttpRequest.Builder request = withKey
                ? HttpRequest.newBuilder(URI.create(dev.get("api_url") + databases() + "/" + database + "/sql"))
                        .header("Authorization", "Bearer " + dev.get("api_key"))
                : HttpRequest.newBuilder(URI.create(dev.get("api_url") + "/sql"))
                        .header("Neon-Connection-String", dsn(database));
        return client.send(
                request.timeout(WaitLimits.HANG)
                        .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void givenRandomRequests_whenSentThroughEachRoute_thenTheyAgreeWithTheTablesAndWithPsql() throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":", -1))
                        .anyMatch(path -> Files.isExecutable(Path.of(path, "psql"))),
                "psql is not installed");
        try (Statement statement = observer.createStatement()) {
            statement.execute(RandomSql.SCHEMA.replace("@", "http"));
            statement.execute(RandomSql.SCHEMA.replace("@", "psql"));
        }
        Random random = Seed.random();
        RandomSql sql = new RandomSql(random);
        for (int round = 0; round < Rounds.of(60, 1_500); round++) {
            boolean withKey = random.nextBoolean();
            switch (Form.values()[round % Form.values().length]) {
                case QUERY -> checkTransaction(Form.QUERY, withKey, List.of(sql.statement(50)));
                case QUERIES -> checkTransaction(Form.QUERIES, withKey, sql.transactionBody());
                case SCRIPT -> {
                    boolean leftOpen = random.nextInt(4) == 0;
                    checkScript(sql.script(leftOpen), leftOpen, random.nextBoolean() ? 1 + random.nextInt(4) : 1000);
                }
            }
        }
    }

    private static void checkTransaction(Form form, boolean withKey, List<Step> steps) throws Exception {
        List<Map<String, String>> queries = steps.stream()
                .map(step -> Map.of("query", step.text().replace("@", "http")))
                .toList();
        HttpResponse<String> response =
                post(DATABASE, withKey, form == Form.QUERY ? queries.getFirst() : Map.of("queries", queries));
        JsonNode answer = JSON.readTree(response.body());
        Report expected = form == Form.QUERY ? psql("", steps, "") : psql("BEGIN;", steps, "COMMIT;");
        assertEquals(expected.sqlState(), sqlState(response, answer), steps::toString);
        assertSameTables(steps);
        if (response.statusCode() == 200) {
            List<JsonNode> results = form == Form.QUERY ? List.of(answer) : results(answer);
            assertEquals(expected.rowCounts(), rowCounts(results), steps::toString);
            assertTrueOfTheTable(steps, results, false);
        } else {
            assertTrueOfTheTable(steps, List.of(), answer.has("outcome"));
        }
    }

    private static void checkScript(List<Step> steps, boolean leftOpen, int maxRows) throws Exception {
        String script = steps.stream().map(Step::text).collect(Collectors.joining(";\n"));
        HttpResponse<String> response =
                post(DATABASE, true, Map.of("script", script.replace("@", "http"), "max_rows", maxRows));
        JsonNode answer = JSON.readTree(response.body());
        Report expected = psql("", steps, "");
        String sqlState = leftOpen && expected.sqlState().isEmpty() ? "25001" : expected.sqlState();
        List<JsonNode> results = results(answer);
        assertEquals(
                new Report(expected.rowCounts(), sqlState),
                new Report(rowCounts(results), sqlState(response, answer.path("error"))),
                script);
        assertSameTables(steps);
        assertTrueOfTheTable(steps, results, answer.path("error").has("outcome"));
        for (int i = 0; i < results.size(); i++) {
            JsonNode result = results.get(i);
            if (!result.path("fields").isEmpty()) {
                int rows = result.path("rowCount").asInt();
                assertEquals(Math.min(rows, maxRows), result.path("rows").size(), script);
                assertEquals(rows > maxRows, result.path("truncated").asBoolean(), script);
                String command = steps.get(i).text().split(" ", 2)[0].replace("WITH", "SELECT");
                assertEquals(command, result.path("command").asText(), script);
            }
        }
    }

    private static String sqlState(HttpResponse<String> response, JsonNode error) {
        return response.statusCode() == 413 ? "54000" : error.path("code").asText();
    }

    private static List<JsonNode> results(JsonNode answer) {
        List<JsonNode> results = new ArrayList<>();
        answer.path("results").forEach(results::add);
        return results;
    }

    private static List<Long> rowCounts(List<JsonNode> results) {
        return results.stream().map(result -> result.path("rowCount").asLong()).toList();
    }

    /** @param unknown whether the error said that its statement may have committed something */
    private static void assertTrueOfTheTable(List<Step> steps, List<JsonNode> results, boolean unknown)
            throws SQLException {
        assertTrue(!unknown || steps.get(results.size()).text().startsWith("CALL"), steps::toString);
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            if (step.mark() > 0 && !(unknown && i == results.size())) {
                boolean committed = i < results.size()
                        && results.get(i).path("outcome").asText("committed").equals("committed");
                String stored = value("SELECT count(*) > 0 FROM http.entry WHERE mark = " + step.mark());
                assertEquals(committed, stored.equals("t"), () -> step + " of " + steps);
            }
        }
    }

    private static void assertSameTables(List<Step> steps) throws SQLException {
        String state = "SELECT ((SELECT (count(*), sum(mark * n)) FROM @.entry), (SELECT count(*) FROM @.seat),"
                + " (SELECT (count(*), sum(n * sold)) FROM @.stock))";
        assertEquals(value(state.replace("@", "psql")), value(state.replace("@", "http")), steps::toString);
    }

    private static String value(String query) throws SQLException {
        try (Statement statement = observer.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            assertTrue(rows.next());
            return rows.getString(1);
        }
    }

    private static Report psql(String before, List<Step> steps, String after) throws IOException, InterruptedException {
        String script = steps.stream()
                .map(step -> step.forPsql().replace("@", "psql") + ";\n\\echo rows :ROW_COUNT\n")
                .collect(Collectors.joining("", before, after));
        Process psql = new ProcessBuilder(
                        "psql", "-Xq", "-o/dev/null", "-vON_ERROR_STOP=1", "-vVERBOSITY=sqlstate", dsn(DATABASE))
                .redirectErrorStream(true)
                .start();
        try (OutputStream in = psql.getOutputStream()) {
            in.write(script.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(psql.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        Matcher error = PSQL_ERROR.matcher(output);
        String sqlState = error.find() ? error.group(1) : "";
        assertEquals(sqlState.isEmpty(), psql.waitFor() == 0, output);
        return new Report(
                output.lines()
                        .filter(line -> line.startsWith("rows "))
                        .map(line -> Long.valueOf(line.substring("rows ".length())))
                        .toList(),
                sqlState);
    }

    @Test
    void givenAnswersAndRefusals_whenUsageIsRead_thenEgressIsWhatTheClientGot() {
        Awaitility.await("the answers are counted").atMost(WaitLimits.HANG).until(() -> egress() >= receivedBytes);
        assertEquals(receivedBytes, egress());
    }

    private static long egress() {
        for (JsonNode database :
                dev.api().get("/v2/account/usage?limit=500").body().path("databases")) {
            if (database.path("name").asText().equals(METERED)) {
                return database.path("egress_bytes").asLong();
            }
        }
        return 0;
    }
}
