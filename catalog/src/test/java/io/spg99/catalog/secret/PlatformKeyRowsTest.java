package io.spg99.catalog.secret;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.secret.PlatformKeyRows.RevokedCertificate;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.catalog.tenant.NewTenant;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** A rotation of the master key seals every secret again, and the revoked certificates are kept. */
@Slow.Control
class PlatformKeyRowsTest extends CatalogTestBase {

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
    void aRevokedCertificateIsKeptOnce() throws SQLException {
        List<RevokedCertificate> revoked = List.of(new RevokedCertificate("12345678901234567890123", "db2", 5, 6));

        get(catalog.platformKeys().addRevoked(revoked));
        get(catalog.platformKeys().addRevoked(revoked));

        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            assertEquals(revoked, PlatformKeyRows.revoked(connection));
        }
    }
}
