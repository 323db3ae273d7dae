package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** Assertions about messages and other output. */
public final class Texts {

    private Texts() {}

    public static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
        }
    }
}
