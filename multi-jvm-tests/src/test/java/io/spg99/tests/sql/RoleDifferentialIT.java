package io.spg99.tests.sql;

import static io.spg99.tests.sql.StockRoles.APP;
import static io.spg99.tests.sql.StockRoles.MANAGER;
import static io.spg99.tests.sql.StockRoles.POSTGRES;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.tests.sql.RoleStep.Query;
import io.spg99.tests.sql.StockRoles.Login;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Sends random statements about roles and databases to SPG99 and to one stock server. Both must give the same SQLSTATE,
 * logins and rights, except for a {@link RoleDifference}. docs/internals/testing.md explains the system properties.
 */
@Slow.Sql
@ExtendWith(SharedDev.class)
class RoleDifferentialIT {

    private static final String MINUTES = "spg99.roles.minutes";
    private static final String STEPS = "spg99.roles.steps";
    private static final int FIXED_SEEDS = 2;
    private static final int FIXED_LENGTH = 15;
    private static final int LENGTH = 60;

    private static final Map<String, Integer> OUTCOMES = new TreeMap<>();
    private static StockRoles stock;

    private interface Steps {
        void take(RoleComparison both) throws SQLException;
    }

    private final DevProcess dev;

    RoleDifferentialIT(DevProcess dev) {
        this.dev = dev;
    }

    @BeforeAll
    static void startStock() throws IOException, SQLException {
        stock = new StockRoles();
    }

    @AfterAll
    static void stopStock() throws SQLException {
        System.out.println("[roles] outcomes of the queries: " + OUTCOMES);
        if (stock != null) {
            stock.close();
        }
    }

    /** Each seed is a test of its own, so that the hang detector sees the progress of a long run. */
    @TestFactory
    @Ci
    Stream<DynamicTest> whenRandomStatementsRun_thenLoginsAndRightsAreThoseOfOneServer() {
        long first = Seed.get();
        if (Integer.getInteger(STEPS) != null) {
            return Stream.of(test(first, Integer.getInteger(STEPS)));
        }
        if (Long.getLong(MINUTES) != null) {
            Instant end = Instant.now().plus(Duration.ofMinutes(Long.getLong(MINUTES)));
            return Stream.iterate(first, seed -> Instant.now().isBefore(end), seed -> seed + 1)
                    .map(seed -> test(seed, LENGTH));
        }
        return Stream.iterate(first, seed -> seed + 1).limit(FIXED_SEEDS).map(seed -> test(seed, FIXED_LENGTH));
    }

    private DynamicTest test(long seed, int length) {
        return dynamicTest(
                "seed " + seed,
                () -> run(seed, both -> {
                    while (both.steps() < length) {
                        both.takeRandomStep();
                    }
                }));
    }

    @Test
    void whenStepsRunThatHaveFailedBefore_thenLoginsAndRightsAreThoseOfOneServer() {
        run(0, both -> {
            both.take(RoleStep.of(both.asTenant("shop"), "GRANT SELECT ON item TO ann"));
            both.take(RoleStep.of(both.asTenant(POSTGRES), Query.dropRole("ann")));
            both.take(RoleStep.of(both.asTenant(POSTGRES), "CREATE USER ann PASSWORD 'two'"));
            both.take(RoleStep.of(
                    both.asTenant("shop"),
                    Query.of("BEGIN"),
                    Query.withoutEffect("CREATE USER web PASSWORD 'three'"),
                    Query.of("ROLLBACK"),
                    Query.of("CREATE ROLE web"),
                    Query.of(RoleStepChoice.WITH_HANDLER.formatted("CREATE ROLE web")),
                    Query.of(RoleStepChoice.WITH_HANDLER.formatted("CREATE USER web PASSWORD 'three'"))));
            both.take(RoleStep.of(both.asTenant(APP), "ALTER ROLE web PASSWORD 'two'"));
            both.take(RoleStep.of(
                    both.asTenant(APP),
                    "CREATE USER job PASSWORD 'one'; GRANT ALL ON DATABASE shop TO job",
                    "DO $$ BEGIN GRANT ALL ON DATABASE shop TO ann; RAISE division_by_zero; END $$"));
            both.take(RoleStep.of(
                    both.asTenant(POSTGRES),
                    Query.joined(
                            "%s",
                            List.of(
                                    Query.dropRole("job"),
                                    Query.of("ALTER ROLE web RENAME TO job"),
                                    Query.dropRole("job"))),
                    Query.joined(
                            "%s; CREATE USER ann PASSWORD 'three'; GRANT ALL ON DATABASE shop TO ann",
                            List.of(Query.dropRole("ann")))));
        });
    }

    @Test
    void whenAnOwnersMemberActsOrTwoErrorsApply_thenTheOutcomesAreThoseOfOneServer() {
        run(0, both -> {
            both.take(RoleStep.of(
                    both.asTenant(POSTGRES),
                    "CREATE DATABASE blog OWNER bob",
                    "GRANT ann, bob TO web; ALTER ROLE web CREATEDB"));
            // The database blog lacks web, which therefore does not see it in pg_database.
            both.take(RoleStep.of(
                    new Login("web", "one", "shop"),
                    "ALTER DATABASE shop RENAME TO blog",
                    "ALTER DATABASE shop RENAME TO shop",
                    "ALTER DATABASE shop RENAME TO wiki",
                    "ALTER ROLE bob IN DATABASE wiki SET work_mem = '6MB'",
                    "BEGIN; GRANT CREATE ON DATABASE blog TO web; ROLLBACK",
                    "BEGIN; ALTER DATABASE blog OWNER TO ann; ROLLBACK",
                    "BEGIN; GRANT CREATE ON DATABASE blog TO ann; COMMIT",
                    "ALTER ROLE web IN DATABASE blog SET work_mem = '6MB'"));
            both.take(RoleStep.of(
                    new Login(MANAGER, "one", POSTGRES),
                    "CREATE ROLE cy; ALTER ROLE cy IN DATABASE blog SET work_mem = '7MB'"));
            both.take(RoleStep.of(
                    both.asTenant(POSTGRES),
                    "ALTER DATABASE wiki RENAME TO postgres",
                    "CREATE DATABASE shop OWNER job",
                    "CREATE DATABASE wiki OWNER job TEMPLATE wiki",
                    "ALTER DATABASE wiki OWNER TO job",
                    "ALTER ROLE job IN DATABASE wiki SET work_mem = '6MB'",
                    "DROP ROLE cy; GRANT ALL ON DATABASE wiki TO cy",
                    "DROP ROLE cy; GRANT ALL ON DATABASE blog TO cy",
                    "DROP ROLE cy; ALTER DATABASE blog OWNER TO cy"));
            both.take(RoleStep.of(
                    both.asTenant("blog"),
                    "ALTER DATABASE blog RENAME TO shop",
                    "ALTER DATABASE blog IS_TEMPLATE true",
                    "DROP DATABASE blog",
                    "ALTER DATABASE blog IS_TEMPLATE false",
                    "DROP DATABASE blog"));
        });
    }

    private void run(long seed, Steps steps) {
        long begin = System.nanoTime();
        try (RoleComparison both = new RoleComparison(dev, stock, seed, OUTCOMES)) {
            try {
                both.begin();
                steps.take(both);
                both.finish();
            } catch (SQLException | RuntimeException | AssertionError e) {
                String report = "%s%n%s%nRepeat this with -Dspg99.seed=%d -D%s=%d"
                        .formatted(e.getMessage(), both.history(), seed, STEPS, both.steps());
                // The test runner reports failures only after the last seed.
                System.out.printf("[roles] seed %d FAILED: %s%n", seed, report);
                throw new AssertionError(report, e);
            }
            System.out.printf(
                    "[roles] seed %d: %d steps in %d s%n",
                    seed,
                    both.steps(),
                    Duration.ofNanos(System.nanoTime() - begin).toSeconds());
        }
    }
}
