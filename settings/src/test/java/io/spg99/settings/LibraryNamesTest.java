package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LibraryNamesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            pgaudit,auto_explain                          | auto_explain, pgaudit
            'pg_stat_statements, "PGAudit"' pgaudit.so    | pgaudit
            $libdir/timescaledb,pg_cron                   | timescaledb
            pg_cron                                       | none
            None                                          | none
            """)
    void aListIsReadAsGuidesWriteIt(String typed, String canonical) {
        assertEquals(Optional.of(canonical), new LibraryNames().parse(typed));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", " , ", "''", "none, pgaudit", "/tmp/x", "../x", "a;b", "a b c d e f g h i j k l m n o p q"})
    void anEmptyTextAndAPathAreRefused(String typed) {
        assertEquals(Optional.empty(), new LibraryNames().parse(typed));
    }
}
