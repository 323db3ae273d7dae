package io.spg99.catalog.usage;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.metrics.Resolution;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.metrics.Sample;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.Labels;
import io.spg99.testrules.MutableClock;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Measurements, usage and plans on a real PostgreSQL 17. */
@Slow.Control
class MeterRowsTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Instant START = Instant.parse("2026-12-18T06:00:00Z");
    private static final long GIB = 1L << 30;

    private final MutableClock clock = new MutableClock();
    private final String url;

    @AutoClose
    private final Catalog catalog;

    private long number;

    MeterRowsTest() throws SQLException {
        clock.set(START);
        url = CatalogPostgres.freshDatabase();
        catalog = Catalog.open(
                catalogSettings(url, "postgres", "", 3, HANG, 100, Duration.ZERO, 10, Duration.ZERO),
                new MasterKey(new byte[MasterKey.BYTES], RANDOM),
                RANDOM,
                clock);
    }

    private void run(String statement) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement run = connection.createStatement()) {
            run.execute(statement);
        }
    }

    private UsageReports.Summary usage(Optional<String> tenantId, Instant from, Instant to) {
        return get(catalog.usage()
                .reports()
                .summary(new UsageReports.Question(tenantId, Optional.empty(), Labels.NONE, from, to), 100, 0));
    }

    private MeterStore.Batch batch(List<MeterStore.Measured> measured, List<MeterStore.Used> used) {
        return new MeterStore.Batch("node-1", ++number, measured, List.of(), used);
    }

    @Test
    void onlyBatchesCountAsRoutineCommits() throws SQLException {
        MeterRows rows = catalog.metrics();
        assertFalse(get(rows.onlyBatchesSince(0)).only());
        // Other tests use transaction IDs of the same server, and those count as other commits.
        Awaitility.await().until(() -> {
            long mark = get(rows.onlyBatchesSince(0)).mark();
            get(rows.write(batch(List.of(measured(0, awake(1))), List.of())));
            get(rows.write(new MeterStore.Batch("node-2", number, List.of(), List.of(), List.of())));
            RoutineCommits.Answer answer = get(rows.onlyBatchesSince(mark));
            return answer.only() && answer.mark() == mark + 2;
        });

        long mark = get(rows.onlyBatchesSince(0)).mark();
        run("CREATE TABLE other ()");
        get(rows.write(batch(List.of(measured(10, awake(1))), List.of())));
        assertFalse(get(rows.onlyBatchesSince(mark)).only());
    }

    private static MeterStore.Measured measured(int second, Sample sample) {
        return new MeterStore.Measured("db1", START.plusSeconds(second), sample);
    }

    private static Sample awake(double cpu) {
        return Sample.EMPTY.with(Figure.AWAKE_SECONDS, 10).with(Figure.CPU_SECONDS, cpu);
    }

    private List<MeterRows.Point> points(String range) {
        Resolution resolution = Resolution.parse(range).orElseThrow();
        Instant end = resolution.end(clock.instant());
        return get(catalog.metrics().points("db1", resolution, resolution.begin(end), end));
    }

    private DatabaseSpec database(Tenant tenant, String name) {
        Secrets secrets = new Secrets(RANDOM);
        DatabaseSpec spec = databaseSpec(
                secrets.id(),
                name,
                tenant.id(),
                tenant.name(),
                tenant.pgUser(),
                Profile.L1,
                secrets.id(),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
        get(addDatabase(catalog.databases(), spec));
        return spec;
    }

    private void use(String databaseId, double cuHours, long sent) {
        get(catalog.metrics()
                .write(batch(
                        List.of(), List.of(new MeterStore.Used(databaseId, clock.instant(), cuHours * 3600, sent)))));
    }

    @Test
    void everyFigureComesBackAndWhatTwoNodesSayOfOneStepIsJoined() {
        Sample all = Sample.EMPTY;
        double value = 0.5;
        for (Figure figure : Figure.values()) {
            all = all.with(figure, value++);
        }
        get(catalog.metrics().write(batch(List.of(measured(0, all)), List.of())));
        assertEquals(List.of(new MeterRows.Point(START, all)), points("15m"));

        MeterStore.Measured other =
                measured(0, Sample.EMPTY.with(Figure.TRANSACTIONS, 100).with(Figure.CONNECTIONS, 0.1));
        get(catalog.metrics().write(new MeterStore.Batch("node-2", 1, List.of(other), List.of(), List.of())));
        Sample joined = points("15m").getFirst().sample();
        assertEquals(all.get(Figure.TRANSACTIONS).map(one -> one + 100), joined.get(Figure.TRANSACTIONS));
        assertEquals(all.get(Figure.CONNECTIONS), joined.get(Figure.CONNECTIONS));
    }

    @Test
    void shortStepsBecomeLongOnesWithoutLosingAnything() {
        for (int second = 0; second < 180; second += 10) {
            get(catalog.metrics()
                    .write(batch(
                            List.of(measured(second, awake(second).with(Figure.MEMORY_BYTES, 1000 - second))),
                            List.of())));
        }
        clock.set(START.plusSeconds(179));
        assertEquals(18, points("1h").size());
        assertEquals(6, points("2h").size());
        List<MeterRows.Point> minutes = points("6h");
        assertEquals(3, minutes.size());
        assertEquals(START, minutes.getFirst().at());
        assertEquals(Optional.of(60.0), minutes.getFirst().sample().get(Figure.AWAKE_SECONDS));
        assertEquals(Optional.of(1000.0), minutes.getFirst().sample().get(Figure.MEMORY_BYTES));
        assertEquals(Optional.empty(), minutes.getFirst().sample().get(Figure.ROLLBACKS));
        assertEquals(
                Optional.of(1530.0),
                points("30d").getFirst().sample().get(Figure.CPU_SECONDS),
                "one step of two hours");
    }

    @Test
    void anIdleCatalogCommitsEveryFiveMinutes() throws SQLException {
        List<Long> minutes = new ArrayList<>();
        for (int minute : List.of(0, 4, 5, 9)) {
            clock.set(START.plus(Duration.ofMinutes(minute)));
            get(catalog.metrics().tidy());
            try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
                Instant written = Queries.query(
                                connection,
                                "SELECT max(at) FROM catalog.usage_writer",
                                row -> row.getTimestamp(1).toInstant())
                        .getFirst();
                minutes.add(Duration.between(START, written).toMinutes());
            }
        }
        assertEquals(List.of(0L, 0L, 5L, 5L), minutes);
    }

    @Test
    void oldStepsAreForgottenMinutesLater() {
        get(catalog.metrics().write(batch(List.of(measured(0, awake(1))), List.of())));
        clock.set(START.plus(Duration.ofHours(25)));
        get(catalog.metrics().tidy());
        assertEquals(1, points("7d").size());
        clock.set(START.plus(Duration.ofDays(31)));
        get(catalog.metrics().tidy());
        clock.set(START.plusSeconds(60));
        assertEquals(List.of(), points("1h"));
        assertEquals(List.of(), points("6h"));
    }

    @Test
    void aBatchThatIsSentAgainCountsOnce() {
        String id =
                database(get(catalog.tenants().create("acme")).tenant(), "shop").databaseId();
        MeterStore.Batch batch =
                batch(List.of(measured(0, awake(1))), List.of(new MeterStore.Used(id, START, 3600, 7)));
        get(catalog.metrics().write(batch));
        get(catalog.metrics().write(batch));
        assertEquals(Optional.of(1.0), points("15m").getFirst().sample().get(Figure.CPU_SECONDS));
        assertEquals(
                1,
                usage(Optional.empty(), START, START.plusSeconds(3600))
                        .times()
                        .getFirst()
                        .cuHours());
    }

    @Test
    void wakesAreListedNewestFirst() {
        List<MeterStore.Woken> wakes = List.of(
                new MeterStore.Woken("db1", START, Map.of("total", Duration.ofMillis(41))),
                new MeterStore.Woken("db1", START.plusSeconds(5), Map.of("total", Duration.ofMillis(52))));
        get(catalog.metrics().write(new MeterStore.Batch("node-1", 1, List.of(), wakes, List.of())));
        List<MeterRows.Wake> found = get(catalog.metrics().wakes("db1", START, 1));
        assertEquals(1, found.size());
        assertEquals(0.052, found.getFirst().phases().path("total").asDouble());
    }

    @Test
    void usageIsThatOfTheTimeAskedForAlsoOfWhatIsDeleted() throws SQLException {
        Tenant acme = get(catalog.tenants().create("acme")).tenant();
        Tenant other = get(catalog.tenants().create("other")).tenant();
        DatabaseSpec shop = database(acme, "shop");
        DatabaseSpec blog = database(other, "blog");
        run("UPDATE catalog.database SET view = '{\"storage_bytes\": %d, \"history_bytes\": %d}' WHERE name = 'shop'"
                .formatted(10 * GIB, 3 * GIB));
        get(catalog.metrics().tidy());
        use(shop.databaseId(), 0.25, 100);
        use(shop.databaseId(), 0.25, 100);
        use(blog.databaseId(), 2, 0);
        clock.set(START.plus(Duration.ofHours(2)));
        get(catalog.metrics().tidy()); // nothing has changed: no row
        get(catalog.databases().remove(shop.databaseId()));
        clock.set(START.plus(Duration.ofHours(4)));
        use(blog.databaseId(), 1, 0);

        UsageReports.Summary all = usage(Optional.empty(), START, START.plus(Duration.ofHours(4)));
        assertEquals(
                List.of("blog", "shop"),
                all.databases().stream().map(UsageReports.OfDatabase::name).toList());
        UsageReports.OfDatabase gone = all.databases().getLast();
        assertEquals(0.5, gone.amounts().cuHours().doubleValue());
        assertEquals(200, gone.amounts().egressBytes());
        assertEquals(0, gone.amounts().storedBytes(), "it is deleted");
        assertEquals(20, gone.amounts().storedGibHours().doubleValue(), "10 GiB for two hours");
        assertEquals(0, gone.amounts().historyBytes());
        assertEquals(6, gone.amounts().historyGibHours().doubleValue());
        assertTrue(gone.deletedAt().isPresent());
        assertEquals(List.of(new UsageReports.OfTime(START, 2.5, 200)), all.times());

        UsageReports.Summary first = usage(Optional.of(acme.id()), START, START.plusSeconds(3600));
        assertEquals(1, first.databases().size());
        assertEquals(10 * GIB, first.databases().getFirst().amounts().storedBytes());
        assertEquals(10, first.databases().getFirst().amounts().storedGibHours().doubleValue());
        assertEquals(3 * GIB, first.databases().getFirst().amounts().historyBytes());
        assertEquals(
                List.of(),
                usage(Optional.of(acme.id()), START.plus(Duration.ofHours(3)), START.plus(Duration.ofHours(4)))
                        .times());
    }

    @Test
    void aDeletedDatabaseIsListedOnlyUntilItsLastUsage() {
        DatabaseSpec shop = database(get(catalog.tenants().create("acme")).tenant(), "shop");
        get(catalog.databases().remove(shop.databaseId()));
        clock.set(START.plus(Duration.ofHours(1)));
        use(shop.databaseId(), 0.25, 0);
        Instant end = START.plus(Duration.ofDays(1));

        UsageReports.Summary last = usage(Optional.empty(), clock.instant(), end);
        UsageReports.Summary later = usage(Optional.empty(), START.plus(Duration.ofHours(2)), end);

        assertEquals(0.25, last.databases().getFirst().amounts().cuHours().doubleValue());
        assertEquals(List.of(), later.databases());
    }

    private static String refused(CompletionStage<?> stage) {
        CompletionException failure = assertThrows(
                CompletionException.class, () -> stage.toCompletableFuture().join());
        return String.valueOf(
                assertInstanceOf(CatalogLimit.class, failure.getCause()).getMessage());
    }

    @Test
    void theTrialHasRoomForOneTenantWithTwoDatabases() {
        get(catalog.usage().choose(AccountPlan.TRIAL));
        Tenant acme = get(catalog.tenants().create("acme")).tenant();
        assertEquals(
                "the plan trial allows 1 tenant: delete one that you do not need, or choose the plan standard_payg",
                refused(catalog.tenants().create("other")));
        DatabaseSpec one = database(acme, "one");
        database(acme, "two");
        CompletionException third = assertThrows(CompletionException.class, () -> database(acme, "three"));
        assertInstanceOf(CatalogLimit.class, third.getCause());
        get(catalog.databases().remove(one.databaseId()));
        database(acme, "three");
        get(catalog.usage().choose(AccountPlan.STANDARD_PAYG));
        database(acme, "four");
        get(catalog.tenants().create("other"));
    }

    @Test
    void whatTheTrialAllowsIsUsedUpUntilTheMonthOrThePlanEnds() {
        get(catalog.usage().choose(AccountPlan.TRIAL));
        use("db1", 9.9, 0);
        get(catalog.metrics().tidy());
        assertEquals(Optional.empty(), catalog.usage().exhausted());
        use("db2", 0.2, 0);
        get(catalog.metrics().tidy());
        assertTrue(catalog.usage().exhausted().orElse("").contains("10 CU hours"), "of all databases together");
        get(catalog.usage().choose(AccountPlan.STANDARD_PAYG));
        assertEquals(Optional.empty(), catalog.usage().exhausted());
        get(catalog.usage().choose(AccountPlan.TRIAL));
        assertTrue(catalog.usage().exhausted().isPresent());
        clock.set(Instant.parse("2027-01-01T00:00:00Z"));
        get(catalog.metrics().tidy());
        assertEquals(Optional.empty(), catalog.usage().exhausted());
        use("db1", 0, 5L << 30);
        get(catalog.metrics().tidy());
        assertTrue(catalog.usage().exhausted().orElse("").contains("5 GiB of egress"));
    }
}
