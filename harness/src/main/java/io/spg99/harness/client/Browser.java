package io.spg99.harness.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * One window of a real, headless Chromium, controlled by the WebDriver protocol. Each search waits until its element
 * appears.
 */
public final class Browser implements AutoCloseable {

    /**
     * The name of a JUnit resource lock. Chromium fails its running requests whenever a link or an address of the
     * machine changes, so a test that changes one must not run beside a browser.
     */
    public static final String HOST_NETWORK = "host-network";

    /** WebDriver's characters for keys that type nothing. */
    public static final String TAB = "\uE004";

    public static final String ENTER = "\uE007";
    public static final String ESCAPE = "\uE00C";

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Only a hang reaches this limit, even on a slow and busy machine. */
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private static final String ELEMENT = "element-6066-11e4-a52e-4f735466cecf";

    /** Finds the last visible element that matches a selector, and whose text or label contains some words. */
    private static final String FIND = "const [css, words] = arguments;"
            + " return [...document.querySelectorAll(css)].filter(e => e.checkVisibility()"
            + " && ((e.textContent + ' ' + (e.getAttribute('aria-label') ?? '')).includes(words))).pop() ?? null;";

    private final HttpClient http = HttpClient.newHttpClient();
    private final Process driver;
    private final Path profile;
    private final String session;

    private Browser(Process driver, Path profile, String address) {
        this.driver = driver;
        this.profile = profile;
        List<String> arguments = new ArrayList<>(List.of(
                "--headless",
                "--disable-gpu",
                // Without a GPU, an animation keeps a processor busy.
                "--force-prefers-reduced-motion",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--window-size=1280,900",
                "--user-data-dir=" + profile));
        if ("root".equals(System.getProperty("user.name"))) {
            arguments.add("--no-sandbox"); // Chromium's sandbox does not run as root.
        }
        JsonNode made = call(
                "POST",
                address + "/session",
                Map.of(
                        "capabilities",
                        Map.of(
                                "alwaysMatch",
                                Map.of(
                                        "goog:chromeOptions",
                                        Map.of(
                                                "args",
                                                arguments,
                                                "binary",
                                                Program.find("chromium")
                                                        .orElseThrow()
                                                        .toString()),
                                        "goog:loggingPrefs",
                                        Map.of("browser", "ALL")))));
        this.session = address + "/session/" + made.path("sessionId").asText();
    }

    /** Returns true if this machine has Chromium and its driver. */
    public static boolean isInstalled() {
        return Program.find("chromium").isPresent()
                && Program.find("chromedriver").isPresent();
    }

    public static Browser start() throws IOException {
        Path profile = Files.createTempDirectory("spg99-browser");
        // With port 0, the driver takes one that is free for IPv6, and exits if that is in use for IPv4.
        Process driver = new ProcessBuilder(
                        Program.find("chromedriver").orElseThrow().toString(), "--port=" + ReservedPorts.next())
                .redirectErrorStream(true)
                .start();
        String port = ProcessOutput.of(driver).awaitValue("started successfully on port ", '.', LIMIT);
        return new Browser(driver, profile, "http://127.0.0.1:" + port);
    }

    private JsonNode call(String method, String url, Map<String, ?> body) {
        try {
            HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                    .timeout(LIMIT.multipliedBy(2))
                    .method(
                            method,
                            method.equals("POST")
                                    ? HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body))
                                    : HttpRequest.BodyPublishers.noBody())
                    .build();
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IllegalStateException(url + " -> " + response.body());
            }
            return JSON.readTree(response.body()).path("value");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    public void open(String url) {
        call("POST", session + "/url", Map.of("url", url));
    }

    /** Returns the handle of the tab that the other methods use. */
    public String tab() {
        return call("GET", session + "/window", Map.of()).asText();
    }

    /** Opens an empty tab, and returns its handle for {@link #useTab}. */
    public String newTab() {
        return call("POST", session + "/window/new", Map.of("type", "tab"))
                .path("handle")
                .asText();
    }

    public void useTab(String handle) {
        call("POST", session + "/window", Map.of("handle", handle));
    }

    public JsonNode run(String script, Object... arguments) {
        return call("POST", session + "/execute/sync", Map.of("script", script, "args", List.of(arguments)));
    }

    /** Returns the cookies of the open page, also those that its scripts cannot read. */
    public JsonNode cookies() {
        return call("GET", session + "/cookie", Map.of());
    }

    /** Gives the open page cookies that {@link #cookies} has returned. */
    public void restore(JsonNode cookies) {
        cookies.forEach(cookie -> call("POST", session + "/cookie", Map.of("cookie", cookie)));
    }

    /** @param scheme {@code light} or {@code dark} */
    public void prefer(String scheme) {
        command(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** Sends a command of Chromium's DevTools protocol. */
    public void command(String name, Map<String, ?> parameters) {
        call("POST", session + "/goog/cdp/execute", Map.of("cmd", name, "params", parameters));
    }

    /** Waits for an element that matches {@code css} and shows {@code words}, and returns its ID. */
    private String await(String css, String words) {
        Instant end = Instant.now().plus(LIMIT);
        while (Instant.now().isBefore(end)) {
            JsonNode found = run(FIND, css, words);
            if (found.has(ELEMENT)) {
                return found.path(ELEMENT).asText();
            }
            LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        }
        throw new AssertionError("not shown: " + css + " with '" + words + "' in:\n"
                + run("return document.body.innerText").asText());
    }

    public void see(String css, String words) {
        await(css, words);
    }

    public boolean shows(String css, String words) {
        return run(FIND, css, words).has(ELEMENT);
    }

    public String text(String css) {
        String element = await(css, "");
        return call("GET", session + "/element/" + element + "/text", Map.of()).asText();
    }

    /** Clicks as a user does, so a covered element cannot be clicked. It retries, because pages redraw themselves. */
    public void click(String css, String words) {
        Instant end = Instant.now().plus(LIMIT);
        while (true) {
            try {
                call("POST", session + "/element/" + await(css, words) + "/click", Map.of());
                return;
            } catch (IllegalStateException e) {
                if (Instant.now().isAfter(end)) {
                    throw e;
                }
            }
        }
    }

    /** Clicks twice at the element's place, whatever is there after the first click. */
    public void clickTwice(String css, String words) {
        JsonNode middle = run(
                "arguments[0].scrollIntoView({block: 'center'}); const box = arguments[0].getBoundingClientRect();"
                        + " return [box.x + box.width / 2, box.y + box.height / 2]",
                Map.of(ELEMENT, await(css, words)));
        for (int count = 1; count <= 2; count++) {
            for (String type : List.of("mousePressed", "mouseReleased")) {
                command(
                        "Input.dispatchMouseEvent",
                        Map.of(
                                "type",
                                type,
                                "button",
                                "left",
                                "clickCount",
                                count,
                                "x",
                                middle.get(0),
                                "y",
                                middle.get(1)));
            }
            run("return new Promise(requestAnimationFrame)");
        }
    }

    public void write(String css, String text) {
        String element = session + "/element/" + await(css, "");
        call("POST", element + "/clear", Map.of());
        call("POST", element + "/value", Map.of("text", text));
    }

    /** Presses one key after the other, wherever the focus is. */
    public void press(String keys) {
        List<Map<String, String>> actions = new ArrayList<>();
        keys.codePoints().mapToObj(Character::toString).forEach(key -> {
            actions.add(Map.of("type", "keyDown", "value", key));
            actions.add(Map.of("type", "keyUp", "value", key));
        });
        call(
                "POST",
                session + "/actions",
                Map.of("actions", List.of(Map.of("type", "key", "id", "keyboard", "actions", actions))));
    }

    /** Returns the browser's errors since the last call: failed scripts, and violations of the content policy. */
    public List<String> complaints() {
        List<String> complaints = new ArrayList<>();
        call("POST", session + "/se/log", Map.of("type", "browser")).forEach(entry -> {
            if (entry.path("level").asText().equals("SEVERE")) {
                complaints.add(entry.path("message").asText());
            }
        });
        return complaints;
    }

    @Override
    public void close() throws IOException {
        call("DELETE", session, Map.of());
        driver.destroy();
        driver.onExit().join();
        FileTree.delete(profile);
    }
}
