package io.spg99.tests.faults.support;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** A deleted database comes back whole, and a purged one leaves nothing behind. */
public final class DeletedTenant implements AutoCloseable {

    private final FaultPlatform platform;
    private final FaultDatabase app;
    private final String tenant;
    private final Ledger ledger;

    /** The ledger's marks on either side of a restore point. */
    private long beforePoint;

    private long afterPoint;

    public DeletedTenant(FaultPlatform platform) throws Exception {
        this.platform = platform;
        app = platform.createDatabase();
        tenant = "/v2/tenants/" + app.tenant();
        app.execute("CREATE USER clerk PASSWORD 'pencil'");
        ledger = app.openLedger(2, 30);
    }

    private ApiClient api() {
        return platform.dev().api();
    }

    private static void expect(int status, ApiClient.Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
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

    public void deleteUnderLoad() throws Exception {
        beforePoint = ledger.mark();
        expect(201, api().post(app.path() + "/restore-points", "{\"name\":\"early\"}"));
        afterPoint = ledger.mark();
        ledger.awaitProgress(30);

        expect(202, api().delete(tenant + "?cascade=true"));
        await("the tenant is gone", () -> api().get(tenant).status() == 404);
        ledger.stop();
        assertEquals("28P01", assertThrows(SQLException.class, app::connect).getSQLState());
        assertEquals(List.of(), app.processes());
    }

    public void assertEverythingComesBackAndAPurgeLeavesNothing() throws Exception {
        FaultDatabase shop = undelete();
        FaultDatabase branch = shop.branch("early", "early");
        purgeParent(shop, branch);

        expect(202, api().delete(tenant + "?cascade=true&purge=true"));
        for (FaultDatabase gone : List.of(shop, branch)) {
            await(
                    "nothing is left of " + gone.name(),
                    () -> objects(gone.timeline()).isEmpty() && !Files.exists(platform.timelineDirectory("sk1", gone)));
        }
        String audit = "/v2/audit?action=undeleteDatabase&tenant=" + app.tenant();
        await(
                "the audit log names the database",
                () -> api().get(audit).body().findValuesAsText("database").contains("app"));
    }

    private FaultDatabase undelete() throws Exception {
        await("the WAL is archived, and only the purge is due", () -> {
            JsonNode kept = api().get(tenant + "/dbs?deleted=true").body().at("/items/0");
            return kept.path("purge_at").isTextual()
                    && kept.path("history_due_at").equals(kept.path("purge_at"));
        });

        expect(200, api().post(app.path() + "/undelete", "{\"name\":\"shop\"}"));

        FaultDatabase shop =
                new FaultDatabase(platform, app.tenant(), "shop", app.id(), app.timeline(), app.user(), app.password());
        DriverManager.getConnection(shop.url(), "clerk." + shop.user(), "pencil")
                .close();
        ledger.at(shop.url()).verify();
        return shop;
    }

    private void purgeParent(FaultDatabase parent, FaultDatabase branch) throws Exception {
        expect(202, api().delete(parent.path() + "?force=true"));
        await("the second deletion", () -> api().get(parent.path()).status() == 404);
        expect(202, api().delete(parent.path() + "?purge=true"));
        await(
                "only what the branch shares is left",
                () -> Set.of("layers", "pins").containsAll(objects(parent.timeline())));
        expect(404, api().post(parent.path() + "/undelete", ""));
        ledger.verify(branch.url(), beforePoint, afterPoint);
    }

    @Override
    public void close() {
        ledger.close();
    }
}
