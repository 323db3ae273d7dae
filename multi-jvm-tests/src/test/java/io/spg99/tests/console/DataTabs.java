package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.WaitLimits;
import org.awaitility.Awaitility;

/** The tabs that work inside one database, as a user of the browser operates them. */
record DataTabs(Browser browser, ApiClient api, String database) {

    /** Runs a script past the browser, and returns the first value of its last result. */
    String sql(String script) {
        JsonNode answer = api.post(
                        "/v2/tenants/demo/dbs/" + database + "/sql",
                        JsonNodeFactory.instance
                                .objectNode()
                                .put("script", script)
                                .toString())
                .body();
        assertEquals("null", answer.path("error").toString(), answer::toString);
        JsonNode results = answer.path("results");
        return results.path(results.size() - 1).at("/rows/0/0").asText();
    }

    /** Leaves the page that is open first, so that nothing of it is taken for the new one. */
    void open(String tab) {
        browser.run("document.querySelectorAll('dialog').forEach(dialog => dialog.close()); location.hash = '#/keys'");
        browser.see("h1", "API keys");
        browser.run("location.hash = arguments[0]", "#/databases/demo/" + database + "/" + tab);
    }

    void table(String name) {
        browser.click(".relations a", name);
        browser.see(".table h2", name);
        browser.see(".grid", "");
    }

    void choose(String css, String value) {
        browser.see(css, "");
        browser.run(
                "const field = document.querySelector(arguments[0]); field.value = arguments[1];"
                        + " field.dispatchEvent(new Event('input', {bubbles: true}))",
                css,
                value);
    }

    void type(String text) {
        browser.see(".CodeMirror", "");
        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue(arguments[0])", text);
    }

    /** Sends the dialog's form, and waits until its work has succeeded and the rows are read again. */
    void submit() {
        browser.click("dialog button[type=submit]", "");
        Awaitility.await("the dialog to close")
                .atMost(WaitLimits.HANG)
                .until(() -> !browser.shows("dialog", "") || browser.shows("dialog .problem", ""));
        assertEquals(
                "",
                browser.run("return document.querySelector('dialog .problem')?.textContent ?? ''")
                        .asText());
        Awaitility.await("the rows").atMost(WaitLimits.HANG).until(() -> !browser.shows("[aria-busy=true]", ""));
    }

    /** From now on, {@link #sent} has what the page sends. */
    void record() {
        browser.run(
                "window.sent = []; window.ownFetch ??= window.fetch;"
                        + " window.fetch = (path, options) => (/\\/sql$/.test(path) && sent.push(options.body), ownFetch(path, options))");
    }

    /** The bodies of the requests for SQL, parsed. */
    JsonNode sent() {
        return browser.run("return sent.map(body => JSON.parse(body))");
    }
}
