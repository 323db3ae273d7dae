package io.spg99.lifecycle.catalog;

import static io.spg99.lifecycle.catalog.CatalogFixtures.addDatabase;
import static io.spg99.lifecycle.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.lifecycle.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.testing.rules.Limits.HANG;
import static io.spg99.testing.rules.Limits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.LoginScope;
import io.spg99.compute.job.JobObstacle;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.catalog.PlatformKeyRows.RevokedCertificate;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseChange;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.JobSetting;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.model.LongOperation;
import io.spg99.lifecycle.model.OperationReport;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Source;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.postgres.TestPostgres;
import io.spg99.storage.wal.Lsn;
import io.spg99.testing.rules.Ci;
import io.spg99.testing.rules.Slow;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The catalog on a real PostgreSQL 17. */
@Slow.Control
class CatalogTest {

    private static final SecureRandom RANDOM = new SecureRandom();

    private final String url = url();
    private final byte[] key = RANDOM.generateSeed(MasterKey.BYTES);
    private Catalog catalog = open();

    private static String url() {
        try {
            return TestPostgres.freshDatabase();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private CatalogSettings settings(Duration ttl) {
        return catalogSettings(url, "postgres", "", 3, HANG, 100, ttl, 10, Duration.ofHours(1));
    }

    private Catalog open() {
        try {
            return Catalog.open(settings(Duration.ofMinutes(1)), new MasterKey(key, RANDOM), RANDOM, Clock.systemUTC());
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @BeforeEach
    void schemaIsThere() {
        assertEquals("standard_payg", get(catalog.account().read()).plan());
    }

    @AfterEach
    void close() {
        catalog.close();
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static Throwable failure(CompletionStage<?> stage) {
        CompletionException wrapped = assertThrows(
                CompletionException.class, () -> stage.toCompletableFuture().join());
        return java.util.Objects.requireNonNull(wrapped.getCause());
    }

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
        TableRestore complete = Json.read("""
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
                    Json.MAPPER.valueToTree(begun).toString());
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

    private DatabaseSpec spec(Tenant tenant, String name) {
        Secrets secrets = new Secrets(RANDOM);
        return databaseSpec(
                secrets.id(),
                name,
                tenant.id(),
                tenant.name(),
                tenant.pgUser(),
                Profile.L1,
                secrets.id(),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
    }

    private static DatabaseView view(DatabaseSpec spec, String state) {
        return DatabaseView.of(spec, state, Instant.parse("2026-11-22T10:00:00Z"));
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

    /** Two tenants with a role of the same name in databases of the same name. */
    @Test
    void givenRolesOfOwners_whenTheyLogIn_thenEachIsFoundInItsOwnDatabaseOnly() {
        TenantDirectory directory = catalog.directory();
        List<Tenant> tenants = List.of(
                get(catalog.tenants().create("first")).tenant(),
                get(catalog.tenants().create("second")).tenant());
        List<String> ids = new ArrayList<>();
        for (Tenant tenant : tenants) {
            DatabaseSpec spec = spec(tenant, "app");
            get(addDatabase(catalog.databases(), spec));
            ids.add(spec.databaseId());
            get(catalog.forDatabases()
                    .logins(
                            spec.databaseId(),
                            LoginScope.ALL,
                            List.of(
                                    login("reader", "of " + tenant.name()),
                                    // A name that is not for them to have.
                                    login(tenants.getFirst().pgUser(), "forged"))));
        }
        for (int i = 0; i < 2; i++) {
            String owner = tenants.get(i).pgUser();
            TenantDirectory.Tenant reader =
                    get(directory.find("reader." + owner, "app")).orElseThrow();
            assertEquals("reader", reader.pgUser());
            assertEquals(owner, reader.owner());
            assertEquals("of " + tenants.get(i).name(), reader.verifier());
            assertEquals(ids.get(i), idOfApp(reader));
            assertTrue(get(directory.find("reader." + owner, "other")).isEmpty());
        }
        assertEquals(
                "of first", get(directory.find("reader", "app")).orElseThrow().verifier(), "the older one");
        TenantDirectory.Tenant first =
                get(directory.find(tenants.getFirst().pgUser(), "app")).orElseThrow();
        assertTrue(first.isOwner() && first.verifier().startsWith("SCRAM-SHA-256$"));
        assertEquals(ids.getFirst(), idOfApp(first));

        get(catalog.forDatabases().logins(ids.getFirst(), LoginScope.ALL, List.of(login("reader", "new"))));
        assertEquals("new", get(directory.find("reader", "app")).orElseThrow().verifier());
        get(catalog.forDatabases()
                .logins(
                        ids.getFirst(),
                        LoginScope.ALL,
                        List.of(new GenerationEvent.Login("reader", "new", Optional.of(1L)))));
        assertEquals(
                "of second", get(directory.find("reader", "app")).orElseThrow().verifier(), "the other's has ended");
        get(catalog.databases().remove(ids.get(1)));
        assertTrue(get(directory.find("reader", "app")).isEmpty());
    }

    @Test
    void givenLoginsOfAScope_whenSaved_thenThoseOutsideItStay() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        List<String> roles = List.of("B", "a", "b", "c", "é");
        String id = spec.databaseId();
        get(catalog.forDatabases()
                .logins(
                        id,
                        LoginScope.ALL,
                        roles.stream().map(role -> login(role, "1")).toList()));

        get(catalog.forDatabases().logins(id, LoginScope.range("B", Optional.of("b")), List.of(login("a", "2"))));
        assertEquals(List.of("1", "2", "-", "1", "1"), verifiers(roles));
        get(catalog.forDatabases().logins(id, LoginScope.named(List.of("a", "b")), List.of(login("b", "3"))));
        assertEquals(List.of("1", "-", "3", "1", "1"), verifiers(roles));
        get(catalog.forDatabases().logins(id, LoginScope.range("c", Optional.empty()), List.of()));
        assertEquals(List.of("1", "-", "3", "1", "-"), verifiers(roles));
    }

    @Test
    void givenPasswordsThatHaveChangedDuringAReset_thenThePresentOnesStay() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        GenerationEvent.Login inherited = login("inherited", "of the parent");
        List<GenerationEvent.Login> earlier = List.of(login("changed", "first"), login("dropped", "second"), inherited);
        get(catalog.forDatabases().replaceLogins(id, "parent", List.of(inherited)));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, earlier));
        get(catalog.forDatabases()
                .logins(id, LoginScope.ALL, List.of(login("changed", "third"), login("inherited", "fourth"))));

        get(catalog.forDatabases().replaceLogins(id, "parent", earlier));

        assertEquals(List.of("third", "-", "of the parent"), verifiers(List.of("changed", "dropped", "inherited")));
        assertEquals(
                List.of(login("changed", "third")), get(catalog.forDatabases().ownLoginsOf(id)));
    }

    @Test
    void givenARestore_thenThePresentLoginsStayWhateverTheWriterReportsAndAnUndoReturnsALostOne() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        List<String> roles = List.of("changed", "dropped", "later");
        List<GenerationEvent.Login> earlier = List.of(login("changed", "first"), login("dropped", "second"));
        List<GenerationEvent.Login> present = List.of(login("changed", "third"), login("later", "fourth"));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, present));

        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, earlier));
        assertEquals(List.of("third", "-", "-"), verifiers(roles));

        get(catalog.forDatabases().keepLogins(id, present));
        assertEquals(List.of("third", "-", "fourth"), verifiers(roles));
        assertEquals(Set.copyOf(present), Set.copyOf(get(catalog.forDatabases().ownLoginsOf(id))));

        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().logins(id, LoginScope.named(List.of("later")), List.of()));
        get(catalog.forDatabases().keepLogins(id, present));
        assertEquals(List.of("third", "-", "-"), verifiers(roles), "a role that a session has dropped stays out");
    }

    @Test
    void givenABranchOfRestoredFiles_whenItsParentRenewsTheLoginsDuringTheSeal_thenItGetsThePresentOnes() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec parent = spec(tenant, "parent");
        DatabaseSpec branch = spec(tenant, "app");
        get(addDatabase(catalog.databases(), parent));
        get(addDatabase(catalog.databases(), branch));
        String id = parent.databaseId();
        List<GenerationEvent.Login> restored = List.of(login("changed", "first"), login("dropped", "second"));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, List.of(login("changed", "third"))));
        get(catalog.forDatabases().keepLogins(id, restored));
        List<Long> outdated = get(catalog.roles().wanted(id)).orElseThrow().outdated().stream()
                .map(login -> login.id())
                .toList();
        get(catalog.roles().replaced(id, outdated));

        get(catalog.forDatabases().replaceLogins(branch.databaseId(), id, restored));

        assertEquals(List.of(), get(catalog.roles().wanted(id)).orElseThrow().outdated());
        assertEquals(List.of("third", "-"), verifiers(List.of("changed", "dropped")));
    }

    @Test
    void givenLoginsThatAGatewayHasCached_whenAResetReplacesThem_thenOnlyTheNewOnesAreKnown() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        get(catalog.forDatabases().logins(id, LoginScope.ALL, List.of(login("a", "1"), login("b", "1"))));
        assertEquals(List.of("1", "1", "-"), verifiers(List.of("a", "b", "c")));
        List<GenerationEvent.Login> restored =
                List.of(login("b", "2"), new GenerationEvent.Login("c", "2", Optional.of(1L << 33)));

        get(catalog.forDatabases().replaceLogins(id, "parent", restored));

        assertEquals(List.of("-", "2", "2"), verifiers(List.of("a", "b", "c")));
        assertEquals(Set.copyOf(restored), Set.copyOf(get(catalog.forDatabases().loginsOf(id))));
    }

    private List<String> verifiers(List<String> roles) {
        return roles.stream()
                .map(role -> get(catalog.directory().find(role, "app")))
                .map(found -> found.map(TenantDirectory.Tenant::verifier).orElse("-"))
                .toList();
    }

    private static String idOfApp(TenantDirectory.Tenant tenant) {
        return java.util.Objects.requireNonNull(tenant.databases().get("app")).id();
    }

    private static GenerationEvent.Login login(String role, String verifier) {
        return new GenerationEvent.Login(role, verifier, Optional.empty());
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
    void givenProjections_whenAnOlderOneComesLate_thenTheNewerStays() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        get(catalog.databases().project(view(spec, "booting"), 5, OperationReport.NONE));
        get(catalog.databases().project(view(spec, "stopped"), 3, OperationReport.NONE));
        DatabaseRow row = get(catalog.databases().find(tenant.id(), "app")).orElseThrow();
        assertEquals("booting", row.state());
        assertEquals(spec, row.spec());
        assertEquals(Optional.of(view(spec, "booting")), row.view());
    }

    @Test
    void givenManyProjectionsAtOnce_whenTheCatalogRefusesOne_thenAllOthersAreWritten() {
        Tenant tenant = get(catalog.tenants().create("acme")).tenant();
        List<DatabaseSpec> specs = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            DatabaseSpec spec = spec(tenant, "db" + i);
            specs.add(spec);
            get(addDatabase(catalog.databases(), spec));
        }
        List<CompletionStage<Done>> written = new ArrayList<>();
        for (DatabaseSpec spec : specs) {
            String state = spec.name().equals("db7") ? "no text \0 of PostgreSQL" : "booting";
            written.add(catalog.databases().project(view(spec, state), 5, OperationReport.NONE));
        }
        for (int i = 0; i < specs.size(); i++) {
            CompletionStage<Done> one = written.get(i);
            if (i == 7) {
                assertThrows(CompletionException.class, () -> get(one));
            } else {
                get(one);
            }
        }
        assertEquals(
                19,
                get(catalog.databases()
                                .list(
                                        tenant.id(),
                                        Optional.of(Lifecycle.BOOTING),
                                        Optional.empty(),
                                        Optional.empty(),
                                        100,
                                        0))
                        .total());
    }

    @Test
    void givenDatabases_whenListed_thenFilteredPagedAndCounted() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        Tenant other = get(catalog.tenants().create("other")).tenant();
        for (int i = 0; i < 5; i++) {
            DatabaseSpec spec = spec(tenant, "app" + i);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, i < 3 ? "stopped" : "ready"), 1, OperationReport.NONE));
        }
        assertInstanceOf(CatalogConflict.class, failure(addDatabase(catalog.databases(), spec(tenant, "app1"))));
        get(addDatabase(catalog.databases(), spec(other, "app1")));
        Page<DatabaseRow> stopped = get(catalog.databases()
                .list(tenant.id(), Optional.of(Lifecycle.STOPPED), Optional.empty(), Optional.empty(), 2, 2));
        assertEquals(3, stopped.total());
        assertEquals(
                List.of("app2"),
                stopped.items().stream().map(row -> row.spec().name()).toList());
        assertEquals(
                5,
                get(catalog.databases().list(tenant.id(), Optional.empty(), Optional.empty(), Optional.empty(), 20, 0))
                        .items()
                        .size());
    }

    @Test
    void givenADeletedTenant_whenItsLastDatabasesAreRemovedAtOnce_thenItGoes() {
        for (int round = 0; round < 20; round++) {
            Tenant tenant = get(catalog.tenants().create("demo")).tenant();
            get(addDatabase(catalog.databases(), spec(tenant, "one")));
            get(addDatabase(catalog.databases(), spec(tenant, "two")));

            List<CompletionStage<Done>> removals = get(catalog.tenants().delete(tenant.id(), true)).stream()
                    .map(catalog.databases()::remove)
                    .toList();
            removals.forEach(CatalogTest::get);

            assertTrue(get(catalog.tenants().find("demo")).isEmpty(), "round " + round);
        }
    }

    @Test
    void givenATenantWithDatabases_whenDeleted_thenItGoesWithTheLastOfThem() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        assertInstanceOf(CatalogConflict.class, failure(catalog.tenants().delete(tenant.id(), false)));
        assertEquals(List.of(spec.databaseId()), get(catalog.tenants().delete(tenant.id(), true)));
        assertTrue(get(catalog.directory().find(tenant.pgUser())).isEmpty());
        assertInstanceOf(CatalogConflict.class, failure(addDatabase(catalog.databases(), spec(tenant, "more"))));
        assertTrue(get(catalog.tenants().find("demo")).orElseThrow().deleting());
        get(catalog.databases().remove(spec.databaseId()));
        get(catalog.databases().remove(spec.databaseId()));
        assertTrue(get(catalog.tenants().find("demo")).isEmpty());
    }

    @Test
    void givenAnApiKey_whenLookedUp_thenOnlyTheRightOneIsFound() {
        String apiKey = new Secrets(RANDOM).apiKey();
        get(catalog.apiKeys().ensure("bootstrap", apiKey));
        get(catalog.apiKeys().ensure("bootstrap", apiKey));
        assertEquals(
                Scope.GLOBAL, get(catalog.apiKeys().find(apiKey)).orElseThrow().scope());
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

    private DatabaseSpec addBranch(Tenant tenant, String name) {
        DatabaseSpec empty = spec(tenant, name);
        StoredBase base = new StoredBase(empty.timelineId(), "image", 1, 1 << 24, Lsn.ZERO, new byte[] {1});
        DatabaseSpec branch = empty.withFrom(
                new Copy(new Source("id", "app", base, Lsn.ZERO, Optional.empty(), Optional.empty()), false));
        get(addDatabase(catalog.databases(), branch));
        return branch;
    }

    /** Returns whether a Gateway would accept the password. It checks both verifiers with the salt of the first. */
    private boolean opens(Tenant tenant, String database, String password) {
        TenantDirectory.Tenant login =
                get(catalog.directory().find(tenant.pgUser(), database)).orElseThrow();
        String proven =
                ScramVerifier.parse(login.verifier()).withPassword(password).toStored();
        return proven.equals(login.verifier())
                || login.databases().values().stream()
                        .anyMatch(any -> any.verifier().equals(Optional.of(proven)));
    }

    @Test
    void whenTheMasterKeyIsReplaced_thenEverySecretOpensWithTheNewKeyAlone() throws SQLException {
        NewTenant made = get(catalog.tenants().create("demo"));
        get(addDatabase(catalog.databases(), spec(made.tenant(), "app")));
        DatabaseSpec branch = addBranch(made.tenant(), "preview");
        Optional<Credentials> ofBranch = get(catalog.branchPasswords().find(branch));
        String secret = new Secrets(RANDOM).apiKey();
        get(catalog.apiKeys().ensure("bootstrap", secret));
        ApiKey caller = get(catalog.apiKeys().find(secret)).orElseThrow();
        for (String request : List.of("answered", "running")) {
            get(catalog.answers().begin(caller, request, "POST"));
        }
        get(catalog.answers().finish(caller, "answered", 201, "password"));
        byte[] next = RANDOM.generateSeed(MasterKey.BYTES);
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            // More than a batch of values that no key opens, before the one that counts.
            statement.execute(
                    ("INSERT INTO catalog.answer SELECT key_id, n::text, request, begun_at, status, sealed_body"
                                    + " FROM catalog.answer, generate_series(0, %d) n WHERE status = 201")
                            .formatted(SealedColumn.BATCH));
        }
        MasterKey keys = catalog.platformKeys().masterKey();
        keys.hold(List.of(key, next));

        get(catalog.platformKeys().replaceMasterKey(MasterKey.fingerprint(key), MasterKey.fingerprint(next)));
        NewTenant later = get(catalog.tenants().create("later"));

        keys.hold(List.of(key));
        assertInstanceOf(IllegalStateException.class, failure(catalog.tenants().create("stale")));
        assertInstanceOf(CatalogConflict.class, failure(catalog.platformKeys().replaceMasterKey("third", "fourth")));
        keys.hold(List.of(next));
        for (NewTenant tenant : List.of(made, later)) {
            assertEquals(
                    Optional.of(tenant.credentials()),
                    get(catalog.tenants().credentials(tenant.tenant().id())));
        }
        assertEquals(ofBranch, get(catalog.branchPasswords().find(branch)));
        assertEquals(
                new KeptAnswers.Begun.Answered(201, "password"),
                get(catalog.answers().begin(caller, "answered", "POST")));
    }

    @Test
    void aRotationWaitsForATransactionThatHasSealedWithTheOldKey() throws SQLException {
        String tenant = get(catalog.tenants().create("demo")).tenant().id();
        byte[] next = RANDOM.generateSeed(MasterKey.BYTES);
        MasterKey keys = catalog.platformKeys().masterKey();
        keys.hold(List.of(key, next));
        try (Connection slow = DriverManager.getConnection(url, "postgres", "");
                PreparedStatement waiting = slow.prepareStatement("SELECT FROM pg_locks WHERE NOT granted AND database"
                        + " = (SELECT oid FROM pg_database WHERE datname = current_database())");
                PreparedStatement store = slow.prepareStatement("UPDATE catalog.tenant SET sealed_password = ?")) {
            slow.setAutoCommit(false);
            store.setBytes(1, keys.seal(slow, "late", tenant));
            CompletionStage<?> rotating =
                    catalog.platformKeys().replaceMasterKey(MasterKey.fingerprint(key), MasterKey.fingerprint(next));
            Awaitility.await().until(() -> waiting.executeQuery().next());
            store.executeUpdate();
            slow.commit();
            get(rotating);
        }

        keys.hold(List.of(next));
        assertEquals(
                "late", get(catalog.tenants().credentials(tenant)).orElseThrow().password());
    }

    @Test
    void givenANodeThatFrozeWhileSealing_thenARotationGivesUpAndCanBeRepeated() throws SQLException {
        byte[] next = RANDOM.generateSeed(MasterKey.BYTES);
        PlatformKeyRows rows = catalog.platformKeys();
        rows.masterKey().hold(List.of(key, next));
        try (Connection frozen = DriverManager.getConnection(url, "postgres", "")) {
            frozen.setAutoCommit(false);
            Optional<String> before = KeyFingerprints.lockMasterKey(frozen);

            Throwable refusal = failure(rows.replaceMasterKey(MasterKey.fingerprint(key), MasterKey.fingerprint(next)));
            assertInstanceOf(CatalogUnavailable.class, refusal);
            assertEquals(
                    "55P03",
                    assertInstanceOf(SQLException.class, refusal.getCause()).getSQLState());
            assertEquals(before, get(rows.fingerprints()).masterKey());
            get(catalog.tenants().create("demo"));
            frozen.rollback();
        }

        get(rows.replaceMasterKey(MasterKey.fingerprint(key), MasterKey.fingerprint(next)));
        assertEquals(
                Optional.of(MasterKey.fingerprint(next)),
                get(rows.fingerprints()).masterKey());
    }

    @Test
    void givenANodeThatFrozeWhileSealing_thenOverwritingTheKeysGivesUp() throws SQLException {
        try (Connection frozen = DriverManager.getConnection(url, "postgres", "")) {
            frozen.setAutoCommit(false);
            assertEquals(Optional.empty(), KeyFingerprints.lockMasterKey(frozen));

            Throwable refusal = failure(catalog.platformKeys()
                    .overwrite("key", "ca")
                    .toCompletableFuture()
                    .orTimeout(HANG_SECONDS, TimeUnit.SECONDS));

            assertInstanceOf(CatalogUnavailable.class, refusal);
            assertEquals(
                    "55P03",
                    assertInstanceOf(SQLException.class, refusal.getCause()).getSQLState());
        }
    }

    @Test
    void givenALaterRotation_thenALateRequestOfTheEarlierOneSealsNothing() {
        NewTenant made = get(catalog.tenants().create("demo"));
        byte[] second = RANDOM.generateSeed(MasterKey.BYTES);
        byte[] third = RANDOM.generateSeed(MasterKey.BYTES);
        PlatformKeyRows rows = catalog.platformKeys();
        rows.masterKey().hold(List.of(key, second));
        get(rows.replaceMasterKey(MasterKey.fingerprint(key), MasterKey.fingerprint(second)));
        rows.masterKey().hold(List.of(second, third));
        get(rows.replaceMasterKey(MasterKey.fingerprint(second), MasterKey.fingerprint(third)));

        assertInstanceOf(CatalogConflict.class, failure(rows.resealAll(MasterKey.fingerprint(second))));

        rows.masterKey().hold(List.of(third));
        assertEquals(
                Optional.of(made.credentials()),
                get(catalog.tenants().credentials(made.tenant().id())));
    }

    @Test
    void aMasterKeyIsNeededWhileItSealsOrOpensAnySecret() {
        byte[] next = RANDOM.generateSeed(MasterKey.BYTES);
        PlatformKeyRows rows = catalog.platformKeys();
        assertTrue(get(rows.needs(key)), "it seals, although nothing is stored yet");
        get(catalog.tenants().create("demo"));
        rows.masterKey().hold(List.of(key, next));

        get(rows.overwrite(MasterKey.fingerprint(next), "ca"));
        assertTrue(get(rows.needs(key)), "the record has changed, but the password has not");

        get(rows.resealAll(MasterKey.fingerprint(next)));
        assertFalse(get(rows.needs(key)));
        assertTrue(get(rows.needs(next)));
    }

    @Test
    void givenHalfARotation_thenTheSecretsInUseThatTheNewKeyDoesNotOpenAreCounted() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        get(addDatabase(catalog.databases(), spec(tenant, "app")));
        addBranch(tenant, "preview");
        String secret = new Secrets(RANDOM).apiKey();
        get(catalog.apiKeys().ensure("bootstrap", secret));
        ApiKey caller = get(catalog.apiKeys().find(secret)).orElseThrow();
        get(catalog.answers().begin(caller, "answered", "POST"));
        get(catalog.answers().finish(caller, "answered", 201, "password"));
        byte[] next = RANDOM.generateSeed(MasterKey.BYTES);
        PlatformKeyRows rows = catalog.platformKeys();
        rows.masterKey().hold(List.of(key, next));
        get(rows.overwrite(MasterKey.fingerprint(next), "ca"));

        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            assertEquals(3, PlatformKeyRows.unreadable(connection, next));
            statement.execute("UPDATE catalog.answer SET begun_at = begun_at - interval '25 hours'");
            assertEquals(2, PlatformKeyRows.unreadable(connection, next));
            get(rows.resealAll(MasterKey.fingerprint(next)));
            assertEquals(0, PlatformKeyRows.unreadable(connection, next));
            statement.execute("DROP TABLE catalog.branch_password CASCADE");
            assertEquals(1, PlatformKeyRows.unreadable(connection, key), "an earlier release lacks tables");
        }
    }

    @Test
    void aRotationKnowsEverySealedColumn() throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT table_name, column_name FROM information_schema.columns"
                        + " WHERE table_schema = 'catalog' AND column_name LIKE 'sealed%'")) {
            Set<String> found = new HashSet<>();
            while (rows.next()) {
                found.add("catalog." + rows.getString(1) + "." + rows.getString(2));
            }
            assertEquals(
                    found,
                    SealedColumn.ALL.stream()
                            .map(known -> known.table() + "." + known.column())
                            .collect(Collectors.toSet()));
        }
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
        UpgradeGate mixed =
                new UpgradeGate(catalog.formats(), asked -> asked == Format.V18 ? List.of("db2:7355") : List.of());
        Throwable refusal = failure(mixed.require("this", Format.V18));
        assertInstanceOf(CatalogConflict.class, refusal);
        assertTrue(String.valueOf(refusal.getMessage()).contains("db2:7355"));
        assertFalse(get(catalog.formats().requires(Format.V18)));

        get(new UpgradeGate(catalog.formats(), asked -> List.of()).require("this", Format.V18));
        assertTrue(get(catalog.formats().requires(Format.V18)));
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
            Queries.update(connection, "DROP TABLE catalog.script");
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
                    .add(new DatabaseChange(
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
                    .add(new DatabaseChange(
                            at, "state", "id", "demo", "app", "ready", "stopping", "", Optional.empty())));
            numbers.add(get(catalog.events().last()));
        }

        assertEquals(numbers.get(1), get(catalog.events().lastBefore(now.minus(Duration.ofHours(1)))));
        assertEquals(numbers.getLast(), get(catalog.events().lastBefore(now)));
    }

    @Test
    void givenARowOfAReleaseWithoutHistories_thenItHasTheDefaults() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    UPDATE catalog.database SET spec = spec #- '{tunables,retention}', view = view - ARRAY[
                        'parent', 'parent_id', 'branched_at', 'branched_lsn', 'history_retention', 'expires_at',
                        'archived_at', 'archived_lsn', 'history_bytes', 'restoring', 'history_due_at',
                        'archive_lag_seconds']""");
        }
        DatabaseRow row = get(catalog.databases().find(tenant.id(), "app")).orElseThrow();
        assertEquals(spec, row.spec());
        assertEquals(Optional.of(view(spec, "stopped")), row.view());
    }

    @Test
    void givenACommitThatHangs_whenPinged_thenUnavailableUntilItEnds() throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql
                        AS 'BEGIN PERFORM pg_advisory_xact_lock(99); RETURN NULL; END';
                    CREATE CONSTRAINT TRIGGER hang AFTER INSERT ON catalog.tenant INITIALLY DEFERRED
                        FOR EACH ROW EXECUTE FUNCTION hang();
                    SELECT pg_advisory_lock(99)""");
            CompletionStage<?> creation = catalog.tenants().create("demo");
            Awaitility.await()
                    .until(() -> catalog.ping()
                            .run(Duration.ZERO)
                            .handle((done, failure) -> failure instanceof CatalogUnavailable)
                            .toCompletableFuture()
                            .get());
            get(catalog.ping().run(Duration.ofMinutes(1)));

            statement.execute("SELECT pg_advisory_unlock(99)");
            get(creation);
            statement.execute("DROP FUNCTION hang CASCADE");
        }
        get(catalog.ping().run());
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
    void givenTimesOfJobs_whenReportsArriveInAnyOrder_thenTheTimeIsNeverLateAndOnlyDueDatabasesAreListed() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec plain = spec(tenant, "plain");
        DatabaseSpec off = spec(tenant, "off").with(JobSetting.turnedOff(plain.tunables()));
        DatabaseSpec app = spec(tenant, "app");
        List.of(plain, off, app).forEach(spec -> get(addDatabase(catalog.databases(), spec)));
        String id = app.databaseId();
        Instant past = Instant.parse("2020-01-01T00:00:00Z");
        Instant future = Instant.parse("2120-01-01T00:00:00Z");
        Supplier<List<String>> due = () -> get(catalog.jobs().due(new JobRows.Due("", Instant.EPOCH), 10)).stream()
                .map(JobRows.Due::databaseId)
                .toList();

        get(catalog.forDatabases().jobsInDoubt(plain.databaseId(), 2));
        get(catalog.forDatabases().nextJob(off.databaseId(), 2, 1, Optional.of(past)));
        get(catalog.forDatabases().nextJob(id, 2, 2, Optional.of(past)));
        get(catalog.forDatabases().nextJob(id, 2, 1, Optional.of(future)));
        assertEquals(List.of(id), due.get());

        get(catalog.forDatabases().nextJob(id, 3, 1, Optional.of(future)));
        get(catalog.forDatabases().jobsInDoubt(id, 2));
        assertEquals(Map.of(id, future), get(catalog.jobs().of(List.of(id, plain.databaseId()))));
        assertEquals(List.of(), due.get());

        get(catalog.forDatabases().nextJob(id, 3, 2, Optional.empty()));
        assertFalse(get(catalog.forDatabases().hasJobs(List.of(id))));
        get(catalog.forDatabases().jobsInDoubt(id, 3));
        get(catalog.forDatabases().nextJob(id, 3, 3, Optional.of(future)));
        assertEquals(List.of(id), due.get());

        get(catalog.forDatabases().nextJob(id, 4, 1, Optional.of(past)));
        get(catalog.forDatabases().jobsUnreadable(id, 4, 2));
        assertEquals(List.of(), due.get(), "a database whose jobs have long been unreadable gets a pause");
        assertEquals(Map.of(id, past), get(catalog.jobs().of(List.of(id))));
        get(catalog.forDatabases().jobObstacle(id, Optional.of(JobObstacle.LOCK)));
        get(catalog.forDatabases().jobObstacle(off.databaseId(), Optional.of(JobObstacle.RIGHTS)));
        assertEquals(Optional.of(JobObstacle.LOCK), get(catalog.jobs().obstacle(id)));
        assertEquals(Map.of(JobObstacle.LOCK, 1L), get(catalog.jobs().countBlocked()));
        get(catalog.forDatabases().jobObstacle(id, Optional.empty()));
        assertEquals(Optional.empty(), get(catalog.jobs().obstacle(id)));
        assertEquals(
                List.of(false, true, true),
                Stream.of(plain, off, app)
                        .map(spec -> get(catalog.jobs().mayHaveJobs(spec.databaseId())))
                        .toList());
        get(catalog.jobs().markDue(plain.databaseId()));
        assertTrue(get(catalog.jobs().mayHaveJobs(plain.databaseId())));
    }

    @Test
    void givenScheduledPoints_whenReconciled_thenOnlyDueActorsRun_andTheOverdueOnesAreCounted() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        Map<String, Integer> minutesAgo = Map.of("overdue", 70, "due", 50, "tomorrow", -1440);
        for (String name : List.of("overdue", "due", "tomorrow", "unchanged")) {
            DatabaseSpec spec = spec(tenant, name);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        }
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            for (Map.Entry<String, Integer> entry : minutesAgo.entrySet()) {
                statement.execute("""
                        UPDATE catalog.database SET view = view || '{"history_due_at": "%1$s", "next_point_at": "%1$s"}'
                        WHERE name = '%2$s'""".formatted(Instant.now().minusSeconds(60L * entry.getValue()), entry.getKey()));
            }
        }
        Databases busy = (Databases) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Databases.class},
                (proxy, method, arguments) -> CompletableFuture.completedStage(new DatabaseReply.Unavailable("busy")));
        Reconciler reconciler = new Reconciler(
                catalog.databases(), catalog.subscribers(), catalog.sqlLogins(), catalog.apiKeys(), busy);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        reconciler.bindTo(meters);

        assertEquals(2, get(reconciler.run()));

        assertEquals(1, meters.get("spg99.point.overdue.databases").gauge().value());
    }

    @Test
    void givenUnfinishedDatabases_whenReconciled_thenEachIsSeenToByItsState() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        for (String state : List.of("creating", "stopped", "ready", "deleting", "error")) {
            DatabaseSpec spec = spec(tenant, state);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, state), 1, OperationReport.NONE));
        }
        Tenant going = get(catalog.tenants().create("going")).tenant();
        DatabaseSpec last = spec(going, "last");
        get(addDatabase(catalog.databases(), last));
        get(catalog.databases().project(view(last, "stopped"), 1, OperationReport.NONE));
        get(catalog.tenants().delete(going.id(), true));
        List<String> calls = new ArrayList<>();
        Databases nobodyThere = (Databases) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Databases.class}, (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    return CompletableFuture.completedStage(new DatabaseReply.NotFound());
                });
        assertEquals(
                4,
                get(new Reconciler(
                                catalog.databases(),
                                catalog.subscribers(),
                                catalog.sqlLogins(),
                                catalog.apiKeys(),
                                nobodyThere)
                        .run()));
        assertEquals(
                List.of("create", "delete", "describe", "describe"),
                calls.stream().sorted().toList());
        assertTrue(get(catalog.tenants().find("going")).isEmpty());
        assertEquals(
                3,
                get(catalog.databases().list(tenant.id(), Optional.empty(), Optional.empty(), Optional.empty(), 20, 0))
                        .total());
    }

    @Test
    void givenAJobTimeThatWasSavedByAClockThatWasAhead_whenItIsCorrected_thenOnlyThatDatabaseIsDue()
            throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec right = spec(tenant, "right");
        DatabaseSpec wrong = spec(tenant, "wrong");
        List.of(right, wrong).forEach(spec -> get(addDatabase(catalog.databases(), spec)));
        Clock ahead = Clock.offset(Clock.systemUTC(), Duration.ofDays(30));
        Optional<Instant> next = Optional.of(ahead.instant().plusSeconds(60));
        get(catalog.forDatabases().nextJob(right.databaseId(), 2, 1, next));
        try (Catalog early = Catalog.open(settings(Duration.ZERO), new MasterKey(key, RANDOM), RANDOM, ahead)) {
            get(early.forDatabases().nextJob(wrong.databaseId(), 2, 1, next));
        }

        get(catalog.jobs().markSavedInFuture());

        assertEquals(
                List.of(wrong.databaseId()),
                get(catalog.jobs().due(new JobRows.Due("", Instant.EPOCH), 10)).stream()
                        .map(JobRows.Due::databaseId)
                        .toList());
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

    @Test
    void aRevokedCertificateIsKeptOnce() throws SQLException {
        List<RevokedCertificate> revoked = List.of(new RevokedCertificate("12345678901234567890123", "db2", 5, 6));

        get(catalog.platformKeys().addRevoked(revoked));
        get(catalog.platformKeys().addRevoked(revoked));

        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            assertEquals(revoked, PlatformKeyRows.revoked(connection));
        }
    }
}
