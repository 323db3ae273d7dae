package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionEffectTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            INSERT INTO t VALUES (1)                 | NONE        | false | false | ``
            delete from t ReTurning *                | NONE        | true  | false | ``
            ; /* a /* b */ */ (SELECT 1)             | NONE        | true  | false | ``
            EXECUTE p                                | NONE        | true  | false | ``
            COPY t TO STDOUT                         | NONE        | true  | false | ``
            CALL p()                                 | NONE        | true  | true  | ``
            DO 'BEGIN NULL; END'                     | NONE        | false | false | ``
            DO 'BEGIN COMMIT; END'                   | NONE        | false | true  | ``
            CREATE INDEX CONCURRENTLY ON t (a)       | NONE        | false | true  | ``
            START TRANSACTION                        | BEGIN       | false | false | ``
            ;END/**/WORK AND CHAIN                   | COMMIT      | false | false | ``
            COMMIT PREPARED 'a'                      | NONE        | false | false | ``
            PREPARE TRANSACTION 'a'                  | PREPARE     | false | false | ``
            PREPARE transaction AS SELECT 1          | NONE        | false | false | ``
            ABORT                                    | ROLLBACK    | false | false | ``
            ROLLBACK PREPARED 'to'                   | NONE        | false | false | ``
            ROLLBACK TRANSACTION TO SAVEPOINT "a";   | ROLLBACK_TO | false | false | a
            SAVEPOINT A                              | SAVEPOINT   | false | false | a
            RELEASE "A"                              | RELEASE     | false | false | A
            RELEASE savepoint                        | RELEASE     | false | false | savepoint
            """)
    void givenAStatement_whenRead_thenItsKindIsKnown(
            String text, TransactionEffect.Control control, boolean rows, boolean commitsByItself, String savepoint) {
        assertEquals(new TransactionEffect(control, rows, commitsByItself, savepoint), TransactionEffect.of(text));
    }
}
