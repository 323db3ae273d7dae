package io.spg99.lifecycle.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.lifecycle.catalog.CatalogConflict;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Reconciler;
import io.spg99.lifecycle.catalog.Secrets;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class RenamesTest {

    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ApiServices SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeDatabases ACTORS = (FakeDatabases) SERVICES.databases();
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

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static DatabaseRow create(String name, String body) {
        assertEquals(201, API.send("PUT", DBS + "/" + name, body).status());
        String tenant =
                get(SERVICES.catalog().tenants().find("acme")).orElseThrow().id();
        return get(SERVICES.catalog().databases().find(tenant, name)).orElseThrow();
    }

    private static void assertRefused(Class<?> kind, String words, DatabaseRow database, String name) {
        CompletionStage<?> renamed = Renames.rename(SERVICES, database, name);
        Throwable cause = HttpApi.cause(assertThrows(CompletionException.class, () -> get(renamed)));
        assertInstanceOf(kind, cause);
        assertTrue(String.valueOf(cause.getMessage()).contains(words), cause::toString);
    }

    @Test
    void aRenamedDatabaseHasItsNewNameEverywhereAndTheOldOneIsFree() {
        DatabaseRow shop = create("shop", "{}");
        create("preview", "{\"from\":{\"database\":\"shop\"}}");
        ACTORS.postponedRenames.set(2);

        get(Renames.rename(SERVICES, shop, "store"));

        assertEquals(shop.spec().databaseId(), API.get(DBS + "/store").text("id"));
        assertEquals("store", API.get(DBS + "/store").text("name"));
        assertEquals(404, API.get(DBS + "/shop").status());
        assertTrue(get(SERVICES.catalog().requiresFormat7()));
        assertEquals("store", API.get(DBS + "/preview").text("parent"));
        for (String list : List.of(DBS + "?parent=store", "/v2/dbs?search=preview")) {
            assertEquals("store", API.get(list).json().at("/items/0/parent").asText(), list);
        }
        create("shop", "{}");
    }

    @Test
    void aRefusedRenameLeavesTheName() {
        DatabaseRow blog = create("blog", "{}");
        create("wiki", "{}");

        assertRefused(CatalogConflict.class, "already exists", blog, "wiki");
        assertRefused(CatalogConflict.class, "already exists", blog, "blog");
        assertRefused(ApiError.class, "invalid", blog, "my blog");
        assertRefused(ApiError.class, "reserved", blog, "spg99-agent");
        FakeNodes nodes = (FakeNodes) SERVICES.nodes();
        nodes.withoutFormat7 = List.of("db2:7355");
        try {
            assertRefused(CatalogConflict.class, "db2:7355", blog, "news");
        } finally {
            nodes.withoutFormat7 = List.of();
        }

        assertEquals("blog", API.get(DBS + "/blog").text("name"));
    }

    @Test
    void givenARenameThatOnlyTheCatalogHas_thenNoOtherBeginsAndTheReconcilerCompletesIt() {
        DatabaseRow draft = create("draft", "{}");
        String id = draft.spec().databaseId();
        get(SERVICES.catalog().databases().rename(id, "draft", "final"));

        assertRefused(CatalogConflict.class, "another request", draft, "other");
        get(new Reconciler(SERVICES.catalog(), ACTORS).run());

        assertEquals("final", ACTORS.spec(id).name());
    }
}
