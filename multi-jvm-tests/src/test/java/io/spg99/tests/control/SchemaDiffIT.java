package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code spg99 db diff} and its route. */
@Slow.Control
@ExtendWith(SharedDev.class)
class SchemaDiffIT {

    private final DevProcess dev;
    private final Cli cli;

    @AutoClose
    private final ScratchDatabases databases;

    SchemaDiffIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.databases = new ScratchDatabases(dev);
    }

    @BeforeAll
    static void requirePgDump() {
        assumeTrue(Files.exists(InstalledTools.directory("bin").resolve("pg_dump")), "needs pg_dump: run .ci/install");
    }

    private JsonNode diff(String database, String query, int status) {
        ApiClient.Answer answer = dev.api().get(databases.path(database) + "/diff" + query);
        assertEquals(status, answer.status(), answer::toString);
        return answer.body();
    }

    @Test
    void givenAMigratedBranch_whenCompared_thenOnlyTheMigrationShowsAndTheExitCodeTellsItFromErrors() throws Exception {
        databases.create("trunk", """
                CREATE TABLE sale (id serial PRIMARY KEY, amount int); CREATE INDEX by_amount ON sale (amount);
                CREATE ROLE a; CREATE ROLE b; GRANT SELECT ON sale TO a, b;
                CREATE EXTENSION postgres_fdw; CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
                CREATE USER MAPPING FOR PUBLIC SERVER far OPTIONS (password 'planted')""");
        databases.branch("trunk", "twig");
        databases.execute(
                "twig", "INSERT INTO sale DEFAULT VALUES; REVOKE ALL ON sale FROM a; GRANT SELECT ON sale TO a");
        assertEquals(
                "",
                cli.run("db", "diff", cli.name("twig"), "--exit-code").good().out());

        databases.execute("twig", """
                DROP INDEX by_amount; ALTER TABLE sale ALTER amount TYPE numeric; CREATE TABLE "Счёт" ();
                DROP USER MAPPING FOR PUBLIC SERVER far""");
        Cli.Outcome different = cli.run("db", "diff", cli.name("twig"), "--exit-code");

        assertEquals(3, different.exitCode(), different::toString);
        assertEquals("""
                --- trunk
                +++ twig
                @@ USER MAPPING public SERVER far @@
                -CREATE USER MAPPING FOR public SERVER far;
                @@ INDEX public.by_amount @@
                -CREATE INDEX by_amount ON public.sale USING btree (amount);
                @@ TABLE public.sale @@
                 CREATE TABLE public.sale (
                     id integer NOT NULL,
                -    amount integer
                +    amount numeric
                 );
                @@ TABLE public.Счёт @@
                +CREATE TABLE public."Счёт" (
                +);
                """, different.out());
        assertEquals(
                List.of("added", "added", "changed", "removed"),
                diff("trunk", "?against=" + cli.name("twig"), 200).findValuesAsText("change"));
        assertEquals(
                1,
                cli.run("db", "diff", cli.name("twig"), "--against", "none", "--exit-code")
                        .exitCode());
        for (String wrong : List.of("", "?at=1%2B", "?at=2001-01-01Z", "?against=other/twig")) {
            diff("trunk", wrong, 400);
        }

        dev.api().call("PATCH", databases.path("trunk"), "{\"allowed_addresses\": [\"192.0.2.1\"]}");
        assertTrue(diff("twig", "", 409).get("message").asText().contains("does not allow connections"));
    }

    @Test
    void givenATableThatTheOwnerCannotRead_whenTwoMomentsAreCompared_thenBranchesServeAndAreDeleted() throws Exception {
        databases.create("aging", """
                CREATE ROLE clerk; CREATE TABLE ledger (); ALTER TABLE ledger OWNER TO clerk;
                REVOKE clerk FROM CURRENT_USER""");
        String before = "before_migration";
        cli.run("point", "create", cli.name("aging"), before).good();
        databases.execute("aging", """
                CREATE TABLE later (); CREATE ROLE visitor; ALTER DATABASE aging SET role = visitor;
                ALTER DATABASE aging SET default_transaction_read_only = on;
                ALTER DATABASE aging SET quote_all_identifiers = on""");

        assertEquals(
                "--- aging at " + before + "\n+++ aging\n@@ TABLE public.later @@\n+CREATE TABLE public.later (\n+);\n",
                cli.run("db", "diff", cli.name("aging"), "--at", before).good().out());
        cli.run("point", "create", cli.name("aging"), "v1", "--at", before).good();
        assertEquals(
                "--- aging at v1\n+++ aging\n@@ TABLE public.later @@\n+CREATE TABLE public.later (\n+);\n",
                cli.run("db", "diff", cli.name("aging"), "--at", "v1").good().out());

        assertEquals("f", databases.query("aging", "SELECT has_table_privilege(session_user, 'ledger', 'SELECT')"));
        databases.awaitNoBranchOf("aging");
    }
}
