package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.FakeNodes;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The settings role_pool_mode, sql_managed and locale. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SettingFormatsTest {

    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API =
            TestApi.serve(SERVICES, ROOT, ApiSettings.from(ConfigFactory.defaultReference(), "127.0.0.1", 0));

    @BeforeAll
    static void createTenant() {
        send(201, API, "POST", "/v2/tenants", "{'name':'acme'}");
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(int status, TestApi api, String method, String path, String body) {
        Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), body + " " + answer.body());
        return answer;
    }

    private static void assertRefused(int status, TestApi api, String method, String path, String body, String words) {
        String message = send(status, api, method, path, body).text("message");
        assertTrue(message.contains(words), message);
    }

    private static boolean usesFormat18() {
        return SERVICES.catalog()
                .formats()
                .requires(StoredFormat.V18)
                .toCompletableFuture()
                .join();
    }

    /** It runs first, because nothing lowers the catalog's version again. */
    @Test
    @Order(1)
    void givenAMemberOfThePreviousRelease_thenOnlyANewerSettingIsRefusedAndTheVersionStays() {
        FakeNodes nodes = (FakeNodes) SERVICES.nodes();
        String defaults = "{'role_pool_mode':'transaction','sql_managed':false,'outgoing_connections':true}";
        nodes.older = List.of("db2:7355");
        try {
            assertEquals(
                    "transaction", send(201, API, "PUT", DBS + "/plain", "{}").text("role_pool_mode"));
            send(201, API, "PUT", DBS + "/named", defaults);
            send(200, API, "PUT", DBS + "/named", defaults);
            send(200, API, "PATCH", DBS + "/plain", "{'role_pool_mode':'session'}");
            send(201, API, "PUT", DBS + "/sorted", "{'locale':'de'}");

            assertRefused(409, API, "PATCH", DBS + "/plain", "{'outgoing_connections':false}", "db2:7355");
            assertRefused(409, API, "PUT", DBS + "/closed", "{'outgoing_connections':false}", "db2:7355");
        } finally {
            nodes.older = List.of();
        }
        assertFalse(usesFormat18());

        send(201, API, "PUT", DBS + "/closed", "{'outgoing_connections':false}");
        assertTrue(usesFormat18());
    }

    @Test
    void aLocaleIsFixedAtCreationAndABranchHasItsParents() {
        String path = DBS + "/shop";
        assertRefused(400, API, "PUT", path, "{'locale':'xx_YY'}", "the language \"xx\" is unknown");
        assertEquals(
                "en-US", send(201, API, "PUT", path, "{'locale':'en_US.UTF-8'}").text("locale"));
        assertEquals(
                "en-US",
                send(200, API, "PUT", path, "{'locale':'en-us','size':'L2'}").text("locale"));
        assertRefused(400, API, "PATCH", path, "{'locale':'de'}", "create a database with locale de");
        assertRefused(400, API, "PATCH", path, "{'locale':'default'}", "cannot be changed");

        String from = "{'from':{'database':'shop'}";
        assertRefused(400, API, "PUT", DBS + "/copy", from + ",'locale':'C'}", "its parent, which is en-US");
        assertEquals("en-US", send(201, API, "PUT", DBS + "/copy", from + "}").text("locale"));
        send(201, API, "PUT", DBS + "/same", from + ",'locale':'en_US'}");
    }

    @Test
    void onlyAKeyThatMayDeleteLetsSqlDropADatabase() {
        String key = "{'name':'deploy','scope':'tenant','tenant':'acme','permissions':['can_create_db','can_scale']}";
        TestApi deploy = API.with(send(201, API, "POST", "/v2/keys", key).text("secret"));
        String path = DBS + "/scratch";
        assertRefused(403, deploy, "PUT", path, "{'sql_managed':true}", "can_delete");
        send(201, deploy, "PUT", path, "{'sql_managed':false}");
        assertRefused(403, deploy, "PATCH", path, "{'sql_managed':true}", "can_delete");

        send(200, API, "PATCH", path, "{'sql_managed':true}");
        send(200, deploy, "PATCH", path, "{'sql_managed':true}");
        assertEquals(
                "false",
                send(201, deploy, "PUT", DBS + "/child", "{'from':{'database':'scratch'}}")
                        .text("sql_managed"));
        assertEquals(
                "false",
                send(200, deploy, "PATCH", path, "{'sql_managed':false}").text("sql_managed"));
    }
}
