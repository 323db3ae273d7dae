package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.settings.Labels;
import io.spg99.testrules.Slow;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The Reconciler wakes the actors that have work to do, and no others. */
@Slow.Control
class ReconcilerTest extends CatalogTestBase {

    @Test
    void givenScheduledPoints_whenReconciled_thenOnlyDueActorsRun_andTheOverdueOnesAreCounted() throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        Map<String, Integer> minutesAgo = Map.of("overdue", 70, "due", 50, "tomorrow", -1440);
        for (String name : List.of("overdue", "due", "tomorrow", "unchanged")) {
            DatabaseSpec spec = spec(tenant, name);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, "stopped"), 1, OperationReport.NONE));
        }
        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            for (Map.Entry<String, Integer> entry : minutesAgo.entrySet()) {
                statement.execute("""
                        UPDATE catalog.database SET view = view || '{"history_due_at": "%1$s", "next_point_at": "%1$s"}'
                        WHERE name = '%2$s'""".formatted(Instant.now().minusSeconds(60L * entry.getValue()), entry.getKey()));
            }
        }
        Databases busy = (Databases) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Databases.class},
                (proxy, method, arguments) -> CompletableFuture.completedStage(new DatabaseReply.Unavailable("busy")));
        Reconciler reconciler = new Reconciler(
                catalog.databases(), catalog.subscribers(), catalog.sqlLogins(), catalog.apiKeys(), busy);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        reconciler.bindTo(meters);

        assertEquals(2, get(reconciler.run()));

        assertEquals(1, meters.get("spg99.point.overdue.databases").gauge().value());
    }

    @Test
    void givenUnfinishedDatabases_whenReconciled_thenEachIsSeenToByItsState() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        for (String state : List.of("creating", "stopped", "ready", "deleting", "error")) {
            DatabaseSpec spec = spec(tenant, state);
            get(addDatabase(catalog.databases(), spec));
            get(catalog.databases().project(view(spec, state), 1, OperationReport.NONE));
        }
        Tenant going = get(catalog.tenants().create("going")).tenant();
        DatabaseSpec last = spec(going, "last");
        get(addDatabase(catalog.databases(), last));
        get(catalog.databases().project(view(last, "stopped"), 1, OperationReport.NONE));
        get(catalog.tenants().delete(going.id(), true));
        List<String> calls = new ArrayList<>();
        Databases nobodyThere = (Databases) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Databases.class}, (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    return CompletableFuture.completedStage(new DatabaseReply.NotFound());
                });
        assertEquals(
                4,
                get(new Reconciler(
                                catalog.databases(),
                                catalog.subscribers(),
                                catalog.sqlLogins(),
                                catalog.apiKeys(),
                                nobodyThere)
                        .run()));
        assertEquals(
                List.of("create", "delete", "describe", "describe"),
                calls.stream().sorted().toList());
        assertTrue(get(catalog.tenants().find("going")).isEmpty());
        assertEquals(
                3,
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
                        .total());
    }
}
