package io.spg99.catalog;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.database.TableRestore;
import io.spg99.catalog.database.TableRestoreRows;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.catalog.schema.UpgradeGate;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.NewTenant;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests the tables together, and those that have no test class of their own. */
@Slow.Control
public class CatalogTest extends CatalogTestBase {

    @Test
    void givenARequestThatMustNotRunTwice_whenItsNodeLeftNoAnswer_thenItsKeyIsNotReleased() throws SQLException {
        String secret = new Secrets(RANDOM).apiKey();
        get(catalog.apiKeys().ensure("bootstrap", secret));
        ApiKey caller = get(catalog.apiKeys().find(secret)).orElseThrow();
        KeptAnswers answers = catalog.answers();
        Duration longest = Duration.ofMinutes(5);
        assertEquals(new KeptAnswers.Begun.First(), get(answers.beginAtMostOnce(caller, "k", "INSERT", longest)));
        for (KeptAnswers.Begun expected :
                List.of(new KeptAnswers.Begun.Running(), new KeptAnswers.Begun.Unanswered())) {
            try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                    Statement statement = connection.createStatement()) {
                statement.execute("UPDATE catalog.answer SET begun_at = begun_at - interval '3 minutes'");
            }
            assertEquals(expected, get(answers.beginAtMostOnce(caller, "k", "INSERT", longest)));
        }
    }

    @Test
    void givenATableRestore_whenItsNodeFallsSilent_thenItIsInterruptedUntilAnOutcomeArrives() {
        DatabaseSpec app = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), app));
        TableRestoreRows rows = catalog.tableRestores();
        TableRestore begun = TableRestore.begun("r1", "orders", "app_table_1");
        get(rows.write(app.databaseId(), begun));

        assertEquals(Optional.of(begun), get(rows.find(app.databaseId(), "r1", Duration.ofHours(1))));
        assertEquals(Optional.empty(), get(rows.find("another", "r1", Duration.ofHours(1))));
        assertEquals(
                Optional.of("interrupted"),
                get(rows.find(app.databaseId(), "r1", Duration.ZERO)).map(TableRestore::state));

        // This is the stored format.
        TableRestore complete = ApiJson.read("""
                {"id": "r1", "state": "complete", "table": "orders", "branch": "app_table_1", "error": null, "result":
                 {"table": "public.o", "rows": 2, "left_out": [{"kind": "grant", "name": "a", "detail": "SELECT"}]}}""", TableRestore.class);
        get(rows.write(
                app.databaseId(),
                begun.completed(new TableRestore.Result(
                        "public.o", 2, List.of(new TableRestore.LeftOut("grant", "a", "SELECT"))))));
        get(rows.write(app.databaseId(), begun));
        assertEquals(Optional.of(complete), get(rows.find(app.databaseId(), "r1", Duration.ZERO)));
    }

    @Test
    void givenWorkThatAnEarlierReleaseHasStored_thenItIsShownAndItsLapsedClaimIsTakenOver() throws SQLException {
        DatabaseSpec app = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), app));
        TableRestore begun = TableRestore.begun("r1", "orders", "app_table_1");
        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Queries.update(
                    connection,
                    "INSERT INTO catalog.table_restore VALUES ('r1', ?, ?::jsonb, now())",
                    app.databaseId(),
                    ApiJson.MAPPER.valueToTree(begun).toString());
            Queries.update(
                    connection,
                    "INSERT INTO catalog.integrity (database_id, due_at, requested, requested_at, claimed_until)"
                            + " VALUES (?, 'infinity', 'REPAIR', 'epoch', 'epoch')",
                    app.databaseId());
        }

        assertEquals(
                Optional.of(begun), get(catalog.tableRestores().find(app.databaseId(), "r1", Duration.ofHours(1))));
        assertEquals(
                Optional.of("repair"),
                get(catalog.integrity().claimRequested())
                        .map(claim -> claim.mode().word()));
        assertEquals(Optional.empty(), get(catalog.integrity().claimRequested()));
    }

    @Test
    void givenATenant_whenTheProgramRestarts_thenItsPasswordIsReadAgainAndOnlyWithTheKey() throws SQLException {
        NewTenant made = get(catalog.tenants().create("demo"));
        assertTrue(
                made.tenant().pgUser().matches("tnt_[a-z0-9]{10}"),
                made.tenant().pgUser());
        assertTrue(made.credentials().password().matches("[A-Za-z0-9_-]{32}"));
        catalog.close();
        catalog = open();
        assertEquals(
                Optional.of(made.credentials()),
                get(catalog.tenants().credentials(made.tenant().id())));
        assertEquals(
                Optional.of(made.tenant().id()),
                get(catalog.tenants().find("demo")).map(Tenant::id));
        try (Catalog other = Catalog.open(
                settings(Duration.ZERO), new MasterKey(new byte[MasterKey.BYTES], RANDOM), RANDOM, Clock.systemUTC())) {
            assertInstanceOf(
                    IllegalStateException.class,
                    failure(other.tenants().credentials(made.tenant().id())));
        }
    }

    @Test
    void givenATenant_whenItsNameIsUsedAgain_thenConflict() {
        get(catalog.tenants().create("demo"));
        assertInstanceOf(CatalogConflict.class, failure(catalog.tenants().create("demo")));
        get(catalog.tenants().create("Demo"));
        assertEquals(2, get(catalog.tenants().list(Optional.empty(), 20, 0)).total());
        assertEquals(
                1, get(catalog.tenants().list(Optional.empty(), 20, 1)).items().size());
    }

    @Test
    void givenLogins_whenAPasswordRotatesOrADatabaseAppears_thenTheNextLoginSeesIt() {
        NewTenant made = get(catalog.tenants().create("demo"));
        TenantDirectory directory = catalog.directory();
        TenantDirectory.Tenant before =
                get(directory.find(made.tenant().pgUser())).orElseThrow();
        assertEquals(Map.of(), before.databases());
        DatabaseSpec spec = spec(made.tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        TenantDirectory.Tenant with =
                get(directory.find(made.tenant().pgUser())).orElseThrow();
        assertEquals(
                Map.of(
                        "app",
                        new TenantDirectory.Database(
                                spec.databaseId(),
                                PoolMode.TRANSACTION,
                                Optional.empty(),
                                AddressRanges.NONE,
                                false,
                                false,
                                PoolMode.SESSION,
                                false,
                                false)),
                with.databases());
        Tunables session = new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.SESSION);
        get(catalog.databases().project(view(spec.with(session), "stopped"), 2, OperationReport.NONE));
        Credentials rotated = get(catalog.tenants().rotate(made.tenant().id())).orElseThrow();
        assertNotEquals(made.credentials().password(), rotated.password());
        TenantDirectory.Tenant after =
                get(directory.find(made.tenant().pgUser())).orElseThrow();
        assertNotEquals(with.verifier(), after.verifier());
        assertEquals(
                Map.of(
                        "app",
                        new TenantDirectory.Database(
                                spec.databaseId(),
                                PoolMode.SESSION,
                                Optional.empty(),
                                AddressRanges.NONE,
                                false,
                                false,
                                PoolMode.SESSION,
                                false,
                                false)),
                after.databases());
        assertTrue(get(directory.find("tnt_nobody0000")).isEmpty());
    }

    @Test
    void givenABurstOfLogins_whenNothingWasWritten_thenTheyShareOneAnswer() {
        NewTenant made = get(catalog.tenants().create("demo"));
        Object first = get(catalog.directory().find(made.tenant().pgUser()));
        assertSame(first, get(catalog.directory().find(made.tenant().pgUser())));
        for (int i = 0; i < 50; i++) {
            get(catalog.directory().find("tnt_" + i));
        }
        assertNotSame(first, get(catalog.directory().find(made.tenant().pgUser())));
    }

    @Test
    void givenAnApiKey_whenLookedUp_thenOnlyTheRightOneIsFound() {
        String apiKey = new Secrets(RANDOM).apiKey();
        get(catalog.apiKeys().ensure("bootstrap", apiKey));
        get(catalog.apiKeys().ensure("bootstrap", apiKey));
        assertEquals(
                KeyScope.GLOBAL,
                get(catalog.apiKeys().find(apiKey)).orElseThrow().scope());
        assertTrue(get(catalog.apiKeys().find(apiKey + "x")).isEmpty());
    }

    @Test
    void givenSecrets_whenPrinted_thenTheyAreNotInIt() throws SQLException {
        NewTenant made = get(catalog.tenants().create("demo"));
        String password = made.credentials().password();
        assertFalse(made.toString().contains(password));
        assertFalse(get(catalog.tenants().credentials(made.tenant().id()))
                .toString()
                .contains(password));
        assertFalse(catalogSettings("u", "postgres", "geheim", 1, Duration.ZERO, 1, Duration.ZERO, 1, Duration.ZERO)
                .toString()
                .contains("geheim"));
        assertEquals("MasterKey[]", new MasterKey(key, RANDOM).toString());
        TenantDirectory.Tenant login =
                get(catalog.directory().find(made.tenant().pgUser())).orElseThrow();
        assertFalse(login.toString().contains("SCRAM"));
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement();
                var rows = statement.executeQuery("SELECT t::text FROM catalog.tenant t")) {
            rows.next();
            assertFalse(rows.getString(1).contains(password));
        }
    }

    @Test
    void givenANewerCatalog_whenOpened_thenItIsRefusedClearly() throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO catalog.migration (version) VALUES (999)");
        }
        SQLException refused = assertThrows(
                SQLException.class,
                () -> Catalog.open(settings(Duration.ZERO), new MasterKey(key, RANDOM), RANDOM, Clock.systemUTC()));
        assertTrue(String.valueOf(refused.getMessage()).contains("newer"), refused.getMessage());
    }

    @Test
    void givenABranch_thenItsPasswordOpensOnlyItAlsoAfterTheTenantsIsRotated() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        get(addDatabase(catalog.databases(), spec(tenant, "app")));
        addBranch(tenant, "sibling");
        CompletionStage<Optional<Credentials>> meanwhile = catalog.tenants().rotate(tenant.id());
        DatabaseSpec branch = addBranch(tenant, "preview");
        get(meanwhile);
        String ofTenant =
                get(catalog.tenants().rotate(tenant.id())).orElseThrow().password();
        String own = get(catalog.branchPasswords().find(branch)).orElseThrow().password();

        assertTrue(opens(tenant, "preview", own));
        assertTrue(opens(tenant, "preview", ofTenant));
        for (String other : List.of("app", "sibling", "missing", "")) {
            assertFalse(opens(tenant, other, own), other);
        }

        String rotated =
                get(catalog.branchPasswords().rotate(branch)).orElseThrow().password();
        assertFalse(opens(tenant, "preview", own));
        assertTrue(opens(tenant, "preview", rotated));
        get(catalog.databases().remove(branch.databaseId()));
        addBranch(tenant, "preview");
        assertFalse(opens(tenant, "preview", rotated), "a later database of the same name");
        assertEquals(Optional.empty(), get(catalog.branchPasswords().rotate(branch)));

        get(catalog.tenants().delete(tenant.id(), true))
                .forEach(id -> get(catalog.databases().remove(id)));
        assertEquals(Optional.empty(), get(catalog.tenants().find("demo")));
    }

    @Test
    void givenAMemberWithoutAFormat_thenItsFeaturesAreRefused_andTheirFirstUseLaterRecordsTheVersion() {
        UpgradeGate mixed = new UpgradeGate(
                catalog.formats(), asked -> asked == StoredFormat.V18 ? List.of("db2:7355") : List.of());
        Throwable refusal = failure(mixed.require("this", StoredFormat.V18));
        assertInstanceOf(CatalogConflict.class, refusal);
        assertTrue(String.valueOf(refusal.getMessage()).contains("db2:7355"));
        assertFalse(get(catalog.formats().requires(StoredFormat.V18)));

        get(new UpgradeGate(catalog.formats(), asked -> List.of()).require("this", StoredFormat.V18));
        assertTrue(get(catalog.formats().requires(StoredFormat.V18)));
    }

    @Test
    void givenACatalogWithoutTheView_whenItIsOpened_thenHiddenRowsAreLeftOut() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec app = spec(tenant, "app");
        DatabaseSpec gone = spec(tenant, "gone");
        get(addDatabase(catalog.databases(), app));
        get(addDatabase(catalog.databases(), gone));
        catalog.close();
        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Queries.update(connection, "DROP VIEW catalog.listed_database");
            // Only the scripts that release 0.6.0 has can run twice.
            Queries.update(connection, """
                    DELETE FROM catalog.script
                    WHERE applied_at <= (SELECT applied_at FROM catalog.script WHERE name = 'grants.sql')""");
            Queries.update(connection, "UPDATE catalog.database SET name = NULL WHERE name = 'gone'");
            catalog = open();
        }
        assertEquals(
                Map.of(app.databaseId(), "app"),
                get(catalog.databases().names(List.of(app.databaseId(), gone.databaseId()))));
        assertEquals(Optional.empty(), get(catalog.databases().find(tenant.id(), gone.databaseId())));
    }

    @Test
    void givenADeletedBranch_thenOnlyItsRecordSaysWhetherItsCreationHasFailed() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        for (LongOperation.State outcome : List.of(LongOperation.State.FAILED, LongOperation.State.CANCELLED)) {
            DatabaseSpec branch = spec(tenant, "preview");
            String id = branch.databaseId();
            Instant now = Instant.now();
            LongOperation record = LongOperation.of(id, LongOperation.Kind.BRANCH, branch, Optional.empty(), now)
                    .ended(outcome, Optional.of("why"), now);
            get(addDatabase(catalog.databases(), branch));
            get(catalog.events()
                    .add(new StateChange(
                            now, "state", id, "demo", "preview", "creating", "deleting", "why", Optional.empty())));
            get(catalog.databases().remove(id));
            get(catalog.databases()
                    .project(view(branch, "deleting"), 2, new OperationReport(List.of(record), Optional.empty())));

            Optional<String> expected = Optional.of("why").filter(text -> outcome == LongOperation.State.FAILED);
            assertEquals(expected, get(catalog.events().failedBranch(tenant.id(), "preview", true)));
            assertEquals(expected, get(catalog.events().failedBranch(tenant.id(), id, false)));
            assertEquals(Optional.empty(), get(catalog.events().failedBranch(tenant.id(), "preview", false)));
        }
    }

    @Test
    void givenEventsWithDatesOfAWrongClock_whenTheRecentOnesAreAskedFor_thenTheyBeginAtTheFirstRecentOne() {
        Instant now = Instant.now();
        List<Long> numbers = new ArrayList<>();
        for (int minutes : List.of(9000, -300, -30, -180, -1)) {
            Instant at = now.plus(Duration.ofMinutes(minutes));
            get(catalog.events()
                    .add(new StateChange(at, "state", "id", "demo", "app", "ready", "stopping", "", Optional.empty())));
            numbers.add(get(catalog.events().last()));
        }

        assertEquals(numbers.get(1), get(catalog.events().lastBefore(now.minus(Duration.ofHours(1)))));
        assertEquals(numbers.getLast(), get(catalog.events().lastBefore(now)));
    }

    @Test
    void givenATenantThatFillsTheQueue_thenOnlyItsOwnRequestsAreRefused() throws SQLException {
        Tenant quiet = get(catalog.tenants().create("quiet")).tenant();
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("BEGIN; LOCK catalog.database");
            List<CompletionStage<?>> loud = new ArrayList<>();
            for (int i = 0; i < 1100; i++) {
                loud.add(catalog.databases().find("loud", "app"));
            }
            assertInstanceOf(CatalogUnavailable.class, failure(loud.getLast()));

            List<CompletionStage<?>> others = List.of(
                    catalog.directory().find(quiet.pgUser(), "app"),
                    catalog.apiKeys().find("a key"),
                    catalog.tenants().find("quiet"),
                    catalog.databases().find(quiet.id(), "app"),
                    catalog.forDatabases().loginsOf("a database"));
            statement.execute("COMMIT");

            others.forEach(answer -> get(answer));
        }
    }

    @Test
    void givenAClosedCatalog_whenAsked_thenUnavailable() {
        catalog.close();
        assertInstanceOf(CatalogUnavailable.class, failure(catalog.ping().run()));
    }

    @Test
    void givenACatalogWhoseClockWasAhead_whenItIsCorrected_thenLoginsAreReadAgainAndTheHeartbeatGoesOn()
            throws SQLException {
        Instant present = Instant.now();
        AtomicReference<Instant> time = new AtomicReference<>(present.plus(Duration.ofDays(30)));
        InstantSource clock = time::get;
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        try (Catalog node = Catalog.open(
                        settings(Duration.ofMinutes(1)),
                        new MasterKey(key, RANDOM),
                        RANDOM,
                        clock.withZone(ZoneOffset.UTC));
                Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            get(node.metrics().tidy());
            get(node.directory().find(tenant.pgUser(), "app"));
            DatabaseSpec app = spec(tenant, "app");
            get(addDatabase(catalog.databases(), app));

            time.set(present);
            get(node.metrics().tidy());

            assertEquals(
                    app.databaseId(),
                    idOfApp(get(node.directory().find(tenant.pgUser(), "app")).orElseThrow()));
            assertFalse(Queries.exists(connection, "SELECT FROM catalog.usage_writer WHERE at > now()"));
        }
    }

    @Test
    @Ci
    void givenStartsWithAClockThatIsAhead_thenNoRowIsDeletedByDateUntilTheGapIsTrusted() throws SQLException {
        Instant present = Instant.parse("2030-01-01T00:00:00Z");
        Instant wrong = present.plus(Duration.ofDays(400));
        Clock clock = Clock.fixed(wrong, ZoneOffset.UTC);
        String rows = "SELECT (SELECT count(*) FROM catalog.audit) + (SELECT count(*) FROM catalog.wake)";
        DatabaseSpec app = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), app));
        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            // This is all that an earlier release has left of its last run.
            ClockRow.writeHeartbeat(connection, present);
            Queries.update(
                    connection,
                    "INSERT INTO catalog.wake (database_id, at, phases) VALUES (?, ?, '{}')",
                    app.databaseId(),
                    present);
            Queries.update(connection, """
                    INSERT INTO catalog.audit (write_id, at, count, readers, anonymous, body)
                    VALUES (gen_random_uuid(), ?, 1, 'global', false, '{}')""", present);

            for (int days : List.of(7, 7, 0)) {
                assertEquals(2, Queries.one(connection, rows, Queries.NUMBER));
                try (Catalog node = Catalog.open(settings(Duration.ZERO), new MasterKey(key, RANDOM), RANDOM, clock)) {
                    get(node.clock().note(Duration.ofDays(days)));
                    get(node.metrics().tidy());
                    get(node.audit().prune(wrong, Duration.ofDays(90), 10));
                }
                if (days > 0) {
                    assertEquals(
                            "{\"now\": \"%2$s\", \"gaps\": [{\"to\": \"%2$s\", \"from\": \"%1$s\"}]}"
                                    .formatted(present, wrong),
                            Queries.one(connection, "SELECT seen FROM catalog.clock", Queries.TEXT));
                }
            }
            assertEquals(0, Queries.one(connection, rows, Queries.NUMBER));
        }
    }
}
