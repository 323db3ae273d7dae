package io.spg99.catalog.usage;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.catalog.CatalogFixtures.sqlOf;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.usage.UsageReports.Amounts;
import io.spg99.catalog.usage.UsageReports.OfDatabase;
import io.spg99.catalog.usage.UsageReports.Question;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.Labels;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.math.BigDecimal;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The usage report's pages, totals and sums by month, on a real PostgreSQL. */
@Slow.Control
class UsageReportsTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Instant JANUARY = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant FEBRUARY = Instant.parse("2026-02-01T00:00:00Z");
    private static final Instant MARCH = Instant.parse("2026-03-01T00:00:00Z");
    private static final Instant APRIL = Instant.parse("2026-04-01T00:00:00Z");

    private final String url = CatalogPostgres.freshDatabase();

    @AutoClose
    private final Catalog catalog = Catalog.open(
            catalogSettings(url, "postgres", "", 3, HANG, 100, Duration.ZERO, 10, Duration.ZERO),
            new MasterKey(new byte[MasterKey.BYTES], RANDOM),
            RANDOM,
            Clock.systemUTC());

    private final CatalogSql sql = sqlOf(catalog);
    private final UsageReports reports = catalog.usage().reports();
    private final Tenant acme = get(catalog.tenants().create("acme")).tenant();

    UsageReportsTest() throws SQLException {}

    private String database(String name) {
        Secrets secrets = new Secrets(RANDOM);
        DatabaseSpec spec = databaseSpec(
                secrets.id(),
                name,
                acme.id(),
                acme.name(),
                acme.pgUser(),
                Profile.L1,
                secrets.id(),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
        get(addDatabase(catalog.databases(), spec));
        return spec.databaseId();
    }

    private void use(String id, Instant hour, double cuSeconds, long sent) {
        get(sql.change(
                connection -> UsageRows.add(connection, List.of(new MeterStore.Used(id, hour, cuSeconds, sent)))));
    }

    private static Question all(Instant from, Instant to) {
        return new Question(Optional.empty(), Optional.empty(), Labels.NONE, from, to);
    }

    private List<OfDatabase> pages(Question question, int limit, Runnable between) {
        List<OfDatabase> rows = new ArrayList<>();
        for (Optional<String> next = Optional.of(""); next.isPresent(); between.run()) {
            UsageReports.Page page = get(reports.page(question, next.get(), limit));
            next = page.next();
            assertTrue(next.isEmpty() || page.databases().size() == limit, "only the last page is short");
            rows.addAll(page.databases());
        }
        return rows;
    }

    /** What one database has used and stored. It counts hour by hour, unlike the queries. */
    private static final class Model {

        private final NavigableMap<Instant, Long> used = new TreeMap<>();
        private final NavigableMap<Instant, Long> stored = new TreeMap<>();

        /** Each unit is a CU second and a sent byte, or a GiB with half of it as history. */
        Optional<Amounts> amounts(Instant from, Instant to) {
            long units = used.subMap(from, to).values().stream()
                    .mapToLong(one -> one)
                    .sum();
            List<Long> sizes = Stream.iterate(from, to::isAfter, hour -> hour.plusSeconds(3600))
                    .map(hour -> Optional.ofNullable(stored.floorEntry(hour))
                            .map(Map.Entry::getValue)
                            .orElse(0L))
                    .toList();
            long gibHours = sizes.stream().mapToLong(one -> one).sum();
            return Optional.of(new Amounts(
                            BigDecimal.valueOf(Math.round(units * 1e6 / 3600), 6),
                            units,
                            sizes.getLast() << 30,
                            BigDecimal.valueOf(gibHours * 1_000_000, 6),
                            sizes.getLast() << 29,
                            BigDecimal.valueOf(gibHours * 500_000, 6)))
                    .filter(_ -> units > 0
                            || gibHours > 0
                            || !stored.subMap(from, to).isEmpty());
        }
    }

    @Test
    void givenLateUsageAndSumsAtAnyMoment_whenAPeriodIsRead_thenItEqualsACountOfItsHours() {
        Random random = Seed.random();
        List<String> ids =
                IntStream.range(0, 6).mapToObj(n -> database("db" + n)).toList();
        Map<String, Model> models = ids.stream().collect(Collectors.toMap(id -> id, _ -> new Model()));
        List<Instant> hours = Stream.of(JANUARY, FEBRUARY, MARCH)
                .flatMap(month -> Stream.of(-1, 0, 1, 200, 400).map(hour -> month.plus(Duration.ofHours(hour))))
                .toList();
        List<Question> periods = List.of(
                all(JANUARY, FEBRUARY),
                all(FEBRUARY, MARCH),
                all(FEBRUARY, FEBRUARY.plus(Duration.ofHours(200))),
                all(MARCH, MARCH.plus(Duration.ofHours(201))),
                all(APRIL, APRIL.plus(Duration.ofDays(3))),
                all(FEBRUARY.plusSeconds(3600), MARCH),
                all(JANUARY, MARCH));
        for (int step = 0; step < 40; step++) {
            String id = ids.get(random.nextInt(ids.size()));
            Model model = models.getOrDefault(id, new Model());
            Instant hour = hours.get(random.nextInt(hours.size()));
            long units = random.nextInt(4);
            if (random.nextBoolean()) {
                use(id, hour, units + 1.0, units + 1);
                model.used.merge(hour, units + 1, Long::sum);
            } else {
                get(sql.update("""
                        INSERT INTO catalog.usage (database_id, hour, stored_bytes, history_bytes) VALUES (?, ?, ?, ?)
                        ON CONFLICT (database_id, hour)
                        DO UPDATE SET stored_bytes = excluded.stored_bytes, history_bytes = excluded.history_bytes""", id, hour, units << 30, units << 29));
                model.stored.put(hour, units);
            }
            if (random.nextBoolean()) {
                get(UsageMonths.catchUp(sql, random.nextBoolean() ? APRIL : hours.get(random.nextInt(hours.size()))));
            }
            for (Question period : periods) {
                Map<String, Amounts> expected = new HashMap<>();
                models.forEach((key, one) ->
                        one.amounts(period.from(), period.to()).ifPresent(amounts -> expected.put(key, amounts)));
                assertEquals(expected, byId(pages(period, 4, () -> {})), "step " + step + ", " + period);
            }
        }
        for (Question period : periods) {
            UsageReports.Summary summary = get(reports.summary(period, 10, 0));
            assertEquals(byId(pages(period, 1, () -> {})), byId(summary.databases()));
            assertEquals(
                    summary.databases().stream()
                            .map(row -> row.amounts().cuHours())
                            .reduce(BigDecimal.valueOf(0, 6), BigDecimal::add),
                    summary.amounts().cuHours());
        }
    }

    private static Map<String, Amounts> byId(List<OfDatabase> rows) {
        return rows.stream().collect(Collectors.toMap(OfDatabase::id, OfDatabase::amounts));
    }

    @Test
    void givenAWriterThatCommitsWhileItsDatabaseIsSummed_whenTheMonthIsRead_thenItsUsageCounts() throws SQLException {
        String id = database("shop");
        use(id, JANUARY, 3600, 0);
        try (Connection writer = DriverManager.getConnection(url, "postgres", "")) {
            writer.setAutoCommit(false);
            UsageRows.add(writer, List.of(new MeterStore.Used(id, JANUARY, 3600, 0)));
            get(UsageMonths.catchUp(sql, APRIL));
            writer.commit();
        }
        assertEquals(
                2,
                get(reports.summary(all(JANUARY, FEBRUARY), 1, 0))
                        .amounts()
                        .cuHours()
                        .doubleValue());

        get(UsageMonths.catchUp(sql, APRIL));
        assertEquals(
                List.of(7200L), get(sql.query("SELECT cu_seconds::bigint FROM catalog.usage_month", Queries.NUMBER)));
    }

    @Test
    void givenChangesBetweenPages_whenAllAreRead_thenNoEarlierDatabaseIsMissingOrListedTwice() {
        Random random = Seed.random();
        List<String> ids = IntStream.range(0, 30)
                .mapToObj(n -> database("db_rehearsal_%08d".formatted(n)))
                .toList();
        ids.forEach(id -> use(id, JANUARY, 1, 0));
        IntStream.range(0, 30).forEach(n -> database("unused" + n));

        List<String> listed = pages(all(JANUARY, FEBRUARY), 3, () -> {
                    use(ids.get(random.nextInt(ids.size())), JANUARY, 1000, 0);
                    use(database("new" + random.nextLong(Long.MAX_VALUE)), JANUARY, 5000, 0);
                    get(catalog.databases().remove(ids.get(random.nextInt(ids.size()))));
                })
                .stream()
                .map(OfDatabase::id)
                .toList();

        assertEquals(listed.stream().distinct().toList(), listed);
        assertTrue(listed.containsAll(ids));
    }

    @Test
    void givenABranchWithLabels_whenTheyChangeAndItIsPurged_thenItsRowHasTheLastOnes() {
        String id = database("shop");
        use(id, JANUARY, 3600, 0);
        use(database("other"), JANUARY, 3600, 0);
        for (String labels : List.of("plan=free", "plan=pro,ring=canary")) {
            get(sql.update(
                    "UPDATE catalog.database SET view = ?::jsonb WHERE id = ?",
                    "{\"parent_id\": \"template\", \"more\": {\"labels\": \"%s\"}}".formatted(labels),
                    id));
        }
        get(catalog.databases().remove(id));

        Map.of("plan=pro", 1, "ring=canary,plan=pro", 1, "plan=free", 0, "plan=pro,ring=late", 0)
                .forEach((selector, databases) -> {
                    Question question =
                            new Question(Optional.empty(), Optional.empty(), Labels.parse(selector), JANUARY, FEBRUARY);
                    UsageReports.Summary summary = get(reports.summary(question, 10, 0));
                    assertEquals(summary.databases(), pages(question, 10, () -> {}));
                    assertEquals((long) databases, summary.amounts().cuHours().longValueExact());
                    assertEquals(
                            (double) databases,
                            summary.times().stream()
                                    .mapToDouble(UsageReports.OfTime::cuHours)
                                    .sum());
                    for (OfDatabase row : summary.databases()) {
                        assertEquals("plan=pro,ring=canary", row.labels().text());
                        assertEquals(Optional.of("template"), row.parentId());
                    }
                });
    }
}
