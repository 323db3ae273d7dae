package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** An operator finds what blocks a database and ends it, and the logs say afterwards who has done what. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleIncidentIT {

    private static final String TENANT = "incident";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";

    /** These are more than the list shows. */
    private static final int WAITING = 55;

    private DevProcess dev;
    private ApiClient api;
    private JsonNode tenant;
    private ConsoleWindow console;
    private Browser browser;

    @BeforeAll
    void start(DevProcess shared) throws IOException {
        dev = shared;
        api = dev.api();
        console = new ConsoleWindow(dev);
        browser = console.browser();
        tenant = api.post("/v2/tenants", "{\"name\":\"" + TENANT + "\"}").body();
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
            api.delete("/v2/tenants/" + TENANT + "?cascade=true&purge=true");
        }
    }

    /** Returns its path. It keeps its server during the test. */
    private String create(String name) {
        String body = "{\"name\":\"%s\",\"idle_timeout\":\"1h\",\"autoscale\":false}".formatted(name);
        assertEquals(201, api.post(DATABASES, body).status());
        return DATABASES + "/" + name;
    }

    private Connection connect(String database, String application) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(database) + "&assumeMinServerVersion=17&ApplicationName=" + application,
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    private static boolean execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql);
        }
    }

    private static <T> Future<T> inBackground(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofVirtual().start(task);
        return task;
    }

    private void setField(String field, String value) {
        browser.run("""
                const input = document.querySelector(`[name=${arguments[0]}]`);
                input.value = arguments[1];
                ['input', 'change'].forEach((kind) => input.dispatchEvent(new Event(kind, {bubbles: true})));""", field, value);
    }

    @Test
    void aMigrationOfShortStatementsThatBlocksEverybodyIsShownFirst_andEnded() throws Exception {
        String path = create("piled");
        try (Connection migration = connect("piled", "migration")) {
            execute(migration, "CREATE TABLE item (id int)");
            migration.setAutoCommit(false);
            execute(migration, "ALTER TABLE item ADD half_done int");
            Future<SQLException> ended = inBackground(() -> assertThrows(SQLException.class, () -> {
                while (execute(migration, "SELECT pg_sleep(0.02)")) {}
            }));
            List<Future<Boolean>> waiting = new ArrayList<>();
            for (int i = 0; i < WAITING; i++) {
                Connection client = connect("piled", "shop");
                waiting.add(inBackground(() -> {
                    try (client) {
                        return execute(client, "TABLE item");
                    }
                }));
            }
            await().until(() -> api.get(path + "/queries")
                            .body()
                            .at("/running/0/waiting_behind")
                            .asInt()
                    == WAITING);
            String process =
                    api.get(path + "/queries").body().at("/running/0/process").asText();

            console.open("databases/" + TENANT + "/piled/queries");
            browser.see(".statements li:first-child", "Sessions that wait behind it: " + WAITING);
            browser.see(".statements li:first-child", "migration");
            browser.see(".statements li:last-child", "It waits behind process " + process + ".");
            browser.see(".running", "only the first 50 of " + (WAITING + 1));
            browser.click(".statements li:first-child button", "End session");
            browser.click("dialog button[type=submit]", "End session");
            browser.see(".message", "The session is being ended.");

            assertEquals("57P01", ended.get().getSQLState());
            for (Future<Boolean> client : waiting) {
                assertTrue(client.get());
            }
            try (Connection later = connect("piled", "shop")) {
                assertEquals(
                        "42703",
                        assertThrows(SQLException.class, () -> execute(later, "SELECT half_done FROM item"))
                                .getSQLState());
            }
            String statistics = api.get(path + "/queries?platform=true").body().toString();
            assertFalse(
                    statistics.contains("pg_terminate_backend") || statistics.contains("spg99.interrupt"), statistics);

            browser.click(".subtabs a", "Logs");
            browser.see(".lines li", "a session was ended by the API key \"bootstrap\"");
            browser.see(
                    ".lines li",
                    "process=%s role=%s application=migration"
                            .formatted(process, tenant.path("pg_user").asText()));
            setField("until", "2020-01-01T00:00");
            await().until(() -> !browser.shows(".lines li", ""));
            setField("until", "");
            browser.see(".lines li", "application=migration");
        }
        console.open("activity");
        browser.see("main", "ended a session in");
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void theEndOfATransactionThatHasFinishedSparesTheNextClientOfItsBackend() throws SQLException {
        String path = create("shared");
        try (Connection first = connect("shared", "same");
                Connection next = connect("shared", "same")) {
            first.setAutoCommit(false);
            next.setAutoCommit(false);
            execute(first, "SELECT 1");
            JsonNode seen = api.get(path + "/queries").body().at("/running/0");
            first.commit();
            execute(next, "SELECT 1");
            assertEquals(seen.get("process"), api.get(path + "/queries").body().at("/running/0/process"));

            assertEquals(
                    404,
                    api.post(path + "/queries/" + seen.path("id").asText() + "/end", "")
                            .status());

            execute(next, "SELECT 1");
            next.commit();
        }
    }

    @Test
    void whatATemporaryLoginEndsAndDropsIsLoggedWithItsKey() throws SQLException {
        String path = create("used");
        JsonNode key = api.post(
                        "/v2/keys",
                        "{\"name\":\"on-call\",\"tenant\":\"%s\",\"permissions\":[\"can_create_db\",\"can_delete\"]}"
                                .formatted(TENANT))
                .body();
        JsonNode login = new ApiClient(dev.get("api_url"), key.path("secret").asText())
                .post(path + "/logins", "{}")
                .body();
        try (Connection victim = connect("used", "victim");
                Connection temporary = DriverManager.getConnection(
                        dev.jdbcUrl("used"),
                        login.path("user").asText(),
                        login.path("password").asText())) {
            execute(victim, "SELECT pg_advisory_lock(1)");
            JsonNode listed = api.get(path + "/clients").body().at("/items/0");
            console.open("databases/" + TENANT + "/used/clients");
            browser.see("main > .list td", "spg99_" + login.path("id").asText());
            browser.see("td[data-name=Process]", listed.path("process").asText());

            execute(temporary, "SELECT pg_terminate_backend(" + listed.path("process") + ")");
            await().until(() ->
                    !api.get(path + "/logs?search=on-call").body().path("items").isEmpty());
            assertEquals(
                    "the session of process %s was ended with pg_terminate_backend by the role \"%s\", using the temporary login %s of the API key \"on-call\""
                            .formatted(
                                    listed.path("process"),
                                    tenant.path("pg_user").asText(),
                                    login.path("id").asText()),
                    api.get(path + "/logs?search=on-call")
                            .body()
                            .at("/items/0/message")
                            .asText());

            execute(temporary, "CREATE DATABASE made");
            execute(temporary, "DROP DATABASE made");
            JsonNode drop = api.get("/v2/audit?name=made&action=deleteDatabase&key=on-call")
                    .body()
                    .at("/items/0");
            assertEquals(key.get("id"), drop.get("key_id"), drop::toString);
            assertEquals(List.of(login.path("id").asText(), "SQL in used"), drop.findValuesAsText("value"));

            String client = api.get(path + "/clients")
                    .body()
                    .path("items")
                    .valueStream()
                    .filter(one -> one.path("login_id").equals(login.path("id")))
                    .findAny()
                    .orElseThrow()
                    .path("id")
                    .asText();
            assertEquals(204, api.delete(path + "/clients/" + client).status());
            await().until(() -> !api.get(
                            path + "/logs?search=login%3D" + login.path("id").asText())
                    .body()
                    .path("items")
                    .isEmpty());
        }

        console.open("audit");
        browser.write(".audit-filters [name=object]", "used");
        setField("action", "endClient");
        browser.see(".audit tbody tr:only-child", "login: " + login.path("id").asText());
        browser.see(
                ".audit tbody tr:only-child",
                api.get("/v2/keys/current").body().path("id").asText());
        setField("since", "2999-01-01T00:00");
        browser.see("main", "There are no such entries.");
        assertTrue(browser.shows("main .empty", "needs a whole name"));
    }

    @Test
    void aDropBySqlIsNotShownAsARequestToTheApi() throws SQLException {
        create("origin");
        try (Connection connection = connect("origin", "tests")) {
            execute(connection, "CREATE DATABASE short_lived");
            execute(connection, "DROP DATABASE short_lived");
        }

        console.open("activity");
        browser.see("main li", "deleted incident / short_lived");

        assertTrue(browser.shows("main li", "deleted incident / short_lived SQL"), () -> browser.text("main"));
    }

    @Test
    void aRowThatIsDeletedInTablesIsADeleteInTheAuditLog() throws SQLException {
        create("edited");
        try (Connection connection = connect("edited", "tests")) {
            execute(connection, "CREATE TABLE item (id int PRIMARY KEY); INSERT INTO item VALUES (1)");
        }
        console.open("databases/" + TENANT + "/edited/tables?table=item");
        browser.click(".grid button[aria-label^=Delete]", "");
        browser.click("dialog button[type=submit]", "Delete");
        browser.see(".message", "The row was deleted.");

        String entries =
                api.get("/v2/audit?database=" + TENANT + "/edited").body().toString();

        assertTrue(entries.contains("DO DELETE"), entries);
    }

    @Test
    void aKeyThatALogNamesIsFoundByItsId_andRevokedWithoutItsNamesake() {
        String body = "{\"name\":\"Twin 100%%\",\"tenant\":\"%s\"}".formatted(TENANT);
        String spared = api.post("/v2/keys", body).body().path("id").asText();
        String leaked = api.post("/v2/keys", body).body().path("id").asText();
        JsonNode named = api.get("/v2/keys?search=twin+100%25").body();
        assertEquals(List.of(spared, leaked), named.findValuesAsText("id"), named::toString);
        assertEquals(2, named.path("total").asInt());

        console.open("keys");
        browser.write("main input[type=search]", leaked);
        browser.see(".list tbody tr:only-child", leaked);
        browser.click(".list button", "Revoke");
        browser.click("dialog button[type=submit]", "Revoke");

        browser.see("main", "Nothing matches.");
        assertEquals(List.of(spared), api.get("/v2/keys?search=twin+100").body().findValuesAsText("id"));
    }

    @Test
    void theExpiryOfADatabaseIsInTheAuditLog() {
        assertEquals(
                200,
                api.call(
                                "PATCH",
                                create("brief"),
                                "{\"expires_at\":\"%s\"}"
                                        .formatted(Instant.now().plusSeconds(3)))
                        .status());

        await().until(() -> api.get("/v2/audit?database=" + TENANT + "/brief")
                .body()
                .at("/items/0/action")
                .asText()
                .equals("expireDatabase"));
    }
}
