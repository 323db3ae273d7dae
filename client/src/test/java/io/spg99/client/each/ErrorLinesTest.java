package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ErrorLinesTest {

    private static ErrorLines read(String output) {
        ErrorLines lines = new ErrorLines();
        output.lines().forEach(lines::add);
        return lines;
    }

    @Test
    void theErrorIsThatOfPostgresOrElseOfTheProgram() {
        assertEquals("ERROR: no such table", read("""
                Migration V2 failed
                Message    : ERROR: no such table
                Caused by: FlywayException: rolled back
                \tat Main.main
                """).error());
        assertEquals("django.db.utils.IntegrityError: null values", read("""
                Traceback (most recent call last):
                django.db.utils.IntegrityError: null values
                DETAIL:  Key (id)=(7) is duplicated.

                  Applying shop.0002...""").error());
        assertEquals("ERROR: no such table", read("""
                psql:v.sql:2: ERROR:  no such table
                psql:v.sql:3: ERROR:  current transaction is aborted, commands ignored until end of transaction block
                """).error());
    }

    @Test
    void aStackAHeadingAndASpinnerExplainNothing() {
        assertEquals(
                "MigrationLocked: Migration table is already locked", read("""
                \u001B[31mMigrationLocked: Migration table is already locked\u001B[39m
                    at Migrator._getLock (/app/node_modules/knex/Migrator.js:343:13)
                }
                """).lastLine());
        assertEquals(
                "ERROR: Exception Primary Reason: Could not acquire change log lock.",
                read("""
                ERROR: Exception Details
                ERROR: Exception Primary Class:  LockException
                ERROR: Exception Primary Reason: Could not acquire change log lock.
                ERROR: Exception Primary Source: 4.33.0
                """).error());
        assertEquals(
                "reading",
                read("reading\n\u001B[?25l[⣷] applying...\u001B[2K\u001B[1G[⣯] applying...")
                        .lastLine());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ERROR:  division by zero",
                "psql:<stdin>:3: ERROR:  division by zero",
                "PG::DivisionByZero: ERROR:  division by zero",
                "DBD::Pg::db do failed: ERROR:  division by zero at x.pl line 3.",
                "Caused by: org.postgresql.util.PSQLException: ERROR: division by zero",
                "psycopg2.errors.DivisionByZero: division by zero",
                "Error: pq: division by zero",
                "ERROR: division by zero (SQLSTATE 22012)",
                "[⣷] Pulling schema...error: division by zero\n  length: 92,\n  severity: 'ERROR',",
                "Error: division by zero\n    at prompt (/app/kit.js:1:2)"
            })
    void theDriversErrorsAreCertain(String output) {
        assertTrue(read(output).hasCertainError());
        assertTrue(
                read(output).error().contains("division by zero"), read(output).error());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "psql:v.sql:1: NOTICE:  skipped ERROR:  old",
                " 7 | PG::Error: ERROR:  no card",
                " ERROR:  the only column of a row",
                "0 errors: all is well"
            })
    void aQuotedErrorIsNot(String output) {
        assertFalse(read(output).hasCertainError());
    }

    @Test
    void noOtherOutputHidesAnErrorOfPsql_andTheErrorIsShort() {
        List<String> parts = List.of(
                "\n",
                " ",
                "|",
                ":",
                "ERROR:",
                "error: ",
                "    at ",
                "\u001B[",
                "[⣷] ",
                "...",
                "psql:",
                "x".repeat(900));
        Random random = new Random(Seed.get());
        for (int round = 0; round < 300; round++) {
            String noise = Stream.generate(() -> parts.get(random.nextInt(parts.size())))
                    .limit(random.nextInt(40))
                    .collect(Collectors.joining());

            ErrorLines lines = read(noise + "\nERROR:  division by zero\n" + noise);

            assertTrue(lines.hasCertainError(), noise);
            assertTrue(lines.error().startsWith("ERROR:") && lines.error().length() <= 301, noise);
        }
    }
}
