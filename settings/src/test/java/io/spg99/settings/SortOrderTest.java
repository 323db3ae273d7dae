package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SortOrderTest {

    private static final ValueType TYPE = DatabaseSetting.LOCALE.type();

    private static final List<String> LANGUAGES =
            List.of("en", "DE", "sr", "und", "fil", "iw", "German", "C", "xx", "");

    private static final List<String> PIECES = List.of(
            "-US",
            "_de",
            "-Latn",
            "-419",
            "_United States",
            "_POSIX",
            "-u",
            "-u-co-phonebk",
            "-u-kn",
            "-ks-level2",
            "-kr-digit-latn",
            "-kn-false",
            "-x-icu",
            ".UTF-8",
            ".1252",
            "@euro",
            "@latin",
            "@collation=phonebook",
            "-",
            "@",
            ".",
            " ",
            "'",
            "$1",
            "\\",
            "\0",
            "İ",
            "é");

    @ParameterizedTest
    @CsvSource(textBlock = """
            C, C.UTF-8
            POSIX, C.UTF-8
            C.utf8, C.UTF-8
            ucs_basic, C.UTF-8
            pg_c_utf8, C.UTF-8
            en_US.UTF-8, en-US
            en_US.utf8, en-US
            en_US, en-US
            en-us, en-US
            en-US-x-icu, en-US
            English_United States.1252, en-US
            Russian_Russia.1251, ru-RU
            de, de
            de_DE@euro, de-DE
            de_DE.ISO-8859-15@euro, de-DE
            sr_RS@latin, sr-Latn-RS
            zh_hant_tw, zh-Hant-TW
            es-419, es-419
            fil_PH, fil-PH
            iw_IL, he-IL
            und, und
            unicode, und
            und-x-icu, und
            en_US_POSIX, en-US-u-va-posix
            de-DE-u-co-phonebk, de-DE-u-co-phonebk
            de@collation=phonebook, de-u-co-phonebk
            en-u-ks-level2-kn, en-u-kn-true-ks-level2
            ru-u-kr-cyrl-latn-digit, ru-u-kr-cyrl-latn-digit
            """)
    void aNameAsPeopleTypeItHasOneCanonicalText(String typed, String canonical) {
        assertEquals(Optional.of(canonical), TYPE.parse(typed));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            xx_YY.UTF-8            | the language "xx" is unknown
            klingon                | the language "klingon" is unknown
            en-US-US               | "us" is not a script or a region
            en-                    | "" is not a script or a region
            en-u                   | the option "" is not one of co, ka
            en-u-ca-gregory        | the option "ca" is not one of co, ka
            en-u-ks-level9         | the option ks takes one of level1
            en-u-co                | the option co takes one of compat
            en-u-kr-latn-latn      | without repeats
            en-u-kn-kn             | the option kn is given twice
            de_DE@mark             | the modifier "@mark" is unknown
            en/US                  | it does not have the form
            """)
    void aRefusalNamesItsCause(String typed, String cause) {
        assertEquals(Optional.empty(), TYPE.parse(typed));
        assertTrue(TYPE.rule(typed).contains(cause), TYPE.rule(typed));
    }

    @Test
    void anyTextIsRefusedWithACauseOrBecomesAWellFormedTagThatStaysTheSame() {
        Random random = Seed.random();
        int accepted = 0;
        for (int round = 0; round < 5000; round++) {
            StringBuilder typed = new StringBuilder(LANGUAGES.get(random.nextInt(LANGUAGES.size())));
            random.ints(random.nextInt(5), 0, PIECES.size()).forEach(piece -> typed.append(PIECES.get(piece)));
            String text = typed.toString();
            Optional<String> parsed = TYPE.parse(text);
            if (parsed.isEmpty()) {
                assertNotEquals(TYPE.rule(), TYPE.rule(text), text);
                continue;
            }
            accepted++;
            String tag = parsed.get();
            assertEquals(parsed, TYPE.parse(tag), text);
            assertEquals(parsed, TYPE.parse(text.toUpperCase(Locale.ROOT)), text);
            if (!tag.equals(SortOrder.CODE_POINTS)) {
                assertEquals(
                        tag, new Locale.Builder().setLanguageTag(tag).build().toLanguageTag(), text);
            }
        }
        assertTrue(accepted > 500, "accepted=" + accepted);
    }
}
