package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.api.Refusals;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.TimeOptions;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands as a script calls them: without a terminal. */
class CommandsTest {

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.add("acme", "shop", "blog");
        platform.add("demo", "app");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private void assertRefused(int exitCode, String words, String... call) {
        Outcome outcome = platform.run(call);
        assertEquals(exitCode, outcome.exitCode(), outcome.toString());
        assertEquals("", outcome.out());
        assertTrue(outcome.err().startsWith("spg99: ") && outcome.err().contains(words), outcome.toString());
        assertEquals(1, outcome.err().lines().count(), outcome.toString());
    }

    @Test
    void databasesOfAllTenantsAreListedInEachForm() {
        Outcome table = platform.run("db", "list");
        assertEquals(
                List.of("DATABASE", "acme/shop", "acme/blog", "demo/app"),
                table.out()
                        .lines()
                        .map(line -> line.substring(0, line.indexOf(' ')))
                        .toList());
        assertEquals("", table.err());
        assertEquals(
                3,
                Json.parse(platform.run("db", "list", "-o", "json").out())
                        .items()
                        .size());
        assertEquals(
                1,
                Json.parse(platform.run("-ojson", "db", "list", "demo").out())
                        .items()
                        .size());
        assertTrue(platform.run("db", "list", "--output=yaml").out().contains("- id: id-shop\n  name: shop\n"));
    }

    @Test
    void clientsAreListedAsTextAndEnded() {
        String path = "/v2/tenants/acme/dbs/shop/clients";
        platform.answers.put(path, new Api.Answer(200, """
        {"items": [{"id": "a1", "application_name": "\\u001b[2Jcron", "pinned": ["listen", "advisory_lock"]}],
         "missing_gateways": 1}"""));
        platform.answers.put(path + "/a1", new Api.Answer(204, ""));

        Outcome listed = platform.run("clients", "acme/shop");

        assertTrue(listed.out().matches("(?s).*\\na1 .*\\uFFFD\\[2Jcron .* listen,advisory_lock .*"), listed.out());
        assertTrue(listed.err().contains("may be incomplete"), listed.err());
        assertEquals(
                "Ended client a1.\n",
                platform.run("clients", "acme/shop", "--end", "a1").out());
        assertEquals(List.of("DELETE " + path + "/a1"), platform.changes);
        assertRefused(2, "TENANT/DB", "clients", "acme", "--end", "a1");
    }

    @Test
    void clientsNameTheirLoginIfOneHasALoginThatEnds() {
        String path = "/v2/tenants/acme/dbs/shop/clients";
        platform.answers.put(path, new Api.Answer(200, """
        {"items": [{"id": "a1", "login_id": null}], "missing_gateways": 0}"""));
        String without = platform.run("clients", "acme/shop").out();
        platform.answers.put(path, new Api.Answer(200, """
        {"items": [{"id": "a1", "login_id": "3f9c2a7d41b08e65c0de"}], "missing_gateways": 0}"""));
        String with = platform.run("clients", "acme/shop").out();

        assertTrue(without.matches("(?s).*ROLE +PROCESS +ADDRESS.*"), without);
        assertTrue(with.matches("(?s).*ROLE +LOGIN +PROCESS +ADDRESS.* 3f9c2a7d41b08e65c0de .*"), with);
    }

    @Test
    void nothingToListIsSaidOnStandardErrorAndIsAnEmptyListForPrograms() {
        Outcome none = platform.run("db", "list", "--state", "ready");
        assertEquals("", none.out());
        assertTrue(none.err().contains("No database"), none.toString());
        assertRefused(
                Failure.WRONG_CALL, "must be one of asleep, awake, creating, stopped", "db", "list", "--state", "up");
        assertEquals(platform.run("db", "list"), platform.run("db", "list", "--state", "Asleep"));
        assertEquals(none, platform.run("db", "list", "--state", "awake"));
        assertEquals(
                "[]",
                platform.run("db", "list", "--state", "ready", "-o", "json")
                        .out()
                        .strip());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    db lst                    | did you mean 'spg99 db list'?
                    db                        | needs a command: list, create
                    dbs list                  | unknown command 'dbs'
                    db show                   | TENANT/DB is missing
                    db show acme              | 'acme' is not a database name
                    db show acme/shop more    | unexpected argument 'more'
                    db show acme/shop --jason | has no option --jason; its options are --watch, --output
                    db list -o xml            | --output xml: must be one of table, json, yaml
                    db list -o                | --output needs a value
                    db set acme/shop          | nothing to set
                    db start acme/shop --wait --timeout soon | must be a duration
                    db delete acme/shop       | Delete database acme/shop on http://127.0.0.1
                    db delete acme/shop       | --yes
                    apply                     | --file is missing
                    apply -f no-such-file     | there is no such file
                    completion csh            | bash, zsh or fish
                    """)
    void aWrongCallIsAnsweredWithOneLineThatSaysWhatToDo(String call, String words) {
        assertRefused(Failure.WRONG_CALL, words, call.split(" +"));
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aDatabaseIsShownWithItsStateAndSizeFirstAndWithEveryField() {
        Json shop = platform.find("acme", "shop").orElseThrow();
        shop.with("current_profile", "L2").with("target_profile", "L2").with("wal_lsn", "0/1000028");
        assertEquals("""
                tenant           acme
                name             shop
                state            stopped
                size             L1 (by default 0.5 CPU, 512 MiB)
                current_profile  L2 (by default 1 CPU, 1 GiB)
                autoscale        no
                idle_timeout     5m

                Details:
                id                  id-shop
                min_profile         L1
                min_profile_chosen  no
                max_profile         L1
                max_profile_chosen  no
                target_profile      L2
                wal_lsn             0/1000028
                """, platform.run("db", "show", "acme/shop").out());
        assertEquals(
                shop,
                Json.parse(platform.run("db", "show", "acme/shop", "-o", "json").out()));
    }

    @Test
    void nodesAreShownWithWhatTheyDo() {
        platform.answers.put(
                "/v2/nodes",
                new Api.Answer(
                        200,
                        "{\"items\": [{\"name\": \"db1\", \"address\": \"db1.internal:17355\","
                                + " \"roles\": [\"compute\", \"control\"],"
                                + " \"version\": \"1.2.3\", \"state\": \"unreachable\"}]}"));
        String shown = platform.run("nodes").out();
        assertTrue(shown.contains("unreachable") && shown.contains("compute"), shown);
        assertFalse(shown.contains("ZONE"), shown);

        platform.answers.put(
                "/v2/nodes", new Api.Answer(200, "{\"items\": [{\"name\": \"db1\", \"zone\": \"eu-1a\"}]}"));
        shown = platform.run("nodes").out();
        assertTrue(shown.contains("ZONE") && shown.contains("eu-1a"), shown);
    }

    @Test
    void aTokenIsPrintedAloneForWhoeverCarriesItToAnotherMachine() {
        platform.answers.put(
                "/v2/nodes/tokens",
                new Api.Answer(201, "{\"token\": \"secret\", \"roles\": [\"gateway\"], \"expires_at\": \"then\"}"));
        Outcome made = platform.run("token", "create", "--roles", "gateway", "--valid", "10m");
        assertEquals("secret\n", made.out());
        assertTrue(made.err().contains("gateway"), made.toString());
    }

    @Test
    void whatTheServerRefusesIsSaidInItsWordsWithAnExitCode() {
        assertRefused(Failure.FAILED, "there is no such thing", "db", "show", "acme/nothing");
        platform.answers.put("/v2/tenants", FakeApiServer.error(403, "Forbidden", "this key may only look"));
        assertRefused(Failure.NOT_ALLOWED, "this key may only look", "tenant", "create", "new");
        platform.answers.put(
                "/v2/tenants/acme/dbs/shop/start", FakeApiServer.error(409, "OperationDisabled", "start is disabled"));
        assertRefused(Failure.NOT_ALLOWED, "start is disabled", "db", "start", "acme/shop");
        platform.answers.put("/v2/tenants", new Api.Answer(502, "<html>"));
        assertRefused(Failure.FAILED, "is it the right address?", "tenant", "list");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            db show acme/shp | /v2/tenants/acme/dbs/shp | 404 | {'missing': 'database'} | none | \
            there is no database 'acme/shp': 'spg99 db list acme' lists the tenant's databases, and with --deleted the deleted ones
            db create acne/x | /v2/tenants/acne/dbs | 404 | {'missing': 'tenant'} | none | \
            there is no tenant 'acne': 'spg99 tenant list' lists the tenants
            key revoke ci | /v2/keys/ci | 404 | {'missing': 'api_key'} | none | \
            there is no API key with the ID 'ci': 'spg99 key list' lists the IDs
            queries a/b --cancel 7 | /v2/tenants/a/dbs/b/queries/7/cancel | 404 | {'missing': 'query'} | none | \
            query '7' is not running: 'spg99 queries a/b --running' lists the running ones
            tenant delete acme | /v2/tenants/acme | 409 | {'mentions': ['cascade=true']} | \
            delete them first, or use cascade=true | delete them first, or use --cascade
            tenant delete acme | /v2/tenants/acme | 409 | {'mentions': ['force=true']} | \
            delete it with force=true | delete it with 'spg99 db delete --force'
            db delete a/b | /v2/tenants/a/dbs/b | 409 | {'mentions': ['force=true']} | \
            close them, or delete with force=true | close them, or delete with --force
            usage | /v2/account/usage | 400 | {'field': 'from', 'mentions': ['to']} | \
            query parameter "from" must be before "to", up to a year | --from must be before --to, up to a year
            key create ci | /v2/keys | 400 | {'field': 'expires_at'} | \
            field "expires_at" is in the past | --expires is in the past
            token create | /v2/nodes/tokens | 400 | {'field': 'expires_at'} | \
            field "expires_at" must be within | --valid must be within
            db set a/b --size L3 | /v2/tenants/a/dbs/b | 400 | {'field': 'size', 'mentions': ['max_profile']} | \
            size L3 is too large: raise max_profile | size L3 is too large: raise --max-profile
            db scale a/b XL | /v2/tenants/a/dbs/b/scale | 400 | {'field': 'profile'} | \
            field "profile" must be one of [L1, L2, L3, L4, L5] | \
                the size must be one of L1 (0.5 CPU, 512 MiB), L2 (1 CPU, 1 GiB), L3 (2 CPUs, 2 GiB), \
            L4 (4 CPUs, 4 GiB), L5 (8 CPUs, 8 GiB)
            db set a/b --autoscale on | /v2/tenants/a/dbs/b | 400 | {'mentions': ['max_profile', 'size']} | \
            set max_profile or size too | set --max-profile or --size too
            tenant list | /v2/tenants | 503 | {'mentions': ['GET /v2/health']} | \
            it starts: GET /v2/health says why | it starts: 'spg99 status' says why
            point list a/b | /v2/tenants/a/dbs/b/restore-points | 409 | {'mentions': ['GET …/restore-points']} | \
            none: GET …/restore-points lists its points | none: 'spg99 point list TENANT/DB' lists its points
            db show a/b | /v2/tenants/a/dbs/b | 409 | {'mentions': ['POST /v2/tenants/a/credentials/rotate']} | \
            rotate that with POST /v2/tenants/a/credentials/rotate | rotate that with 'spg99 tenant rotate a'
            queries a/b | /v2/tenants/a/dbs/b/queries | 400 | {'field': 'since', 'mentions': ['until']} | \
            query parameter "since" must be before "until" | --since must be before --until
            db show a/b | /v2/tenants/a/dbs/b | 409 | {'mentions': ['null']} | or null for no expiry | or never for no expiry
            tenant list | /v2/tenants | 409 | {'mentions': ['POST /v2/later']} | POST /v2/later helps | POST /v2/later helps
            db show a/b | /v2/tenants/a/dbs/b | 409 | {} | "max_profile" is protected | "max_profile" is protected
            """)
    void anErrorOfTheApiIsToldInTheTermsOfTheCommand(
            String call, String path, int status, String details, String said, String told) {
        platform.answers.put(path, FakeApiServer.refusal(status, said, details));
        assertEquals("spg99: " + told + "\n", platform.run(call.split(" ")).err());
    }

    @Test
    void statusSaysWhetherObjectStorageIsEncrypted() {
        for (boolean encrypted : List.of(true, false)) {
            platform.answers.put("/v2/health", FakeApiServer.good(200, Json.parse("""
                    {"ready": true, "roles": {}, "encrypted": %s}""".formatted(encrypted))));

            String shown = platform.run("status").out();

            assertTrue(shown.endsWith(encrypted ? " is encrypted.\n" : " is not encrypted.\n"), shown);
        }
    }

    @Test
    void statusShowsEachProblemWithItsFixAndSucceedsWhileThePlatformWorks() {
        Json health = Json.parse("""
                {"ready": true, "roles": {"control": {"live": true, "ready": true, "detail": "it answers"}}}""");
        platform.answers.put("/v2/health", FakeApiServer.good(200, health));
        FakeApiServer.Outcome healthy = platform.run("status");
        assertEquals(platform.url() + " is ready.\n", healthy.err());

        platform.answers.put("/v2/health", FakeApiServer.good(200, health.with("problems", Json.parse("""
                [{"kind": "disk", "message": "db2 is full", "fix": "free it",
                  "since": "2026-03-01T09:30:00.5Z"}]"""))));
        FakeApiServer.Outcome degraded = platform.run("status");
        assertEquals(0, degraded.exitCode());
        assertEquals(
                healthy.out() + "\nProblem (disk, since 2026-03-01T09:30:00Z): db2 is full\n  What to do: free it\n",
                degraded.out());
        assertEquals(platform.url() + " is degraded: it works, but has 1 problem.\n", degraded.err());
    }

    @Test
    void statusNamesTheDatabasesThatTheKeySees() {
        String shop = "a".repeat(32);
        String hidden = "b".repeat(32);
        giveProblem("databases %s, %s and 2 more: timelines/%s/x".formatted(hidden, shop, shop), "repair it");
        Json found = Json.list(List.of(platform.database("acme", "shop").with("id", shop)));
        platform.answers.put("/v2/dbs", FakeApiServer.good(200, Json.object().with("items", found)));
        String named = platform.run("status").out();
        assertTrue(named.contains("databases %s, acme/shop and 2 more: timelines/%s/x".formatted(hidden, shop)), named);
        assertFalse(platform.run("status", "-o", "json").out().contains("acme"));

        giveProblem("the actor of database " + shop + " does not answer", "search the logs for this ID");
        String both = platform.run("status").out();
        assertTrue(both.contains("database acme/shop (" + shop + ") does not"), both);
    }

    @Test
    void statusKeepsTheIdIfTheSearchIsRefusedOrHangs() {
        String message = "database " + "a".repeat(32) + ": commits wait";
        giveProblem(message, "wait");
        platform.answers.put("/v2/dbs", FakeApiServer.error(403, "Forbidden", "not with this key"));
        Outcome refused = platform.run("status");
        assertEquals(0, refused.exitCode());
        assertTrue(refused.out().contains(message), refused.out());

        platform.answers.remove("/v2/dbs");
        CompletableFuture<Api.Answer> late = new CompletableFuture<>();
        platform.moreRoutes = (method, uri, body) -> Optional.of(late.join());
        try {
            assertEquals(refused, platform.run("status"));
        } finally {
            late.complete(FakeApiServer.error(503, "Unavailable", "the catalog is unavailable"));
        }
    }

    private void giveProblem(String message, String fix) {
        platform.answers.put("/v2/health", new Api.Answer(200, """
                {"ready": true, "roles": {}, "problems": [
                  {"kind": "database", "message": "%s", "fix": "%s", "since": "2026-03-01T09:30:00Z"}]}""".formatted(message, fix)));
    }

    @ParameterizedTest
    @CsvSource({
        "2026-03-01, 2026-03-01T00:00:00Z",
        "20260301, 2026-03-01T00:00:00Z",
        "2026-03, 2026-03-01T00:00:00Z",
        "2026/3/1 9:30 UTC, 2026-03-01T09:30:00Z",
        "2026-03-01 09:30:15.25+02, 2026-03-01T07:30:15.250Z",
        "2026-03-01T09:30:00-01:30, 2026-03-01T11:00:00Z"
    })
    void aTimeIsReadAsPeopleTypeIt(String typed, String sent) {
        assertEquals(0, platform.run("usage", "--from", typed).exitCode());
        assertEquals(List.of("/v2/account/usage?from=" + sent + "&limit=500"), platform.reads);
        assertEquals(
                sent,
                new TimeOptions(Instant.now(), ZoneOffset.UTC)
                        .after("--expires", typed)
                        .toString());
    }

    @Test
    void aDurationWithACapitalMSaysHowItIsRead() {
        for (String typed : List.of("3M", "3M ago")) {
            Outcome usage = platform.run("usage", "--from", typed);
            assertEquals(0, usage.exitCode());
            assertTrue(usage.err().startsWith("--from is read as minutes. 3M can mean months"), usage::toString);
        }
        assertTrue(platform.run("db", "set", "acme/shop", "--idle-timeout", "5M")
                .err()
                .contains("read as minutes"));
        assertEquals("", platform.run("usage", "--from", "3m").err());
        assertRefused(Failure.WRONG_CALL, "can mean months", "db", "set", "acme/shop", "--history-retention", "1M");
    }

    @Test
    void usageHasATotalForEachTenantAndCanBeLimitedToOne() {
        platform.answers.put("/v2/account/usage", new Api.Answer(200, """
                {"cu_hours": 6, "total": 1, "databases": [{"tenant": "acme", "name": "shop", "cu_hours": 3}],
                 "tenants": [{"tenant": "acme", "cu_hours": 4}, {"tenant": "demo", "cu_hours": 2}]}"""));
        Outcome all = platform.run("usage");
        assertEquals(
                List.of("acme shop 3", "acme (total) 4", "demo (total) 2", "all (total) 6"),
                all.out()
                        .lines()
                        .skip(1)
                        .map(line -> line.replaceAll(" +-", "").replaceAll(" +", " "))
                        .toList());

        platform.reads.clear();
        assertEquals(platform.run("usage", "acme"), platform.run("usage", "--tenant", "acme"));
        assertEquals(Set.of("/v2/account/usage?tenant=acme&limit=500"), Set.copyOf(platform.reads));
        assertRefused(Failure.WRONG_CALL, "name is empty", "usage", "--tenant", "");
    }

    @Test
    void eventsCanBeLimitedToADatabaseOrATenant() {
        platform.answers.put("/v2/events", new Api.Answer(200, """
                data: {"tenant": "acme", "name": "shop", "from": "a", "to": "b"}
                data: {"tenant": "acme", "name": "gone", "from": "c", "to": "d"}
                data: {"tenant": "demo", "name": "shop", "from": "e", "to": "f"}
                """));
        assertEquals(new Outcome(0, "-  acme/gone  c -> d\n", ""), platform.run("events", "acme/gone"));
        assertEquals(new Outcome(0, "-  demo/shop  e -> f\n", ""), platform.run("events", "demo"));
        assertRefused(Failure.FAILED, "there is no such thing", "events", "acme/shp");
    }

    @Test
    void queriesNameTheirPeriodAndWhatBlocksThem() {
        platform.answers.put("/v2/tenants/acme/dbs/shop/queries", new Api.Answer(200, """
                {"since": "2026-03-01T09:00:00Z", "until": "2026-03-02T00:00:00Z", "items": [{"calls": 1}],
                 "running": [{"id": "7.1", "process": 7}, {"id": "8.2", "process": 8, "blocked_by": [0, 7, 9]},
                             {"id": "6.3", "process": 6, "blocked_by": [8, 9], "root_blocker": 7}], "running_total": 60}"""));
        assertEquals(
                "These are the figures from 2026-03-01T09:00:00Z to 2026-03-02T00:00:00Z.\n",
                platform.run(
                                "queries",
                                "acme/shop",
                                "--since",
                                "2026-03-01 09:30 UTC",
                                "--until=2026-03-02",
                                "--platform")
                        .err());
        assertEquals(
                List.of(
                        "/v2/tenants/acme/dbs/shop/queries?since=2026-03-01T09:30:00Z&until=2026-03-02T00:00:00Z&platform=true"),
                platform.reads);
        String running = platform.run("queries", "acme/shop", "--running").out();
        assertTrue(running.matches("(?s).*\n8.2 .* a prepared transaction, 7.1, process 9 .*"), running);
        assertTrue(running.matches("(?s).*\n6.3 [ -]*7.1 .*"), running);
        assertEquals(
                "The list has only the first 3 of 60 sessions.",
                platform.run("queries", "acme/shop", "--running")
                        .err()
                        .lines()
                        .findFirst()
                        .orElseThrow());
        platform.answers.put("/v2/tenants/acme/dbs/shop/queries/7.1/end", new Api.Answer(202, "{\"id\": \"7.1\"}"));
        platform.run("queries", "acme/shop", "--end", "7.1");
        assertTrue(platform.changes.getLast().startsWith("POST /v2/tenants/acme/dbs/shop/queries/7.1/end"));
        assertRefused(Failure.WRONG_CALL, "neither --running", "queries", "acme/shop", "--running", "--since", "1h");
    }

    @Test
    void anAuditFilterThatNamesNothingIsAnErrorAndNotAnEmptyList() {
        platform.answers.put("/v2/audit", new Api.Answer(200, "{\"items\": []}"));
        platform.answers.put("/v2/keys", new Api.Answer(200, "{\"items\": [{\"name\": \"ci\"}], \"total\": 1}"));
        platform.answers.put("/v2/openapi.json", new Api.Answer(200, """
                {"paths": {"/v2/tenants/{t}": {"delete": {"operationId": "deleteTenant"}}}}"""));
        assertEquals(
                new Outcome(0, "", "The audit log has no such entry.\n"),
                platform.run("audit", "acme/shop", "--key", "ci", "--action", "deleteTenant"));
        assertRefused(Failure.WRONG_CALL, "did you mean deleteTenant?", "audit", "--action", "deletetenant");
        assertRefused(Failure.FAILED, "there is no API key 'cd'", "audit", "--key", "cd");
        assertRefused(Failure.FAILED, "there is no such thing", "audit", "--tenant", "acne");
    }

    @Test
    void aCountHasTheRightFormOfItsNoun() {
        assertEquals(
                List.of("0 rows", "1 row", "1,001 rows"),
                Stream.of(0, 1, 1001).map(count -> Plural.of(count, "row")).toList());
    }

    @Test
    void aDurationCountsFromNowAndAnAmbiguousDateIsRefused() {
        Instant before = Instant.now();
        Instant past = Instant.parse(TimeOptions.past("--since", "2 hours ago")).plus(Duration.ofHours(2));
        Instant future = Instant.parse(TimeOptions.future("--expires", "in 1w")).minus(Duration.ofDays(7));
        for (Instant now : List.of(past, future)) {
            assertFalse(now.isBefore(before) || now.isAfter(Instant.now()), now.toString());
        }
        for (String typed : List.of("01/02/2026", "2026-02-30", "20261301")) {
            assertRefused(Failure.WRONG_CALL, "must be a date like 2026-11-22", "logs", "acme/shop", "--since", typed);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"table", "json", "yaml"})
    void noCharacterThatCommandsATerminalIsPrinted(String form) {
        String hostile = "a\u001b[31m\u0007\u009b\u007f\r";
        Json line = Json.object().with("message", hostile).with("code", "b\u202e");
        platform.answers.put(
                "/v2/tenants/acme/dbs/shop/logs",
                new Api.Answer(200, Json.list(List.of(line)).line()));
        platform.answers.put("/text", new Api.Answer(200, hostile));
        Outcome logs = platform.run("logs", "acme/shop", "-o", form);
        for (Outcome outcome : List.of(
                logs,
                platform.run("api", "GET", "/text", "-o", form),
                platform.run("db", "list", "--state", hostile, "-o", form))) {
            String all = outcome.out() + outcome.err();
            assertTrue(all.contains("[31m"), all);
            assertTrue(all.chars().noneMatch(c -> c != '\n' && (Character.isISOControl(c) || c == '\u202e')), all);
        }
        if (form.equals("json")) {
            assertEquals(line, Json.parse(logs.out()));
        }
    }

    @Test
    void theLimitsOfAutoscalingAreSaidWhenItIsTurnedOn() {
        Outcome made = platform.run("db", "create", "acme/new", "--autoscale", "on");
        assertTrue(made.err().contains("keeps acme/new between L1 and L5"), made.toString());
        Outcome pinned = platform.run("db", "set", "acme/shop", "--autoscale", "on", "--max-profile", "L1");
        assertTrue(pinned.err().contains("the same, so acme/shop stays at L1"), pinned.toString());
    }

    @Test
    void waitingEndsWhenItIsDoneAndHasAnExitCodeOfItsOwnWhenItIsNot() {
        Outcome started = platform.run("db", "start", "acme/shop", "--wait", "-o", "json");
        assertEquals("ready", Json.parse(started.out()).get("state").text());
        platform.answers.put(
                "/v2/tenants/acme/dbs/shop/stop",
                new Api.Answer(202, platform.database("acme", "shop").line()));
        assertRefused(
                Failure.WAITED_IN_VAIN,
                "acme/shop is still ready after 0 s",
                "db",
                "stop",
                "acme/shop",
                "--wait",
                "--timeout",
                "0");
    }

    @Test
    void waitingForAStartEndsWhenAFullClusterRefusesIt() {
        String path = "/v2/tenants/acme/dbs/shop";
        platform.answers.put(path + "/start", new Api.Answer(202, "{\"state\": \"booting\"}"));
        platform.answers.put(path, new Api.Answer(200, "{\"state\": \"stopped\", \"last_error\": \"no memory\"}"));

        assertRefused(Failure.FAILED, "acme/shop did not start: no memory", "db", "start", "acme/shop", "--wait");
    }

    @Test
    void passwordsArePrintedOnlyByCommandsThatAreForIt() {
        platform.answers.put(
                "/v2/tenants/acme/credentials/rotate",
                new Api.Answer(200, "{\"pg_user\": \"tnt_a\", \"pg_password\": \"geheim\", \"later\": [\"geheim\"]}"));
        for (String form : List.of("table", "json", "yaml")) {
            for (Outcome outcome : List.of(
                    platform.run("tenant", "create", "new", "-o", form),
                    platform.run("tenant", "rotate", "acme", "--yes", "-o", form))) {
                assertEquals(0, outcome.exitCode(), outcome.toString());
                assertFalse(outcome.toString().contains("geheim"), outcome.toString());
            }
        }
        assertRefused(
                Failure.WRONG_CALL,
                "'postgres://tnt_a:…@host/shop'",
                "db",
                "show",
                "postgres://tnt_a:geheim@host/shop");
        assertRefused(
                Failure.WRONG_CALL, "unexpected argument 'spg99_…'", "login", "localhost", "spg99_" + "k".repeat(43));
        assertTrue(platform.run("dsn", "acme/shop").out().contains("geheim"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    uri        | postgres://tnt_a:geheim@db.example:6432/shop?sslmode=require
                    env        | PGPASSWORD=geheim
                    env        | DATABASE_URL='postgres://tnt_a:geheim@db.example:6432/shop?sslmode=require'
                    jdbc       | jdbc:postgresql://db.example:6432/shop?user=tnt_a&password=geheim&sslmode=require
                    node       | ssl: { ca: `-----BEGIN CERTIFICATE-----
                    python     | psycopg.connect("postgres://tnt_a:geheim@db.example:6432/shop?sslmode=require")
                    go         | pgx.Connect(context.Background(), "postgres://tnt_a:geheim@db.example:6432/shop?sslmode=require")
                    pgpass     | db.example:6432:shop:tnt_a:geheim
                    k8s-secret | name: acme-shop
                    """)
    void aDsnComesInTheFormOfTheProgramThatReadsIt(String form, String part) {
        assertTrue(
                platform.run("dsn", "acme/shop", "--as", form).out().contains(part),
                () -> platform.run("dsn", "acme/shop", "--as", form).toString());
    }

    @Test
    void theReadDsnNamesTheReplicasInEveryFormAndSaysIfThereAreNone() {
        for (String form : List.of("uri", "env", "jdbc", "node", "python", "go", "pgpass", "k8s-secret")) {
            assertTrue(
                    platform.run("dsn", "acme/shop", "--read", "--as", form)
                            .out()
                            .contains("shop.read"),
                    form);
        }
        assertTrue(platform.run("dsn", "acme/shop", "--read").err().contains("--replicas 1"));
    }

    @Test
    void limitsAreSetAndShown() {
        assertRefused(Failure.WRONG_CALL, "such as 20MB/s", "db", "set", "acme/shop", "--max-wal-rate", "fast");
        platform.run("db", "set", "acme/shop", "--max-storage-bytes", "10GB", "--max-wal-rate", "20MB/s");

        String shown = platform.run("db", "show", "acme/shop").out();

        assertTrue(shown.matches("(?s).*max_storage_bytes +10.0 GB\nmax_wal_rate +20.0 MB/s\n.*"), shown);
    }

    @Test
    void replicasAndSlotsAreSetAndShown() {
        assertRefused(Failure.WRONG_CALL, "from 0 to 5", "db", "set", "acme/shop", "--replicas", "many");
        platform.run("db", "set", "acme/shop", "--replicas", "2", "--logical-replication", "on");
        Json slot = Json.object().with("name", "feed").with("lag_bytes", 2048).with("warning", "It will be dropped.");
        platform.find("acme", "shop").orElseThrow().with("slots", Json.list(List.of(slot)));

        String shown = platform.run("db", "show", "acme/shop").out();

        assertTrue(
                shown.matches("(?s).*logical_replication.*replicas +2\n.*SLOT.*feed.*It will be dropped.*Details.*"),
                shown);
    }

    @Test
    void aProgramIsGivenItsPasswordInTheEnvironmentAndItsArgumentsAsTheyAre() {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":", -1))
                        .anyMatch(path -> Files.isExecutable(Path.of(path, "psql"))),
                "psql is not installed");
        String script = FakeApiServer.run(
                        Map.of(
                                "SPG99_URL",
                                platform.url(),
                                "SPG99_TOKEN",
                                FakeApiServer.KEY,
                                "PATH",
                                System.getenv("PATH")),
                        Path.of(""),
                        "",
                        "psql",
                        "acme/shop",
                        "--",
                        "-c",
                        "SELECT 'it''s'",
                        "-o",
                        "x y")
                .out();
        String last = script.lines().toList().getLast();
        assertEquals("exec ${spg99_wrappers-} 'psql' '-c' 'SELECT '\\''it'\\'''\\''s'\\''' '-o' 'x y'", last);
        assertTrue(script.contains("export 'PGPASSWORD=geheim'\n"), script);
    }

    @Test
    void theApiIsCalledAsGivenAndAnErrorIsPrintedWhole() {
        assertEquals(
                "acme",
                Json.parse(platform.run("api", "get", "/v2/tenants/acme").out())
                        .get("name")
                        .text());
        Outcome missing = platform.run("api", "GET", "/v2/tenants/none");
        assertEquals(Failure.FAILED, missing.exitCode());
        assertEquals("NotFound", Json.parse(missing.out()).get("error").text());
        assertEquals(
                "L2",
                Json.parse(platform.run("api", "PATCH", "/v2/tenants/acme/dbs/shop", "-d", "{\"size\":\"L2\"}")
                                .out())
                        .get("size")
                        .text());
    }

    @Test
    void everyCommandHasHelpThatNamesItsOptionsAndOneName() {
        Set<String> names = new HashSet<>();
        for (Command command : Main.commands()) {
            assertTrue(names.add(command.name()), command.name());
            String help = platform.run((command.name() + " --help").split(" ")).out();
            assertTrue(help.startsWith("Usage: spg99 " + command.name()), help);
            command.options().forEach(option -> assertTrue(help.contains(option.form()), help));
        }
        String all = platform.run("--help").out();
        assertTrue(all.contains("  dev ") && all.contains("  db list [TENANT] "), all);
        assertTrue(platform.run("help", "db").out().contains("db create TENANT/DB"));
    }

    private List<String> complete(String... words) {
        return platform.run(Stream.concat(Stream.of("complete-words", "--"), Stream.of(words))
                        .toArray(String[]::new))
                .out()
                .lines()
                .toList();
    }

    @Test
    void wordsAreCompletedFromCommandsOptionsAndTheServersNames() {
        assertEquals(List.of("db", "dev", "doctor", "dsn"), complete("d"));
        assertEquals(List.of("scale", "set", "show", "start", "stop"), complete("db", "s"));
        assertEquals(List.of("acme/"), complete("db", "show", "a"));
        assertEquals(List.of("acme/blog", "acme/shop"), complete("db", "show", "acme/"));
        assertEquals(List.of("--watch"), complete("db", "show", "acme/shop", "--w"));
        assertEquals(List.of("json"), complete("db", "show", "-o", "j"));
        assertEquals(List.of("L1", "L2", "L3", "L4", "L5"), complete("db", "scale", "acme/shop", ""));
        assertEquals(List.of("bash"), complete("completion", "b"));
    }

    @Test
    void onlyTheDetailsOfAnErrorSayThatAFieldIsUnknown() {
        Api.Answer unknown = new Api.Answer(400, "{\"details\":{\"field\":\"locale\",\"unknown\":true}}");
        Api.Answer invalid = new Api.Answer(400, "{\"details\":{\"field\":\"locale\"}}");
        assertTrue(Refusals.isUnknownField(unknown, "locale"));
        assertFalse(Refusals.isUnknownField(unknown, "import"));
        assertFalse(Refusals.isUnknownField(invalid, "locale"));
    }
}
