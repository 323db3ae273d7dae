package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.catalog.CatalogFixtures.sqlOf;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.database.DatabaseSearch.Order;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.schema.Migrations;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.usage.UsageReports;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.settings.Labels;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Requests and periodic work read few rows of the catalog, however many databases sleep. */
@Slow.Control
@Ci
class ManyDatabasesTest {

    private static final SecureRandom RANDOM = new SecureRandom();

    /** One tenant has half of them, and each other tenant has five. */
    private static final int DATABASES = Rounds.of(10_000, 100_000);

    private static final int TENANTS = DATABASES / 10;
    private static final int PAGE = 20;
    private static final int MOST_ROWS = 300;

    /** The driver prepares a statement at its fifth use, and PostgreSQL may choose a generic plan after five more. */
    private static final int CALLS = 12;

    private static final Duration SCRUB_INTERVAL = Duration.ofDays(5);

    /** The copies are three minutes apart, so most of them are old enough to have been scrubbed. */
    private static final String COPIES = """
            INSERT INTO catalog.database (id, tenant_id, name, spec, state, generation, view, created_at)
            SELECT md5(n::text), t.id, copy.name, spec || jsonb_build_object('databaseId', md5(n::text), 'name', copy.name, 'tenant', t.name),
                state, 1, view || jsonb_build_object('id', md5(n::text), 'name', copy.name), now() - n * interval '3 minutes'
            FROM catalog.database, generate_series(1, %1$d) n, concat('db', n) AS copy (name), catalog.tenant t
            WHERE t.name = CASE n %% 2 WHEN 0 THEN 'large' ELSE 't' || n / 2 %% %2$d END;
            INSERT INTO catalog.integrity (database_id, due_at, checked_at)
            SELECT id, now() + interval '1 day', now() - interval '4 days' FROM catalog.database WHERE created_at < now() - interval '5 days'
            """.formatted(DATABASES, TENANTS);

    private static Catalog catalog;
    private static CatalogSql sql;
    private static Tenant large;
    private static DatabaseSpec app;

    @BeforeAll
    static void fill() throws SQLException {
        catalog = open(CatalogPostgres.freshDatabase());
        sql = sqlOf(catalog);
        // A vacuum at a random moment would change the costs of the plans.
        for (String table : List.of("database", "tenant", "integrity", "tally")) {
            run("ALTER TABLE catalog." + table + " SET (autovacuum_enabled = off)");
        }
        large = get(catalog.tenants().create("large")).tenant();
        app = spec(large, "app");
        get(addDatabase(catalog.databases(), app));
        get(catalog.databases().project(DatabaseView.of(app, "stopped", Instant.now()), 1, OperationReport.NONE));
        run("UPDATE catalog.database SET view = view || '{\"postgres_build\": \"bundled\"}'");
        run("UPDATE catalog.database SET view = view || '{\"changed_at\": \"2020-01-01T00:00:00Z\"}'");
        run("""
                INSERT INTO catalog.tenant (id, account_id, name, pg_user, sealed_password, verifier, created_at)
                SELECT md5('t' || n), account_id, 't' || n, 'tnt_' || n, sealed_password, verifier, now() - n * interval '1 s'
                FROM catalog.tenant, generate_series(0, %d - 1) n""".formatted(TENANTS));
        run(COPIES);
        run("""
                UPDATE catalog.database SET view = view || '{"more": {"labels": "plan=pro,ring=canary"}}' WHERE name ~ '^db..$'""");
        run("ANALYZE");
    }

    /** A connection reports only its own statistics on demand, so there is only one. */
    private static Catalog open(String url) throws SQLException {
        CatalogSettings settings = catalogSettings(url, "postgres", "", 1, HANG, 100, Duration.ZERO, 10, Duration.ZERO);
        return Catalog.open(settings, new MasterKey(new byte[MasterKey.BYTES], RANDOM), RANDOM, Clock.systemUTC());
    }

    @AfterAll
    static void close() {
        catalog.close();
    }

    private static void run(String text) {
        get(sql.transaction(connection -> {
            // Filling the tables can take longer than a request may.
            connection.setNetworkTimeout(Runnable::run, 0);
            try (Statement statement = connection.createStatement()) {
                return statement.execute(text);
            }
        }));
    }

    private static List<String> column(String text) {
        return get(sql.transaction(connection -> Queries.query(connection, text, row -> row.getString(1))));
    }

    private static DatabaseSpec spec(Tenant tenant, String name) {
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

    /** Returns the rows of tables and the entries of indexes that were read so far. */
    private static long rowsRead() {
        run("SELECT pg_stat_force_next_flush()");
        return Long.parseLong(column("""
                SELECT sum(pg_stat_get_tuples_returned(oid)) FROM pg_class WHERE relnamespace = 'catalog'::regnamespace""").getFirst());
    }

    private static CompletionStage<DatabaseSearch.Found> search(
            Optional<String> tenantId, Optional<Lifecycle> state, Order order, boolean descending) {
        return catalog.search()
                .find(new DatabaseSearch.Question(
                        tenantId, "", Labels.NONE, state, order, descending, PAGE, 0, Optional.empty()));
    }

    private static Map<String, Supplier<CompletionStage<?>>> work() {
        Optional<String> all = Optional.empty();
        Optional<String> one = Optional.of(large.id());
        Optional<Lifecycle> any = Optional.empty();
        Optional<Lifecycle> ready = Optional.of(Lifecycle.READY);
        DatabaseRows databases = catalog.databases();
        AtomicLong sequence = new AtomicLong(1);
        Map<String, Supplier<CompletionStage<?>>> work = new LinkedHashMap<>();
        work.put("login", () -> catalog.directory().find(large.pgUser(), "app"));
        work.put("login of a role", () -> catalog.directory().find("reader", "app"));
        work.put(
                "wake and sleep",
                () -> databases
                        .project(
                                DatabaseView.of(app, "ready", Instant.now()),
                                sequence.incrementAndGet(),
                                OperationReport.NONE)
                        .thenCompose(done -> databases.project(
                                DatabaseView.of(app, "stopped", Instant.now()),
                                sequence.incrementAndGet(),
                                OperationReport.NONE)));
        work.put("create and purge", () -> {
            DatabaseSpec spec = spec(large, "brief");
            return addDatabase(databases, spec).thenCompose(done -> databases.remove(spec.databaseId()));
        });
        work.put("show", () -> catalog.tenants().find("large").thenCompose(found -> databases.find(large.id(), "app")));
        for (Order order : List.of(Order.NAME, Order.TENANT, Order.CREATED_AT)) {
            work.put("all by " + order, () -> search(all, any, order, false));
            work.put("one tenant's by " + order, () -> search(one, any, order, false));
            work.put("one tenant's, reversed by " + order, () -> search(one, any, order, true));
        }
        work.put("the newest", () -> search(all, any, Order.CREATED_AT, true));
        work.put("the ready ones", () -> search(all, ready, Order.LAST_USED_AT, true));
        work.put(
                "all by load",
                () -> catalog.search()
                        .findWithAllAwake(new DatabaseSearch.Question(
                                all, "", Labels.NONE, any, Order.TENANT, false, PAGE, 0, Optional.empty())));
        work.put(
                "one tenant's by load",
                () -> catalog.search()
                        .findWithAllAwake(new DatabaseSearch.Question(
                                one, "", Labels.NONE, any, Order.TENANT, false, PAGE, 0, Optional.empty())));
        work.put("the stopped ones", () -> search(all, Optional.of(Lifecycle.STOPPED), Order.TENANT, false));
        work.put(
                "a tenant's list",
                () -> databases.list(
                        large.id(), any, Optional.empty(), Optional.empty(), Labels.NONE, PAGE, 0, Optional.empty()));
        work.put(
                "a tenant's ready ones",
                () -> databases.list(
                        large.id(), ready, Optional.empty(), Optional.empty(), Labels.NONE, PAGE, 0, Optional.empty()));
        Optional<Instant> since = Optional.of(Instant.parse("2021-01-01T00:00:00Z"));
        work.put(
                "the changed ones",
                () -> catalog.search()
                        .find(new DatabaseSearch.Question(
                                all, "", Labels.NONE, any, Order.CREATED_AT, false, PAGE, 0, since)));
        work.put(
                "a tenant's changed ones",
                () -> databases.list(large.id(), any, Optional.empty(), Optional.empty(), Labels.NONE, PAGE, 0, since));
        Labels pro = Labels.parse("plan=pro");
        work.put(
                "a tenant's by label",
                () -> databases.list(large.id(), any, all, Optional.empty(), pro, PAGE, 0, Optional.empty()));
        for (Order order : List.of(Order.NAME, Order.CREATED_AT)) {
            work.put(
                    "all by label and " + order,
                    () -> catalog.search()
                            .find(new DatabaseSearch.Question(
                                    all, "", pro, any, order, false, PAGE, 0, Optional.empty())));
        }
        work.put("tenants", () -> catalog.tenants().list(all, PAGE, 0));
        work.put("deleted", () -> catalog.deleted().list(new DeletedRows.Filter(all, all, all, all, all), PAGE, 0));
        work.put("builds", databases::builds);
        work.put("groups", () -> catalog.groups().counts());
        work.put("unsettled", () -> databases.unsettled("", 100));
        work.put("subscribers", () -> catalog.subscribers().ids("", 100));
        work.put("followers", () -> catalog.imports().followers());
        work.put("usage", () -> catalog.metrics().tidy());
        work.put("requested checks", () -> catalog.integrity().claimRequested());
        work.put("due checks", () -> catalog.integrity().claimDue(SCRUB_INTERVAL));
        work.put("damage", () -> catalog.integrity().damaged(all, PAGE, 0));
        work.put("longest unchecked", () -> catalog.integrity().longestUnchecked());
        return work;
    }

    @Test
    void givenManySleepingDatabases_whenRequestsAndSweepsRun_thenEachReadsFewRows() {
        // Only a node's first round looks at all databases.
        get(catalog.integrity().claimDue(SCRUB_INTERVAL));
        Map<String, Long> tooMany = new TreeMap<>();
        work().forEach((name, call) -> {
            long before = rowsRead();
            for (int i = 0; i < CALLS; i++) {
                get(call.get());
            }
            long rows = (rowsRead() - before) / CALLS;

            if (rows > MOST_ROWS) {
                tooMany.put(name, rows);
            }
        });
        assertEquals(Map.of(), tooMany);

        long before = rowsRead();
        run("SELECT max(generation) FROM catalog.database");
        assertTrue(rowsRead() - before > DATABASES / 2, "the statistics count the rows of a scan");
    }

    @Test
    void givenASearch_whenFewMatch_thenTheDatabasesAreReadOnce_andWhenManyDo_thenAllAreCounted() {
        long before = rowsRead();
        DatabaseSearch.Found few = searchFor("LARGE/db4712");
        assertTrue(rowsRead() - before < DATABASES * 1.5);
        assertEquals("db4712", few.rows().getFirst().spec().name());
        assertEquals(Map.of("stopped", (long) few.rows().size()), few.states());

        DatabaseSearch.Found many = searchFor("large/");
        assertEquals(PAGE, many.rows().size());
        assertEquals(
                column("SELECT count(*) FROM catalog.listed_database WHERE spec ->> 'tenant' = 'large'"),
                List.of(""
                        + many.states().values().stream()
                                .mapToLong(Long::longValue)
                                .sum()));
        assertEquals(new DatabaseSearch.Found(List.of(), new TreeMap<>()), searchFor("nothing"));
    }

    private static DatabaseSearch.Found searchFor(String text) {
        return get(catalog.search()
                .find(new DatabaseSearch.Question(
                        Optional.empty(),
                        text,
                        Labels.NONE,
                        Optional.empty(),
                        Order.NAME,
                        false,
                        PAGE,
                        0,
                        Optional.empty())));
    }

    @Test
    void givenLongUsageAndManyPurgedDatabases_whenAReportIsRead_thenItReadsOnlyItsPeriodAndItsTenant() {
        // Each of ten tenants has two databases, whose size was noted only in their first hours, and 200 purged ones.
        run("""
                INSERT INTO catalog.metered
                SELECT 'm' || n, 'u' || n % 10, 'u' || n % 10, 'm' || n, '2020-01-01Z', CASE WHEN n > 20 THEN timestamptz '2020-01-01Z' END
                FROM generate_series(1, 2020) n;
                INSERT INTO catalog.usage (database_id, hour, cu_seconds, stored_bytes)
                SELECT id, created_at + n * interval '1 hour', 3600, CASE WHEN n <= 100 THEN n::bigint << 30 END
                FROM catalog.metered, generate_series(0, CASE WHEN deleted_at IS NULL THEN 600 ELSE 0 END) n WHERE id LIKE 'm%';
                ANALYZE catalog.metered, catalog.usage""");
        // The second call finds nothing to sum, and clears the index entries of the marks that the first has taken.
        get(catalog.metrics().tidy());
        get(catalog.metrics().tidy());
        UsageReports reports = catalog.usage().reports();
        int hours = 10;
        Instant from = Instant.parse("2020-01-20T00:00:00Z");
        Instant to = from.plus(Duration.ofHours(hours));

        Map.of(Optional.of("u1"), 2, Optional.<String>empty(), 20).forEach((tenant, databases) -> {
            for (int call = 0; call < CALLS; call++) {
                long before = rowsRead();
                UsageReports.Summary usage = get(reports.summary(
                        new UsageReports.Question(tenant, Optional.empty(), Labels.NONE, from, to), PAGE, 0));
                long rows = rowsRead() - before;

                // Each of the two queries reads the period once.
                assertTrue(rows <= 3L * databases * hours + 10, () -> rows + " rows were read for " + tenant);
                assertEquals(databases, usage.databases().size());
                assertEquals(
                        100.0 * hours,
                        usage.databases().getFirst().amounts().storedGibHours().doubleValue());
                assertEquals(hours, usage.times().size());
                assertEquals(
                        new UsageReports.OfTime(from, databases, 0),
                        usage.times().getFirst());
            }
        });

        // A month's page reads the sums of its databases, and none of their 600 hours.
        Instant month = Instant.parse("2020-01-01T00:00:00Z");
        UsageReports.Question bill = new UsageReports.Question(
                Optional.empty(), Optional.empty(), Labels.NONE, month, month.plus(Duration.ofDays(31)));
        long before = rowsRead();
        UsageReports.Page page = get(reports.page(bill, "m", PAGE));
        long rows = rowsRead() - before;

        assertEquals(601, page.databases().getFirst().amounts().cuHours().doubleValue());
        assertTrue(rows <= MOST_ROWS, () -> rows + " rows were read");
    }

    @Test
    void givenTimesInOneSecond_whenTheChangedOnesAreListed_thenEachIsComparedExactly() {
        run("""
                UPDATE catalog.database SET view = view || jsonb_build_object('changed_at', time)
                FROM (VALUES ('db100', '2030-01-01T00:00:00Z'), ('db102', '2030-01-01T00:00:00.250Z'),
                    ('db104', '2030-01-01T00:00:00.250001Z'), ('db106', '2030-01-01T00:00:01Z'), ('db108', NULL)) v (db, time)
                WHERE name = db""");

        assertEquals(List.of(100, 102, 104, 106, 108), changedSince("2030-01-01T00:00:00Z"));
        assertEquals(List.of(102, 104, 106, 108), changedSince("2030-01-01T00:00:00.250Z"));
        assertEquals(List.of(106, 108), changedSince("2030-01-01T00:00:00.251Z"));
        assertEquals(List.of(108), changedSince("2030-01-01T00:00:01.001Z"));
    }

    private static List<Integer> changedSince(String time) {
        Optional<Instant> since = Optional.of(Instant.parse(time));
        return get(catalog.search()
                        .find(new DatabaseSearch.Question(
                                Optional.empty(),
                                "/db10",
                                Labels.NONE,
                                Optional.empty(),
                                Order.NAME,
                                false,
                                PAGE,
                                0,
                                since)))
                .rows()
                .stream()
                .map(row -> Integer.valueOf(row.spec().name().substring(2)))
                .toList();
    }

    @Test
    void givenChangesOfEveryKind_whenListsAreRead_thenTheyAgreeWithTheRows() {
        run("""
                UPDATE catalog.database SET state = 'ready' WHERE name IN ('db1', 'db2');
                UPDATE catalog.database SET state = 'error' WHERE name = 'db3';
                UPDATE catalog.database SET state = 'deleting', view = view || '{"postgres_build": "old"}' WHERE name = 'db4';
                UPDATE catalog.database SET view = view || '{"postgres_build": "new"}' WHERE name = 'db5';
                UPDATE catalog.database SET view = view || jsonb_build_object('timeline_id', repeat('0', 18) || '5afe6709c0de02') WHERE name = 'db6';
                INSERT INTO catalog.unfinished_import VALUES (md5('7'), 'source', 'failed', NULL, now(), now());
                UPDATE catalog.database SET name = NULL WHERE name = 'db8';
                DELETE FROM catalog.database WHERE name = 'db9'""");
        get(catalog.tenants()
                .delete(get(catalog.tenants().create("brief")).tenant().id(), false));

        assertEquals(
                Map.of("ready", 2L, "error", 1L, "deleting", 1L, "creating", 1L, "stopped", DATABASES - 6L),
                get(search(Optional.empty(), Optional.empty(), Order.NAME, false))
                        .states());
        assertEquals(
                Map.of("ready", 1L, "deleting", 1L, "stopped", DATABASES / 2 - 2L),
                get(search(Optional.of(large.id()), Optional.empty(), Order.NAME, false))
                        .states());
        assertEquals(
                DATABASES / 2,
                get(catalog.databases()
                                .list(
                                        large.id(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Labels.NONE,
                                        PAGE,
                                        0,
                                        Optional.empty()))
                        .total());
        assertEquals(
                TENANTS + 1,
                get(catalog.tenants().list(Optional.empty(), PAGE, 0)).total());
        assertEquals(Set.of("bundled", "new"), get(catalog.databases().builds()));
        assertEquals(
                Map.of(SafekeeperGroup.FIRST, DATABASES - 1L, new SafekeeperGroup(2), 1L),
                get(catalog.groups().counts()));
        Map.of(Order.NAME, "d.name", Order.TENANT, "t.name", Order.CREATED_AT, "d.created_at")
                .forEach((order, by) -> {
                    for (boolean descending : List.of(false, true)) {
                        assertEquals(
                                column(
                                        "SELECT d.id FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id WHERE d.name IS NOT NULL"
                                                + " ORDER BY %s %s, t.name, d.name LIMIT %d"
                                                        .formatted(by, descending ? "DESC" : "", PAGE)),
                                get(search(Optional.empty(), Optional.empty(), order, descending)).rows().stream()
                                        .map(row -> row.spec().databaseId())
                                        .toList());
                    }
                });
    }

    @Test
    void givenScrubbedAndUnscrubbedDatabases_whenTheLongestUncheckedIsRead_thenItIsTheOldestWithoutACheck() {
        get(catalog.integrity().claimDue(SCRUB_INTERVAL));
        assertEquals(5, get(catalog.integrity().longestUnchecked()).plusHours(1).toDays());

        run("UPDATE catalog.integrity SET checked_at = NULL WHERE database_id = md5('4800')");
        assertEquals(
                10, get(catalog.integrity().longestUnchecked()).plusHours(1).toDays());
        run("UPDATE catalog.integrity SET checked_at = now() - interval '7 days' WHERE database_id = md5('4800')");
        assertEquals(7, get(catalog.integrity().longestUnchecked()).plusHours(1).toDays());
    }

    @Test
    void givenACatalogOfAnEarlierRelease_whenItIsOpened_thenItsRowsAreCounted() throws SQLException {
        String url = CatalogPostgres.freshDatabase();
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            Migrations.run(connection, 8);
            statement.execute("""
                    INSERT INTO catalog.account (id, plan, created_at) VALUES ('a', 'standard_payg', now());
                    INSERT INTO catalog.tenant VALUES ('t', 'a', 'acme', 'tnt_a', '', '', false, now());
                    INSERT INTO catalog.database
                    SELECT n, 't', n, '{}', 'stopped', 1, '{"postgres_build": "bundled"}', 0, now() FROM generate_series(1, 3) n""");
        }

        try (Catalog earlier = open(url)) {
            assertEquals(1, get(earlier.tenants().list(Optional.empty(), 0, 0)).total());
            assertEquals(
                    3,
                    get(earlier.databases()
                                    .list(
                                            "t",
                                            Optional.empty(),
                                            Optional.empty(),
                                            Optional.empty(),
                                            Labels.NONE,
                                            0,
                                            0,
                                            Optional.empty()))
                            .total());
            assertEquals(Map.of(SafekeeperGroup.FIRST, 3L), get(earlier.groups().counts()));
            assertEquals(Set.of("bundled"), get(earlier.databases().builds()));
        }
    }
}
