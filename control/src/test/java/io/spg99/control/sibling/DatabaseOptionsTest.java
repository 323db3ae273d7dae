package io.spg99.control.sibling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabaseOptionsTest {

    /** @param options such as {@code "owner=me encoding=utf8"} */
    private static DatabaseOptions create(String options) {
        Map<String, String> named = Stream.of(options.split(" ", -1))
                .map(option -> option.split("=", -1))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        return DatabaseOptions.ofCreate(new SiblingRequest("id", "caller", SiblingRequest.Kind.CREATE, "new", named));
    }

    @ParameterizedTest
    @CsvSource({
        "owner=me encoding=UTF-8 tablespace=pg_default connection_limit=-1 strategy=FILE_COPY, ''",
        "owner= encoding=unicode locale= lc_ctype=en_US.utf8, ''",
        "locale=en_US.UTF-8, en-US",
        "lc_collate=de_DE.utf8 locale=C, de-DE",
        "lc_collate=C lc_ctype=C, C.UTF-8",
        "locale_provider=icu locale=fr lc_collate=C, fr",
        "locale_provider=icu lc_collate=C lc_ctype=C.UTF-8 icu_locale=en-US, en-US",
        "locale_provider=builtin lc_collate=en_US.UTF-8 builtin_locale=C.UTF-8, C.UTF-8"
    })
    void givenOptionsAsToolsSendThem_whenTheyAreRead_thenTheLocaleIsTheOneThatDecidesTheOrder(
            String options, String locale) {
        assertEquals(locale, create(options).locale().settings().getOrDefault(DatabaseSetting.LOCALE, ""));
    }

    @ParameterizedTest
    @CsvSource({
        "lc_collate=C, '', false",
        "lc_collate=C lc_ctype=C, C, false",
        "locale=POSIX, C, false",
        "locale=C lc_ctype=en_US.UTF-8, C.UTF-8, false",
        "locale=tr_TR.UTF-8, C.UTF-8, false",
        "locale_provider=icu icu_locale=en-US locale=C, C, false",
        "builtin_locale=C, C, false",
        "locale_provider=builtin lc_collate=C lc_ctype=C.UTF-8 builtin_locale=C.UTF-8, C.UTF-8, false",
        "locale_provider=builtin locale=C builtin_locale=C.UTF-8, C.UTF-8, true"
    })
    void givenOptionsAboutLetters_whenTheyAreRead_thenTheyHaveTheirEffectOrANotice(
            String options, String ctype, boolean notice) {
        LocaleOptions read = create(options).locale();

        assertEquals(ctype, read.settings().getOrDefault(DatabaseSetting.LC_CTYPE, ""));
        assertEquals(notice, read.notice().isPresent());
    }

    @ParameterizedTest
    @CsvSource({
        "encoding=LATIN1, 0A000",
        "icu_rules=&a<b, 0A000",
        "oid=20000, 0A000",
        "connection_limit=5, 0A000",
        "connection_limit=-2, 22023",
        "strategy=quick, 22023",
        "locale_provider=icu, 22023",
        "tablespace=fast, 42704",
        "locale=xx_YY, 42809",
        "locale=en_UK, 42809",
        "locale_provider=builtin locale=en_US, 42809",
        "locale_provider=libc icu_locale=de, 42P17",
        "icu_locale=de builtin_locale=C, 42P17",
        "lc_ctype=tr_TR.UTF-8, 0A000",
        "lc_ctype=nonsense, 42809",
        "is_template=maybe, 42601",
        "colour=red, 42601"
    })
    void givenAnOptionThatCannotBeHonoured_whenItIsRead_thenItIsRefused(String options, String sqlState) {
        assertEquals(
                sqlState,
                assertThrows(StatementRefusal.class, () -> create(options)).sqlState());
    }
}
