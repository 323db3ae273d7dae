package io.spg99.catalog.login;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.catalog.CatalogFixtures.sqlOf;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.Person;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.postgres.Door;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The temporary logins, in a catalog whose clock the test moves and whose server it can cut off. */
@Slow.Control
class TemporaryLoginRowsTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final AtomicReference<Instant> now =
            new AtomicReference<>(Instant.now().truncatedTo(ChronoUnit.SECONDS));

    private Door door;
    private Catalog catalog;
    private Tenant tenant;
    private DatabaseSpec app;
    private ApiKey key;

    @BeforeEach
    void start() throws IOException, SQLException {
        URI url = URI.create(CatalogPostgres.freshDatabase().substring("jdbc:".length()));
        door = new Door(url.getPort());
        CatalogSettings settings = catalogSettings(
                "jdbc:postgresql://127.0.0.1:" + door.port() + url.getPath(),
                "postgres",
                "",
                3,
                HANG,
                100,
                Duration.ZERO,
                20_000,
                Duration.ofHours(1));
        InstantSource time = now::get;
        catalog = Catalog.open(
                settings,
                new MasterKey(RANDOM.generateSeed(MasterKey.BYTES), RANDOM),
                RANDOM,
                time.withZone(ZoneOffset.UTC));
        tenant = get(catalog.tenants().create("demo")).tenant();
        app = database("app");
        key = key(Optional.empty());
    }

    private DatabaseSpec database(String name) {
        Secrets secrets = new Secrets(RANDOM);
        DatabaseSpec database = databaseSpec(
                secrets.id(),
                name,
                tenant.id(),
                tenant.name(),
                tenant.pgUser(),
                Profile.L1,
                secrets.id(),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
        get(addDatabase(catalog.databases(), database));
        return database;
    }

    @AfterEach
    void stop() throws IOException {
        catalog.close();
        door.close();
    }

    private ApiKey key(Optional<Instant> expiry) {
        return get(catalog.apiKeys()
                        .create(
                                "k",
                                KeyScope.ACCOUNT,
                                Optional.empty(),
                                Set.of(Permission.CAN_CREATE_DB),
                                expiry,
                                Optional.empty()))
                .key();
    }

    private ApiKey signIn(String subject) {
        Grant.Terms terms = new Grant.Terms(
                "jobs",
                Map.of("repository_id", "1"),
                KeyScope.ACCOUNT,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Set.of(),
                new ApiKey.Limits(SqlAccess.READ, false),
                Duration.ofHours(1));
        Grant grant = get(catalog.grants().put("ci", terms)).grant();
        return get(catalog.signIns().forJob(new Person("issuer", subject, subject, Optional.empty()), grant))
                .key();
    }

    private TemporaryLoginRows.Login create(ApiKey creator, SqlAccess access, Duration lifetime) {
        return get(catalog.sqlLogins().create(creator, app, access, Optional.empty(), lifetime))
                .login();
    }

    private Optional<TenantDirectory.Tenant> find(String user) {
        return get(catalog.directory().find(user, "app"));
    }

    private void assertEnded(TemporaryLoginRows.Login login) {
        assertEquals(Optional.empty(), find(login.user()));
        assertEquals(Set.of(), get(catalog.directory().validLogins(Set.of(login.id()))));
    }

    private long rows() {
        return get(sqlOf(catalog).one("SELECT count(*) FROM catalog.sql_login", Queries.NUMBER));
    }

    /** Stores logins of the key without computing a verifier for each. */
    private List<String> copies(int count) {
        String id = create(key, SqlAccess.READ, MINUTE).id();
        return get(sqlOf(catalog).query("""
                INSERT INTO catalog.sql_login
                SELECT left(md5(n::text), 20), 'spg99_' || left(md5(n::text), 20), verifier, key_id, database_id, sql_access,
                       created_at, expires_at
                FROM catalog.sql_login, generate_series(2, ?) n WHERE id = ? RETURNING pg_user""", Queries.TEXT, count, id));
    }

    @Test
    void givenEachAccess_thenTheGatewayGetsItsRoleAndItsMode() {
        TenantDirectory.Tenant reader =
                find(create(key, SqlAccess.READ, MINUTE).user()).orElseThrow();
        TenantDirectory.Tenant role =
                find(create(key, new SqlAccess.Role("web"), MINUTE).user()).orElseThrow();

        assertTrue(reader.isOwner() && reader.temporary().orElseThrow().readOnly());
        assertEquals(
                List.of("web", false),
                List.of(role.pgUser(), role.temporary().orElseThrow().readOnly()));
        assertEquals(Set.of("app"), role.databases().keySet());
        assertTrue(role.databases().values().stream().allMatch(TenantDirectory.Database::hasOtherLogins));
    }

    /** The row is golden. */
    @Test
    void givenALoginOfFormat15_thenItIsRead() {
        String user = "spg99_0123456789abcdef0123.tnt_abcdefghij";
        String verifier = "SCRAM-SHA-256$4096:c2FsdA==$c3RvcmVk:c2VydmVy";
        get(sqlOf(catalog).update("""
                INSERT INTO catalog.sql_login
                VALUES ('0123456789abcdef0123', ?, ?, ?, ?, 'read', '2027-01-01 00:00Z', '2999-01-01 00:00Z')""", user, verifier, key.id(), app.databaseId()));

        TenantDirectory.Tenant found = find(user).orElseThrow();

        assertEquals(verifier, found.verifier());
        assertEquals(
                Optional.of(new TemporaryLogin(
                        "0123456789abcdef0123",
                        Instant.parse("2999-01-01T00:00:00Z"),
                        true,
                        Optional.empty(),
                        Optional.empty())),
                found.temporary());
    }

    @Test
    void givenAKeyThatEnds_thenItsLoginsEndWithIt() {
        Instant end = now.get().plus(MINUTE);
        TemporaryLoginRows.Login expiring = create(key(Optional.of(end)), SqlAccess.OWNER, Duration.ofDays(1));
        TemporaryLoginRows.Login revoked = create(key, SqlAccess.OWNER, Duration.ofDays(1));
        assertEquals(end, expiring.expiresAt());
        assertEquals(
                Set.of(expiring.id(), revoked.id()),
                get(catalog.directory().validLogins(Set.of(expiring.id(), revoked.id()))));

        get(catalog.apiKeys().revoke(key.id()));
        now.set(end);

        assertEnded(expiring);
        assertEnded(revoked);
        assertInstanceOf(
                CatalogConflict.class,
                assertThrows(CompletionException.class, () -> create(key, SqlAccess.OWNER, MINUTE))
                        .getCause());
    }

    @Test
    void givenADatabaseThatIsRemoved_thenItsLoginsOpenNoLaterOneOfThatName() {
        TemporaryLoginRows.Login login = create(key, SqlAccess.OWNER, MINUTE);

        get(catalog.databases().remove(app.databaseId()));

        assertEnded(login);
        assertEquals(0, rows());
    }

    @Test
    void givenARecovery_thenOnlyTheFirstStartAfterItEndsTheLoginsAndSignIns() {
        ApiKey signedIn = signIn("job");
        TemporaryLoginRows.Login before = create(key, SqlAccess.OWNER, MINUTE);
        get(catalog.people().revokeAllAfterRecovery(1));
        TemporaryLoginRows.Login after = create(key, SqlAccess.OWNER, MINUTE);

        get(catalog.people().revokeAllAfterRecovery(1));

        assertEnded(before);
        assertEquals(Optional.empty(), get(catalog.apiKeys().findValid(signedIn.id())));
        assertTrue(find(after.user()).isPresent());
    }

    @Test
    void givenTheCatalogIsAway_thenAKnownLoginWorksOnlyUntilItsExpiry() throws IOException {
        TemporaryLoginRows.Login login = create(key, SqlAccess.OWNER, MINUTE);
        assertTrue(find(login.user()).isPresent());
        door.shut();

        assertTrue(find(login.user()).isPresent());
        now.set(login.expiresAt());
        assertEquals(Optional.empty(), find(login.user()));
        // Otherwise the catalog's closing waits for the open questions.
        door.open();
    }

    @Test
    void givenALoginThatAnotherNodeHasRevoked_thenItLeavesTheCacheWithoutBeingUsed() {
        TemporaryLoginRows.Login login = create(key, SqlAccess.OWNER, MINUTE);
        assertTrue(find(login.user()).isPresent());

        get(sqlOf(catalog).update("DELETE FROM catalog.sql_login"));

        Awaitility.await("an empty cache").until(() -> cachedLogins() == 0);
    }

    @Test
    void givenTenThousandLogins_whenTheyExpire_thenNothingOfThemStays() {
        List<String> users = copies(10_000);
        users.subList(0, 200).forEach(user -> assertTrue(find(user).isPresent()));
        TemporaryLoginRows.Login later = create(key, SqlAccess.READ, Duration.ofHours(1));

        now.set(now.get().plus(MINUTE));

        assertEquals(10_000, get(catalog.sqlLogins().sweep()));
        assertEquals(
                List.of(later),
                get(catalog.sqlLogins().list(app, Optional.empty(), 10, 0)).items());
        assertEquals(1, rows());
        Awaitility.await("an empty cache").until(() -> cachedLogins() == 0);
    }

    @Test
    void givenAKeyAtItsLimit_thenOnlyThatKeyIsRefused() {
        copies(TemporaryLoginRows.MOST_PER_KEY);

        assertInstanceOf(
                CatalogLimit.class,
                assertThrows(CompletionException.class, () -> create(key, SqlAccess.READ, MINUTE))
                        .getCause());
        create(key(Optional.empty()), SqlAccess.READ, MINUTE);
        now.set(now.get().plus(MINUTE));
        create(key, SqlAccess.READ, MINUTE);
    }

    @Test
    void givenAKeyThatHasUsedThousandsOfDatabases_thenItStillGetsALoginForTheNext() {
        copies(TemporaryLoginRows.MOST_PER_KEY);
        DatabaseSpec next = database("next");

        TemporaryLoginRows.Issued issued = get(catalog.sqlLogins().shared(key, next, SqlAccess.READ));

        assertTrue(find(issued.login().user()).isPresent());
    }

    @Test
    void givenAJobAtItsLimit_whenItSignsInAgain_thenItsNewKeyIsRefusedToo() {
        key = signIn("greedy");
        copies(TemporaryLoginRows.MOST_PER_KEY);

        assertInstanceOf(
                CatalogLimit.class,
                assertThrows(CompletionException.class, () -> create(signIn("greedy"), SqlAccess.READ, MINUTE))
                        .getCause());
        create(signIn("other"), SqlAccess.READ, MINUTE);
    }

    @Test
    void givenRepeatedRequestsOfAKey_thenTheyShareALoginUntilItIsRevokedOrOld() {
        TemporaryLoginRows logins = catalog.sqlLogins();
        TemporaryLoginRows.Issued first = get(logins.shared(key, app, SqlAccess.READ));
        assertEquals(first, get(logins.shared(key, app, SqlAccess.READ)));
        assertNotEquals(first, get(logins.shared(key, app, SqlAccess.OWNER)));
        assertNotEquals(first, get(logins.shared(key(Optional.empty()), app, SqlAccess.READ)));

        assertTrue(get(logins.revoke(app, Optional.empty(), first.login().id())));
        TemporaryLoginRows.Issued second = get(logins.shared(key, app, SqlAccess.READ));
        assertTrue(find(second.login().user()).isPresent());

        now.set(now.get().plus(Duration.ofHours(2)));
        assertNotEquals(second, get(logins.shared(key, app, SqlAccess.READ)));
    }

    private int cachedLogins() {
        return ((LoginDirectory) catalog.directory()).temporaryCount();
    }
}
