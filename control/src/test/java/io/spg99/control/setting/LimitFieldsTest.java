package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.setting.LimitKind;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The fields max_storage_bytes and max_wal_rate, on a platform whose default is 10 GB and no rate. */
class LimitFieldsTest {

    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(
            SERVICES,
            ROOT,
            ApiSettings.from(
                    ConfigFactory.parseString("spg99.lifecycle.default-max-storage-bytes = 10GB")
                            .withFallback(ConfigFactory.defaultReference()),
                    "127.0.0.1",
                    0));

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

    private static void assertLimits(String expected, Answer answer) {
        assertEquals(
                expected,
                answer.json().get("max_storage_bytes") + " " + answer.json().get("max_wal_rate"));
    }

    @Test
    void limitsAreReadAsPeopleTypeThemAndSurviveOtherChanges() {
        String path = DBS + "/typed";
        assertLimits("10000000000 null", send(201, API, "PUT", path, "{}"));
        assertLimits(
                "536870912 20000000",
                send(200, API, "PATCH", path, "{'max_storage_bytes':'512 MiB','max_wal_rate':'20MB/s'}"));
        assertLimits(
                "1500000000 65536", send(200, API, "PUT", path, "{'max_storage_bytes':' 1.5gb','max_wal_rate':65536}"));
        assertLimits("1500000000 65536", send(200, API, "PATCH", path, "{'size':'L2','idle_timeout':'1m'}"));
        for (String wrong : List.of("0", "10", "-5", "true", "[]", "{}", "'1GB/s'", "'10 apples'", "'99999999999TB'")) {
            Answer refused = send(400, API, "PATCH", path, "{'max_storage_bytes':" + wrong + "}");
            assertTrue(refused.text("message").contains("such as 10GB"), refused.body());
        }
        assertLimits("null null", send(200, API, "PATCH", path, "{'max_storage_bytes':'None','max_wal_rate':null}"));
    }

    @Test
    void aLimitIsWrittenExactlyInItsShortestUnit() {
        for (String text : List.of("10GB/s", "512MiB/s", "64KiB/s", "1500kB/s", "10001B/s", "none")) {
            assertEquals(
                    text,
                    LimitKind.WAL_RATE.format(
                            LimitKind.WAL_RATE.parse(text, Limits.NONE).orElseThrow()));
        }
    }

    @Test
    void aKeyOfOneTenantCanOnlyLowerTheDefaultTheParentsLimitOrTheDatabasesOwn() {
        TestApi tenant = API.with(send(
                        201,
                        API,
                        "POST",
                        "/v2/keys",
                        "{'name':'own','scope':'tenant','tenant':'acme','permissions':['can_create_db','can_scale']}")
                .text("secret"));
        send(403, tenant, "PUT", DBS + "/app", "{'max_storage_bytes':'11GB'}");
        send(201, tenant, "PUT", DBS + "/app", "{'max_storage_bytes':'5GB','max_wal_rate':'1MB/s'}");
        for (String raise : List.of("'max_storage_bytes':'6GB'", "'max_storage_bytes':null", "'max_wal_rate':'none'")) {
            send(403, tenant, "PATCH", DBS + "/app", "{" + raise + "}");
            send(403, tenant, "PUT", DBS + "/branch", "{'from':{'database':'app'}," + raise + "}");
        }

        assertLimits("5000000000 1000000", send(201, tenant, "PUT", DBS + "/branch", "{'from':{'database':'app'}}"));
        assertLimits(
                "5000000000 10000",
                send(200, tenant, "PATCH", DBS + "/app", "{'max_storage_bytes':'5GB','max_wal_rate':'10kB'}"));
    }
}
