package io.spg99.lifecycle.catalog;

import static io.spg99.testing.rules.Limits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.postgres.TestPostgres;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Sign-ins leave nothing in the catalog. */
class ExpiredKeysTest {

    @Test
    void theSweepDeletesOnlyExpiredKeysOfSignIns_andNoHashOfALimitedKeyIsKept() throws SQLException {
        String url = TestPostgres.freshDatabase();
        SecureRandom random = new SecureRandom();
        CatalogSettings settings =
                new CatalogSettings(url, "postgres", "", 2, HANG, 100, Duration.ZERO, 10, Duration.ZERO);
        try (Catalog catalog = Catalog.open(settings, new MasterKey(new byte[MasterKey.BYTES], random), random, Clock.systemUTC());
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

    private static void add(Connection connection, String id, Duration left, boolean signedIn) throws SQLException {
        Instant now = Instant.now();
        ApiKey key = new ApiKey(
                id,
                id,
                Scope.GLOBAL,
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
        ApiKeys.insert(connection, key, "secret of " + id, "");
    }
}
