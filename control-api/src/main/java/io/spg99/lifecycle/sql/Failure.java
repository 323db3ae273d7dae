package io.spg99.lifecycle.sql;

import io.spg99.gateway.wire.BackendMessage.Report;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Why a request did not succeed.
 *
 * @param error   in PostgreSQL's form, as {@link SqlErrors#json} makes it
 * @param refusal what is answered in place of the error if the request has done nothing
 */
record Failure(Map<String, String> error, Optional<SqlOutcome> refusal) {

    private static final String QUERY_CANCELED = "57014";
    private static final String USE_A_DRIVER = "connect with a PostgreSQL driver";

    static final Failure COPY = own("0A000", "COPY is not supported over HTTP", "Use psql, or " + USE_A_DRIVER + ".");

    static final Failure CLIENT_GONE = own(
                    QUERY_CANCELED,
                    "the statement was cancelled because the client closed its connection",
                    "Keep the connection open until the answer has arrived.")
            .refusedAsError();

    static final Failure OPEN_TRANSACTION = own(
            "25001",
            "the request ended inside a transaction, so the transaction was rolled back",
            "A transaction cannot span requests. End it with COMMIT in the same script, or send its statements"
                    + " together as \"queries\".");

    static final Failure NO_MEMORY = own(
                    "53200", "the server has no memory free for this result", "Try again in a moment.")
            .refusedAs(SqlOutcome.Limited.NO_MEMORY);

    static Failure tooLarge(SqlSettings settings) {
        return own(
                        "54000",
                        "the answer would be larger than " + settings.maxAnswerBytes() + " bytes",
                        "Ask for fewer rows or columns, or " + USE_A_DRIVER + ".")
                .refusedAs(SqlOutcome.Limited.ANSWER_TOO_LARGE);
    }

    static Failure outOfTime(SqlSettings settings) {
        return own(
                        QUERY_CANCELED,
                        "the request was cancelled after "
                                + settings.timeLimit().toSeconds() + " s",
                        "For work that takes longer, " + USE_A_DRIVER + ".")
                .refusedAs(SqlOutcome.Limited.OUT_OF_TIME);
    }

    /** @param why for the log */
    static Failure lost(String why) {
        return own("08006", "the connection to the database was lost", "Try again in a moment.")
                .refusedAs(new SqlOutcome.Lost(why));
    }

    /** @param offset of the statement in its script */
    static Failure of(Report report, int offset) {
        return new Failure(SqlErrors.json(report, offset), Optional.empty());
    }

    static Failure own(String sqlState, String message, String hint) {
        return of(new Report(true, Map.of('V', "ERROR", 'C', sqlState, 'M', message, 'H', hint)), 0);
    }

    private Failure refusedAs(SqlOutcome outcome) {
        return new Failure(error, Optional.of(outcome));
    }

    /** Even a script is then not answered with 200, so that a retry with its Idempotency-Key runs. */
    private Failure refusedAsError() {
        return refusedAs(new SqlOutcome.Failed(error));
    }

    /** This failure came after the commit was requested, and PostgreSQL has not said what became of the commit. */
    Failure duringCommit() {
        return new Failure(SqlErrors.outcomeUnknown(String.valueOf(error.get("message"))), Optional.empty());
    }

    /** This failure ended a statement that commits by itself. */
    Failure afterOwnCommits() {
        Map<String, String> told = new LinkedHashMap<>(error);
        String warning = "This statement can commit while it runs, so a part of its work may have been committed. ";
        told.merge("hint", warning + SqlErrors.CHECK_FIRST, (hint, more) -> more + " " + hint);
        told.put(SqlErrors.OUTCOME, SqlErrors.UNKNOWN);
        return new Failure(told, Optional.empty());
    }
}
