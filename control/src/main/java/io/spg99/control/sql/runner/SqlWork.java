package io.spg99.control.sql.runner;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a request asks for.
 *
 * @param turns statements that are sent together; the next turn begins when one has ended without an error
 * @param form the form of the answer
 * @param maxRows how many rows of each result are shown; 0 for all
 */
public record SqlWork(List<List<SqlStatement>> turns, Form form, int maxRows) {

    /** One request has at most this many statements, because each takes memory beside its text. */
    public static final int MAX_STATEMENTS = 10_000;

    /** The statistics hide statements that begin like this, and so also the BEGIN and COMMIT around them. */
    static final String PLATFORM_MARK = "/* spg99 */ ";

    /**
     * @param isList    whether the answer is a list of results, even of one
     * @param isScript  whether an error stands in the answer, after the results of the statements before it, instead of
     *     being the answer
     * @param rawText   whether values stay text as PostgreSQL writes it
     * @param arrayMode whether rows are arrays instead of objects
     */
    public record Form(boolean isList, boolean isScript, boolean rawText, boolean arrayMode) {}

    public SqlWork {
        turns = List.copyOf(turns);
    }

    public static SqlWork single(SqlStatement statement, boolean rawText, boolean arrayMode) {
        return new SqlWork(List.of(List.of(statement)), new Form(false, false, rawText, arrayMode), 0);
    }

    /**
     * Runs the statements in one transaction. The commit is a turn of its own, so that it is requested only when all
     * results fit into the answer.
     *
     * @param begin how the transaction begins
     * @param statements only the last of them may {@link SqlStatement#endsTransaction end the transaction}
     */
    public static SqlWork transaction(String begin, List<SqlStatement> statements, boolean rawText, boolean arrayMode) {
        List<SqlStatement> body = new ArrayList<>();
        String mark = statements.stream().allMatch(one -> one.text().startsWith(PLATFORM_MARK)) ? PLATFORM_MARK : "";
        body.add(SqlStatement.around(mark + begin));
        body.addAll(statements);
        SqlStatement end = body.getLast().endsTransaction() ? body.removeLast() : SqlStatement.around(mark + "COMMIT");
        return new SqlWork(List.of(body, List.of(end)), new Form(true, false, rawText, arrayMode), 0);
    }

    /**
     * Runs each statement by itself, as psql does, until one fails. Statements beyond {@link #MAX_STATEMENTS} are not
     * read.
     */
    public static SqlWork script(String text, int maxRows) {
        return new SqlWork(
                SqlScript.split(text).stream().map(List::of).toList(), new Form(true, true, true, true), maxRows);
    }

    static SqlStatement statement(String text, int offset) {
        return new SqlStatement(text, List.<Optional<String>>of(), offset, true);
    }
}
