package io.spg99.pgwire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlReferencesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    EXECUTE Next_Item(1)                           | next_item
                    execute /* item */ "A ""b"                     | A "b
                    EXPLAIN (ANALYZE) EXECUTE item                 | item
                    CREATE TABLE t AS EXECUTE item; EXECUTE other  | item,other
                    DEALLOCATE item; DEALLOCATE PREPARE "Other"    | -item,-Other
                    SELECT 'execute item', $$execute item$$        | ``
                    SELECT execute item -- execute item            | ``
                    """)
    void givenSql_thenTheStatementsThatItUsesAreFound(String sql, String expected) {
        StringJoiner found = new StringJoiner(",");
        SqlScanner scanner = new SqlScanner(use -> found.add((use.deallocates() ? "-" : "") + use.name()));
        ByteBuf bytes = Unpooled.copiedBuffer(sql, StandardCharsets.UTF_8);
        scanner.scan(bytes, 0, bytes.readableBytes());
        scanner.end();
        assertEquals(expected, found.toString());
    }
}
