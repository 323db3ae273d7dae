package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The Console shows the labels, sizes and usage of customers' databases, and erases one. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleCustomersIT {

    private static final String TENANT = "/v2/tenants/clientele";
    private static final String DATABASES = TENANT + "/dbs";
    private static final String MARKUP = "<img src=x onerror=document.title=1>";

    /** The platform counts usage only once a minute, so the browser puts 501 rows into its answers for one label. */
    private static final String MANY_ROWS = """
            const real = window.fetch;
            window.fetch = async (url, options) => {
              const answer = await real(url, options), query = new URLSearchParams(url.split('?')[1]);
              if (!url.includes('/usage') || query.get('label') !== 'crowd=yes' || !answer.ok) return answer;
              const all = Array.from({length: 501}, (_, i) =>
                  ({tenant: 'crowd', name: `db${i + 1}`, cu_hours: 1, storage_bytes: 1, egress_bytes: 1, labels: {crowd: 'yes'}}));
              const databases = all.slice(query.get('offset')).slice(0, query.get('limit'));
              return Response.json({...await answer.json(), databases, total: all.length});
            };""";

    private ApiClient api;
    private ConsoleWindow console;
    private Browser browser;

    @BeforeAll
    void start(DevProcess dev) throws IOException {
        api = dev.api();
        console = new ConsoleWindow(dev);
        browser = console.browser();
        new PageChecks(browser).install();
        send("POST", "/v2/tenants", "{'name':'clientele'}");
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
            api.delete(TENANT + "?cascade=true&purge=true");
        }
    }

    private JsonNode send(String method, String path, String json) {
        ApiClient.Answer answer = api.call(method, path, json.replace('\'', '"'));
        assertTrue(answer.status() < 300, answer::toString);
        return answer.body();
    }

    private void filter(String labels) {
        browser.run("document.querySelector('[name=label]').select()");
        browser.run("document.querySelector('[name=label]').focus()");
        browser.press(labels + Browser.ENTER);
    }

    private String address() {
        return browser.run("return decodeURIComponent(location.hash)").asText();
    }

    private void assertLooksRight() {
        PageChecks checks = new PageChecks(browser);
        checks.resize(1280);
        checks.looks(address());
        checks.widthsInRussian(address());
        checks.assertNoFaults(List.of());
    }

    @Test
    void labelsAreEditedAndShown_andFilterTheList() {
        send("POST", DATABASES, "{'name':'acme','labels':{'deal':'old'}}");
        send("POST", DATABASES, "{'name':'bolt','labels':{'deal':'small'}}");
        console.open("databases/clientele/acme/settings");
        browser.write("#setting-labels", "deal=large, wave=1");
        browser.click(".settings footer button", "Save");
        browser.see(".message", "Saved.");
        browser.click(".tabs a", "Overview");
        browser.see(".now .labels", "deal=large");

        console.open("databases?label=deal=small");
        browser.see(".databases .labels", "deal=small");
        assertFalse(browser.shows(".databases", "acme"));
        filter(MARKUP + "=1");
        browser.see(".filters .problem", "'<img src' cannot be the name of a label");
        assertFalse(browser.shows(".databases", ""), "no row of the earlier filter stays");
        filter("deal=large,wave=1");
        browser.see(".databases .name", "acme");
        assertEquals("#/databases?label=deal=large,wave=1", address());
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.refuseAll();
            filter("deal=small");
            await("a failed request leaves no row of the earlier filter")
                    .atMost(WaitLimits.HANG)
                    .until(() -> !browser.shows(".databases", ""));
        }
        browser.see(".databases .name", "bolt");
        filter("deal=large,wave=2");
        browser.see(".empty", "No database matches these labels.");

        console.open("databases?label=large");
        browser.see(".filters .problem", "write NAME=VALUE");
        browser.click(".empty button", "Show all");
        browser.see(".databases", "");
        assertEquals("#/databases", address());
    }

    @Test
    void theUsageIsFilteredByLabels_andReachesItsLastRow() {
        browser.run(MANY_ROWS);
        console.open("usage?label=crowd=yes");
        browser.see(".usage .labels", "crowd=yes");
        browser.see("footer.pages", "1–100 of 501");
        browser.click("footer.pages button", "Last page");
        browser.see(".usage .name", "db501");

        filter("crowd");
        browser.see(".filters .problem", "write NAME=VALUE");
        assertFalse(browser.shows(".figures", ""), "no figure of the earlier filter stays");
        filter("crowd=no");
        browser.see(".empty", "No database with these labels has usage");
        assertEquals("#/usage?label=crowd=no", address());
    }

    @Test
    void aDatabaseNearItsLimitShowsItsSizeAndAWarning() {
        String path = DATABASES + "/growing";
        send("POST", DATABASES, "{'name':'growing','labels':'%s=%1$s'}".formatted("w".repeat(63)));
        send("POST", path + "/sql", "{'script':'CREATE TABLE t AS SELECT 1'}");
        api.stop("clientele", "growing");
        long bytes = api.awaitDatabase(
                        "clientele",
                        "growing",
                        WaitLimits.HANG,
                        json -> json.path("database_bytes").isNumber())
                .path("database_bytes")
                .asLong();
        send("PATCH", path, "{'max_storage_bytes':%d}".formatted(bytes * 11 / 10));

        console.open("databases?search=clientele/growing");
        browser.see(".databases .tag.problem", "Nearly full");
        assertLooksRight();
        browser.see(".databases .line", "MiB of ");
        browser.see(".databases .line", "changed ");
        browser.click(".databases a", "growing");
        browser.see(".problems", "Nearly full: Writes fail at the storage limit.");
        browser.see(".figures .line", "MiB of ");
        browser.see(".figures .line", "changed ");
        browser.see(".happenings", "Nearly full");
        assertLooksRight();

        send("PATCH", path, "{'max_storage_bytes':'none'}");
        browser.see(".happenings", "Enough storage again");
        browser.see(".now", "No known problems");
    }

    @Test
    void anErasureTakesOnlyWhatWasListed_andEndsWithItsReceipt() {
        send("POST", DATABASES, "{'name':'pattern'}");
        String id = send("POST", DATABASES, "{'name':'leaver','from':{'database':'pattern'}}")
                .path("id")
                .asText();
        String erasure = DATABASES + "/" + id + "/erasure";
        send("POST", DATABASES, "{'name':'leaver_copy','from':{'database':'leaver'}}");
        console.open("databases/clientele/leaver/settings");
        browser.click(".group-deletion button", "Delete");
        browser.click("dialog a", "Erase");
        browser.see(".erasure", "It would purge these databases: 2.");
        browser.see(".list .name", "leaver_copy");
        assertLooksRight();

        send("POST", DATABASES, "{'name':'leaver_late','from':{'database':'leaver'}}");
        confirmErasure();
        browser.see("dialog .problem", "Nothing was purged");
        browser.click("dialog button", "Cancel");
        browser.see(".list .name", "leaver_late");

        ObjectNode unfinished = (ObjectNode) api.get(erasure).body();
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.give(erasure, unfinished.put("state", "erasing").put("waiting_for", MARKUP));
            confirmErasure();
            browser.see(".erasure", MARKUP);
            browser.see(".erasure", "The erasure is not finished.");
        }
        // The page asks again by itself, and learns that the staged request has erased nothing.
        browser.see(".erasure", "It would purge these databases: 3.");

        confirmErasure();
        await().atMost(WaitLimits.HANG).until(() -> browser.shows(".erasure", "These databases are erased: 3."));
        assertEquals("erased", api.get(erasure).body().path("state").asText());
        assertEquals(404, api.get(DATABASES + "/leaver_late").status());
        assertEquals("#/erasure/clientele/" + id, address());
        browser.see(".list tr", "It is the parent.");
        browser.see(".list tr", "Copy of the bucket");

        browser.run("""
                HTMLAnchorElement.prototype.click = () => {};
                URL.createObjectURL = file => { window.saved = file; return '#'; };""");
        browser.click("button", "Download as JSON");
        JsonNode receipt = browser.run("return saved.text().then(JSON.parse)");
        assertEquals("erased", receipt.path("state").asText());
        assertEquals(3, receipt.path("databases").size());
    }

    @Test
    void aDeletedDatabaseCanBeErased() {
        send("POST", DATABASES, "{'name':'former'}");
        assertEquals(202, api.delete(DATABASES + "/former").status());
        console.open("deleted");
        browser.see("td.name", "clientele / former");
        browser.run("""
                [...document.querySelectorAll('tr')].find(row => row.innerText.includes('clientele / former'))
                    .querySelector('button.bad').click()""");
        browser.click("dialog a", "Erase");
        browser.see(".list tr", "Deleted, but kept");
        browser.see(".erasure", "It would purge these databases: 1.");

        try (StagedAnswers answers = new StagedAnswers(browser)) {
            browser.click(".title button", "Erase");
            browser.write("dialog input[name=sure]", "former");
            answers.refuseAll();
            browser.click("dialog button", "Erase");
            browser.see("dialog .problem", "");
            browser.click("dialog button", "Cancel");
            await("without an answer, the page does not say that the erasure has not begun")
                    .atMost(WaitLimits.HANG)
                    .until(() -> !browser.shows(".erasure", ""));
        }
    }

    private void confirmErasure() {
        browser.click(".title button", "Erase");
        browser.write("dialog input[name=sure]", "leaver");
        browser.click("dialog button", "Erase");
    }
}
