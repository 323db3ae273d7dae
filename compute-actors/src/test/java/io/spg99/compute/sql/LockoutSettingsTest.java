package io.spg99.compute.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LockoutSettingsTest {

    @ParameterizedTest
    @CsvSource({
        "statement_timeout, 1ms, true",
        "statement_timeout, 30, true",
        "transaction_timeout, 5us, true",
        "idle_session_timeout, 0.05s, true",
        "Statement_Timeout, 99 ms, true",
        "statement_timeout, 0, false",
        "statement_timeout, 100ms, false",
        "statement_timeout, 5s, false",
        "idle_in_transaction_session_timeout, 1min, false",
        "statement_timeout, whatever, false",
        "lock_timeout, 1ms, false",
        "local_preload_libraries, nosuch, true",
        "local_preload_libraries, '', false",
        "search_path, nosuch, false",
    })
    void givenSetting_thenOnlyWhatKeepsEverybodyOutDoes(String name, String value, boolean locksOut) {
        assertEquals(locksOut, LockoutSettings.locksOut(name, value));
    }
}
