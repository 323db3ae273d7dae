package io.spg99.control.database;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.Reconciler;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.control.idempotency.Idempotency;
import io.spg99.control.operation.KeptLimit;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.OperationReport;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** What the API and the catalog make of deleted databases whose data is kept. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DeletedDatabasesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final Catalog CATALOG = SERVICES.catalog();
    private static final FakeDatabaseActors ACTORS = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @BeforeAll
    static void keepDeleted() {
        ACTORS.keeps = true;
    }

    @AfterAll
    static void stop() {
        API.close();
        CATALOG.close();
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(int status, TestApi api, String method, String path, String body) {
        Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), path + " " + answer.body());
        return answer;
    }

    private static Answer send(int status, String method, String path) {
        return send(status, API, method, path, "");
    }

    private static void assertRefused(int status, TestApi api, String method, String path, String body, String words) {
        String message = send(status, api, method, path, body).text("message");
        assertTrue(message.contains(words), message);
    }

    /** Returns the path of the tenant. */
    private static String tenant(String name) {
        send(201, "PUT", "/v2/tenants/" + name);
        return "/v2/tenants/" + name;
    }

    private static String create(String path) {
        return send(201, API, "PUT", path, "{}").text("id");
    }

    private static TestApi key(String fields) {
        return API.with(send(201, API, "POST", "/v2/keys", "{'name':'limited'," + fields + "}")
                .text("secret"));
    }

    private static List<String> ids(TestApi api, String list) {
        return send(200, api, "GET", list, "")
                .json()
                .path("items")
                .valueStream()
                .map(item -> item.path("id").asText())
                .toList();
    }

    /** The actors of this test neither finish a purge nor report the deletions that a tenant's cascade begins. */
    private static void finishCascade(String id) {
        get(CATALOG.databases().project((DatabaseReply.Accepted) get(ACTORS.delete(id, true))));
    }

    /** It runs first, because the plan counts all tenants. */
    @Test
    @Order(1)
    void aPurgeIsFinal_andThePlanCountsNoDeletedDatabase() {
        String dbs = tenant("first") + "/dbs/";

        List<String> kept = List.of(create(dbs + "one"), create(dbs + "two"));
        kept.forEach(id -> send(202, "DELETE", dbs + id));
        for (String id : kept) {
            send(202, "DELETE", dbs + id + "?purge=true");
            send(404, "POST", dbs + id + "/undelete");
            get(CATALOG.databases().remove(id));
        }

        get(CATALOG.usage().choose(AccountPlan.TRIAL));
        try {
            send(202, "DELETE", dbs + create(dbs + "old"));
            create(dbs + "one");
            create(dbs + "two");
            assertRefused(409, API, "POST", dbs + "old/undelete", "", "allows 2 databases");
        } finally {
            get(CATALOG.usage().choose(AccountPlan.STANDARD_PAYG));
        }
        send(200, "POST", dbs + "old/undelete");
    }

    @Test
    void aDeletedDatabaseIsGoneForEveryReaderAndComesBackUnderAFreeName() {
        String tenant = tenant("acme");
        String shop = tenant + "/dbs/shop";
        String user = send(200, "GET", tenant).text("pg_user");
        String id = create(shop);
        send(201, API, "PUT", tenant + "/dbs/preview", "{'from':{'database':'shop'}}");
        TestApi branchKey = key("'tenant':'acme','database':'shop'");

        assertEquals("deleting", send(202, "DELETE", shop).text("state"));

        send(404, "GET", shop);
        send(404, "GET", tenant + "/dbs/" + id);
        send(401, branchKey, "GET", tenant + "/dbs", "");
        assertFalse(ids(API, tenant + "/dbs").contains(id));
        assertFalse(ids(API, "/v2/dbs?limit=500").contains(id));
        assertEquals(
                Map.of(),
                get(CATALOG.directory().find(user, "shop")).orElseThrow().databases());
        assertEquals(
                Set.of("preview"),
                get(CATALOG.directory().find(user)).orElseThrow().databases().keySet());
        assertEquals(Optional.empty(), get(CATALOG.siblings().withId(id)));
        assertRefused(409, API, "POST", tenant + "/dbs/preview/restore", "{'from':{}}", "was deleted");
        assertEquals(List.of(id), ids(API, tenant + "/dbs?deleted=true"));
        assertEquals(
                "deleted",
                send(200, "GET", "/v2/dbs?deleted=true&search=acme/")
                        .json()
                        .at("/items/0/state")
                        .asText());
        send(400, "GET", tenant + "/dbs?deleted=true&state=ready");

        String second = create(shop);
        assertRefused(409, API, "POST", shop + "/undelete", "", "a free name in field \"name\"");
        assertRefused(400, API, "POST", shop + "/undelete", "{'name':'spg99'}", "reserved");
        assertRefused(400, API, "POST", shop + "/undelete", "{'name':'old','tenant':'other'}", "keeps its name");
        assertEquals(
                id, send(200, API, "POST", shop + "/undelete", "{'name':'old'}").text("id"));
        assertEquals("old", send(200, "GET", tenant + "/dbs/preview").text("parent"));
        assertEquals(second, send(200, "GET", shop).text("id"));
        assertRefused(409, API, "POST", shop + "/undelete", "", "is not deleted");
    }

    @Test
    void anUndeleteBringsNoLoginBack() {
        String shop = tenant("lent") + "/dbs/shop";
        create(shop);
        String user = send(201, "POST", shop + "/logins").text("user");

        send(202, "DELETE", shop);
        send(200, "POST", shop + "/undelete");

        assertEquals(Optional.empty(), get(CATALOG.directory().find(user, "shop")));
    }

    @Test
    void aDeletedTenantComesBackWithItsPasswordAndTheHeirOfItsNameSeesNothingOfIt() {
        String tenant = tenant("gone");
        String login = send(200, "GET", tenant + "/credentials").body();
        String shop = create(tenant + "/dbs/shop");
        String blog = create(tenant + "/dbs/blog");
        TestApi oldKey = key("'scope':'tenant','tenant':'gone'");
        send(202, "DELETE", tenant + "/dbs/blog");
        send(202, "DELETE", tenant + "?cascade=true");
        finishCascade(shop);
        send(404, "GET", tenant);
        assertEquals(List.of(shop, blog), ids(API, tenant + "/dbs?deleted=true"));

        tenant("gone");
        TestApi heir = key("'scope':'tenant','tenant':'gone','permissions':['can_create_db','can_delete']");
        assertEquals(List.of(), ids(heir, "/v2/dbs?deleted=true"));
        send(404, heir, "POST", tenant + "/dbs/shop/undelete", "");
        assertRefused(403, heir, "DELETE", tenant + "/dbs/shop?purge=true", "", "global");
        assertRefused(
                403,
                key("'permissions':['can_create_db']"),
                "POST",
                tenant + "/dbs/shop/undelete",
                "",
                "can_create_tenant");
        assertRefused(409, API, "POST", tenant + "/dbs/shop/undelete", "", "a free name in field \"tenant\"");

        assertEquals(
                "back",
                send(200, API, "POST", tenant + "/dbs/shop/undelete", "{'tenant':'back'}")
                        .text("tenant"));
        assertEquals(login, send(200, "GET", "/v2/tenants/back/credentials").body());
        assertEquals(
                blog, send(200, "POST", "/v2/tenants/back/dbs/blog/undelete").text("id"));
        send(401, oldKey, "GET", "/v2/tenants", "");
    }

    @Test
    void givenAnUndeleteThatOnlyTheCatalogHas_thenALateViewDoesNotHideItAgainAndTheReconcilerCompletesIt() {
        String path = tenant("late") + "/dbs/shop";
        String id = create(path);
        send(202, "DELETE", path);
        DatabaseRow hidden = get(CATALOG.deleted()
                        .list(
                                new DeletedRows.Filter(
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.of(id),
                                        Optional.empty(),
                                        Optional.empty()),
                                1,
                                0))
                .items()
                .getFirst();

        get(CATALOG.deleted().undelete(hidden, hidden.spec().withName("store")));
        get(CATALOG.databases().project(hidden.shown(), 1, OperationReport.NONE));
        get(new Reconciler(CATALOG.databases(), CATALOG.subscribers(), CATALOG.sqlLogins(), CATALOG.apiKeys(), ACTORS)
                .run());

        assertEquals("stopped", send(200, "GET", "/v2/tenants/late/dbs/store").text("state"));
    }

    @Test
    void aRepeatedPurgeAsksForTheIdOfAnEarlierDatabaseAndReachesOneThatWasDeletedSince() {
        String dbs = tenant("twice") + "/dbs";
        String shop = dbs + "/shop";
        String oldest = create(shop);
        send(202, "DELETE", shop);
        String kept = create(shop);
        send(202, "DELETE", shop);
        send(202, "DELETE", dbs + "/" + oldest + "?purge=true");
        get(CATALOG.databases().remove(oldest));
        assertEquals(
                "false",
                send(200, "GET", dbs + "?deleted=true")
                        .json()
                        .at("/items/0/purge_needs_id")
                        .asText());

        for (boolean deletedFirst : List.of(true, false)) {
            String later = create(shop);
            if (deletedFirst) {
                send(202, "DELETE", shop);
            }
            assertEquals(later, send(202, "DELETE", shop + "?purge=true").text("id"));
            get(CATALOG.databases().remove(later));
            assertRefused(409, API, "DELETE", shop + "?purge=true", "", kept);
        }
        assertEquals(
                "true",
                send(200, "GET", dbs + "?deleted=true")
                        .json()
                        .at("/items/0/purge_needs_id")
                        .asText());

        assertEquals(kept, send(200, "POST", shop + "/undelete").text("id"));
        send(202, "DELETE", shop);
        assertEquals(kept, send(202, "DELETE", shop + "?purge=true").text("id"));
    }

    @Test
    void aRepeatedPurgeOfATenantAsksForTheIdOfAnEarlierOne() {
        String tenant = tenant("again");
        String earlier = send(200, "GET", tenant).text("id");
        String shop = create(tenant + "/dbs/shop");
        JsonNode deleted = send(202, "DELETE", tenant + "?cascade=true").json();
        assertEquals("shop", deleted.at("/databases/0/name").asText());
        assertTrue(deleted.at("/databases/0/purge_at").isTextual(), deleted::toString);
        finishCascade(shop);

        tenant("again");
        send(202, "DELETE", tenant + "?purge=true");
        assertRefused(409, API, "DELETE", tenant + "?purge=true", "", earlier);
        assertEquals(List.of(shop), ids(API, tenant + "/dbs?deleted=true"));
        assertEquals(
                shop,
                send(202, "DELETE", "/v2/tenants/" + earlier + "?purge=true")
                        .json()
                        .at("/databases/0/id")
                        .asText());
    }

    @Test
    void aDeletionThatComesAgainWithItsIdempotencyKeyLeavesANewDatabaseOfThatName() {
        String shop = tenant("retry") + "/dbs/shop";
        for (String query : List.of("?if_exists=true", "?purge=true")) {
            Answer first = API.send("DELETE", shop + query, "", Idempotency.HEADER, query);
            if (first.status() == 202) {
                get(CATALOG.databases().remove(first.text("id")));
            }
            create(shop);
            Answer second = API.send("DELETE", shop + query, "", Idempotency.HEADER, query);
            assertEquals(List.of(first.status(), first.body()), List.of(second.status(), second.body()));
            assertEquals("stopped", send(200, "GET", shop).text("state"));
        }
        assertEquals(
                409,
                API.send("DELETE", shop, "", Idempotency.HEADER, "?purge=true").status());
    }

    @Test
    void pastTheLimitForKeptDataATenantGetsNoNewDatabaseAndNothingIsPurged() {
        String dbs = tenant("full") + "/dbs";
        String id = create(dbs + "/big");
        ObjectNode view =
                (ObjectNode) ApiJson.MAPPER.valueToTree(((DatabaseReply.Accepted) get(ACTORS.delete(id, true))).view());
        get(CATALOG.databases()
                .project(
                        ApiJson.MAPPER.convertValue(view.put("storage_bytes", 2_000_000), DatabaseView.class),
                        1,
                        OperationReport.NONE));

        try (TestApi limited = TestApi.serve(SERVICES, ROOT, TestApi.SETTINGS, KeptLimit.SETTING + " = 1MB")) {
            assertRefused(409, limited, "PUT", dbs + "/next", "{}", "take 2 MB, and the limit is 1MB");
            assertTrue(
                    limited.get(dbs + "?deleted=true").text("creation_refused").contains("take 2 MB"));
            send(201, limited, "PUT", tenant("roomy") + "/dbs/next", "{}");
            assertEquals(List.of(id), ids(API, dbs + "?deleted=true"));
            send(202, "DELETE", dbs + "/big?purge=true");
            send(201, limited, "PUT", dbs + "/next", "{}");
        }
    }

    @Test
    void theEndOfAProtectionRemovesAnExpiryThatHasPassedAndAnAmbiguousOneIsRefused() {
        String shop = tenant("overdue") + "/dbs/shop";
        String id = send(201, API, "PUT", shop, "{'protected':true,'expires_at':'in 1 month'}")
                .text("id");
        assertRefused(400, API, "PATCH", shop, "{'expires_at':'1M'}", "'1 month' or '1 minute'");
        assertRefused(400, API, "PATCH", shop, "{'history_retention':'1M'}", "'1 month' or '1 minute'");
        get(ACTORS.change(
                id,
                ACTORS.spec(id).tunables().with(new Retention(Duration.ZERO, Optional.of(Instant.EPOCH))),
                Optional.empty()));

        assertTrue(send(200, API, "PATCH", shop, "{'protected':false}")
                .json()
                .path("expires_at")
                .isNull());
    }

    @Test
    void protectionStopsACascadeBeforeItBeginsAndOnlyAKeyThatMayDeleteClearsIt() {
        String tenant = tenant("bank");
        create(tenant + "/dbs/archive");
        TestApi deploy = key("'scope':'tenant','tenant':'bank','permissions':['can_create_db','can_scale']");
        send(201, deploy, "PUT", tenant + "/dbs/ledger", "{'protected':true}");

        assertRefused(409, API, "DELETE", tenant + "?cascade=true&purge=true", "", "\"ledger\" is protected");
        assertEquals("active", send(200, "GET", tenant).text("state"));
        assertEquals("stopped", send(200, "GET", tenant + "/dbs/archive").text("state"));
        assertEquals(
                "false",
                send(201, API, "PUT", tenant + "/dbs/copy", "{'from':{'database':'ledger'}}")
                        .text("protected"));
        assertRefused(403, deploy, "PATCH", tenant + "/dbs/ledger", "{'protected':false}", "can_delete");
        send(200, API, "PATCH", tenant + "/dbs/ledger", "{'protected':false}");
        send(202, "DELETE", tenant + "?cascade=true");
    }
}
