package io.spg99.catalog.sql;

import io.spg99.catalog.CatalogTestBase;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** A ping notices commits that do not end. */
@Slow.Control
class CatalogPingTest extends CatalogTestBase {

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
}
