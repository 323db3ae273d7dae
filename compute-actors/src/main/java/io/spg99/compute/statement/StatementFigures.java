package io.spg99.compute.statement;

/**
 * The execution statistics of one normalised statement since they were last reported.
 *
 * @param id PostgreSQL's query ID, which is the same in each generation
 * @param text with {@code $1} in the place of each constant; without secrets
 * @param totalMillis the time of all successful executions
 * @param maxMillis the time of the longest execution since the server started
 * @param rows the rows that were returned or changed
 * @param blocksRead the blocks that were not in PostgreSQL's buffers
 * @param blocksHit the blocks that were in those buffers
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
