package io.spg99.control.erasure;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.database.DatabaseFamily;
import io.spg99.catalog.database.Reconciler;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.database.DatabaseReply;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which databases an erasure finds, and when it refuses. {@code ErasureIT} checks what is left of their data. */
class ErasuresTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final Catalog CATALOG = SERVICES.catalog();
    private static final FakeDatabaseActors ACTORS = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    private final String tenant = "t" + UUID.randomUUID().toString().substring(0, 8);
    private final String dbs = "/v2/tenants/" + tenant + "/dbs";

    private String customer = "";

    @BeforeAll
    static void keepDeleted() {
        ACTORS.keeps = true;
    }

    @BeforeEach
    void createACustomer() {
        assertEquals(201, API.send("PUT", "/v2/tenants/" + tenant, "").status());
        send(201, "PUT", "/template", "{}");
        customer = branch("leaver", "template");
    }

    @AfterAll
    static void stop() {
        API.close();
        CATALOG.close();
    }

    /** The body has apostrophes for quotation marks. */
    private Answer send(int status, String method, String path, String body) {
        Answer answer = API.send(method, dbs + path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), path + " " + answer.body());
        return answer;
    }

    private void assertRefused(int status, String path, String body, String words) {
        String message = send(status, "POST", path, body).text("message");
        assertTrue(message.contains(words), message);
    }

    private String branch(String name, String parent) {
        return send(201, "POST", "", "{'name':'%s','from':{'database':'%s'}}".formatted(name, parent))
                .text("id");
    }

    /** The actors of this test do not finish a purge. */
    private void purge(String id) {
        send(202, "DELETE", "/" + id + "?purge=true", "");
        get(CATALOG.databases().remove(id));
    }

    private JsonNode receipt(String name) {
        return send(200, "GET", "/" + name + "/erasure", "").json();
    }

    private static List<String> shown(JsonNode list, String field) {
        return list.valueStream()
                .map(item -> item.path("name").asText() + " " + item.path(field).asText())
                .sorted()
                .toList();
    }

    private static String state(String id) {
        return ((DatabaseReply.Described) get(ACTORS.describe(id))).view().state();
    }

    @Test
    void itFollowsDeletedPurgedAndRenamedLinks_andLeavesAllOtherDatabases() {
        String neighbour = branch("neighbour", "template");
        String support = branch("support", "leaver");
        String link = branch("link", "support");
        String grandchild = branch("grandchild", "link");
        String renamed = branch("old_name", "leaver");
        purge(link);
        purge(branch("childless", "leaver"));
        send(202, "DELETE", "/support", "");
        send(202, "DELETE", "/old_name", "");
        send(200, "POST", "/old_name/undelete", "{'name':'new_name'}");
        send(202, "POST", "/neighbour/restore", "{'from':{'database':'grandchild'}}");

        JsonNode plan = receipt("leaver");

        assertEquals("planned 4", plan.path("state").asText() + " " + plan.path("count"));
        assertEquals(
                List.of("grandchild live", "leaver live", "link purged", "new_name live", "support deleted"),
                shown(plan.path("databases"), "state"));
        assertEquals(List.of("neighbour reset", "template parent"), shown(plan.path("shared"), "reason"));

        assertEquals(
                "erasing", send(202, "POST", "/leaver/erasure", "{'count':4}").text("state"));
        assertEquals("stopped", state(neighbour));
        for (String id : List.of(customer, support, grandchild, renamed)) {
            assertEquals("deleting", state(id));
            assertEquals(
                    "erasing",
                    send(202, "POST", "/leaver/erasure", "{'count':4}").text("state"));
            get(CATALOG.databases().remove(id));
        }
        JsonNode receipt = receipt("leaver");
        assertEquals("erased 4", receipt.path("state").asText() + " " + receipt.path("count"));
        assertEquals(plan.path("shared"), receipt.path("shared"));
        assertEquals(receipt, receipt(customer));
        assertEquals(2, receipt("template").path("count").asInt());
    }

    @Test
    void theReceiptNamesTheCopiesOfADatabaseThatWasReset_alsoAfterItsPurge() {
        String staging = branch("staging", "template");
        branch("earlier", "staging");
        branch("demo", "template");
        send(202, "POST", "/staging/restore", "{'from':{'database':'leaver'}}");
        branch("later", "staging");
        send(202, "POST", "/demo/restore", "{'from':{'database':'later'}}");
        purge(staging);

        assertEquals(
                List.of("demo reset", "later reset", "template parent"),
                shown(receipt("leaver").path("shared"), "reason"));
    }

    @Test
    void aMissingDatabaseDiffersFromAMissingRoute() {
        for (String path : List.of(dbs + "/nobody", "/v2/tenants/nobody/dbs/leaver")) {
            assertTrue(API.get(path + "/erasure").json().path("details").has("missing"), path);
        }
    }

    @Test
    void aWrongNumberAProtectedBranchAndALesserKeyChangeNothing() {
        String support = branch("support", "leaver");
        String erasure = "/leaver/erasure";

        assertRefused(400, erasure, "{}", "\"count\" is missing");
        assertRefused(400, erasure, "{'count':-2}", "the number of databases");
        assertRefused(409, erasure, "{'count':1}", "has 2 databases, and not 1");
        send(200, "PATCH", "/support", "{'protected':true}");
        assertRefused(409, erasure, "{'count':2,'force':true}", "\"support\" is protected");
        assertRefused(404, "/nobody/erasure", "{'count':1}", "no such database");
        String key = "{'name':'lesser','scope':'account','permissions':['can_delete']}".replace('\'', '"');
        TestApi lesser = API.with(API.post("/v2/keys", key).text("secret"));
        assertEquals(403, lesser.get(dbs + erasure).status());
        assertEquals(403, lesser.post(dbs + erasure, "{\"count\":2}").status());
        String own = "{'name':'own','tenant':'%s','permissions':['can_delete']}"
                .formatted(tenant)
                .replace('\'', '"');
        TestApi.Answer refusal =
                API.with(API.post("/v2/keys", own).text("secret")).get(dbs + erasure);
        assertEquals(403, refusal.status());
        assertTrue(refusal.body().contains("scope global"), refusal.body());

        assertEquals("planned", receipt("leaver").path("state").asText());
        assertEquals(List.of("stopped", "stopped"), List.of(state(customer), state(support)));
    }

    @Test
    void onceItIsRecorded_nothingGetsTheData_andTheReconcilerCompletesIt() {
        String support = branch("support", "leaver");
        send(202, "DELETE", "/" + branch("deleted", "leaver"), "");
        DatabaseFamily family =
                get(CATALOG.databases().erasures().find(tenant, "leaver")).orElseThrow();

        // The node dies before it tells an actor.
        get(CATALOG.databases().erasures().begin(family.root(), _ -> {}));

        assertRefused(409, "", "{'name':'late','from':{'database':'support'}}", "is being erased");
        assertRefused(409, "/template/restore", "{'from':{'database':'leaver'}}", "is being erased");
        assertRefused(409, "/deleted/undelete", "", "is being erased");
        get(new Reconciler(CATALOG.databases(), CATALOG.subscribers(), CATALOG.sqlLogins(), CATALOG.apiKeys(), ACTORS)
                .run());
        assertEquals(List.of("deleting", "deleting"), List.of(state(customer), state(support)));
    }

    @Test
    void aRepetitionByNameLeavesAnEarlierDatabaseOfThatName() {
        send(202, "DELETE", "/leaver", "");
        String later = branch("leaver", "template");

        send(202, "POST", "/leaver/erasure", "{'count':1}");
        get(CATALOG.databases().remove(later));
        JsonNode again = send(202, "POST", "/leaver/erasure", "{'count':1}").json();

        assertEquals(
                later + " erased",
                again.path("id").asText() + " " + again.path("state").asText());
        assertEquals(List.of("leaver same_name", "template parent"), shown(again.path("shared"), "reason"));
        assertEquals(List.of("leaver deleted"), shown(receipt(customer).path("databases"), "state"));
    }

    @Test
    void theBranchesOfAPurgedDatabaseCanStillBeListedAndErased() {
        send(202, "DELETE", "/" + branch("support", "leaver"), "");
        send(202, "DELETE", "/" + branch("neighbour", "template"), "");

        for (boolean purged : List.of(false, true)) {
            if (purged) {
                purge(customer);
            }
            for (String parent : List.of("leaver", tenant + "/leaver", customer)) {
                JsonNode list =
                        send(200, "GET", "?deleted=true&parent=" + parent, "").json();
                assertEquals(List.of("support deleted"), shown(list.path("items"), "state"));
            }
        }
        assertEquals(
                List.of("leaver purged", "support purging"),
                shown(send(202, "POST", "/leaver/erasure", "{'count':1}").json().path("databases"), "state"));
    }

    @Test
    void noDatabaseGetsTheNameOfATemporaryCopyLater() {
        send(202, "DELETE", "/leaver", "");

        assertRefused(400, "/leaver/undelete", "{'name':'template_export_0123abcd'}", "reserved for temporary");
        send(200, "POST", "/leaver/undelete", "{'name':'orders_export_20270109'}");
    }
}
