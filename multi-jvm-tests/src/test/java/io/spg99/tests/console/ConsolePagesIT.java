package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.Limits;
import io.spg99.tests.process.Browser;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.Program;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What every page of the Console owes to those who use it, and the texts that it gives them to paste. */
@Slow
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsolePagesIT {

    /** What keeps somebody from using a page. */
    private static final String LOOK =
            "return axe.run(document, {resultTypes: ['violations']}).then(found => found.violations"
                    + ".filter(one => ['serious', 'critical'].includes(one.impact))"
                    + ".map(one => one.id + ': ' + one.nodes.map(node => node.html).join(' | ')))";

    private Path directory;
    private DevProcess dev;
    private Browser browser;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium-driver)");
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"));
        browser = Browser.start();
        browser.open(dev.get("api_url")
                + dev.api()
                        .post("/v2/keys/current/login-link", "")
                        .body()
                        .path("path")
                        .asText());
        browser.see("h1", "Databases");
    }

    @AfterAll
    void stop() throws IOException {
        if (browser != null) {
            browser.close();
        }
        if (dev != null) {
            dev.close();
            FileTree.delete(directory);
        }
    }

    private Set<String> links(String css) {
        Set<String> links = new LinkedHashSet<>();
        browser.run("return [...document.querySelectorAll(arguments[0])].map(a => a.hash)", css)
                .forEach(hash -> links.add(hash.asText()));
        return links;
    }

    private void page(String hash) {
        browser.run("location.hash = arguments[0]", hash);
        Awaitility.await(hash).atMost(Limits.HANG).until(() -> !browser.shows("main .loading", ""));
    }

    @Test
    void nothingSeriousKeepsAnybodyFromUsingAnyPage() throws IOException {
        String axe;
        try (InputStream script = Objects.requireNonNull(getClass().getResourceAsStream("/axe.min.js"))) {
            axe = new String(script.readAllBytes(), StandardCharsets.UTF_8);
        }
        Set<String> pages = links("nav a[href^='#']");
        assertTrue(pages.size() >= 4, pages::toString);
        page("#/databases/demo/app");
        pages.addAll(links(".tabs a"));
        pages.add("#/databases/demo/app");
        List<String> found = new ArrayList<>();
        for (String scheme : List.of("light", "dark")) {
            browser.prefer(scheme);
            for (String page : pages) {
                page(page);
                browser.run(axe);
                JsonNode problems = browser.run(LOOK);
                problems.forEach(problem -> found.add(scheme + " " + page + " " + problem.asText()));
            }
        }
        assertEquals(List.of(), found, () -> String.join("\n", found));
        assertEquals(List.of(), browser.complaints());
    }

    /** As pasted, in a directory with the CA's certificate, as it is downloaded there. */
    @Test
    void whatIsThereToPasteConnects() throws Exception {
        assumeTrue(
                Program.succeeds("psql", "--version")
                        && Program.succeeds("/usr/bin/python3", "-c", "import psycopg2")
                        && Program.succeeds("node", "-e", "require('pg')"),
                "psql, psycopg2 or node-postgres is not installed: run .ci/install");
        Path home = Files.createDirectory(directory.resolve("home"));
        Files.copy(Path.of(dev.get("gateway_ca")), home.resolve("spg99-ca.crt"));
        page("#/databases/demo/app");
        browser.click("button", "Show password");
        browser.see("button", "Hide password");
        for (boolean verified : List.of(false, true)) {
            if (verified) {
                browser.click(".connect input[type=checkbox]", "");
                browser.see(".connect a", "Download it");
            }
            String psql = pasted("psql");
            assertEquals(verified, psql.contains("verify-full"), psql);
            String uri = psql.substring(psql.indexOf('\'') + 1, psql.lastIndexOf('\''));
            assertTrue(pasted("Go").contains('"' + uri + '"'));
            assertTrue(pasted("Rails").contains('"' + uri + '"'));
            String jdbc = pasted("JDBC")
                    .replace("spg99-ca.crt", home.resolve("spg99-ca.crt").toString());
            try (Connection connection = DriverManager.getConnection(jdbc)) {
                assertTrue(connection.isValid(Limits.HANG_SECONDS));
            }
            assertEquals("1", shell(home, psql + " -Atc 'SELECT 1'"));
            assertEquals("1", shell(home, pasted(".env") + "\npsql \"$DATABASE_URL\" -Atc 'SELECT 1'"));
            Files.writeString(
                    home.resolve("paste.py"),
                    "import sys, psycopg2\nsys.modules['psycopg'] = psycopg2\n" + pasted("Python")
                            + "\ncursor = connection.cursor()\ncursor.execute('SELECT 1')\nprint(cursor.fetchone()[0])\n");
            assertEquals("1", shell(home, "/usr/bin/python3 paste.py"));
            Files.writeString(
                    home.resolve("paste.js"),
                    pasted("Node")
                            + "\npool.query('SELECT 1 AS x').then(found => { console.log(found.rows[0].x); pool.end(); });\n");
            assertEquals("1", shell(home, "node paste.js"));
        }
    }

    private String pasted(String client) {
        browser.click(".connect .chip", client);
        browser.see(".connect .chip[aria-pressed=true]", client);
        return browser.text(".connect pre");
    }

    private static String shell(Path home, String script) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("bash", "-c", script)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), () -> script + "\n" + output);
        return output.strip();
    }
}
