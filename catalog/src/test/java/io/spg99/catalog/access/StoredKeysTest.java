package io.spg99.catalog.access;

import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.Account;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rows of limited keys and of grants. */
class StoredKeysTest {

    @Test
    void theSweepDeletesOnlyExpiredKeysOfSignIns_andNoHashOfALimitedKeyIsKept() throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        try (Catalog catalog = open(url);
                Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            add(connection, "expired", Duration.ofHours(-2), true);
            add(connection, "just expired", Duration.ofMinutes(-1), true);
            add(connection, "valid", Duration.ofHours(1), true);
            add(connection, "created", Duration.ofHours(-2), false);

            catalog.apiKeys().sweep().toCompletableFuture().join();

            assertEquals(
                    List.of("created", "just expired", "valid"),
                    Queries.query(connection, "SELECT id FROM catalog.api_key ORDER BY id", Queries.TEXT));
            catalog.apiKeys().revoke("valid").toCompletableFuture().join();
            catalog.apiKeys().revoke("created").toCompletableFuture().join();
            assertEquals(0, Queries.one(connection, "SELECT count(*) FROM catalog.revoked_key", Queries.NUMBER));
        }
    }

    /** These rows are golden: format 15 wrote the first two, and the third has a word of a later release. */
    @Test
    void theRowsOfFormat15AreRead_andAnUnknownAccessAllowsNoSql() throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        try (Catalog catalog = open(url);
                Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Queries.update(connection, """
                    INSERT INTO catalog.api_key (id, account_id, name, hash, scope, permissions, created_at,
                                                 sql_access, lasting, grant_id, issuer, subject, person, run)
                    SELECT column1, ?, 'dev', column1::bytea, 'account', '{can_create_db}', now(),
                           column2, column3, column4, 'https://id.example.com', '7', 'ci', '4711'
                    FROM (VALUES ('a', 'role:app', false, 'g'), ('b', 'owner', true, NULL), ('c', 'later', true, NULL)) v
                    """, Account.ONLY);
            List<ApiKey> keys = Stream.of("a", "b", "c")
                    .map(id -> catalog.apiKeys()
                            .get(id)
                            .toCompletableFuture()
                            .join()
                            .orElseThrow())
                    .toList();

            assertEquals(
                    List.of(new SqlAccess.Role("app"), SqlAccess.OWNER, SqlAccess.NONE),
                    keys.stream().map(ApiKey::sql).toList());
            assertEquals(
                    List.of(false, true, false),
                    keys.stream().map(ApiKey::seesPasswords).toList());
            assertEquals(
                    Optional.of(new ApiKey.SignIn("g", "https://id.example.com", "7", "ci", Optional.of("4711"))),
                    keys.getFirst().signIn());
        }
    }

    /** This row is golden. */
    @Test
    void aGrantOfFormat15IsRead() throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        try (Catalog catalog = open(url);
                Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Queries.update(connection, """
                    INSERT INTO catalog.sign_in_grant VALUES ('g', 'r', 'ci', 'github', '{"repository_id": "4711"}',
                        'account', NULL, NULL, '{can_scale}', 'read', false, 3600, '2027-01-01 00:00Z')""");

            Grant.Terms terms = new Grant.Terms(
                    "github",
                    Map.of("repository_id", "4711"),
                    KeyScope.ACCOUNT,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Set.of(Permission.CAN_SCALE),
                    new ApiKey.Limits(SqlAccess.READ, false),
                    Duration.ofHours(1));
            assertEquals(
                    Optional.of(new Grant("g", "r", "ci", terms, Instant.parse("2027-01-01T00:00:00Z"))),
                    catalog.grants().find("ci").toCompletableFuture().join());
        }
    }

    private static Catalog open(String url) throws SQLException {
        SecureRandom random = new SecureRandom();
        CatalogSettings settings = catalogSettings(url, "postgres", "", 2, HANG, 100, Duration.ZERO, 10, Duration.ZERO);
        return Catalog.open(settings, new MasterKey(new byte[MasterKey.BYTES], random), random, Clock.systemUTC());
    }

    private static void add(Connection connection, String id, Duration left, boolean signedIn) throws SQLException {
        Instant now = Instant.now();
        ApiKey key = new ApiKey(
                id,
                id,
                KeyScope.GLOBAL,
                Optional.empty(),
                Optional.empty(),
                Set.of(),
                now.minus(Duration.ofDays(1)),
                Optional.of(now.plus(left)),
                Optional.empty(),
                Optional.empty(),
                Optional.of(new ApiKey.Limits(SqlAccess.READ, false)),
                Optional.of(new ApiKey.SignIn("grant", "issuer", "subject", "developer@example.com", Optional.empty()))
                        .filter(any -> signedIn));
        ApiKeyRows.insert(connection, key, "secret of " + id, "");
    }
}
