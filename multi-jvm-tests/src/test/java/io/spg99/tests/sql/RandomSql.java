package io.spg99.tests.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Random statements for {@link SqlOutcomesIT}. In their texts, {@code @} stands for the schema. */
final class RandomSql {

    static final String SCHEMA = """
            CREATE SCHEMA @;
            CREATE TABLE @.entry (mark int, n int);
            CREATE TABLE @.stock AS SELECT n, 0 AS sold FROM generate_series(1, 2000) n;
            CREATE TABLE @.seat (n int UNIQUE DEFERRABLE INITIALLY DEFERRED);
            INSERT INTO @.seat VALUES (1);
            CREATE FUNCTION @.add(mark int, n int) RETURNS int LANGUAGE sql
                AS 'INSERT INTO @.entry VALUES (mark, n) RETURNING n';
            CREATE PROCEDURE @.add_and_commit(mark int, divisor int) LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO @.entry VALUES (mark, 1); COMMIT; PERFORM 1 / divisor; END'""";

    /**
     * @param forPsql the same statement, or one that fails in the same way if only HTTP refuses it
     * @param mark    of the rows that it adds to the table {@code entry}; 0 if it adds none
     */
    record Step(String text, String forPsql, int mark) {
        static Step of(String text, int mark) {
            return new Step(text, text, mark);
        }

        static Step refused(String text, String sqlState, int mark) {
            return new Step(text, "DO 'BEGIN RAISE SQLSTATE ''" + sqlState + "''; END'", mark);
        }
    }

    private static final int SUCCESSES = 8;
    private static final int FAILURES = 9;

    private final Random random;
    private int marks;
    private int successes;
    private int failures;

    RandomSql(Random random) {
        this.random = random;
    }

    Step statement(int percentFailing) {
        int mark = ++marks;
        int rows = 1 + random.nextInt(random.nextBoolean() ? 4 : 1500);
        // The kinds come in turn, so that a short run has them all.
        return random.nextInt(100) < percentFailing
                ? failing(failures++ % FAILURES, mark, rows)
                : succeeding(successes++ % SUCCESSES, mark, rows);
    }

    private static String insert(int mark, int rows) {
        return "INSERT INTO @.entry SELECT " + mark + ", generate_series(1, " + rows + ")";
    }

    private Step succeeding(int kind, int mark, int rows) {
        return switch (kind) {
            case 0 -> Step.of(insert(mark, rows), mark);
            case 1 -> Step.of(insert(mark, rows) + " RETURNING n", mark);
            case 2 -> Step.of("SELECT @.add(" + mark + ", n) FROM generate_series(1, " + rows + ") n", mark);
            case 3 -> Step.of("WITH added AS (" + insert(mark, rows) + " RETURNING n) TABLE added", mark);
            case 4 -> Step.of("UPDATE @.stock SET sold = sold + 1 WHERE n <= " + rows + " RETURNING n", 0);
            case 5 -> Step.of("DELETE FROM @.stock WHERE n % 97 = " + random.nextInt(97) + " RETURNING n", 0);
            // These two fail inside a transaction block.
            case 6 -> Step.of("CALL @.add_and_commit(" + mark + ", 1)", mark);
            default -> Step.of(random.nextBoolean() ? "VACUUM @.seat" : "CREATE INDEX CONCURRENTLY ON @.seat (n)", 0);
        };
    }

    private static Step failing(int kind, int mark, int rows) {
        String series = " FROM generate_series(1, " + rows + ") n";
        String add = "SELECT @.add(" + mark + ", 1), ";
        return switch (kind) {
            case 0 -> Step.of("SELECT @.add(" + mark + ", n), 1 / (n - " + rows + ")" + series, mark);
            case 1 -> Step.of("INSERT INTO @.seat SELECT @.add(" + mark + ", 1)", mark);
            case 2 -> Step.of("INSERT INTO @.seat SELECT @.add(" + mark + ", 1) RETURNING n", mark);
            case 3 -> Step.refused(insert(mark, 1) + " RETURNING repeat('x', 11000000 + n)", "54000", mark);
            case 4 -> Step.refused("COPY (" + insert(mark, rows) + " RETURNING n) TO STDOUT", "0A000", mark);
            case 5 -> Step.refused("COPY @.entry FROM STDIN", "0A000", 0);
            case 6 -> Step.of("CALL @.add_and_commit(" + mark + ", 0)", mark);
            case 7 -> Step.of(add + "pg_cancel_backend(pg_backend_pid()), pg_sleep(3600)", mark);
            default -> Step.of(add + "pg_terminate_backend(pg_backend_pid()), pg_sleep(3600)", mark);
        };
    }

    /** Statements for one transaction, perhaps with savepoints of one name. */
    List<Step> transactionBody() {
        List<Step> steps = new ArrayList<>();
        int savepoints = 0;
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
            if (random.nextInt(3) == 0) {
                steps.add(Step.of("SAVEPOINT s", 0));
                savepoints++;
            }
            steps.add(random.nextInt(4) == 0 ? statement(70) : succeeding(random.nextInt(6), ++marks, 3));
            if (savepoints > 0 && random.nextBoolean()) {
                boolean releases = random.nextInt(3) == 0;
                steps.add(Step.of(releases ? "RELEASE s" : "ROLLBACK TO s", 0));
                savepoints -= releases ? 1 : 0;
            }
        }
        return steps;
    }

    /** @param leftOpen whether the script ends inside a transaction */
    List<Step> script(boolean leftOpen) {
        List<Step> steps = new ArrayList<>();
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
            if (random.nextInt(3) == 0) {
                steps.add(Step.of("BEGIN", 0));
                steps.addAll(transactionBody());
                steps.add(Step.of(random.nextInt(3) == 0 ? "ROLLBACK" : "COMMIT", 0));
            } else {
                steps.add(statement(20));
            }
        }
        if (leftOpen) {
            steps.add(Step.of("BEGIN", 0));
            steps.addAll(transactionBody());
        }
        return steps;
    }
}
