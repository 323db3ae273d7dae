package io.spg99.control.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The requests about restore points that the API refuses by itself. */
@Slow.Control
class RestorePointRoutesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final String APP = "/v2/tenants/acme/dbs/app";
    private static final String POINTS = APP + "/restore-points";

    @BeforeAll
    static void createDatabase() {
        API.send("POST", "/v2/tenants", json("{'name':'acme'}"));
        API.send("POST", "/v2/tenants/acme/dbs", json("{'name':'app'}"));
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static void assertRefused(int status, String words, Answer answer) {
        assertEquals(status, answer.status(), answer.body());
        assertTrue(answer.text("message").contains(words), answer.body());
    }

    @Test
    void givenNoPoints_thenTheListIsEmptyAndANameIsNotFound() {
        assertEquals("0", API.get(POINTS).text("total"));
        assertRefused(404, "no restore point", API.get(POINTS + "/v1"));
    }

    @Test
    void aNameOfNoPointIsRefused() {
        assertRefused(400, "has no restore point", API.send("POST", APP + "/restore", json("{'at':'v1'}")));
    }

    @Test
    void wrongFieldsAreNamed() {
        assertRefused(400, "is missing", API.send("POST", POINTS, "{}"));
        assertRefused(400, "not read like a time", API.send("POST", POINTS, json("{'name':'now'}")));
        assertRefused(400, "outside the history", API.send("POST", POINTS, json("{'name':'v1','at':'2020-01-01Z'}")));
        assertRefused(400, "in the future", API.send("POST", POINTS, json("{'name':'v1','expires_at':'2020-01-01Z'}")));
    }

    @Test
    void aKeyWithoutPermissionsOnlyLists() {
        TestApi reader =
                API.with(API.send("POST", "/v2/keys", json("{'name':'reader','scope':'account','permissions':[]}"))
                        .text("secret"));

        assertEquals(200, reader.get(POINTS).status());
        assertRefused(403, "can_create_db", reader.send("POST", POINTS, json("{'name':'v1'}")));
        assertRefused(403, "can_delete", reader.send("PATCH", POINTS + "/v1", json("{'expires_at':'1s'}")));
        assertRefused(403, "can_delete", reader.send("DELETE", POINTS + "/v1", ""));
    }
}
