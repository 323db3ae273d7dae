package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.each.ReadOnlyQuery.Column;
import io.spg99.client.each.ReadOnlyQuery.Kind;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The output of {@code spg99 each --sql}. {@code EachIT} runs real queries. */
class EachQueryTest extends EachFixture {

    private static final DatabaseName A = new DatabaseName("shop", "a");
    private static final DatabaseName LONGER = new DatabaseName("shop", "longer");
    private static final List<Column> NAME_AND_SUM =
            List.of(new Column("=name", Kind.TEXT), new Column("sum", Kind.NUMBER));

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    private EachRows rows(String format) {
        return rows(format, false);
    }

    private EachRows rows(String format, boolean forSpreadsheet) {
        PrintStream stream = new PrintStream(out, false, StandardCharsets.UTF_8);
        ShellCaller caller =
                new ShellCaller(Map.of(), directory, InputStream.nullInputStream(), stream, stream, Optional.empty());
        return new EachRows(new Output(caller, format), List.of(A, LONGER), forSpreadsheet);
    }

    private static List<Optional<String>> row(String... values) {
        return Stream.of(values)
                .map(value -> Optional.of(value).filter(text -> !text.equals("NULL")))
                .toList();
    }

    private String printed() {
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void csvHasTheExactValues() {
        rows("csv").print(A, NAME_AND_SUM, List.of(row("+49 30", "-Infinity")));

        assertEquals("database,=name,sum\r\nshop/a,+49 30,-Infinity\r\n", printed());
    }

    @Test
    void csvHasOneHeader_andNoCellBecomesAFormulaInASpreadsheet() {
        EachRows rows = rows("csv", true);
        rows.print(A, NAME_AND_SUM, List.of(row("=1+1", "-5"), row(" @x", "-Infinity"), row("-5", "NULL")));
        rows.print(LONGER, NAME_AND_SUM, List.of(row("a;=b\n\"", "1"), row("", "2")));

        assertEquals(
                String.join(
                        "\r\n",
                        "database,'=name,sum",
                        "shop/a,'=1+1,-5",
                        "shop/a,' @x,'-Infinity",
                        "shop/a,'-5,",
                        "shop/longer,\"a;=b\n\"\"\",1",
                        "shop/longer,\"\",2",
                        ""),
                printed());
    }

    @Test
    void jsonLinesKeepTypesAndColumnsOfTheSameName() {
        List<Column> columns = List.of(
                new Column("database", Kind.TEXT),
                new Column("n", Kind.NUMBER),
                new Column("n", Kind.NUMBER),
                new Column("paid", Kind.BOOLEAN),
                new Column("more", Kind.JSON));

        rows("json").print(A, columns, List.of(row("NULL", "0.10", "NaN", "t", "{\"k\": [1]}")));

        assertEquals("""
                {"database":"shop/a","database_2":null,"n":0.10,"n_2":"NaN","paid":true,"more":{"k":[1]}}
                """, printed());
    }

    @Test
    void aTableIsPrintedBeforeTheLastDatabaseHasAnswered() {
        EachRows rows = rows("table");
        rows.print(A, NAME_AND_SUM, Collections.nCopies(60, row("\033[2J", "NULL")));
        assertTrue(printed().startsWith("database     =name  sum\nshop/a       \uFFFD[2J   -\n"), printed());

        rows.print(LONGER, NAME_AND_SUM, List.of(row("x", "1")));
        assertTrue(printed().endsWith("\nshop/longer  x      1\n"), printed());
    }

    @Test
    void aDatabaseWithOtherColumnsFails() {
        EachRows rows = rows("csv");
        rows.print(A, NAME_AND_SUM, List.of());

        assertThrows(Failure.class, () -> rows.print(LONGER, NAME_AND_SUM.reversed(), List.of(row("1", "x"))));
        assertEquals("database,=name,sum\r\n", printed());
    }

    @Test
    void eachDatabaseThatFailsIsNamedOnStandardError() {
        shop.intercept = request -> Optional.of(FakeApiServer.error(409, "Conflict", "it has no login"))
                .filter(any -> request.endsWith("/credentials"));

        FakeApiServer.Outcome outcome = shop.run("each", "shop/*", "--sql", "SELECT 1", "-o", "csv");

        expect(1, outcome, "4 databases failed: it has no login\n  shop/a\n", "lacks rows of 4 of 4 databases");
        assertEquals("", outcome.out());
    }
}
