package io.spg99.catalog;

import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.schema.Migrations;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.tenant.Account;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An upgrade of a catalog that has no table of revoked keys yet. */
class EarlierRevocationTest {

    private static final String SECRET = "spg99_first";

    /** @param oldestFirst the names of the keys; the earlier release inserted a revoked bootstrap key again */
    @ParameterizedTest
    @CsvSource({"bootstrap alice, true", "alice, false", "alice bootstrap, false"})
    void theBootstrapKeyStaysValidOnlyIfItWasNeverRevoked(String oldestFirst, boolean valid) throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            Migrations.run(connection, 8);
            statement.execute("""
                    INSERT INTO catalog.account (id, plan, created_at) VALUES ('%1$s', 'standard_payg', now());
                    INSERT INTO catalog.api_key
                    SELECT name, '%1$s', name, sha256(replace(name, 'bootstrap', '%2$s')::bytea), 'global', '{}',
                           to_timestamp(age)
                    FROM string_to_table('%3$s', ' ') WITH ORDINALITY keys (name, age)
                    """.formatted(Account.ONLY, SECRET, oldestFirst));
        }

        SecureRandom random = new SecureRandom();
        CatalogSettings settings = catalogSettings(url, "postgres", "", 2, HANG, 100, Duration.ZERO, 10, Duration.ZERO);
        try (Catalog catalog =
                Catalog.open(settings, new MasterKey(new byte[MasterKey.BYTES], random), random, Clock.systemUTC())) {
            for (int start = 0; start < 2; start++) {
                catalog.apiKeys()
                        .ensure("bootstrap", SECRET)
                        .toCompletableFuture()
                        .join();
                assertEquals(
                        valid,
                        catalog.apiKeys()
                                .find(SECRET)
                                .toCompletableFuture()
                                .join()
                                .isPresent());
            }
        }
    }
}
