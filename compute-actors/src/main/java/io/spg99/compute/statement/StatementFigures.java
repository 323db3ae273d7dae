package io.spg99.compute.statement;

/**
 * The execution statistics of one normalised statement since they were last reported.
 *
 * @param id          PostgreSQL's: the same in each generation
 * @param text        with {@code $1} in the place of each constant; without secrets
 * @param totalMillis of all executions; those that failed are not counted
 * @param maxMillis   of the longest since the server started
 * @param rows        returned or changed
 * @param blocksRead  that were not in PostgreSQL's buffers
 * @param blocksHit   that were
 */
public record StatementFigures(
        long id,
        String text,
        long calls,
        double totalMillis,
        double maxMillis,
        long rows,
        long blocksRead,
        long blocksHit) {

    StatementFigures withoutText() {
        return new StatementFigures(id, "", calls, totalMillis, maxMillis, rows, blocksRead, blocksHit);
    }
}
