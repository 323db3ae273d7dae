package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A key that may not read credentials cannot widen the access to a database, on any route. */
class AccessSettingsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final String TENANT = "/v2/tenants/acme";

    /** Its key has every permission of a tenant's key but {@code can_create_db}. */
    private static TestApi weak;

    /** Two values, in JSON. */
    private record Widening(String from, String to) {}

    /**
     * A new setting does not compile until it is listed here. It widens access if a value lets a client log in, read or
     * change what it could not before.
     */
    private static Optional<Widening> widening(DatabaseSetting setting) {
        return switch (setting) {
            case ALLOWED_ADDRESSES -> Optional.of(new Widening("[\"10.0.0.0/8\"]", "[\"any\"]"));
            case SHARED_ROLES, LOGICAL_REPLICATION, SQL_MANAGED, OUTGOING_CONNECTIONS ->
                Optional.of(new Widening("false", "true"));
            case PRELOAD_LIBRARIES -> Optional.of(new Widening("[]", "[\"auto_explain\"]"));
            // These decide what the clients that have access can use.
            case SIZE, MIN_PROFILE, MAX_PROFILE, AUTOSCALE, IDLE_TIMEOUT, MAX_STORAGE_BYTES, MAX_WAL_RATE ->
                Optional.empty();
            // A replica and a pool check the same logins as the writer.
            case REPLICAS, POOL_MODE, ROLE_POOL_MODE -> Optional.empty();
            // These decide how long data exists. Reading the history needs can_create_db.
            case HISTORY_RETENTION, POINT_SCHEDULE, EXPIRES_AT, PROTECTED -> Optional.empty();
            // A job gives no client access. Turning jobs on has a guard of its own.
            case JOBS -> Optional.empty();
            // A standby admits no client.
            case STANDBY -> Optional.empty();
            // No key, grant or login depends on a label.
            case LABELS -> Optional.empty();
            case LOCALE, LC_CTYPE -> Optional.empty();
        };
    }

    @BeforeAll
    static void createKey() {
        API.send("PUT", TENANT, "");
        weak = API.with(API.post("/v2/keys", """
                {"name": "weak", "scope": "tenant", "tenant": "acme", "permissions": ["can_scale", "can_delete"]}""").text("secret"));
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static String body(DatabaseSetting setting, String value) {
        return "{\"%s\": %s}".formatted(setting.field(), value);
    }

    private static void assertRefused(TestApi.Answer answer) {
        assertEquals(403, answer.status(), answer::body);
        assertTrue(answer.body().contains("can_create_db"), answer::body);
    }

    private static void assertAccepted(TestApi.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::body);
    }

    @Test
    void turningJobsOnNeedsTheRightToCreateDatabases() {
        String path = TENANT + "/dbs/paused";
        assertAccepted(API.send("PUT", path, "{}"));
        assertAccepted(weak.send("PATCH", path, "{\"jobs\": false}"));
        assertRefused(weak.send("PATCH", path, "{\"jobs\": true}"));
        assertAccepted(API.send("PATCH", path, "{\"jobs\": true}"));
    }

    @ParameterizedTest
    @EnumSource
    void aSettingThatWidensAccessSaysSoAndNeedsTheRightToReadCredentials(DatabaseSetting setting) {
        Optional<Widening> widening = widening(setting);
        assertEquals(widening.isPresent(), setting.rules().stream().anyMatch(Rule.WidensAccess.class::isInstance));
        if (widening.isEmpty()) {
            return;
        }
        assertFalse(setting.is(Rule.Trait.FOR_BRANCH_KEYS), "a branch key reads only its branches' credentials");
        String path = TENANT + "/dbs/" + setting.field();
        String narrow = body(setting, widening.get().from());
        String wide = body(setting, widening.get().to());
        assertAccepted(API.send("PUT", path, narrow));
        String before = API.get(path).body();

        assertRefused(weak.send("PATCH", path, wide));
        assertRefused(weak.send("PUT", path, wide));
        assertRefused(weak.post(TENANT + "/dbs", wide.replace("{", "{\"name\": \"new\", ")));
        assertRefused(weak.send(
                "PUT",
                path + "_branch",
                wide.replace("{", "{\"from\": {\"database\": \"" + setting.field() + "\"}, ")));
        assertEquals(before, API.get(path).body());

        assertAccepted(API.send("PATCH", path, wide));
        assertAccepted(weak.send("PATCH", path, wide));
        if (setting == DatabaseSetting.PRELOAD_LIBRARIES) {
            // Removing a library can end an audit.
            assertRefused(weak.send("PATCH", path, narrow));
        } else {
            assertAccepted(weak.send("PATCH", path, narrow));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ["10.1.2.3"]                          | 200
            ["10.1.0.0/16", "2001:db8::/48"]      | 200
            ["10.0.0.0/7"]                        | 403
            ["10.0.0.0/8", "192.0.2.1"]           | 403
            ["::/0"]                              | 403
            []                                    | 403
            null                                  | 403
            "default"                             | 403
            """)
    void suchAKeyCanOnlyNarrowTheAddresses(String value, int status) {
        DatabaseSetting setting = DatabaseSetting.ALLOWED_ADDRESSES;
        assertAccepted(API.send("PUT", TENANT + "/dbs/listed", body(setting, "[\"10.0.0.0/8\", \"2001:db8::/32\"]")));

        assertEquals(
                status,
                weak.send("PATCH", TENANT + "/dbs/listed", body(setting, value)).status());
    }

    @Test
    void suchAKeyChangesNoSettingOfItsTenant() {
        for (String body : List.of("{}", "{\"locale\": \"de\"}")) {
            assertRefused(weak.send("PATCH", TENANT, body));
        }
    }
}
