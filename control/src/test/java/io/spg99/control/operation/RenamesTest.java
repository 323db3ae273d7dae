package io.spg99.control.operation;

import static io.spg99.testrules.Texts.assertContains;
import static io.spg99.testrules.Waits.await;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.Reconciler;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.Refused;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.CountingAudit;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class RenamesTest {

    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeDatabaseActors ACTORS = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API =
            TestApi.serve(SERVICES, ROOT, ApiSettings.from(ConfigFactory.defaultReference(), "127.0.0.1", 0));

    @BeforeAll
    static void createTenant() {
        assertEquals(201, API.send("POST", "/v2/tenants", "{\"name\":\"acme\"}").status());
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static DatabaseRow create(String name, String body) {
        assertEquals(201, API.send("PUT", DBS + "/" + name, body).status());
        String tenant =
                get(SERVICES.catalog().tenants().find("acme")).orElseThrow().id();
        return get(SERVICES.catalog().databases().find(tenant, name)).orElseThrow();
    }

    private static CompletionStage<?> rename(DatabaseRow database, String name) {
        Caller caller = new Caller.Key(
                get(SERVICES.catalog().apiKeys().find(ROOT)).orElseThrow(), Optional.empty(), new CountingAudit());
        return API.operations(SERVICES)
                .rename(
                        caller,
                        new DatabaseOperations.Rename(
                                new DatabaseTarget("acme", database.spec().databaseId()), name, false));
    }

    private static void assertRefused(Refused.Kind kind, String words, DatabaseRow database, String name) {
        CompletionStage<?> renamed = rename(database, name);
        Refused cause = Refused.from(assertThrows(CompletionException.class, () -> get(renamed)));
        assertEquals(kind, cause.kind());
        assertTrue(String.valueOf(cause.getMessage()).contains(words), cause::toString);
    }

    @Test
    void aRenamedDatabaseHasItsNewNameEverywhereAndTheOldOneIsFree() {
        DatabaseRow shop = create("shop", "{}");
        create("preview", "{\"from\":{\"database\":\"shop\"}}");
        ACTORS.postponedRenames.set(2);

        get(rename(shop, "store"));

        assertEquals(shop.spec().databaseId(), API.get(DBS + "/store").text("id"));
        assertEquals("store", API.get(DBS + "/store").text("name"));
        assertEquals(404, API.get(DBS + "/shop").status());
        assertEquals("store", API.get(DBS + "/preview").text("parent"));
        for (String list : List.of(DBS + "?parent=store", "/v2/dbs?search=preview")) {
            assertEquals("store", API.get(list).json().at("/items/0/parent").asText(), list);
        }
        create("shop", "{}");
    }

    private static TestApi.Answer post(String database, String name) {
        return API.post(DBS + "/" + database + "/rename", "{\"name\":\"" + name + "\"}");
    }

    @Test
    void givenARequestByTheId_whenItIsRepeated_thenItSucceeds_andTheLogsHaveBothNamesAndTheId() {
        String id = create("first", "{}").id();
        TestApi branchKey = API.with(API.post(
                        "/v2/keys",
                        "{\"name\":\"ci\",\"scope\":\"branches\",\"tenant\":\"acme\",\"database\":\"first\"}")
                .text("secret"));
        assertEquals(
                403,
                branchKey.post(DBS + "/first/rename", "{\"name\":\"mine\"}").status());

        assertEquals("second", post(id, "second").text("name"));
        assertEquals("second", post(id, "second").text("name"));

        assertEquals(404, post("first", "second").status());
        assertEquals("second", branchKey.get("/v2/keys/current").text("database"));
        assertContains(
                API.get("/v2/audit?action=renameDatabase&database=first").body(),
                "\"from\":\"first\"",
                "\"to\":\"second\"",
                id);
        await(
                "the event has both names and the ID",
                () -> API.get("/v2/activity?kind=operation&limit=500").json().findParents("operation").stream()
                        .anyMatch(event -> event.path("database_id").asText().equals(id)
                                && event.at("/changes/0/from").asText().equals("first")
                                && event.at("/changes/0/to").asText().equals("second")));
    }

    @Test
    void givenARenameThatOnlyTheCatalogHas_whenItIsRepeated_thenItIsCompleted() {
        String id = create("half", "{}").id();
        get(SERVICES.catalog().databases().rename(id, "half", "whole"));

        assertEquals("whole", post(id, "whole").text("name"));
        assertEquals("whole", ACTORS.spec(id).name());
    }

    @Test
    void aRefusedRenameLeavesTheName() {
        DatabaseRow blog = create("blog", "{}");
        create("wiki", "{}");

        assertRefused(Refused.Kind.NAME_TAKEN, "already exists", blog, "wiki");
        assertRefused(Refused.Kind.CONFLICT, "tools expect", create("postgres", "{}"), "other");
        assertRefused(Refused.Kind.PROTECTED, "protected", create("vault", "{\"protected\":true}"), "other");
        assertEquals(
                201,
                API.post(DBS, "{\"name\":\"moving\",\"import\":{\"source\":\"old\"}}")
                        .status());
        assertContains(post("moving", "other").body(), "import into the database is unfinished");
        assertRefused(Refused.Kind.INVALID_NAME, "invalid", blog, "my blog");
        assertRefused(Refused.Kind.RESERVED_NAME, "reserved", blog, "spg99-agent");

        assertEquals("blog", API.get(DBS + "/blog").text("name"));
    }

    @Test
    void givenARenameThatOnlyTheCatalogHas_thenNoOtherBeginsAndTheReconcilerCompletesIt() {
        DatabaseRow draft = create("draft", "{}");
        String id = draft.spec().databaseId();
        get(SERVICES.catalog().databases().rename(id, "draft", "final"));

        assertRefused(Refused.Kind.CONFLICT, "another request", draft, "other");
        get(new Reconciler(
                        SERVICES.catalog().databases(),
                        SERVICES.catalog().subscribers(),
                        SERVICES.catalog().sqlLogins(),
                        SERVICES.catalog().apiKeys(),
                        ACTORS)
                .run());

        assertEquals("final", ACTORS.spec(id).name());
    }
}
