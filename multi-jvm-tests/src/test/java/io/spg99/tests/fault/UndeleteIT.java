package io.spg99.tests.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.Limits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.LiveTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** A deleted database comes back whole, and a purged one leaves nothing behind. */
@Slow
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class UndeleteIT {

    private final Platform platform;

    UndeleteIT(Platform platform) {
        this.platform = platform;
    }

    private ApiClient api() {
        return platform.dev().api();
    }

    private static void expect(int status, ApiClient.Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).atMost(Limits.HANG).until(condition);
    }

    /** Returns the kinds of objects that the bucket has of a timeline, such as "layers". */
    private Set<String> objects(String timeline) throws IOException {
        Path root = platform.data().resolve("objects/timelines").resolve(timeline);
        return Files.exists(root)
                ? LiveTree.paths(root).stream()
                        .filter(Files::isRegularFile)
                        .map(file -> root.relativize(file).getName(0).toString())
                        .collect(Collectors.toSet())
                : Set.of();
    }

    @Test
    void givenALedger_whenItsTenantIsDeletedAndThePlatformRestarts_thenEverythingComesBackAndAPurgeLeavesNothing()
            throws Exception {
        TestDatabase app = platform.createDatabase();
        String tenant = "/v2/tenants/" + app.tenant();
        app.execute("CREATE USER clerk PASSWORD 'pencil'");
        TestDatabase branch;
        try (Ledger ledger = app.openLedger(2, 30)) {
            long beforePoint = ledger.mark();
            expect(201, api().post(app.path() + "/restore-points", "{\"name\":\"early\"}"));
            long afterPoint = ledger.mark();
            ledger.awaitProgress(30);

            expect(202, api().delete(tenant + "?cascade=true"));
            await("the tenant is gone", () -> api().get(tenant).status() == 404);
            ledger.stop();
            assertEquals("28P01", assertThrows(SQLException.class, app::connect).getSQLState());
            assertEquals(List.of(), app.processes());
            platform.killDev();
            platform.startDev();
            await("the WAL is archived, and only the purge is due", () -> {
                JsonNode kept = api().get(tenant + "/dbs?deleted=true").body().at("/items/0");
                return kept.path("purge_at").isTextual()
                        && kept.path("history_due_at").equals(kept.path("purge_at"));
            });

            expect(200, api().post(app.path() + "/undelete", "{\"name\":\"shop\"}"));

            app = new TestDatabase(
                    platform, app.tenant(), "shop", app.id(), app.timeline(), app.user(), app.password());
            DriverManager.getConnection(app.url(), "clerk." + app.user(), "pencil")
                    .close();
            ledger.at(app.url()).verify();
            branch = app.branch("early", "early");
            String purged = app.path();
            expect(202, api().delete(purged + "?force=true"));
            await("the second deletion", () -> api().get(purged).status() == 404);
            expect(202, api().delete(purged + "?purge=true"));
            String timeline = app.timeline();
            await(
                    "only what the branch shares is left",
                    () -> Set.of("layers", "pins").containsAll(objects(timeline)));
            expect(404, api().post(purged + "/undelete", ""));
            ledger.verify(branch.url(), beforePoint, afterPoint);
        }

        expect(202, api().delete(tenant + "?cascade=true&purge=true"));
        for (TestDatabase gone : List.of(app, branch)) {
            await(
                    "nothing is left of " + gone.name(),
                    () -> objects(gone.timeline()).isEmpty() && !Files.exists(platform.timelineDirectory("sk1", gone)));
        }
        String audit = "/v2/audit?action=undeleteDatabase&tenant=" + app.tenant();
        await(
                "the audit log names the database",
                () -> api().get(audit).body().findValuesAsText("database").contains("app"));
    }
}
