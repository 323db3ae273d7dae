package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.CatalogTest;
import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.settings.Labels;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.junit.jupiter.api.Test;

/** The catalog stores, lists and removes databases. */
@Slow.Control
class DatabaseRowsTest extends CatalogTestBase {

    @Test
    void givenProjections_whenAnOlderOneComesLate_thenTheNewerStays() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        get(catalog.databases().project(view(spec, "booting"), 5, OperationReport.NONE));
        get(catalog.databases().project(view(spec, "stopped"), 3, OperationReport.NONE));
        DatabaseRow row = get(catalog.databases().find(tenant.id(), "app")).orElseThrow();
        assertEquals("booting", row.state());
        assertEquals(spec, row.spec());
        assertEquals(Optional.of(view(spec, "booting")), row.view());
    }

    @Test
    void givenAViewWithEvents_whenItIsStored_thenOneTransactionWritesBoth() throws SQLException {
        DatabaseSpec spec = sleeping();

        get(catalog.databases().project(view(spec, "ready"), 3, OperationReport.NONE, wake(spec, false)));

        assertEquals("booting ready", feed());
        assertEquals(
                "1",
                ask("SELECT count(DISTINCT xmin::text) FROM (SELECT xmin FROM catalog.event"
                        + " UNION ALL SELECT xmin FROM catalog.database) written"));
    }

    @Test
    void givenEventsInDoubt_whenTheyAreSentAgain_thenTheFeedHasEachOnce() throws SQLException {
        DatabaseSpec spec = sleeping();
        FeedReport booting = new FeedReport(List.of(), List.of(change(spec, "stopped", "booting")));
        get(catalog.databases().project(view(spec, "booting"), 2, OperationReport.NONE, booting));

        for (int sequence : List.of(3, 3, 4)) {
            get(catalog.databases().project(view(spec, "ready"), sequence, OperationReport.NONE, wake(spec, true)));
            assertEquals("booting ready", feed());
        }
        get(catalog.databases().project(view(spec, "stopped"), 6, OperationReport.NONE));
        get(catalog.databases().project(view(spec, "ready"), 4, OperationReport.NONE, wake(spec, true)));
        assertEquals("booting ready", feed(), "the report of an earlier actor has come late");
    }

    @Test
    void givenAStoredView_whenItComesAgain_thenOnlyARunningDatabaseWritesIt() throws SQLException {
        DatabaseSpec spec = sleeping();
        String version = "SELECT xmin FROM catalog.database";
        String asleep = ask(version);
        get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        assertEquals(asleep, ask(version));

        get(catalog.databases().project(view(spec, "ready"), 3, OperationReport.NONE));
        String running = ask(version);
        get(catalog.databases().project(view(spec, "ready"), 3, OperationReport.NONE));
        assertNotEquals(running, ask(version));
    }

    private DatabaseSpec sleeping() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        return spec;
    }

    private static FeedReport wake(DatabaseSpec spec, boolean inDoubt) {
        List<StateChange> steps = List.of(change(spec, "stopped", "booting"), change(spec, "booting", "ready"));
        return inDoubt ? new FeedReport(steps, List.of()) : new FeedReport(List.of(), steps);
    }

    private static StateChange change(DatabaseSpec spec, String from, String to) {
        return new StateChange(
                Instant.now(), "state", spec.databaseId(), spec.tenant(), spec.name(), from, to, "", Optional.empty());
    }

    private String feed() throws SQLException {
        return ask("SELECT string_agg(body ->> 'to', ' ' ORDER BY id) FROM catalog.event");
    }

    private String ask(String query) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }

    @Test
    void givenManyProjectionsAtOnce_whenTheCatalogRefusesOne_thenAllOthersAreWritten() {
        Tenant tenant = get(catalog.tenants().create("acme")).tenant();
        List<DatabaseSpec> specs = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            DatabaseSpec spec = spec(tenant, "db" + i);
            specs.add(spec);
            get(addDatabase(catalog.databases(), spec));
        }
        List<CompletionStage<Done>> written = new ArrayList<>();
        for (DatabaseSpec spec : specs) {
            String state = spec.name().equals("db7") ? "no text \0 of PostgreSQL" : "booting";
            written.add(catalog.databases().project(view(spec, state), 5, OperationReport.NONE));
        }
        for (int i = 0; i < specs.size(); i++) {
            CompletionStage<Done> one = written.get(i);
            if (i == 7) {
                assertThrows(CompletionException.class, () -> get(one));
            } else {
                get(one);
            }
        }
        assertEquals(
                19,
                get(catalog.databases()
                                .list(
                                        tenant.id(),
                                        Optional.of(Lifecycle.BOOTING),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Labels.NONE,
                                        100,
                                        0,
                                        Optional.empty()))
                        .total());
    }

    @Test
    void givenDatabases_whenListed_thenFilteredPagedAndCounted() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        Tenant other = get(catalog.tenants().create("other")).tenant();
        for (int i = 0; i < 5; i++) {
            DatabaseSpec spec = spec(tenant, "app" + i);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, i < 3 ? "stopped" : "ready"), 1, OperationReport.NONE));
        }
        assertInstanceOf(CatalogConflict.class, failure(addDatabase(catalog.databases(), spec(tenant, "app1"))));
        get(addDatabase(catalog.databases(), spec(other, "app1")));
        RowPage<DatabaseRow> stopped = get(catalog.databases()
                .list(
                        tenant.id(),
                        Optional.of(Lifecycle.STOPPED),
                        Optional.empty(),
                        Optional.empty(),
                        Labels.NONE,
                        2,
                        2,
                        Optional.empty()));
        assertEquals(3, stopped.total());
        assertEquals(
                List.of("app2"),
                stopped.items().stream().map(row -> row.spec().name()).toList());
        assertEquals(
                5,
                get(catalog.databases()
                                .list(
                                        tenant.id(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Labels.NONE,
                                        20,
                                        0,
                                        Optional.empty()))
                        .items()
                        .size());
    }

    @Test
    void givenADeletedTenant_whenItsLastDatabasesAreRemovedAtOnce_thenItGoes() {
        for (int round = 0; round < 20; round++) {
            Tenant tenant = get(catalog.tenants().create("demo")).tenant();
            get(addDatabase(catalog.databases(), spec(tenant, "one")));
            get(addDatabase(catalog.databases(), spec(tenant, "two")));

            List<CompletionStage<Done>> removals = get(catalog.tenants().delete(tenant.id(), true)).stream()
                    .map(catalog.databases()::remove)
                    .toList();
            removals.forEach(CatalogTest::get);

            assertTrue(get(catalog.tenants().find("demo")).isEmpty(), "round " + round);
        }
    }

    @Test
    void givenATenantWithDatabases_whenDeleted_thenItGoesWithTheLastOfThem() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        assertInstanceOf(CatalogConflict.class, failure(catalog.tenants().delete(tenant.id(), false)));
        assertEquals(List.of(spec.databaseId()), get(catalog.tenants().delete(tenant.id(), true)));
        assertTrue(get(catalog.directory().find(tenant.pgUser())).isEmpty());
        assertInstanceOf(CatalogConflict.class, failure(addDatabase(catalog.databases(), spec(tenant, "more"))));
        assertTrue(get(catalog.tenants().find("demo")).orElseThrow().deleting());
        get(catalog.databases().remove(spec.databaseId()));
        get(catalog.databases().remove(spec.databaseId()));
        assertTrue(get(catalog.tenants().find("demo")).isEmpty());
    }

    @Test
    void givenARowOfAReleaseWithoutHistories_thenItHasTheDefaults() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec spec = spec(tenant, "app");
        get(addDatabase(catalog.databases(), spec));
        get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    UPDATE catalog.database SET spec = spec #- '{tunables,retention}', view = view - ARRAY[
                        'parent', 'parent_id', 'branched_at', 'branched_lsn', 'history_retention', 'expires_at',
                        'archived_at', 'archived_lsn', 'history_bytes', 'restoring', 'history_due_at',
                        'archive_lag_seconds']""");
        }
        DatabaseRow row = get(catalog.databases().find(tenant.id(), "app")).orElseThrow();
        assertEquals(spec, row.spec());
        assertEquals(Optional.of(view(spec, "stopped")), row.view());
    }
}
