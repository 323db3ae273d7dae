package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlCommandsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            select 1; drop table item; select 2                                       | SELECT, DROP TABLE
            WITH gone AS (DELETE FROM item RETURNING id) TABLE gone                   | DELETE
            SELECT 'delete from item'                                                 | SELECT
            secret                                                                    | other
            DO E'BEGIN FETCH source INTO given; DELETE FROM "item" t; END'            | DO DELETE
            DO $$BEGIN UPDATE "delete" SET "drop table" = 1; TRUNCATE log; END$$      | DO UPDATE, DO TRUNCATE
            DO $$ BEGIN EXECUTE format('ALTER ROLE %I PASSWORD %L', a, b); END $$     | DO ALTER ROLE
            DO $$ BEGIN PERFORM FROM item FOR UPDATE; PERFORM last_update; END $$     | DO
            explain (analyze, format json) delete from item                           | EXPLAIN DELETE
            EXPLAIN ANALYZE CREATE TABLE copy AS TABLE item                           | EXPLAIN CREATE TABLE
            EXPLAIN SELECT FROM item FOR NO KEY UPDATE                                | EXPLAIN
            PREPARE add AS INSERT INTO item VALUES (1); EXECUTE add                   | PREPARE INSERT, EXECUTE
            """)
    void aScriptIsNamedByItsCommands_andByTheChangesInsideThem(String script, String commands) {
        assertEquals(commands, String.join(", ", SqlCommands.of(SqlWork.script(script, 0))));
    }
}
