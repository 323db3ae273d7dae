package io.spg99.control.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.net.http.HttpRequest;
import java.security.SecureRandom;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** How a browser gets the Console's files and its session, as seen from the socket. */
class ConsoleRoutesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** Without a key. */
    private static TestApi.Answer browser(String method, String path, String body, String... headers) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(API.uri(path)).method(method, HttpRequest.BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return API.send(request.build());
    }

    private static String login(String body) {
        TestApi.Answer answer = browser("POST", "/console/session", body, "Sec-Fetch-Site", "same-origin");
        assertEquals(200, answer.status(), answer.body());
        String cookie = answer.header("Set-Cookie");
        assertTrue(cookie.contains("; HttpOnly; SameSite=Strict"), cookie);
        assertFalse(cookie.contains(ROOT));
        return cookie.substring(0, cookie.indexOf(';'));
    }

    @Test
    void givenAProvidersRedirect_whenItHasAnyParameters_thenItGetsThePage() {
        String longCode = "code=" + "a".repeat(3500);
        for (String query : List.of(longCode + "&state=b&session_state=c&scope=d&scope=e", "error=access_denied")) {
            TestApi.Answer page = browser("GET", "/?" + query, "");
            assertEquals(200, page.status(), query);
            assertEquals(browser("GET", "/", "").body(), page.body());
        }
    }

    @Test
    void givenThePage_whenItsFilesAreAskedFor_thenEachIsThereAndNothingElseIsAllowed() {
        TestApi.Answer page = browser("GET", "/", "");
        assertTrue(page.header("Content-Security-Policy").startsWith("default-src 'none'; script-src 'self' 'sha256-"));
        Matcher links = Pattern.compile("\"(/console/[^\"]+[a-z])\"").matcher(page.body());
        int found = 0;
        while (links.find()) {
            TestApi.Answer file = browser("GET", links.group(1), "");
            assertEquals(200, file.status(), links.group(1));
            assertEquals(
                    304,
                    browser("GET", links.group(1), "", "If-None-Match", file.header("ETag"))
                            .status());
            found++;
        }
        assertTrue(found >= 4, page.body());
        for (String bad : List.of("/console/%2e%2e%2fpom.xml", "/console/none.js", "/console/lib/x/y.js")) {
            assertEquals(404, browser("GET", bad, "").status(), bad);
        }
    }

    @Test
    void givenAPathThatNamesNoFileOfTheConsole_whenItIsAskedFor_thenItIsNotFound() {
        assertEquals(200, browser("GET", "/console/ui/style.css", "").status());
        for (String bad : List.of(
                "ui",
                "ui/",
                "ui/none.js",
                "ui//style.css",
                "ui%2fstyle.css",
                "ui%5cstyle.css",
                "ui/%2e%2e%2findex.html",
                "%2e%2e/lifecycle%2fhttp%2fopenapi.json",
                "../control/openapi/openapi.json",
                "lib/lit-html/directives")) {
            assertEquals(404, browser("GET", "/console/" + bad, "").status(), bad);
        }
    }

    @Test
    void givenAKey_whenABrowserLogsIn_thenItsCookieStandsForTheKeyUntilThatIsRevoked() {
        TestApi.Answer made = API.post(
                "/v2/keys", "{\"name\":\"browser\",\"permissions\":[\"can_create_tenant\",\"can_create_db\"]}");
        String cookie = login("{\"key\":\"" + made.text("secret") + "\"}");
        assertEquals(
                "browser",
                browser("GET", "/v2/keys/current", "", "Cookie", cookie).text("name"));
        assertEquals(
                401,
                browser("GET", "/v2/keys/current", "", "Cookie", cookie + "x").status());
        assertEquals(401, browser("GET", "/v2/keys/current", "").status());
        assertEquals(
                403,
                browser("DELETE", "/v2/keys/x", "", "Cookie", cookie, "Sec-Fetch-Site", "same-origin")
                        .status());
        assertEquals(200, API.delete("/v2/keys/" + made.text("id")).status());
        assertEquals(
                401, browser("GET", "/v2/keys/current", "", "Cookie", cookie).status());
    }

    @Test
    void givenASession_whenAnotherSiteUsesIt_thenNothingIsChanged() {
        String cookie = login("{\"key\":\"" + ROOT + "\"}");
        String host = API.uri("/").getAuthority();
        String body = "{\"name\":\"theirs\"}";
        assertEquals(403, browser("POST", "/v2/tenants", body, "Cookie", cookie).status());
        assertEquals(
                403,
                browser("POST", "/v2/tenants", body, "Cookie", cookie, "Sec-Fetch-Site", "cross-site")
                        .status());
        assertEquals(
                403,
                browser("POST", "/v2/tenants", body, "Cookie", cookie, "Origin", "http://evil.example")
                        .status());
        assertEquals(404, API.get("/v2/tenants/theirs").status());
        assertEquals(
                201,
                browser("POST", "/v2/tenants", body, "Cookie", cookie, "Origin", "http://" + host)
                        .status());
        assertEquals(
                403,
                browser("POST", "/console/session", "{\"key\":\"" + ROOT + "\"}")
                        .status());
    }

    @Test
    void givenALoginLink_whenUsedTwice_thenItWorksOnce() {
        String path = API.post("/v2/keys/current/login-link", "").text("path");
        String body = "{\"link\":\"" + path.substring(path.indexOf('=') + 1) + "\"}";
        String cookie = login(body);
        assertEquals(
                "bootstrap",
                browser("GET", "/v2/keys/current", "", "Cookie", cookie).text("name"));
        assertEquals(
                401,
                browser("POST", "/console/session", body, "Sec-Fetch-Site", "same-origin")
                        .status());
        TestApi.Answer out =
                browser("DELETE", "/console/session", "", "Cookie", cookie, "Sec-Fetch-Site", "same-origin");
        assertEquals(204, out.status());
        assertTrue(out.header("Set-Cookie").contains("Max-Age=0"));
    }
}
