package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No block of the guide is left out without a reason. */
class GuidePageTest {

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
                List.of(new GuidePage.Step(5, "second\n"), new GuidePage.Step(7, "third\n")), GuidePage.steps(page));
    }

    @ParameterizedTest
    @ValueSource(strings = {"```", "```bash", "<!-- not run: -->\n```js", "<!-- not run: Why. -->\nText.\n```js"})
    void givenABlockThatCannotRunAndHasNoReason_thenThePageIsRefused(String beginning) {
        assertThrows(IllegalArgumentException.class, () -> GuidePage.steps(beginning + "\ncode\n```\n"));
    }
}
