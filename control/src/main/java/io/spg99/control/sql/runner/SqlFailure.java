package io.spg99.control.sql.runner;

import io.spg99.pgwire.BackendMessage.Report;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Why a request did not succeed.
 *
 * @param error   in PostgreSQL's form, as {@link SqlErrors#json} makes it
 * @param refusal what is answered in place of the error if the request has done nothing
 */
record SqlFailure(Map<String, String> error, Optional<SqlOutcome> refusal) {

    private static final String QUERY_CANCELED = "57014";
    private static final String USE_A_DRIVER = "connect with a PostgreSQL driver";

    static final SqlFailure COPY =
            own("0A000", "COPY is not supported over HTTP", "Use psql, or " + USE_A_DRIVER + ".");

    static final SqlFailure CLIENT_GONE = own(
                    QUERY_CANCELED,
                    "the statement was cancelled because the client closed its connection",
                    "Keep the connection open until the answer has arrived.")
            .refusedAsError();

    static final SqlFailure OPEN_TRANSACTION = own(
            "25001",
            "the request ended inside a transaction, so the transaction was rolled back",
            "A transaction cannot span requests. End it with COMMIT in the same script, or send its statements"
                    + " together as \"queries\".");

    static final SqlFailure NO_MEMORY = own(
                    "53200", "the server has no memory free for this result", "Try again in a moment.")
            .refusedAs(SqlOutcome.Limited.NO_MEMORY);

    static SqlFailure tooLarge(SqlSettings settings) {
        return own(
                        "54000",
                        "the answer would be larger than " + settings.maxAnswerBytes() + " bytes",
                        "Ask for fewer rows or columns, or " + USE_A_DRIVER + ".")
                .refusedAs(SqlOutcome.Limited.ANSWER_TOO_LARGE);
    }

    static SqlFailure outOfTime(SqlSettings settings) {
        return own(
                        QUERY_CANCELED,
                        "the request was cancelled after "
                                + settings.timeLimit().toSeconds() + " s",
                        "For work that takes longer, " + USE_A_DRIVER + ".")
                .refusedAs(SqlOutcome.Limited.OUT_OF_TIME);
    }

    /** @param why for the log */
    static SqlFailure lost(String why) {
        return own("08006", "the connection to the database was lost", "Try again in a moment.")
                .refusedAs(new SqlOutcome.Lost(why));
    }

    /** @param offset of the statement in its script */
    static SqlFailure of(Report report, int offset) {
        return new SqlFailure(SqlErrors.json(report, offset), Optional.empty());
    }

    static SqlFailure own(String sqlState, String message, String hint) {
        return of(new Report(true, Map.of('V', "ERROR", 'C', sqlState, 'M', message, 'H', hint)), 0);
    }

    private SqlFailure refusedAs(SqlOutcome outcome) {
        return new SqlFailure(error, Optional.of(outcome));
    }

    /** Even a script then gets no status 200, so that a retry with its Idempotency-Key runs. */
    private SqlFailure refusedAsError() {
        return refusedAs(new SqlOutcome.Failed(error));
    }

    /** This failure came after the commit was requested, and PostgreSQL has not said what became of the commit. */
    SqlFailure duringCommit() {
        return new SqlFailure(SqlErrors.outcomeUnknown(String.valueOf(error.get("message"))), Optional.empty());
    }

    /** This failure ended a statement that commits by itself. */
    SqlFailure afterOwnCommits() {
        Map<String, String> told = new LinkedHashMap<>(error);
        String warning = "This statement can commit while it runs, so a part of its work may have been committed. ";
        told.merge("hint", warning + SqlErrors.CHECK_FIRST, (hint, more) -> more + " " + hint);
        told.put(SqlErrors.OUTCOME, SqlErrors.UNKNOWN);
        return new SqlFailure(told, Optional.empty());
    }
}
