package io.spg99.tests.console;

import io.spg99.harness.client.Browser;
import java.util.ArrayList;
import java.util.List;

/** Replaces the page's {@code fetch}, so that a test can show faults to the Console without harming a shared platform. */
final class StagedAnswers implements AutoCloseable {

    private static final String INSTALL = """
            window.staged = {real: window.fetch, answers: {}, changes: []};
            window.fetch = async (url, options) => {
              const path = decodeURIComponent(url.split('?')[0]);
              await staged.fault?.();
              if (!staged.answers[path]) {
                return staged.real.call(window, url, options);
              }
              if ((options.method ?? 'GET') !== 'GET') {
                staged.changes.push(`${options.method} ${path}`);
              }
              return Response.json(staged.answers[path]);
            };
            """;

    /** The Console checks its contact at once when its tab is shown, which saves the test a wait. */
    private static final String CHECK_NOW = "; document.dispatchEvent(new Event('visibilitychange'))";

    private final Browser browser;

    StagedAnswers(Browser browser) {
        this.browser = browser;
        browser.run(INSTALL);
    }

    /** Answers every request for this path with this body as JSON. */
    void give(String path, Object body) {
        browser.run("staged.answers[arguments[0]] = arguments[1]" + CHECK_NOW, path, body);
    }

    /** Fails all requests, as a refused connection does. */
    void refuseAll() {
        browser.run("staged.fault = () => Promise.reject(new TypeError('Failed to fetch'))" + CHECK_NOW);
    }

    /** Delays all requests until {@link #clear}, as a frozen node does. */
    void holdAll() {
        browser.run("const held = new Promise(thaw => staged.thaw = thaw); staged.fault = () => held" + CHECK_NOW);
    }

    /** Lets all requests reach the platform again. */
    void clear() {
        browser.run("staged.fault = null; staged.answers = {}; staged.thaw?.()" + CHECK_NOW);
    }

    /** The method and path of each request other than GET that got a staged answer. */
    List<String> changes() {
        List<String> changes = new ArrayList<>();
        browser.run("return staged.changes").forEach(change -> changes.add(change.asText()));
        return changes;
    }

    @Override
    public void close() {
        clear();
        browser.run("window.fetch = staged.real");
    }
}
