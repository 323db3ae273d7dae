package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.PreparedBranches;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A database with a locale has its order in every server and every copy. PostgresBuildsIT moves and recovers one. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class SortedTextIT {

    private static final String WORDS = "CREATE TABLE word (name text PRIMARY KEY);"
            + " INSERT INTO word VALUES ('Zebra'), ('banana'), ('Éclair'), ('apple')";

    private final DevProcess dev;
    private final Cli cli;
    private final ScratchDatabases databases;

    SortedTextIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.databases = new ScratchDatabases(dev);
    }

    @AfterEach
    void deleteDatabases() {
        databases.close();
        cli.delete("sorted_import");
    }

    private void assertSorted(String database, String table) throws SQLException {
        assertEquals(
                "apple,banana,Éclair,Zebra",
                databases.query(database, "SELECT name FROM " + table + " ORDER BY name"),
                database);
    }

    @Test
    void givenAParentThatNeverWoke_whenItIsBranched_thenTheBranchesAndTheirScriptsHaveItsLocale() throws Exception {
        databases.add("sorted_parent", "{\"locale\":\"en_US.UTF-8\"}");
        databases.branch("sorted_parent", "sorted_branch");
        databases.add(
                "sorted_seeded",
                PreparedBranches.json(Map.of("from", Map.of("database", "sorted_parent", "prepare", WORDS))));

        for (String database : List.of("sorted_branch", "sorted_parent")) {
            databases.execute(database, WORDS);
            assertSorted(database, "word");
        }
        assertSorted("sorted_seeded", "word");
        databases.execute("sorted_seeded", "CREATE EXTENSION amcheck; SELECT bt_index_check('word_pkey', true)");
    }

    @Test
    void givenALocale_whenTheDatabaseIsReadCopiedAndCompared_thenTheOrderStays(@TempDir Path directory)
            throws Exception {
        databases.add("sorted", "{\"locale\":\"en-US\",\"replicas\":1}");
        String filled = databases.execute("sorted", WORDS);
        assertEquals("t", databases.query("sorted.read", "SELECT pg_is_in_recovery()"));
        assertSorted("sorted.read", "word");

        Map<String, String> programs = Map.of(
                "SPG99_POSTGRES_BUILDS", SourceServer.shared(StockBuilds.TESTED).builds());
        String file = directory.resolve("sorted.dump").toString();
        String copy = cli.name("sorted_import");
        cli.run(programs, "db", "export", cli.name("sorted"), file).good();
        Cli.Outcome checked = cli.run(programs, "db", "import", copy, "--from", file, "--locale", "C", "--check")
                .good();
        assertTrue(checked.out().contains("import with --locale en-US"), checked::toString);
        Cli.Outcome imported =
                cli.run(programs, "db", "import", copy, "--from", file).good();
        assertFalse(imported.err().contains("sorts text"), imported::toString);
        assertSorted("sorted_import", "word");
        cli.run("db", "diff", copy, "--against", "sorted", "--exit-code").good();

        databases.execute("sorted", "DELETE FROM word");
        assertSorted("sorted", restoreTable("sorted", "word", filled));
    }

    @Test
    void givenNoLocaleInTheRequest_whenADatabaseIsCreated_thenItHasTheTenantsOrElseThatOfTheSession() throws Exception {
        try (OwnTenant tenant = OwnTenant.create(dev)) {
            tenant.put("production", "{\"locale\":\"en-US\"}");
            tenant.execute("template1", "SELECT");
            tenant.execute("production", "CREATE DATABASE of_session");
            cli.run("tenant", "set", tenant.name(), "--locale", "de_DE.UTF-8").good();
            tenant.put("of_api", "{}");
            tenant.execute("postgres", "CREATE DATABASE of_sql", "CREATE DATABASE named LOCALE 'C.UTF-8'");
            assertEquals(
                    "de-DE",
                    dev.api()
                            .get("/v2/tenants/" + tenant.name())
                            .body()
                            .path("locale")
                            .asText());
            tenant.execute("template1", "CREATE EXTENSION citext");
            tenant.execute("postgres", "CREATE DATABASE of_template");
            cli.run("tenant", "set", tenant.name(), "--locale", "default").good();
            tenant.put("later", "{}");

            assertEquals(
                    "later C.UTF-8,named C.UTF-8,of_api de-DE,of_session en-US,of_sql de-DE,of_template C.UTF-8",
                    tenant.query(
                            "app",
                            "SELECT concat_ws(' ', datname, datlocale, pg_database_collation_actual_version(oid)) FROM pg_database WHERE datname ~ '^(of_|named|later)' ORDER BY 1"));
            assertEquals("t", tenant.query("of_sql", "SELECT 'apple' < 'Zebra'"));
        }
    }

    @Test
    void givenTheCtypeC_whenTheDatabaseSleepsAndIsCopied_thenOnlyAsciiLettersAreLetters() throws Exception {
        String locale =
                "SELECT concat_ws(' ', datcollate, datctype, upper('aé')) FROM pg_database WHERE datname = '%s'";
        try (OwnTenant tenant = OwnTenant.create(dev)) {
            tenant.execute("app", "CREATE DATABASE chat ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0");
            assertEquals("C C Aé", tenant.query("chat", locale.formatted("chat")));
            dev.api().stop(tenant.name(), "chat");
            tenant.execute("app", "CREATE DATABASE copy TEMPLATE chat");

            assertEquals("C C Aé", tenant.query("copy", locale.formatted("copy")));
            assertEquals("C C AÉ", tenant.query("app", locale.formatted("chat")));
            assertEquals("C C.UTF-8 Aé", tenant.query("chat", locale.formatted("app")));
            tenant.refused("22023", "app", "CREATE DATABASE other TEMPLATE app LC_CTYPE 'C'");
        }
    }

    /** Returns the name of the restored table. */
    private String restoreTable(String database, String table, String at) {
        String restores = databases.path(database) + "/table-restores";
        JsonNode begun = dev.api()
                .post(restores, PreparedBranches.json(Map.of("table", table, "at", at)))
                .body();
        JsonNode ended = Awaitility.await("the restore ends")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> dev.api()
                                .get(restores + "/" + begun.required("id").asText())
                                .body(),
                        now -> !now.path("state").asText().equals("running"));
        assertEquals("complete", ended.path("state").asText(), ended::toString);
        return ended.requiredAt("/result/table").asText();
    }
}
