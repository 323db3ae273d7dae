package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ObjectKeyTest {

    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]*(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*");

    @Test
    void everyShortKeyIsValidExactlyIfItHasTheForm() {
        checkWithEndings("", 6);
        for (char c = 0; c < 0x200; c++) {
            check("a/" + c);
            check("a" + c + "a");
        }
    }

    private static void checkWithEndings(String key, int more) {
        check(key);
        for (char c : more == 0 ? new char[0] : "a-./ ".toCharArray()) {
            checkWithEndings(key + c, more - 1);
        }
    }

    private static void check(String key) {
        assertEquals(FORM.matcher(key).matches(), ObjectKey.isValid(key), key);
    }

    @Test
    void aKeyHasAtMost900Characters() {
        assertTrue(ObjectKey.isValid("a".repeat(900)));
        assertFalse(ObjectKey.isValid("a".repeat(901)));
    }
}
