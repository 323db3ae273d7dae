package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class SqlScriptTest {

    private static List<String> split(String text) {
        return SqlScript.split(text).stream().map(SqlStatement::text).toList();
    }

    private static void assertOne(String statement) {
        assertEquals(List.of(statement), split(statement));
    }

    @Test
    void givenStatements_whenSplit_thenEachBeginsWhereItsTextDoes() {
        String text = "SELECT 1;\n -- a remark;\n SELECT '𝄞;' ;; /* ; /* ; */ */ SELECT 3";
        assertEquals(List.of("SELECT 1", "SELECT '𝄞;' ", "SELECT 3"), split(text));
        // Characters, not chars: PostgreSQL counts 𝄞 as one.
        assertEquals(
                List.of(0, 25, 56),
                SqlScript.split(text).stream().map(SqlStatement::offset).toList());
    }

    @Test
    void givenSemicolonsThatEndNothing_whenSplit_thenTheStatementStaysWhole() {
        assertOne("SELECT 'a;''b;', \"c;\"\"d;\", E'\\';', $$;$$, $x$ $$; $x$, a$b");
        assertOne("SELECT $1, 1$2");
        assertOne("CREATE RULE r AS ON INSERT TO t DO (DELETE FROM a; DELETE FROM b)");
        assertOne("CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; SELECT 2; END");
        assertOne("CREATE OR REPLACE PROCEDURE p() LANGUAGE sql BEGIN ATOMIC DELETE FROM a; DELETE FROM b; END");
        assertOne("SELECT /* ; */ 1 -- ;");
    }

    @Test
    void givenATransaction_whenSplit_thenItsBeginIsNoBodyOfAFunction() {
        assertEquals(List.of("BEGIN", "SELECT 1", "END"), split("BEGIN; SELECT 1; END;"));
    }

    @Test
    void givenNothingOrSomethingWithoutAnEnd_whenSplit_thenPostgresIsToldWhatThereIs() {
        assertEquals(List.of(), split(" ; -- nothing\n ;"));
        assertOne("SELECT 'a; SELECT 2");
        assertOne("SELECT $$a; SELECT 2");
        assertOne("SELECT E'\\");
        assertEquals(List.of("SELECT 1", "/* SELECT 2; "), split("SELECT 1; /* SELECT 2; "));
        assertEquals(List.of("SELECT 1"), split("-- ends at a carriage return\rSELECT 1"));
    }
}
