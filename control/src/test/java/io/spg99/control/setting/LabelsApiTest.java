package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The setting {@code labels}, and the lists that it filters. Each test has a tenant of its own. */
class LabelsApiTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static String databasesOf(String tenant) {
        send(201, API, "PUT", "/v2/tenants/" + tenant, "{}");
        return "/v2/tenants/" + tenant + "/dbs";
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(int status, TestApi api, String method, String path, String body) {
        Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), path + " " + body + " " + answer.body());
        return answer;
    }

    private static void assertRefused(int status, TestApi api, String method, String path, String body, String words) {
        String message = send(status, api, method, path, body).text("message");
        assertTrue(message.contains(words), message);
    }

    private static String labels(int status, String method, String path, String body) {
        return send(status, API, method, path, body)
                .json()
                .required("labels")
                .toString()
                .replace('"', '\'');
    }

    private static List<String> names(TestApi api, String path) {
        Answer page = send(200, api, "GET", path, "");
        List<String> names = page.json()
                .path("items")
                .valueStream()
                .map(item -> item.path("name").asText())
                .toList();
        assertEquals(names.size(), page.json().path("total").asInt(), path);
        return names;
    }

    @Test
    void anObjectChangesTheLabelsThatItNamesAndAStringReplacesAll() {
        String shop = databasesOf("merge") + "/shop";
        assertEquals("{'plan':'free'}", labels(201, "PUT", shop, "{'labels':{'plan':'free','gone':null}}"));
        assertEquals("{'plan':'free','ring':'1'}", labels(200, "PUT", shop, "{'labels':{'ring':1}}"));
        assertEquals("{'plan':'pro'}", labels(200, "PATCH", shop, "{'labels':{'plan':'pro','ring':null}}"));
        for (String nothing : List.of("{'labels':null}", "{'labels':{}}", "{'idle_timeout':'1h'}")) {
            assertEquals("{'plan':'pro'}", labels(200, "PATCH", shop, nothing));
        }
        assertEquals("{'a':'1','b':'2'}", labels(200, "PATCH", shop, "{'labels':'b=2, a = 1'}"));
        assertEquals("{}", labels(200, "PATCH", shop, "{'labels':'default'}"));
    }

    @Test
    void aBadLabelIsRefusedWithItsCauseAndChangesNothing() {
        String list = databasesOf("bad");
        String shop = list + "/shop";
        String sixteen =
                IntStream.range(0, 16).mapToObj(n -> "'k" + n + "':'v'").collect(Collectors.joining(","));
        String full = labels(201, "PUT", shop, "{'labels':{" + sixteen + "}}");

        assertRefused(400, API, "PATCH", shop, "{'size':'L2','labels':{'more':'v'}}", "these would be 17");
        assertRefused(400, API, "PUT", list + "/new", "{'labels':{'more':'v'," + sixteen + "}}", "these would be 17");
        assertRefused(400, API, "PATCH", shop, "{'labels':{'k0':''}}", "k0 has no value");
        assertRefused(400, API, "PATCH", shop, "{'labels':{'k0':'a,k1=b'}}", "cannot be the value");
        assertRefused(400, API, "PATCH", shop, "{'labels':{'k0=,k1':null}}", "cannot be the name");
        assertRefused(400, API, "PATCH", shop, "{'labels':'+k0='}", "cannot be the name");
        assertRefused(400, API, "PATCH", shop, "{'labels':''}", "write NAME=VALUE");
        assertRefused(400, API, "PATCH", shop, "{'labels':['k0=v']}", "an object of strings");
        assertRefused(400, API, "PATCH", shop, "{'labels':{'k0':1.10}}", "an object of strings");
        for (String filter : List.of("", "plan", "none", "plan=", "plan=a&label=plan=b")) {
            assertRefused(400, API, "GET", list + "?label=" + filter, "", "\"label\" is invalid");
            assertRefused(400, API, "GET", "/v2/dbs?deleted=true&label=" + filter, "", "\"label\" is invalid");
        }

        assertEquals(full, labels(200, "GET", shop, ""));
        assertEquals("L1", API.get(shop).text("size"));
        assertEquals(List.of("shop"), names(API, list));
        labels(200, "PATCH", shop, "{'labels':{'k0':null,'more':'v'}}");
    }

    @Test
    void listsSelectByAllLabelsWithinTheKeysTenant_andABranchInheritsNone() {
        String list = databasesOf("lists");
        send(201, API, "PUT", list + "/a", "{'labels':{'tier':'pro','ring':'canary'}}");
        send(201, API, "POST", list, "{'name':'b','labels':{'tier':'pro'}}");
        send(201, API, "PUT", list + "/c", "{'labels':{'tier':'pro2','ring':'canary'}}");
        send(201, API, "PUT", databasesOf("others") + "/d", "{'labels':{'tier':'pro'}}");
        assertEquals("{}", labels(201, "PUT", list + "/copy", "{'from':{'database':'a'}}"));

        assertEquals(List.of("a", "b"), names(API, list + "?label=tier=pro"));
        assertEquals(List.of("a"), names(API, list + "?label=tier%3Dpro&label=ring=canary"));
        assertEquals(List.of("a", "b", "d"), names(API, "/v2/dbs?label=tier=pro"));
        assertEquals(List.of("a"), names(API, "/v2/dbs?label=tier=pro,ring=canary&state=stopped"));
        assertEquals(List.of(), names(API, "/v2/dbs?label=tier=PRO"));
        String key = "{'name':'k','scope':'tenant','tenant':'others','permissions':['can_scale']}";
        TestApi other = API.with(send(201, API, "POST", "/v2/keys", key).text("secret"));
        assertEquals(List.of("d"), names(other, "/v2/dbs?label=tier=pro"));

        send(200, API, "PATCH", list + "/b", "{'labels':{'tier':'free'}}");
        assertEquals(List.of("a"), names(API, list + "?label=tier=pro"));
    }

    @Test
    void aChangeWithAFilterAppliesOnlyWhileTheDatabaseMatches() {
        String shop = databasesOf("condition") + "/shop";
        send(201, API, "PUT", shop, "{'labels':{'plan':'free'}}");

        assertEquals("{'plan':'pro'}", labels(200, "PATCH", shop + "?label=plan=free", "{'labels':{'plan':'pro'}}"));
        assertRefused(412, API, "PATCH", shop + "?label=plan=free", "{'history_retention':'0'}", "plan=free");
        assertEquals("1d", API.get(shop).text("history_retention"));
    }

    @Test
    void aKeyThatOnlyCreatesCanRepeatItsSignUp_butChangesNoDatabase() {
        String list = databasesOf("signup");
        send(201, API, "PUT", list + "/template", "{}");
        String key = "{'name':'signup','scope':'tenant','tenant':'signup','permissions':['can_create_db']}";
        TestApi signUp = API.with(send(201, API, "POST", "/v2/keys", key).text("secret"));
        String from = "{'from':{'database':'template'},";
        String body = from + "'size':'L2','allowed_addresses':['10.0.0.0/8'],'labels':{'plan':'free'},'jobs':false,"
                + "'outgoing_connections':false,'idle_timeout':'default','max_storage_bytes':'1GB'}";

        String dsn = send(201, signUp, "PUT", list + "/ada", body).text("dsn");
        assertEquals(dsn, send(200, signUp, "PUT", list + "/ada", body).text("dsn"));
        for (String change : List.of(
                "'labels':{'plan':'pro'}",
                "'size':'L3'",
                "'allowed_addresses':[]",
                "'outgoing_connections':true",
                "'postgres_build':'17-other'")) {
            assertRefused(403, signUp, "PUT", list + "/ada", from + change + "}", "can_scale");
        }
        assertRefused(403, signUp, "PATCH", list + "/ada", "{'labels':{'plan':'pro'}}", "can_scale");
        assertEquals("{'plan':'free'}", labels(200, "GET", list + "/ada", ""));
    }

    /** Its previews would otherwise be billed and migrated like customers. */
    @Test
    void aBranchKeySetsNoLabels() {
        String list = databasesOf("previews");
        send(201, API, "PUT", list + "/main", "{}");
        String key = "{'name':'ci','tenant':'previews','database':'main'}";
        TestApi ci = API.with(send(201, API, "POST", "/v2/keys", key).text("secret"));

        assertRefused(403, ci, "PUT", list + "/pr", "{'from':{'database':'main'},'labels':{'plan':'pro'}}", "labels");
    }
}
