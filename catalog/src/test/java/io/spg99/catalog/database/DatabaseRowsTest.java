package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.CatalogTest;
import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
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
                                        100,
                                        0))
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
                .list(tenant.id(), Optional.of(Lifecycle.STOPPED), Optional.empty(), Optional.empty(), 2, 2));
        assertEquals(3, stopped.total());
        assertEquals(
                List.of("app2"),
                stopped.items().stream().map(row -> row.spec().name()).toList());
        assertEquals(
                5,
                get(catalog.databases().list(tenant.id(), Optional.empty(), Optional.empty(), Optional.empty(), 20, 0))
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
