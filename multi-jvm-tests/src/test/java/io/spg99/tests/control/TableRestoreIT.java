package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.text.Quoting;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code spg99 db restore --table} and its routes. */
@Slow.Control
@ExtendWith(SharedDev.class)
class TableRestoreIT {

    private final DevProcess dev;
    private final Cli cli;

    @AutoClose
    private final ScratchDatabases databases;

    TableRestoreIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.databases = new ScratchDatabases(dev);
    }

    private JsonNode start(String database, Map<String, ?> body) {
        ApiClient.Answer answer = dev.api()
                .post(
                        databases.path(database) + "/table-restores",
                        new ObjectMapper().valueToTree(body).toString());
        assertEquals(202, answer.status(), answer::toString);
        return answer.body();
    }

    private JsonNode await(String database, JsonNode begun, String state) {
        String path =
                databases.path(database) + "/table-restores/" + begun.get("id").asText();
        JsonNode ended = Awaitility.await("the restore ends")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> dev.api().get(path).body(),
                        now -> !now.path("state").asText().equals("running"));
        assertEquals(state, ended.path("state").asText(), ended::toString);
        return ended;
    }

    private String checksum(String database, String table) throws SQLException {
        return databases.query(database, "SELECT md5(string_agg(t::text, '' ORDER BY t::text)) FROM " + table + " t");
    }

    private static String leftOut(JsonNode result) {
        return result.get("left_out")
                .valueStream()
                .map(part -> part.get("kind").asText() + " " + part.get("name").asText())
                .sorted()
                .collect(Collectors.joining(", "));
    }

    @Test
    @Ci
    void givenAWrongDelete_whenTheTableIsRestored_thenTheCopyIsExactAndPrivateAndLaterWritesStay() throws Exception {
        databases.create("sales", """
                CREATE TYPE mood AS ENUM ('good'); CREATE TABLE customer (id int PRIMARY KEY);
                CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2;
                CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, number serial UNIQUE,
                  customer int REFERENCES customer, share float8 DEFAULT random() CHECK (share >= 0),
                  note text COLLATE "C", mood mood DEFAULT 'good', day date DEFAULT '2026-02-03', tags jsonb,
                  next int GENERATED ALWAYS AS (id + 1) STORED, doubled int GENERATED ALWAYS AS (twice(id)) STORED);
                ALTER TABLE orders DROP gone; COMMENT ON COLUMN orders.note IS 'it''s a \\ note';
                CREATE INDEX " ON odd" ON orders (day) WHERE tags ? 'a'; CREATE INDEX by_twice ON orders (twice(id));
                CREATE TRIGGER quiet BEFORE UPDATE ON orders FOR EACH ROW
                  EXECUTE FUNCTION suppress_redundant_updates_trigger();
                INSERT INTO orders (note) SELECT E'я\\t\\n\\\\.\\n' || n FROM generate_series(1, 5000) n;
                INSERT INTO orders (note) VALUES (NULL), (repeat('ё', 1000000));
                CREATE ROLE clerk; CREATE ROLE auditor IN ROLE pg_read_all_data; GRANT SELECT (id) ON orders TO clerk""");
        String rows = checksum("sales", "orders");
        String before = databases.execute("sales", """
                ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY few ON orders USING (id < 3); ALTER DATABASE sales SET extra_float_digits = -5""");
        databases.execute("sales", """
                ALTER DATABASE sales RESET ALL; ALTER TABLE orders DISABLE ROW LEVEL SECURITY; DELETE FROM orders;
                INSERT INTO orders (note) VALUES ('later'); CREATE TABLE orders_restored (); ALTER TYPE mood ADD VALUE 'bad';
                ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, clerk;
                ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO clerk""");
        assertEquals(
                2,
                cli.run("db", "restore", cli.name("sales"), "--as", "x", "--at", before, "--yes")
                        .exitCode());

        JsonNode result;
        try (Connection other = databases.connect("sales");
                Statement lock = other.createStatement()) {
            lock.execute("BEGIN; LOCK orders, customer");
            result = new ObjectMapper()
                    .readTree(cli.run(
                                    "db",
                                    "restore",
                                    cli.name("sales"),
                                    "--table",
                                    "Orders",
                                    "--at",
                                    before,
                                    "-o",
                                    "json")
                            .good()
                            .out());
        }

        assertEquals("public.orders_restored_2", result.get("table").asText());
        assertEquals(5002, result.get("rows").asLong());
        assertEquals(
                "forced row security orders, foreign key orders_customer_fkey, generation doubled, grant clerk,"
                        + " index by_twice, policy few, trigger quiet",
                leftOut(result));
        assertEquals(rows, checksum("sales", "orders_restored_2"));
        assertEquals("later", databases.query("sales", "SELECT note FROM orders"));
        assertEquals("(f,f,3,t)", databases.query("sales", """
                SELECT (has_any_column_privilege('clerk', copy, 'SELECT'),
                  has_sequence_privilege('clerk', 'orders_restored_2_number_seq', 'SELECT'),
                  (SELECT count(*) FROM pg_index WHERE indrelid = copy), col_description(copy, 5) = 'it''s a \\ note')
                FROM to_regclass('orders_restored_2') copy"""));
        try (Connection auditor = databases.connect("sales")) {
            FirstColumn.text(auditor, "SELECT set_config('role', 'auditor', false)");
            assertEquals(0, FirstColumn.number(auditor, "SELECT count(*) FROM orders_restored_2"));
        }
        databases.execute("sales", "DROP TABLE orders, customer; DROP FUNCTION twice");
        assertEquals("t", databases.query("sales", """
                INSERT INTO orders_restored_2 DEFAULT VALUES
                RETURNING id > 5002 AND number > 5002 AND next = id + 1 AND mood = 'good'"""));
        databases.awaitNoBranchOf("sales");
    }

    @Test
    void givenADroppedSchemaWithPartitionsAndTypes_whenItsTableIsRestored_thenEveryValueReturns() throws Exception {
        String name = "A \"b'; " + "ж".repeat(28);
        String table = "\"Old one\"." + Quoting.identifier(name);
        databases.create("dropped", """
                CREATE SCHEMA "Old one"; CREATE TYPE "Old one".size AS ENUM ('s'); CREATE TYPE colour AS ENUM ('red');
                CREATE DOMAIN price AS numeric(5, 2); CREATE COLLATION "Old one".plain FROM "C";
                CREATE TABLE %1$s (id serial PRIMARY KEY, size "Old one".size DEFAULT 's', colours colour[],
                  price price, "Label" varchar(9) COLLATE "Old one".plain) PARTITION BY RANGE (id);
                CREATE TABLE low PARTITION OF %1$s FOR VALUES FROM (0) TO (5);
                CREATE TABLE high PARTITION OF %1$s DEFAULT; CREATE INDEX ON %1$s ("Label");
                INSERT INTO %1$s (colours, price) SELECT '{red}', n FROM generate_series(1, 9) n""".formatted(table));
        String rows = checksum("dropped", table);
        String before = databases.execute(
                "dropped",
                "CREATE ROLE clerk; ALTER TABLE " + table + " OWNER TO clerk; REVOKE clerk FROM CURRENT_USER");
        databases.execute("dropped", """
                DROP SCHEMA "Old one" CASCADE; ALTER TYPE colour RENAME VALUE 'red' TO 'pink';
                ALTER DOMAIN price ADD CHECK (VALUE > 5)""");

        cli.run("point", "create", cli.name("dropped"), "intact", "--at", before)
                .good();

        JsonNode result = await("dropped", start("dropped", Map.of("table", name, "at", "intact")), "complete")
                .get("result");

        assertEquals(
                "\"Old one\".\"A \"\"b'; " + "ж".repeat(23) + "_restored\"",
                result.get("table").asText());
        assertEquals(rows, checksum("dropped", result.get("table").asText()));
        assertEquals(
                "collation Label, column type colours, column type price, column type size, default size, owner clerk,"
                        + " partitioning RANGE (id)",
                leftOut(result));
    }

    @Test
    void givenAPublicationOfAllTables_whenATableIsRestored_thenTheUserMustAllowIt() throws Exception {
        databases.add("publishing", "{\"logical_replication\": true}");
        String before = databases.execute(
                "publishing", "CREATE TABLE sale AS SELECT 7 AS id; CREATE PUBLICATION everything FOR ALL TABLES");
        String name = cli.name("publishing");

        Cli.Outcome refused = cli.run("db", "restore", name, "--table", "sale", "--at", before);
        assertEquals(1, refused.exitCode());
        assertTrue(refused.err().contains("--allow-published permits"), refused::toString);

        cli.run("db", "restore", name, "--table", "sale", "--at", before, "--allow-published")
                .good();
        assertEquals("7", databases.query("publishing", "SELECT id FROM sale_restored"));

        // A branch has the publication, but no logical replication.
        databases.add("unpublished", "{\"from\": {\"database\": \"publishing\"}}");
        assertEquals("everything", databases.query("unpublished", "SELECT pubname FROM pg_publication"));
        cli.run("db", "restore", cli.name("unpublished"), "--table", "sale", "--at", "now", "--as", "again")
                .good();
        assertEquals("7", databases.query("unpublished", "SELECT id FROM again"));
    }

    @Test
    void givenARestoreThatFails_whenItHasEnded_thenNoTableAndNoBranchRemain() throws Exception {
        // The event trigger makes a restore wait after it has copied the rows.
        String before = databases.create("failing", """
                CREATE TABLE sale AS SELECT generate_series(1, 1000) id; CREATE INDEX ON sale (id);
                SET spg99.durable_unlogged_tables = off; CREATE UNLOGGED TABLE cache ();
                CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(900); END';
                CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION pause();
                ALTER EVENT TRIGGER pause ENABLE ALWAYS""");
        JsonNode paused = start("failing", Map.of("table", "sale", "as", "saved.sale", "at", before));
        Map.of(
                        "no table", Map.of("table", "sael", "at", before),
                        "unlogged", Map.of("table", "cache", "at", before),
                        "already exists", Map.of("table", "sale", "as", "cache", "at", before))
                .forEach((cause, body) -> {
                    String error = await("failing", start("failing", body), "failed")
                            .get("error")
                            .asText();
                    assertTrue(error.contains(cause), error);
                });

        String pid = Awaitility.await("the rows are copied")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> databases.query(
                                "failing", "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
                        found -> !found.isEmpty());
        Instant expiry = Instant.parse(
                cli.show(paused.get("branch").asText()).get("expires_at").asText());
        assertTrue(expiry.isBefore(Instant.now().plus(Duration.ofMinutes(6))), expiry::toString);
        databases.query("failing", "SELECT pg_terminate_backend(" + pid + ")");

        await("failing", paused, "failed");
        assertEquals("t", databases.query("failing", "SELECT to_regnamespace('saved') IS NULL"));
        databases.awaitNoBranchOf("failing");
    }

    @Test
    void givenARestoreThatIsCancelled_thenNoTableAndNoBranchRemain() throws Exception {
        String before = databases.create("cancelled", """
                CREATE TABLE sale AS SELECT generate_series(1, 1000) id; CREATE INDEX ON sale (id);
                CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(900); END';
                CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION pause();
                ALTER EVENT TRIGGER pause ENABLE ALWAYS""");
        JsonNode paused = start("cancelled", Map.of("table", "sale", "as", "saved.sale", "at", before));
        String sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        Awaitility.await("the rows are copied")
                .until(() -> databases.query("cancelled", sleepers).equals("1"));

        assertEquals(
                200,
                dev.api()
                        .post("/v2/operations/" + paused.get("id").asText() + "/cancel", "")
                        .status());

        databases.awaitNoBranchOf("cancelled");
        Awaitility.await("its session ends")
                .until(() -> databases.query("cancelled", sleepers).equals("0"));
        assertEquals("t", databases.query("cancelled", "SELECT to_regnamespace('saved') IS NULL"));
    }
}
