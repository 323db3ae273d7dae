package io.spg99.client.apply;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApplyTest {

    private static final String FILE = """
            tenants:
              - name: acme
                databases:
                  - name: shop
                    size: l2
                    idle_timeout: 600
                  - blog
              - name: new
                databases:
                  - {name: app, autoscale: yes}
            """;

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.add("acme", "shop", "old");
        platform.add("demo", "app");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private Outcome apply(String file, String... options) {
        String[] words =
                Stream.concat(Stream.of("apply", "-f", "-"), Stream.of(options)).toArray(String[]::new);
        return FakeApiServer.run(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY), Path.of(""), file, words);
    }

    @Test
    void aShorterHistoryIsAnnouncedAndNeedsThePermissionToDelete() {
        platform.find("acme", "shop").orElseThrow().with("history_retention", "7d");
        String file = "tenants: {acme: {databases: {shop: {history_retention: %s}}}}";
        assertEquals("", apply(file.formatted("168h")).out());
        assertTrue(apply(file.formatted("7")).err().contains("must be 0, or a duration with a unit"));

        platform.key("global", "can_scale");
        assertEquals(
                Failure.NOT_ALLOWED, apply(file.formatted("0"), "--dry-run").exitCode());
        assertTrue(apply(file.formatted("2w")).out().endsWith("history_retention 7d -> 14d\n"));

        platform.key("global", "can_scale", "can_delete");
        assertTrue(apply(file.formatted("0")).out().contains("history_retention 14d -> 0 (deletes older history)"));
    }

    @Test
    void replicasAndLogicalReplicationAreSettingsAndDroppedSlotsAreAnnounced() {
        platform.find("acme", "shop").orElseThrow().with("replicas", 1).with("logical_replication", true);
        String file = "tenants: {acme: {databases: {shop: {replicas: %s, logical_replication: %s}}}}";
        assertEquals("", apply(file.formatted("1", "on")).out());
        assertTrue(apply(file.formatted("6", "on")).err().contains("replicas must be a whole number from 0 to 5"));

        String changes = apply(file.formatted("2", "off")).out();

        assertTrue(changes.contains("replicas 1 -> 2") && changes.contains("(drops all slots)"), changes);
        assertEquals("", apply(file.formatted("2", "off")).out());
    }

    @Test
    void limitsAreComparedInBytesAndCanBeRemoved() {
        platform.find("acme", "shop").orElseThrow().with("max_storage_bytes", 1L << 30);
        String file = "tenants: {acme: {databases: {shop: {max_storage_bytes: %s, max_wal_rate: %s}}}}";
        assertEquals("", apply(file.formatted("1024 MiB", "none")).out());
        assertTrue(apply(file.formatted("10", "none")).err().contains("max_storage_bytes must be a size such as"));

        String changes = apply(file.formatted("none", "20MB/s")).out();

        assertTrue(changes.contains("max_storage_bytes 1.1 GB -> none, max_wal_rate none -> 20.0 MB/s"), changes);
        assertEquals("", apply(file.formatted("none", "20MB/s")).out());
    }

    @Test
    void aFormerNameRenames_andNeverCreatesOrPrunes() {
        platform.add("acme", "preview");
        platform.find("acme", "preview").orElseThrow().with("parent", "shop").with("parent_id", "id-shop");
        String file = "tenants: {demo: {databases: [app]}, acme: {databases: {%s}}}";
        Map.of(
                        "store: {renamed_from: shpo}", "neither it nor 'shpo' exists",
                        "old: {renamed_from: shop}", "it exists, and so does 'shop'",
                        "store: {renamed_from: shop}, shop: ", "also uses its former name",
                        "a: {renamed_from: shop}, b: {renamed_from: shop}", "also uses its former name",
                        "store: {renamed_from: }", "renamed_from must name a database")
                .forEach((databases, words) -> assertContains(
                        apply(file.formatted(databases), "--prune", "--yes").err(), words));
        assertEquals("", apply(file.formatted("shop: {renamed_from: earlier}")).out());
        String renaming = file.formatted("store: {renamed_from: shop, size: L2}, preview: {from: store}, old: ");
        platform.find("acme", "shop").orElseThrow().with("active_connections", 1);
        assertContains(apply(renaming).err(), "has clients");
        platform.find("acme", "shop").orElseThrow().with("active_connections", 0);
        assertEquals(List.of(), platform.changes);

        apply(renaming, "--prune", "--yes");

        assertEquals(
                List.of("POST /v2/tenants/acme/dbs/id-shop/rename", "PATCH /v2/tenants/acme/dbs/id-shop"),
                platform.changes);
    }

    @Test
    void aGrantMustHaveTheNewNameOfARenamedDatabase() {
        platform.answers.put("/v2/grants", FakeApiServer.good(200, Json.parse("{\"items\": []}")));
        platform.answers.put("/v2/providers", FakeApiServer.good(200, Json.parse("{\"items\": [{\"name\": \"ci\"}]}")));
        String file = """
                tenants: {acme: {databases: {store: {renamed_from: shop}}}}
                grants: {previews: {provider: ci, claims: {sub: shop}, branches_of: acme/%s}}""";

        assertContains(
                apply(file.formatted("shop"), "--dry-run").err(), "the file renames 'acme/shop': write acme/store");
        assertContains(apply(file.formatted("store"), "--dry-run").out(), "previews");
    }

    @Test
    void pruningLeavesBranches() {
        platform.add("acme", "preview");
        platform.find("acme", "preview").orElseThrow().with("parent", "shop");
        apply("tenants: {acme: {databases: [shop]}, demo: {databases: [app]}}", "--prune", "--yes");
        assertEquals(List.of("DELETE /v2/tenants/acme/dbs/id-old"), platform.changes);
    }

    private Json branch(String name, String parent) {
        platform.add("acme", name);
        return platform.find("acme", name).orElseThrow().with("parent", parent).with("parent_id", "id-" + parent);
    }

    @Test
    void onlyTheLastingBranchesOfANamedTemplateArePruned() {
        branch("ada", "shop");
        branch("bob", "shop");
        branch("support", "ada");
        branch("ci", "shop").with("expires_at", "2099-01-01T00:00:00Z");
        branch("masked", "shop").with("prepared", Json.object().with("schema_only", true));
        branch("orphan", "shop").with("parent_id", "id-of-a-deleted-shop");
        String file = "{partial: true, tenants: {acme: {databases: {old: , ada: {from: shop}}}}}";

        Outcome kept = apply(file, "--prune", "--yes");
        assertTrue(kept.err().contains("does not name: acme/bob, acme/support, acme/orphan."), kept::toString);
        Outcome asked = apply(file, "--prune-branches-of", "acme/shop");
        assertTrue(asked.err().contains("Delete acme/bob on "), asked::toString);
        for (String mistake : List.of("acme/shp", "acme/ada", "demo/app", "acme/shop,", "")) {
            assertNotEquals(
                    0, apply(file, "--prune-branches-of", mistake, "--yes").exitCode(), mistake);
        }
        Outcome empty = apply("tenants: {acme: {databases: [shop]}}", "--prune-branches-of", "acme/shop", "--yes");
        assertTrue(empty.err().contains("the file names no branch of it"), empty::toString);
        assertEquals(List.of(), platform.changes);

        apply("tenants: {acme: {databases: [ada]}}", "--prune-branches-of", "acme/shop", "--yes");
        assertEquals(List.of("DELETE /v2/tenants/acme/dbs/id-bob"), platform.changes);
    }

    @Test
    void aDryRunFailsOnDifferencesOnlyIfItIsAskedTo() {
        Outcome different = apply(FILE, "--dry-run", "--exit-code");
        assertEquals(Failure.DIFFERENT, different.exitCode(), different::toString);
        assertEquals(apply(FILE, "--dry-run").out(), different.out());
        assertEquals(Failure.WRONG_CALL, apply(FILE, "--exit-code").exitCode());
        assertEquals(
                Failure.FAILED, apply("tenants: 7", "--dry-run", "--exit-code").exitCode());
        assertEquals(List.of(), platform.changes);

        apply(FILE);
        assertEquals(0, apply(FILE, "--dry-run", "--exit-code").exitCode());
        assertEquals(
                Failure.DIFFERENT,
                apply(FILE, "--dry-run", "--exit-code", "--prune").exitCode());
    }

    @Test
    void aTenantHasTheLocaleOfItsNewDatabases() {
        assertEquals("", apply("tenants: {acme: {locale: default}}").out());
        Outcome plan = apply("tenants: {acme: {locale: de_DE.UTF-8}, new: {locale: en-US}}", "--dry-run");
        assertTrue(
                plan.out().contains("locale default -> de-DE") && plan.out().contains("locale en-US"), plan::toString);
    }

    /** Gives these items page by page, as the server does. */
    private void serve(String path, List<Json> items) {
        FakeApiServer.Routes others = platform.moreRoutes;
        platform.moreRoutes = (method, uri, body) -> {
            if (!uri.getPath().equals(path)) {
                return others.answer(method, uri, body);
            }
            int offset = Integer.parseInt(uri.getQuery().replaceFirst(".*offset=", ""));
            Json page = Json.list(items.stream().skip(offset).limit(500).toList());
            return Optional.of(
                    FakeApiServer.good(200, Json.object().with("items", page).with("total", items.size())));
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10_000})
    void tenThousandUnchangedCustomersNeedOnlyThePagesOfTheLists(int customersOfTenant) {
        StringBuilder file = new StringBuilder("x-free: &free {idle_timeout: 5m}\ntenants:\n");
        List<Json> tenants = new ArrayList<>();
        List<Json> databases = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            String tenant = "t" + i / customersOfTenant;
            if (i % customersOfTenant == 0) {
                tenants.add(Json.object().with("id", tenant).with("name", tenant));
                file.append("  %s:\n    databases:\n".formatted(tenant));
            }
            databases.add(platform.database(tenant, "c" + i)
                    .with("labels", Json.object().with("id", "" + i).with("plan", "free")));
            file.append("      c%d: {<<: *free, labels: {plan: free, id: %<d}}\n".formatted(i));
        }
        serve("/v2/tenants", tenants);
        serve("/v2/dbs", databases);
        serve("/v2/tenants/t0/dbs", databases);

        Outcome plan = apply(file.toString(), "--prune", "--dry-run", "--exit-code");

        assertEquals(0, plan.exitCode(), plan::err);
        assertTrue(platform.reads.size() < 60, () -> platform.reads.size() + " requests");
    }

    @Test
    void aNewBranchWithTheNameOfADeletedDatabaseGetsAReminder() {
        Json kept = Json.parse("{\"items\": [{\"name\": \"ada\", \"purge_at\": \"2099-01-01T00:00:00Z\"}]}");
        platform.moreRoutes = (method, uri, body) -> Optional.of(FakeApiServer.good(200, kept))
                .filter(any -> uri.toString().contains("deleted=true"));

        Outcome plan = apply("tenants: {acme: {databases: {ada: {from: shop}}}}", "--dry-run");

        assertTrue(plan.err().contains("The new acme/ada is a copy of its parent. A deleted one is kept"), plan.err());
    }

    @Test
    void aBranchIsCreatedAfterItsParentAndNeverReset_andItsParentIsNotPruned() {
        String file = """
                tenants:
                  demo: {databases: [app]}
                  acme:
                    databases:
                      trial: {from: acme/staging}
                      staging: {from: shop, size: %s}
                """;

        Outcome first = apply(file.formatted("L2"), "--prune", "--yes");
        assertTrue(first.out().contains("acme/staging  branch of shop, size L2\n"), first.toString());
        assertEquals(
                List.of("POST /v2/tenants/acme/dbs", "POST /v2/tenants/acme/dbs", "DELETE /v2/tenants/acme/dbs/id-old"),
                platform.changes);
        assertEquals("staging", platform.bodies.get(1).at("from.database").text());

        platform.find("acme", "staging").orElseThrow().with("parent", "shop");
        platform.find("acme", "trial").orElseThrow().with("parent", "staging");
        assertEquals("", apply(file.formatted("L2"), "--prune").out());
        apply(file.formatted("L3"));
        assertEquals("{\"size\":\"L3\"}", platform.bodies.getLast().line());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            new: {from: none}               | acme/new: its parent 'none' is neither in the file nor on the server
            old: {from: shop}               | acme/old: it exists, and is not a branch of 'shop'
            new: {from: demo/app}           | line 1: from must name a database of the tenant 'acme'
            new: {from: null}               | from must name a database
            one: {from: two}, two: {from: one} | the fields 'from' of one, two form a circle
            """)
    void aBranchWithoutTheRightParentIsRefusedBeforeAnyChange(String databases, String message) {
        Outcome refused = apply("tenants: {acme: {databases: {first: {}, %s}}}".formatted(databases));

        assertTrue(refused.err().contains(message), refused.toString());
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void theSecondTimeNothingIsChanged() {
        Outcome dry = apply(FILE, "--dry-run");
        assertEquals(0, dry.exitCode(), dry.toString());
        assertEquals(List.of(), platform.changes);

        Outcome first = apply(FILE);
        assertEquals(dry.out(), first.out());
        assertTrue(first.out().contains("size L1 -> L2, idle_timeout 5m -> 10m"), first.toString());
        assertEquals(
                List.of(
                        "PATCH /v2/tenants/acme/dbs/shop",
                        "POST /v2/tenants/acme/dbs",
                        "POST /v2/tenants",
                        "POST /v2/tenants/new/dbs"),
                platform.changes);

        Outcome second = apply(FILE, "-o", "json");
        assertEquals("[]", second.out().strip());
        assertEquals(4, platform.changes.size());
        assertTrue(platform.find("acme", "old").isPresent()
                && platform.find("demo", "app").isPresent());
    }

    @Test
    void onlyPruneDeletesAndOnlyWhenItIsConfirmed() {
        Outcome asked = apply(FILE, "--prune");
        assertEquals(Failure.WRONG_CALL, asked.exitCode(), asked.toString());
        assertTrue(asked.err().contains("Delete acme/old, demo on http://127.0.0.1"), asked.toString());
        assertEquals(List.of(), platform.changes);

        assertEquals(0, apply(FILE, "--prune", "--yes").exitCode());
        assertTrue(platform.changes.containsAll(
                List.of("DELETE /v2/tenants/acme/dbs/id-old", "DELETE /v2/tenants/id-demo?cascade=true")));
        assertEquals("", apply(FILE, "--prune", "--yes").out());
        assertEquals(Failure.FAILED, apply("tenants: []", "--prune", "--yes").exitCode());
    }

    private Json shop() {
        return platform.find("acme", "shop").orElseThrow();
    }

    private String shopChanges(String settings) {
        Outcome outcome =
                apply("tenants: {acme: {databases: {shop: {%s}}}}".formatted(settings), "--dry-run", "-ojson");
        assertEquals(0, outcome.exitCode(), outcome.toString());
        return Json.parse(outcome.out()).items().stream()
                .map(change -> change.get("settings").text())
                .collect(Collectors.joining());
    }

    @Test
    void theSizeIsComparedWithTheProfileUnlessTheAutoscalerChoseIt() {
        shop().with("target_profile", "L2");
        assertEquals("size L2 -> L1", shopChanges("size: L1"));
        assertEquals(
                "autoscale false -> true, size L1 -> L2, min_profile L1 -> L2, max_profile L1 -> L5",
                shopChanges("autoscale: on"));
        assertEquals("max_profile default -> L1", shopChanges("max_profile: L1"));

        shop().with("autoscale", true).with("max_profile", "L5");
        assertEquals("", shopChanges("size: L1, autoscale: on"));
        assertEquals("size L2 -> L1, autoscale true -> false", shopChanges("size: L1, autoscale: off"));
    }

    /** Asserts that a dry run and a real run fail alike, before the first change. */
    private void assertRefusedAtOnce(int exitCode, String reason, String file) {
        Outcome dry = apply(file, "--prune", "--dry-run");
        assertEquals(exitCode, dry.exitCode(), dry.toString());
        assertTrue(dry.err().contains(reason), dry.toString());
        assertEquals(dry, apply(file, "--prune", "--yes"));
        assertEquals(List.of(), platform.changes);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    b: {min_profile: L3, max_profile: L2}         | acme/b: min_profile L3 is larger than max_profile L2
                    b: {size: L4, autoscale: on, max_profile: L2} | acme/b: size L4 is above max_profile L2
                    shop: {min_profile: L3}                       | min_profile L3 is larger than max_profile L2
                    shop: {autoscale: on}                         | would shrink the database from L3
                    shop: {autoscale: on, size: L1, min_profile: L2} | size L1 is below min_profile L2
                    old:                                          | acme/old is still being deleted
                    """)
    void settingsThatTheServerWouldRefuseStopEverything(String database, String reason) {
        shop().with("size", "L3").with("max_profile", "L2").with("max_profile_chosen", true);
        platform.find("acme", "old").orElseThrow().with("state", "deleting");
        assertRefusedAtOnce(Failure.FAILED, reason, "tenants: {first: , acme: {databases: {%s }}}".formatted(database));
    }

    @Test
    void aKeyAPlanOrAConnectionThatStandsInTheWayStopsEverything() {
        platform.find("acme", "old").orElseThrow().with("active_connections", 2);
        assertRefusedAtOnce(Failure.FAILED, "delete acme/old: the database has 2 active connections", FILE);

        platform.answers.put(
                "/v2/account/usage",
                new Api.Answer(200, "{\"plan\": \"trial\", \"limits\": {\"tenants\": 3, \"databases\": 4}}"));
        platform.answers.put("/v2/dbs", new Api.Answer(200, "{\"total\": 3}"));
        assertRefusedAtOnce(Failure.FAILED, "the plan trial limits databases to 4, but the file needs 5", FILE);

        platform.key("account", "can_create_tenant", "can_create_db", "can_scale");
        assertRefusedAtOnce(Failure.NOT_ALLOWED, "use one with can_delete; the key is from SPG99_TOKEN", FILE);
        platform.key("tenant", "can_create_db", "can_scale", "can_delete");
        assertRefusedAtOnce(Failure.NOT_ALLOWED, "create new: this API key is limited to tenant 'acme'", FILE);
    }

    @Test
    void whatCouldNotBeDoneIsSaidWithWhatWas() {
        platform.answers.put("/v2/tenants/acme/dbs/shop", FakeApiServer.error(409, "Conflict", "it is being deleted"));
        Outcome outcome = apply(FILE);
        assertEquals(Failure.FAILED, outcome.exitCode());
        assertTrue(
                outcome.err().contains("change acme/shop: it is being deleted (0 of 4 changes were made"),
                outcome.toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tenants:\n  - name: a\n    databases:\n      - name: b\n        size: L2\n",
                "\uFEFFtenants:\r\n  a:\r\n    databases:\r\n      b:\r\n        size: L2\r\n",
                "tenants:\n\ta:\n\t\tdatabases:\n\t\t\tb:\n\t\t\t\tsize:\tL2\n",
                "tenants:\n-\tname: a\n\tdatabases:\n\t-\tname: b\n\t\tsize: 'l2' # small\n",
                "{\n\t\"tenants\": [\n  {\"name\": \"a\", \"databases\": [{\"name\": \"b\", \"size\": \"L2\"}]}]}",
                "tenants:\u00A0{a: {databases: {b: {size:\u00A0L2}}}}\r",
                "---\n# ours\ntenants: {a: {databases: {b: {size: L2, idle_timeout: }}}}\n...\n"
            })
    void aFileIsReadAsPeopleTypeIt(String file) {
        assertEquals(
                new DesiredState(
                        List.of(new DesiredState.Tenant(
                                "a",
                                Optional.empty(),
                                List.of(new DesiredState.Database(
                                        "b", Optional.empty(), Optional.empty(), Map.of("size", Json.of("L2")))))),
                        Optional.empty(),
                        false),
                DesiredState.parse(file.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aFileOfWindowsPowerShellIsReadToo() {
        assertEquals(
                List.of(new DesiredState.Tenant("a", Optional.empty(), List.of())),
                DesiredState.parse("\uFEFFtenants: [a]\r\n".getBytes(StandardCharsets.UTF_16LE))
                        .tenants());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    ''                                             | it is empty
                    'tenant: []'                                   | line 1: unknown field 'tenant': valid fields are tenants, grants
                    'tenants:\\n  a:\\n    dbs: []'                | line 3: unknown field 'dbs': valid fields are name, databases
                    'tenants:\\n  a:\\n    databases:\\n      b: {size: L9}'  | line 4: size must be one of L1 (0.5 CPU, 512 MiB), L2
                    'tenants:\\n  a:\\n    databases:\\n      b: {idle_timeout: soon}' | line 4: idle_timeout must be never, a duration
                    'tenants: [a,\\n a]'                           | line 2: tenant 'a' is already defined in line 1
                    'tenants: {a: {databases: {b: {size: L1, size: L2}}}}' | line 1: 'size' is given twice
                    'tenants: [a.b]'                               | line 1: 'a.b' cannot name a tenant
                    'tenants:\\n  - databases: []'                 | line 2: this tenant has no name
                    'tenants:\\n  a:\\n\\tb:'                      | line 3: it is indented with a tab
                    'tenants:\\n  a: [b'                           | line 2
                    '{"tenants": [{"name": null}]}'                | line 1: this tenant has no name
                    'tenants: {a: {databases: [null]}}'            | line 1: this database has no name
                    'tenants: {null: }'                            | line 1: this tenant has no name
                    'tenants: [{name: false}]'                     | line 1: false is a boolean
                    'tenants: [2026]'                              | line 1: '2026' cannot name a tenant
                    'tenants: {a: shop}'                           | line 1: tenant 'a' must be followed by fields
                    'tenants: {a: {databases: {b: L2}}}'           | line 1: database 'b' must be followed by fields
                    'tenants: {a: {name: b}}'                      | line 1: tenant 'a' has a second name
                    'tenants: {a: {databases: [spg99]}}'           | line 1: 'spg99' is reserved for the platform
                    'tenants: {a: {databases: {b: {idle_timeout: 0}}}}'    | from 1 second to 365 days, not '0'
                    'tenants: {a: {databases: {b: {idle_timeout: 366d}}}}' | from 1 second to 365 days, not '366d'
                    'tenants: 7'                                   | line 1: tenants must be a list
                    'tenants: []\\n---\\ntenants: []'              | line 2
                    """)
    void whatCannotBeMeantIsRefusedWithItsLine(String file, String message) {
        Failure failure = assertThrows(
                Failure.class,
                () -> DesiredState.parse(
                        file.replace("\\n", "\n").replace("\\t", "\t").getBytes(StandardCharsets.UTF_8)));
        assertTrue(String.valueOf(failure.getMessage()).contains(message), failure.getMessage());
    }

    @Test
    void defaultResetsASettingAndNullOnlyRemovesALimit() {
        shop().with("max_storage_bytes", 1_000_000_000)
                .with("history_retention", "7d")
                .with("max_profile_chosen", true);

        assertEquals("max_storage_bytes 1000000000 -> 1004000000", shopChanges("max_storage_bytes: 1004MB"));
        assertEquals("max_storage_bytes 1.0 GB -> none", shopChanges("max_storage_bytes: null"));
        assertEquals("history_retention 7d -> 1d (deletes older history)", shopChanges("history_retention: default"));
        assertEquals(
                "max_profile L1 -> default", shopChanges("size: default, min_profile: default, max_profile: default"));
        assertEquals("", shopChanges("history_retention: null, max_storage_bytes: "));
        assertThrows(
                Failure.class,
                () -> DesiredState.parse("tenants: {acme: {databases: {shop: {allowed_addresses: null}}}}"
                        .getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aFileChoosesTheVersionOfANewDatabaseAndUpgradesNone() {
        platform.find("acme", "shop").orElseThrow().with("postgres_version", 17);
        platform.answers.put("/v2/database-settings", new Api.Answer(200, "{\"postgres_versions\": [17, 18]}"));
        String file = "tenants: {acme: {databases: {%s: {postgres_version: %s}}}}";

        assertTrue(apply(file.formatted("shop", "17")).err().startsWith("Nothing to change"));
        assertTrue(apply(file.formatted("shop", "18")).err().contains("'spg99 db upgrade acme/shop --to 18'"));
        assertTrue(apply(file.formatted("blog", "19"), "--dry-run").err().contains("does not offer PostgreSQL 19"));
        assertTrue(apply(file.formatted("blog", "'18'")).out().endsWith("postgres_version 18\n"));
    }
}
