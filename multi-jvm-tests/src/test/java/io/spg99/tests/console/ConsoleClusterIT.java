package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.OidcProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Isolated;

/** The Console of a cluster with two compute nodes and two Safekeeper groups. It and its providers use HTTPS. */
@Slow.Console
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleClusterIT {

    private static final String SHOP = "#/databases/demo/shop";

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private OidcProvider provider;
    private ApiClient api;
    private String address;
    private Browser browser;
    private DataTabs shop;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        Path directory = DevProcess.temporaryDirectory();
        started.push(() -> FileTree.delete(directory));
        provider = OidcProvider.overHttps(directory);
        OidcProvider unknown = OidcProvider.overHttps(directory);
        LoopbackCluster cluster = LoopbackCluster.startEachOnDirectory(
                directory, nodes(provider.configuration("company", true) + unknown.configuration("partner", false)));
        started.push(cluster);
        api = cluster.api();
        address = "https://" + cluster.address(1) + ":8443";
        for (OidcProvider one : List.of(provider, unknown)) {
            started.push(one);
            one.start(address);
        }
        create("/v2/tenants/demo", "{}");
        ApiClient.Answer made = api.post("/v2/tenants/demo/dbs", """
                {"name": "shop", "safekeeper_group": 1, "idle_timeout": "never"}""");
        assertEquals(201, made.status(), made::toString);
        browser = Browser.start();
        started.push(browser);
        // The browser has no option for a further CA.
        browser.command("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
        shop = new DataTabs(browser, api, "shop");
        shop.sql("CREATE TABLE item AS SELECT 'lamp' AS name");
    }

    private static List<String> nodes(String providers) {
        String safekeeper = "spg99.node.roles = [safekeeper]\n";
        List<String> nodes =
                new ArrayList<>(List.of(providers, "spg99.node.roles = [compute, safekeeper]", safekeeper));
        for (String id : List.of("sk1", "sk2", "sk3")) {
            nodes.add(safekeeper + "spg99.safekeeper { group = 2, id = " + id + " }");
        }
        return nodes;
    }

    private void create(String path, String body) {
        ApiClient.Answer answer = api.call("PUT", path, body);
        assertEquals(201, answer.status(), answer::toString);
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable resource : started) {
            resource.close();
        }
    }

    @BeforeEach
    void forgetTheLastSession() {
        browser.open("about:blank");
        browser.command("Network.clearBrowserCookies", Map.of());
    }

    private void openAsOperator(String page) {
        browser.open(address
                + api.post("/v2/keys/current/login-link", "")
                        .body()
                        .path("path")
                        .asText());
        browser.see("h1", "Databases");
        browser.run("location.hash = arguments[0]", page);
    }

    private JsonNode database() {
        return api.database("demo", "shop");
    }

    @Test
    void givenProvidersOverHttps_whenAPersonSignsIn_thenOnlyTheOneWithAKnownAuthorityLetsThemIn() throws IOException {
        create("/v2/grants/readers", """
                {"provider": "company", "claims": {"groups": "readers"}, "tenant": "demo", "sql": "read"}""");
        provider.person("reader", "readers");
        browser.open(address + "/" + SHOP + "/tables?table=item");

        browser.click("button", "Sign in with partner");
        browser.see("[role=alert]", "set ca-file");

        browser.click("button:enabled", "Sign in with company");
        provider.signIn(browser, "reader");
        browser.see("td", "lamp");
        browser.see("nav", "reader@example.com");
        JsonNode cookies = browser.cookies();
        assertFalse(cookies.isEmpty());
        cookies.forEach(cookie -> assertTrue(cookie.path("secure").asBoolean(), cookie.path("name")::asText));
    }

    @Test
    void givenAnAwakeDatabase_whenItsNodeIsDrained_thenThePageFollowsItToTheOtherNode() {
        openAsOperator("#/cluster");
        browser.see("tr:has(.n-reachable)", "Group 2: ");
        for (int node = 1; node <= 6; node++) {
            browser.see("[data-state=up] h3", "db" + node);
        }
        assertFalse(browser.shows("button", "Drain db3"), "it runs no databases");

        press("Drain", "db1");
        api.awaitDatabase(
                "demo",
                "shop",
                WaitLimits.HANG,
                view -> view.path("worker_id").asText().equals("db2"));
        press("Undrain", "db1");
        browser.see("[data-state=up] h3", "db1");

        press("Drain", "db2");
        browser.see("[data-machine=db2][data-state=drained] .facts div", "Awake databases0");
        browser.see("main", "Only one compute node takes databases");
        assertEquals("lamp", shop.sql("TABLE item"));
        assertEquals("db1", database().path("worker_id").asText());

        press("Undrain", "db2");
        browser.see("[data-state=up] h3", "db2");
        browser.run("location.hash = arguments[0]", SHOP);
        browser.see(".happenings li", "Reason: the database moves to another node");
    }

    private void press(String action, String node) {
        browser.click("main button", action + " " + node);
        browser.see("dialog", action + " " + node + "?");
        browser.click("dialog button[type=submit]", action);
    }

    @Test
    void givenTwoGroups_whenADatabaseIsMoved_thenItKeepsItsRowsAndBothPagesShowItsGroup() {
        String timeline = database().path("timeline_id").asText();
        openAsOperator("#/cluster");
        browser.see(".groups tr:last-child", "3 of 3");
        browser.run("location.hash = arguments[0]", SHOP + "/replication");
        browser.see("main", "Group 1 stores the WAL of this database.");

        browser.click("main button:enabled", "Move");
        browser.see("dialog select", "Group 2");
        browser.click("dialog button[type=submit]", "Move");

        browser.see("main", "Group 2 stores the WAL of this database.");
        assertNotEquals(timeline, database().path("timeline_id").asText());
        assertEquals("lamp", shop.sql("TABLE item"));
        browser.run("location.hash = '#/cluster'");
        browser.see(".groups tbody tr:last-child td:nth-child(4)", "1");
    }
}
