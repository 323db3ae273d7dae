package io.spg99.pageserver.prepare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

class StatementErrorTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            22P02 | invalid input syntax for type integer: "secret" | pg_strtoint32_safe | false
            22012 | secret                                          | exec_stmt_raise    | false
            57014 | secret                                          | exec_stmt_raise    | false
            22012 | division by zero                                | int4div            | true
            """)
    void anErrorOfTheDriverKeepsItsMessageOnlyIfThatCannotQuoteARow(
            String code, String message, String routine, boolean kept) {
        SQLException reported =
                new PSQLException(new ServerErrorMessage("C%s\0M%s\0R%s\0".formatted(code, message, routine)));

        SQLException shown = StatementError.withoutValues(reported, "REINDEX INDEX i");

        assertTrue(shown.toString().contains("REINDEX INDEX i: SQLSTATE " + code), shown.toString());
        assertEquals(kept, shown.toString().contains(message), shown.toString());
        assertEquals(code, shown.getSQLState());
        assertNull(shown.getCause());
    }
}
