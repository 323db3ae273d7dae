package io.spg99.server.dev;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StockOptionsTest {

    private final List<String> said = new ArrayList<>();

    private static StockOptions with(String variable, String value) {
        return new StockOptions(Map.of("POSTGRES_PASSWORD", "secret", variable, value), List.of(), Optional.empty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            --encoding=UTF-8 --lc-collate=C --locale=de_DE.utf8 | C.UTF-8
            -EUTF8 --locale 'en_US.UTF-8'                       | en-US
            --locale=C --icu-locale=sv-SE --auth-host=md5       | sv-SE
            --locale=de_DE.utf8 --no-locale                     | C.UTF-8
            """)
    void theOptionsOfInitdbChooseTheSortOrder(String options, String locale) {
        assertEquals(Optional.of(locale), with("POSTGRES_INITDB_ARGS", options).checkFirstStart(said::add));
        assertEquals(List.of(), said);
    }

    @ParameterizedTest
    @CsvSource({
        "POSTGRES_INITDB_ARGS,-E LATIN1",
        "POSTGRES_INITDB_ARGS,--auth=trust",
        "POSTGRES_INITDB_ARGS,--auth-local=reject",
        "POSTGRES_INITDB_ARGS,--locale=?",
        "POSTGRES_HOST_AUTH_METHOD,trust",
        "POSTGRES_HOST_AUTH_METHOD,cert"
    })
    void otherDataOrAccessEndsTheFirstStart(String variable, String value) {
        UserError error =
                assertThrows(UserError.class, () -> with(variable, value).checkFirstStart(said::add));
        assertTrue(error.toString().contains(variable), error::toString);
    }

    @ParameterizedTest
    @CsvSource({"POSTGRES_INITDB_ARGS,--no-sync", "POSTGRES_INITDB_WALDIR,/wal"})
    void anyOtherDifferenceIsNamed(String variable, String value) {
        with(variable, value).checkFirstStart(said::add);
        assertTrue(said.getFirst().contains(variable), said::toString);
    }

    @Test
    void aReplacementOfThePostgresImageSortsLikeIt_andAnotherPlatformKeepsItsDefault() {
        assertEquals(Optional.of("en-US"), with("POSTGRES_DB", "app").checkFirstStart(said::add));
        assertEquals(
                Optional.empty(), new StockOptions(Map.of(), List.of(), Optional.empty()).checkFirstStart(said::add));
    }

    @Test
    void anExistingVolumeOpensWithAWarning() {
        with("POSTGRES_HOST_AUTH_METHOD", "trust").checkLaterStart(said::add);
        assertTrue(said.getFirst().contains("need their password"), said::toString);
    }
}
