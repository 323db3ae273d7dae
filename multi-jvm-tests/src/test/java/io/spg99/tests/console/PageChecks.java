package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.client.Browser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Collects what keeps somebody from using the Console's pages with a keyboard, on a phone, or in one of the themes. */
final class PageChecks {

    private final Browser browser;
    private final List<String> faults = new ArrayList<>();

    PageChecks(Browser browser) {
        this.browser = browser;
    }

    /** Call this again after the browser has loaded another document. */
    void install() throws IOException {
        for (String name : List.of("/axe.min.js", "/console/page-checks.js")) {
            try (InputStream script = Objects.requireNonNull(getClass().getResourceAsStream(name))) {
                browser.run(new String(script.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
    }

    void assertNoFaults(List<String> complaints) {
        faults.addAll(complaints);
        assertEquals("", String.join("\n", faults));
    }

    void resize(int width) {
        browser.command(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 768, "deviceScaleFactor", 1, "mobile", false));
    }

    private void note(String where, String check) {
        browser.run("return pageChecks." + check).forEach(fault -> faults.add(where + ": " + fault.asText()));
    }

    void keyboard(String where) {
        browser.run("pageChecks.expectAllControls()");
        // The focus also stops at areas that scroll, and outside the page. So the first round may not be enough.
        for (int round = 0, left;
                round < 4
                        && (left = browser.run("return pageChecks.controlsLeft()")
                                        .asInt())
                                > 0;
                round++) {
            browser.press(Browser.TAB.repeat(left + 2 + 10 * round * round));
        }
        note(where, "keyboardFaults()");
    }

    /** Only the colours differ between the themes, so the other rules run once for each width. */
    void looks(String where) {
        browser.prefer("light");
        note(where + ", light", "axe([])");
        note(where, "overflow()");
        browser.prefer("dark");
        note(where + ", dark", "axe(['color-contrast', 'link-in-text-block'])");
        resize(390);
        note(where + ", dark on a phone", "axe([])");
        note(where + ", on a phone", "overflow()");
        resize(1280);
    }

    void widthsInRussian(String where) {
        switchLanguageTo("ru");
        for (int width : List.of(390, 721, 800, 1081)) {
            resize(width);
            note(where + ", in Russian at " + width, "overflow()");
        }
        resize(1280);
        switchLanguageTo("en");
    }

    private void switchLanguageTo(String language) {
        browser.run("document.querySelector('nav button[lang]').click()");
        browser.see("html[lang=" + language + "]", "");
    }
}
