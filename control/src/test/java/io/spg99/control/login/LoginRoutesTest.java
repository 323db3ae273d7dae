package io.spg99.control.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.database.Reconciler;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Who may create, list and revoke which temporary logins. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LoginRoutesTest {

    private static final String KEY = "spg99_bootstrap";
    private static final String DATABASES = "/v2/tenants/acme/dbs";
    private static final String LOGINS = DATABASES + "/shop/logins";

    private final ControlApi services = TestServices.with(KEY, TreeMap::new);
    private final TestApi api = TestApi.serve(services, KEY);

    @BeforeAll
    void start() {
        api.post("/v2/tenants", "{\"name\":\"acme\"}");
        api.post("/v2/tenants", "{\"name\":\"globex\"}");
        api.post(DATABASES, "{\"name\":\"shop\"}");
        api.post(DATABASES, "{\"name\":\"blog\"}");
    }

    @AfterAll
    void close() {
        api.close();
        services.catalog().close();
    }

    private TestApi withKey(String fields) {
        Answer key = api.post("/v2/keys", "{\"name\":\"k\"," + fields + "}");
        assertEquals(201, key.status(), key.body());
        return api.with(key.text("secret"));
    }

    private TestApi limited(String sql) {
        return withKey("\"tenant\":\"acme\",\"permissions\":[],\"expires_at\":\"2h\",\"sql\":\"" + sql + "\"");
    }

    private static Answer create(TestApi caller, String sql) {
        return caller.post(LOGINS, "{\"sql\":\"" + sql + "\"}");
    }

    private static long minutes(Answer login) {
        assertEquals(201, login.status(), login.body());
        Duration lifetime =
                Duration.between(Instant.parse(login.text("created_at")), Instant.parse(login.text("expires_at")));
        return Math.round(lifetime.toSeconds() / 60.0);
    }

    @Test
    void givenALifetime_thenTheLoginHasItUnlessItsKeyEndsSooner() {
        assertEquals(8 * 60, minutes(api.post(LOGINS, "")));
        assertEquals(90, minutes(api.post(LOGINS, "{\"expires_in\":\"90 minutes\"}")));
        assertEquals(30 * 24 * 60, minutes(api.post(LOGINS, "{\"expires_in\":\"30d\"}")));
        assertTrue(minutes(limited("read").post(LOGINS, "{\"expires_in\":\"30d\"}")) <= 120);
    }

    @Test
    void givenAWrongValue_thenTheRefusalNamesItsField() {
        for (String time : List.of("31d", "0s", "soon", "2001-01-01Z")) {
            Answer answer = api.post(LOGINS, "{\"expires_in\":\"" + time + "\"}");
            assertEquals(400, answer.status(), time);
            assertTrue(answer.text("message").contains("expires_in"), answer.body());
        }
        Answer bare = api.post(LOGINS, "{\"expires_in\":\"3600\"}");
        assertTrue(bare.text("message").contains("with a unit"), bare.body());
        for (String sql : List.of(
                "none",
                "write",
                "role:",
                "role:spg99_agent",
                "role:pg_monitor",
                "role:a\\u0000b",
                "role:" + "я".repeat(32))) {
            assertEquals(400, create(api, sql).status(), sql);
        }
        assertEquals(404, api.delete(LOGINS + "/no-such-login").status());
    }

    /** An allowed login for a role needs a running database, so SqlLoginsIT has those. */
    @Test
    void givenAKey_thenItsLoginsHaveNoMoreAccessThanItHas() {
        List<String> all = List.of("read", "owner", "role:web", "role:other");
        for (String held : List.of("none", "read", "owner", "role:web")) {
            TestApi caller = limited(held);
            for (String asked : all) {
                boolean allowed = held.equals("owner") || held.equals(asked);
                if (!allowed || !asked.startsWith("role:")) {
                    assertEquals(allowed ? 201 : 403, create(caller, asked).status(), held + " asks for " + asked);
                }
            }
            if (!held.startsWith("role:")) {
                assertEquals(
                        held.equals("none") ? "" : held,
                        caller.post(LOGINS, "{}").text("sql"));
            }
        }
        assertEquals(
                403,
                create(withKey("\"tenant\":\"acme\",\"permissions\":[\"can_scale\"]"), "read")
                        .status());
        assertEquals(
                404,
                create(withKey("\"tenant\":\"globex\",\"permissions\":[\"can_create_db\"]"), "read")
                        .status());
    }

    @Test
    void givenABranchKey_thenItGetsNoLoginForTheParent() {
        TestApi caller = withKey("\"scope\":\"branches\",\"tenant\":\"acme\",\"database\":\"shop\"");

        assertEquals(403, create(caller, "read").status());
        assertEquals(List.of(), caller.get(LOGINS).json().findValuesAsText("user"));
    }

    @Test
    void givenALimitedKey_thenItListsAndRevokesOnlyItsOwnLogins() {
        TestApi reader = limited("read");
        Answer own = create(reader, "read");
        String foreign = create(api, "owner").text("id");

        Answer list = reader.get(LOGINS);
        assertEquals(List.of(own.text("id")), list.json().findValuesAsText("id"));
        assertFalse(list.body().contains(own.text("password")) || list.body().contains("SCRAM"));
        assertTrue(api.get(LOGINS + "?limit=500").json().findValuesAsText("id").contains(own.text("id")));
        assertEquals(404, reader.delete(LOGINS + "/" + foreign).status());
        assertEquals(404, api.delete(DATABASES + "/blog/logins/" + foreign).status());
        assertEquals(204, reader.delete(LOGINS + "/" + own.text("user")).status());
        assertEquals(404, reader.delete(LOGINS + "/" + own.text("id")).status());
    }

    @Test
    void givenANewLogin_thenTheAuditLogHasItWithoutItsPassword() {
        Answer login = api.post(LOGINS, "{\"sql\":\"owner\",\"expires_in\":\"77m\"}");

        String entries = api.get("/v2/audit?limit=1").body();
        for (String part : List.of("createLogin", login.text("id"), "\"owner\"", "77m")) {
            assertTrue(entries.contains(part), entries);
        }
        assertFalse(entries.contains(login.text("password")));
    }

    @Test
    void givenALimitedKey_whenItAsksForCredentials_thenTheAuditLogHasALoginAndNoReadOfAPassword() {
        Answer credentials = limited("role:visitor").get(DATABASES + "/blog/credentials");

        String entry = api.get("/v2/audit?limit=1").body();
        String id = credentials.json().path("login").path("id").textValue();
        for (String part : List.of("createLogin", id, "role:visitor")) {
            assertTrue(entry.contains(part), entry);
        }
        assertFalse(entry.contains(credentials.text("pg_password")));

        api.get(DATABASES + "/blog/credentials");
        assertTrue(api.get("/v2/audit?limit=1").body().contains("getDatabaseCredentials"));
    }

    @Test
    void givenAnExpiredLogin_thenAControlNodesRegularRunDeletesIt() {
        String id = api.post(LOGINS, "{\"expires_in\":\"1s\"}").text("id");
        Awaitility.await("its expiry")
                .until(() -> !api.get(LOGINS + "?limit=500").body().contains(id));

        new Reconciler(
                        services.catalog().databases(),
                        services.catalog().subscribers(),
                        services.catalog().sqlLogins(),
                        services.catalog().apiKeys(),
                        services.databases())
                .run()
                .toCompletableFuture()
                .join();

        assertEquals(
                0, services.catalog().sqlLogins().sweep().toCompletableFuture().join());
    }
}
