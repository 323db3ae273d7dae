package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The rehearsal of {@code spg99 each}, and its branches. */
class EachRehearsalTest extends EachFixture {

    private static final String B_AND_D_FAIL = """
            case $DB in
                b|d) echo "psql:v42.sql:3: ERROR:  invalid input syntax for type integer: \\"$DB$DB\\""; exit 3 ;;
            esac""";

    @Test
    void everyDatabaseIsRehearsedOnAnExpiringBranchOfItsSizeBeforeAnyOriginal() throws IOException {
        shop.get("b").with("size", "L3");

        expect(
                0,
                shop.each("shop/* --rehearse --parallel 1", "true"),
                "Rehearsals: 4 succeeded.\nThe slowest: shop/",
                "Databases: 4 succeeded.");

        assertEquals("a~ b~ c~ d~ a b c d", shop.runs());
        Json second = shop.branches.get(1);
        assertEquals(
                List.of("b", "L3", "10m"),
                List.of(second.at("from.database").text(), second.text("size"), second.text("expires_at")));
        assertEquals(4, shop.requests("DELETE .*_rehearsal_.*force=true").size());
        assertEquals(4, shop.databases.size());
    }

    @Test
    void allFailuresAreReportedInGroups_andNoOriginalIsTouched() throws IOException {
        shop.add("e");

        expect(
                1,
                shop.each("shop/* --rehearse --state v.jsonl", "[ $DB != e ] || exit 7; " + B_AND_D_FAIL),
                """
                2 databases failed: ERROR: invalid input syntax for type integer: "bb"
                  shop/b  v.logs/shop/b.rehearsal.log
                  shop/d  v.logs/shop/d.rehearsal.log
                1 database failed: exit code 7
                  shop/e  v.logs/shop/e.rehearsal.log
                Databases: 5 not run.
                """,
                "the rehearsal has failed for 3 of 5 databases, so none of them was changed");

        assertTrue(shop.runs().matches("a~( [b-e]~){4}"), shop.runs());
        assertTrue(read("v.logs/shop/d.rehearsal.log").contains("\"dd\""));
        assertEquals(List.of(), shop.requests("POST /./.*"));
        assertEquals(5, shop.databases.size());
        expect(0, shop.each("shop/* --rehearse --state v.jsonl", "true"));
    }

    @Test
    void theFirstRehearsalRunsAlone_andAToolThatIgnoresTheVariablesStopsAll() throws IOException {
        Outcome outcome = shop.run("each", "shop/*", "--rehearse", "--yes", "--", "sh", "-c", "echo once >>elsewhere");

        expect(1, outcome, "Rehearsals: 1 failed, 3 not run.", "it may have changed another database");
        assertEquals(List.of("once"), shop.lines("elsewhere"));
        assertEquals(4, shop.databases.size());
    }

    @Test
    void aRehearsalGetsOnlyThePasswordOfItsBranch_andNoProgramGetsAKey() throws IOException {
        shop.environment.put("DIRECT_URL", "postgres://tnt_a:" + FakeCustomers.PASSWORD + "@db/a");
        shop.environment.put("DB_SECRET", FakeCustomers.PASSWORD);
        shop.environment.put("PGPASSWORD", FakeCustomers.PASSWORD);
        shop.environment.put("DEPLOY_KEY", "Bearer " + FakeApiServer.KEY);
        shop.environment.put("OTHER_KEY", "spg99_" + "k".repeat(43));
        shop.environment.put("PGSERVICE", "production");
        shop.environment.put("PGHOSTADDR", "127.0.0.9");
        shop.environment.put("PGSSLMODE", "disable");

        expect(
                0,
                shop.each(
                        "shop/a --rehearse --env FIRST_URL --env SECOND_URL", "env >env${SPG99_REHEARSAL_OF:+.branch}"),
                "a login of the tenant: DB_SECRET, DIRECT_URL.");

        String branch = shop.branches.getFirst().text("name");
        String authority = shop.lines("env.branch").stream()
                .filter(line -> line.startsWith("PGSSLROOTCERT="))
                .findFirst()
                .orElseThrow()
                .replace("PGSSLROOTCERT=", "");
        String url = "postgresql://tnt_a:branch%2Fpassword@127.0.0.1:1/" + branch + "?sslmode=require";
        assertTrue(shop.lines("env.branch")
                .containsAll(List.of(
                        "DATABASE_URL=" + url,
                        "FIRST_URL=" + url,
                        "SECOND_URL=" + url,
                        "JDBC_DATABASE_URL=jdbc:postgresql://127.0.0.1:1/" + branch
                                + "?user=tnt_a&password=branch%2Fpassword&sslmode=verify-ca&sslrootcert=" + authority
                                + "&assumeMinServerVersion=17&ApplicationName=spg99%20each",
                        "PGHOST=127.0.0.1",
                        "PGAPPNAME=spg99 each",
                        "PGPORT=1",
                        "PGUSER=tnt_a",
                        "PGPASSWORD=" + FakeCustomers.BRANCH_PASSWORD,
                        "PGDATABASE=" + branch,
                        "PGSSLMODE=require",
                        "SPG99_DATABASE=shop/" + branch,
                        "SPG99_REHEARSAL_OF=shop/a")));
        assertFalse(read("env.branch").contains(FakeCustomers.PASSWORD));
        assertTrue(shop.lines("env").contains("PGPASSWORD=" + FakeCustomers.PASSWORD));
        for (String text : List.of("spg99_test", "spg99_k", "PGSERVICE", "PGHOSTADDR")) {
            assertFalse((read("env") + read("env.branch")).contains(text), text);
        }
    }

    /** Returns PGSSLMODE, and each URL of a run from its sslmode on. */
    private List<String> tlsOfARun() throws IOException {
        String script = "printf '%s\\n' $PGSSLMODE \"$DATABASE_URL\" \"$OTHER\" \"$JDBC_DATABASE_URL\" >tls";
        expect(0, shop.each("shop/a --env OTHER", script));
        return shop.lines("tls").stream()
                .map(line -> line.replaceFirst(".*[?&]sslmode=", "")
                        .replaceFirst("&assumeMin.*", "")
                        .replaceFirst("=/.*/spg99-ca-.*", "=platform"))
                .toList();
    }

    @Test
    void theUrlsVerifyTheGatewayAsTheCallersVariablesDo() throws IOException {
        shop.environment.put("PGSSLMODE", "verify-ca");
        String withPlatform = "verify-ca&sslrootcert=platform";
        assertEquals(List.of("verify-ca", withPlatform, withPlatform, withPlatform), tlsOfARun());

        shop.environment.put("PGSSLMODE", "verify-full");
        shop.environment.put("PGSSLROOTCERT", "/our certs/a&b.pem");
        String withFile = "verify-full&sslrootcert=/our%20certs/a%26b.pem";
        assertEquals(List.of("verify-full", withFile, withFile, withFile), tlsOfARun());

        shop.environment.remove("PGSSLMODE");
        shop.environment.put("PGSSLROOTCERT", "system");
        String withJavasRoots = "verify-full&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory";
        assertEquals(List.of("verify-full", "verify-full", "verify-full", withJavasRoots), tlsOfARun());
    }

    @Test
    void noRunOnACustomersBranchGetsOrLogsTheLoginOfTheTenantOrOfAnotherCustomer() throws IOException {
        shop.get("a").with("parent", "template");
        shop.environment.put("DB_PASSWORD", FakeCustomers.PASSWORD);
        shop.environment.put("DIRECT_URL", "postgres://tnt_a:of-b@db/b");
        shop.environment.put("FLYWAY_URL", "jdbc:postgresql://db/b?user=tnt_a&password=of-b");
        shop.environment.put("CACHE_URL", "redis://app:other@cache");
        write("settings", FakeCustomers.PASSWORD);

        expect(0, shop.each("shop/a --rehearse --state v.jsonl", "env; cat settings"));

        for (String log : List.of(read("v.logs/shop/a.rehearsal.log"), read("v.logs/shop/a.log"))) {
            for (String text : List.of(FakeCustomers.PASSWORD, "DB_PASSWORD", "of-b")) {
                assertFalse(log.contains(text), text);
            }
            assertTrue(log.contains("CACHE_URL="), log);
        }
    }

    @Test
    void aConnectionStringThatTheCallersShellHasExpandedIsRefusedBeforeAnyRun() throws IOException {
        for (String options : List.of("shop/* --rehearse", "shop/* --max-failures 9")) {
            expect(1, shop.each(options, "echo postgres://tnt_a:of-b@db/b"), "arguments have a login of the tenant");
        }

        assertEquals("", shop.runs());
        assertEquals(4, shop.databases.size());
        expect(0, shop.each("shop/a", "echo postgres://tnt_a:$PGPASSWORD@db/$PGDATABASE"));
    }

    @Test
    void aFailedBranchIsKeptUntilItExpires_andTheSummarySaysHowToOpenIt() {
        Outcome outcome = shop.each("shop/* --rehearse --keep-failed", B_AND_D_FAIL);

        List<Json> kept = shop.databases.subList(4, shop.databases.size());
        assertEquals(2, kept.size());
        for (Json branch : kept) {
            assertEquals("24h", branch.text("expires_at"));
            expect(1, outcome, "'spg99 psql shop/" + branch.text("name") + "' opens its branch until");
        }
        assertFalse(outcome.err().contains("has kept only"), outcome::toString);
    }

    @Test
    void aMigrationThatFailsEverywhereKeepsOnlyTenBranches_andSaysSo() {
        List.of("e", "f", "g", "h", "i", "j", "k", "l").forEach(shop::add);

        Outcome outcome = shop.each("shop/* --rehearse --keep-failed", "false");

        expect(1, outcome, "Rehearsals: 12 failed.", "has kept only the branches of the first 10 failed rehearsals");
        assertEquals(12 + 10, shop.databases.size());
        assertEquals(2, shop.requests("DELETE .*_rehearsal_.*").size());
    }

    @Test
    void aKeyThatCannotPurgeDeletesTheBranchToo_andOneThatCannotDeleteIsRefused() throws IOException {
        shop.platform.key("tenant", "can_create_db", "can_scale", "can_delete");
        expect(0, shop.each("shop/a --rehearse-only", "true"), "Databases: 1 not run.");

        assertEquals("a~", shop.runs());
        assertEquals(1, shop.requests("DELETE .*_rehearsal_.*force=true").size());

        shop.platform.key("tenant", "can_create_db");
        expect(Failure.NOT_ALLOWED, shop.each("shop/a --rehearse --dry-run", "true"), "can_create_db and can_delete");
    }

    @Test
    void aPlanWithRoomForOneBranchIsEnough_andAFullOneEndsTheCommand() throws IOException {
        Api.Answer full = FakeApiServer.error(409, "LimitExceeded", "the plan allows 5 databases");
        shop.intercept =
                request -> Optional.of(full).filter(any -> request.equals("POST ") && shop.databases.size() > 4);
        expect(0, shop.each("shop/* --rehearse-only", "true"), "Rehearsals: 4 succeeded.");

        shop.add("e");
        forgetRuns();
        expect(1, shop.each("shop/* --rehearse", "true"), "5 databases (each rehearsal that runs needs room");
        assertEquals("", shop.runs());
    }

    @Test
    void ifKeptBranchesFillThePlan_theSummaryStillNamesThem() {
        Api.Answer full = FakeApiServer.error(409, "LimitExceeded", "the plan allows 5 databases");
        shop.intercept =
                request -> Optional.of(full).filter(any -> request.equals("POST ") && shop.databases.size() > 4);

        expect(
                1,
                shop.each("shop/* --rehearse --keep-failed --parallel 1 --timeout 0s", "false"),
                "Rehearsals: 1 failed, 3 not run.",
                "opens its branch until",
                "the plan allows 5 databases");
    }

    @Test
    void anUpgradeHasTheSameStages_andItsRehearsalIsABranchOnTheNewVersion() {
        shop.platform.answers.put("/v2/operations/up", new Api.Answer(200, """
                {"state": "succeeded", "upgrade": {"restore_point": "before_upgrade_to_18"}}"""));
        shop.get("a").with("losses", Json.parse("[{\"message\": \"The slot feed is lost.\"}]"));
        shop.get("b").with("obstacles", Json.parse("[\"a column has the type regconfig\"]"));
        shop.get("c").with("postgres_version", 18);
        String[] words = "each shop/* --upgrade-to 18 --rehearse --canary 1 --yes -o json".split(" ", -1);

        Json refused = Json.parse(expect(1, shop.run(words)).out());
        assertEquals(
                "a column has the type regconfig",
                refused.items().get(1).at("rehearsal.error").text());
        assertEquals("17", shop.get("a").text("postgres_version"));
        assertEquals(
                List.of("18", "18"),
                shop.branches.stream()
                        .map(body -> body.text("postgres_version"))
                        .toList());

        shop.get("b").with("obstacles", Json.NULL);
        Json first = Json.parse(expect(0, shop.run(words)).out()).items().getFirst();
        assertEquals("spg99 db restore shop/a --at before_upgrade_to_18", first.text("restore"));
        assertEquals("The slot feed is lost.", first.at("rehearsal.notes").text());
        assertTrue(shop.databases.stream().allMatch(database -> database.number("postgres_version") == 18));
        assertEquals(List.of(), shop.requests("POST /c/upgrade"));
    }

    @Test
    void aDatabaseWithASlotIsUpgradedOnlyWithDropSlots() {
        shop.platform.answers.put("/v2/operations/up", new Api.Answer(200, "{\"state\": \"succeeded\"}"));
        shop.get("a").with("losses", Json.parse("[{\"kind\": \"slot\", \"name\": \"feed\"}]"));

        expect(1, shop.run("each", "shop/a", "--upgrade-to", "18", "--yes"), "accept the loss with --drop-slots");
        assertEquals("17", shop.get("a").text("postgres_version"));

        expect(0, shop.run("each", "shop/a", "--upgrade-to", "18", "--yes", "--drop-slots"));
        assertEquals("18", shop.get("a").text("postgres_version"));
    }
}
