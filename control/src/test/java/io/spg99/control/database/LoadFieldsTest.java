package io.spg99.control.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.OperationReport;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The API shows the load of the awake databases, and sorts by it across pages. */
class LoadFieldsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeDatabaseActors ACTORS = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @BeforeAll
    static void fill() {
        create("acme", "asleep");
        wake("acme", "unknown");
        ACTORS.loads.put(wake("acme", "import"), new CurrentLoad(0.5, 900, 10, 20, Optional.empty()));
        create("loud", "archive");
        ACTORS.loads.put(wake("loud", "calm"), new CurrentLoad(0, 1, 20, 30, Optional.empty()));
        ACTORS.loads.put(wake("loud", "reports"), new CurrentLoad(1.5, 0, 30, 10, Optional.of("it has one CPU")));
    }

    private static DatabaseSpec create(String tenant, String name) {
        API.send("PUT", "/v2/tenants/" + tenant, "");
        return ACTORS.spec(
                API.send("PUT", "/v2/tenants/" + tenant + "/dbs/" + name, "{}").text("id"));
    }

    private static String wake(String tenant, String name) {
        DatabaseSpec spec = create(tenant, name);
        SERVICES.catalog()
                .databases()
                .project(DatabaseView.of(spec, "ready", Instant.now()), 2, OperationReport.NONE)
                .toCompletableFuture()
                .join();
        return spec.databaseId();
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static List<String> names(TestApi api, String query) {
        TestApi.Answer answer = api.get("/v2/dbs?" + query);
        assertEquals(200, answer.status(), answer.body());
        return answer.json().path("items").findValuesAsText("name");
    }

    @Test
    void eachFigureOrdersTheAwakeDatabasesAndTheOthersFollow() {
        assertEquals(
                List.of("reports", "import", "calm", "unknown", "asleep", "archive"), names(API, "sort=-cpu_used"));
        assertEquals(List.of("calm", "import", "reports", "unknown", "asleep", "archive"), names(API, "sort=cpu_used"));
        assertEquals(List.of("import", "calm", "reports"), names(API, "sort=-wal_bytes_per_second&limit=3"));
        assertEquals(List.of("reports", "calm", "import"), names(API, "sort=-memory_bytes&limit=3"));
        assertEquals(List.of("calm", "import", "reports"), names(API, "sort=-local_disk_bytes&limit=3"));
    }

    @Test
    void pagesOfAnySizeMakeTheWholeList() {
        List<String> whole = names(API, "sort=-cpu_used");
        for (int size = 1; size <= 5; size++) {
            List<String> paged = new ArrayList<>();
            for (int offset = 0; offset <= whole.size(); offset += size) {
                paged.addAll(names(API, "sort=-cpu_used&limit=" + size + "&offset=" + offset));
            }
            assertEquals(whole, paged);
        }
    }

    @Test
    void filtersAndTheKeysTenantApply() {
        assertEquals(List.of("asleep", "archive"), names(API, "sort=-cpu_used&state=stopped"));
        assertEquals(List.of("reports", "calm"), names(API, "sort=-cpu_used&state=ready&search=loud/"));
        TestApi acme = API.with(API.post("/v2/keys", "{\"name\":\"k\",\"scope\":\"tenant\",\"tenant\":\"acme\"}")
                .text("secret"));
        assertEquals(List.of("import", "unknown", "asleep"), names(acme, "sort=-cpu_used"));
        assertEquals(3, acme.get("/v2/dbs?sort=-cpu_used").json().path("total").asInt());
    }

    @Test
    void aDatabaseAndBothListsHaveTheFields() {
        for (JsonNode shown : List.of(
                API.get("/v2/tenants/loud/dbs/reports").json(),
                API.get("/v2/tenants/loud/dbs?state=ready").json().at("/items/1"),
                API.get("/v2/dbs?search=reports").json().at("/items/0"))) {
            assertEquals(1.5, shown.path("cpu_used").asDouble(), shown.toString());
            assertEquals(30, shown.path("memory_bytes").asLong());
            assertEquals("it has one CPU", shown.path("held_back").asText());
            assertTrue(shown.path("last_error").isNull());
        }
        assertFalse(API.get("/v2/tenants/loud/dbs/calm").json().has("held_back"));
        assertFalse(API.get("/v2/tenants/acme/dbs/asleep").json().has("cpu_used"));
    }

    @Test
    void moreAwakeDatabasesThanAPageHasAreAllAsked() {
        DatabaseSpec reports =
                ACTORS.spec(API.get("/v2/tenants/loud/dbs/reports").text("id"));
        List<DatabaseRow> rows = IntStream.rangeClosed(0, 2 * ApiRequest.MAX_LIMIT)
                .mapToObj(row -> new DatabaseRow(reports, "ready", Optional.empty(), Instant.EPOCH, false, false))
                .toList();
        assertEquals(
                rows.size(),
                API.liveViews(SERVICES).of(rows).toCompletableFuture().join().stream()
                        .filter(database -> database.load().isPresent())
                        .count());
    }
}
