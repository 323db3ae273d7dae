package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No block of the guide is left out without a reason, and a shown output matches only the real one. */
class GuidePageTest {

    private static final ShownOutput SHOWN = new ShownOutput("""
            AT                    LSN        ROLE
            2026-12-26T14:05:07Z  0/20A4F10  tnt_3f9c  DELETE 5000 rows
            -------
            …
            at 127.0.0.1:6432
            """);

    @Test
    void givenAMark_thenOnlyTheBlockAfterItIsLeftOut() {
        String page = """
                <!-- not run: It never ends. -->
                ```sh
                first
                ```
                <!-- setup: second -->
                1. Run this:
                   ```sh
                   third
                   ```
                ```text
                output
                ```
                """;

        assertEquals(
                List.of(
                        new GuidePage.Step(5, "second\n", Optional.empty()),
                        new GuidePage.Step(7, "third\n", Optional.of(new ShownOutput("output\n")))),
                GuidePage.steps(page));
    }

    @Test
    void givenASentenceBeforeATextBlock_thenThatBlockIsNoOutput() {
        String page = "```sh\nfirst\n```\n\nA file:\n\n```text\ndata\n```\n";

        assertEquals(List.of(new GuidePage.Step(1, "first\n", Optional.empty())), GuidePage.steps(page));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "NOTICE: slow\nAT LSN ROLE\n2027-01-02T03:04:05Z 1/AB00010 tnt_zz DELETE 5000 rows\n-----\nat 127.0.0.1:40001\n",
                "AT     LSN   ROLE \n\n 2026-12-26T14:05:07.123Z  0/20A4F10  tnt_3f9c  DELETE 5000 rows\n---------\nmore\nat 127.0.0.1:1"
            })
    void givenAnOutputThatDiffersInItsVaryingParts_thenItMatches(String printed) {
        assertTrue(SHOWN.isPartOf(printed));
    }

    @ParameterizedTest
    @CsvSource({"5000, 4999", "ROLE, USER", "0/20A4F10, none", "AT, THAT", "6432, 6432 failed", "rows, 'rows\nerror'"})
    void givenAnOutputThatDiffersElsewhere_thenItDoesNotMatch(String shown, String printed) {
        assertFalse(SHOWN.isPartOf(SHOWN.text().replace(shown, printed)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"```", "```bash", "<!-- not run: -->\n```js", "<!-- not run: Why. -->\nText.\n```js"})
    void givenABlockThatCannotRunAndHasNoReason_thenThePageIsRefused(String beginning) {
        assertThrows(IllegalArgumentException.class, () -> GuidePage.steps(beginning + "\ncode\n```\n"));
    }
}
