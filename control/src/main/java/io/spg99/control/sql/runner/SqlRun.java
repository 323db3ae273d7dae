package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.BackendMessage.Bare;
import io.spg99.pgwire.BackendMessage.Report;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Protocol;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of one request in a session that is logged in, and keeps the answer true to the database:
 *
 * <ul>
 *   <li>No commit is requested before the results fit into the answer, or after the run was stopped.
 *   <li>Once a commit is requested, only PostgreSQL decides: it succeeded, it failed, or the outcome is unknown.
 *   <li>A result enters the answer at the ReadyForQuery after it, because the commit before that can still fail.
 * </ul>
 */
final class SqlRun {

    private enum Phase {
        /** Nothing was sent. The database may have to wake. */
        WAKING,
        /** A statement runs, and its Sync is held back. */
        HOLDING,
        /** As HOLDING, while MOVE passes the rows beyond the row limit. */
        SKIPPING,
        /** The turn's Sync was sent. */
        SYNCED,
        ROLLING_BACK,
        OVER
    }

    private record Completed(TransactionEffect kind, ByteString result) {}

    private final SqlWork work;
    private final Iterator<List<SqlStatement>> turns;
    private final SqlAnswer answer;
    private final Runnable cancel;

    private Phase phase = Phase.WAKING;
    /** The first reason for which the request cannot succeed. */
    private @Nullable SqlFailure failure;

    private Optional<SqlOutcome> outcome = Optional.empty();

    // These fields describe the current turn.
    private @Nullable SqlTurn turn;
    private final List<Completed> completed = new ArrayList<>();
    private int statement;
    private long begunNanos;
    private @Nullable ResultJson result;
    /** A commit was requested, and PostgreSQL has neither confirmed nor refused it. */
    private boolean committing;
    /** A statement that commits by itself may have begun, and has not succeeded. */
    private boolean partlyCommitted;
    /** PostgreSQL has accepted the statement, so an error is one of its execution. */
    private boolean described;

    /** @param cancel asks PostgreSQL to end the statement that runs */
    SqlRun(SqlWork work, SqlAnswer answer, Runnable cancel) {
        this.work = work;
        this.turns = work.turns().iterator();
        this.answer = answer;
        this.cancel = cancel;
    }

    /** Present when the run is over. */
    Optional<SqlOutcome> outcome() {
        return outcome;
    }

    /** Ends the run as early as possible. A commit that was already requested may still succeed. */
    void stop(SqlFailure reason) {
        if (failure == null && phase != Phase.ROLLING_BACK && phase != Phase.OVER) {
            failure = reason;
            cancel.run();
        }
    }

    /** Whether a row of this size is wanted. If it cannot fit, the run stops, and the row need not be buffered. */
    boolean admits(int rowBytes) {
        if (keepsResults()) {
            reserve(result().size() + (long) rowBytes);
        }
        return keepsResults();
    }

    private boolean keepsResults() {
        return failure == null || committing;
    }

    /** @param out takes the messages for the server */
    void hear(BackendMessage message, ByteBuf out) throws IOException {
        switch (message) {
            case Report report -> onReport(report, out);
            case BackendMessage.Ready ready -> onReady(ready.status() != Protocol.STATUS_IDLE, out);
            case BackendMessage.Fields fields -> onFields(fields);
            case BackendMessage.Row row -> onRow(row);
            case BackendMessage.Complete complete -> onComplete(complete.tag(), out);
            case Bare.EMPTY_QUERY -> onComplete("", out);
            case Bare.NO_DATA -> described = true;
            case Bare.SUSPENDED -> onSuspended(out);
            case Bare.COPY_IN -> onCopyIn(out);
            case Bare.COPY_OUT -> stop(SqlFailure.COPY);
            case BackendMessage.Authentication authentication -> {}
            case BackendMessage.Key key -> {}
            case Bare.OTHER -> {}
        }
    }

    private void onFields(BackendMessage.Fields fields) throws IOException {
        described = true;
        if (keepsResults()) {
            result().fields(fields.fields());
            reserve(result().size());
        }
    }

    private void onRow(BackendMessage.Row row) throws IOException {
        if (keepsResults()) {
            result().row(row);
            reserve(result().size());
        }
    }

    private void reserve(long resultBytes) {
        if (committing) {
            throw new IllegalStateException("a statement returned rows after its commit was requested");
        }
        answer.reserve(resultBytes).ifPresent(this::stop);
    }

    private void onSuspended(ByteBuf out) {
        if (failure == null) {
            phase = Phase.SKIPPING;
            turn().skipRemainingRows(out);
        } else {
            rollBack(turn().inBlock(), out);
        }
    }

    private void onComplete(String tag, ByteBuf out) throws IOException {
        switch (phase) {
            case SKIPPING -> {
                result().skipped(tag);
                phase = Phase.HOLDING;
            }
            case HOLDING -> {
                endStatement(tag);
                if (failure == null) {
                    committing = turn().commits();
                    phase = Phase.SYNCED;
                    turn().finish(out);
                } else {
                    rollBack(turn().inBlock(), out);
                }
            }
            case SYNCED -> endStatement(tag);
            case WAKING, ROLLING_BACK, OVER -> {}
        }
    }

    private void endStatement(String tag) throws IOException {
        if (keepsResults() && turn().statement(statement).isAsked()) {
            ByteString json = result().end(tag, System.nanoTime() - begunNanos);
            answer.count(json);
            completed.add(new Completed(turn().kind(statement).answeredWith(tag), json));
        }
        result = null;
        statement++;
    }

    private void onCopyIn(ByteBuf out) {
        fail(SqlFailure.COPY);
        phase = Phase.SYNCED;
        ClientMessages.copyFail(out, "not supported over HTTP");
        // PostgreSQL ignores a Sync that it reads while it waits for the data.
        ClientMessages.sync(out);
    }

    private void onReport(Report report, ByteBuf out) throws IOException {
        if (report.error()) {
            onError(report, out);
        } else {
            answer.notice(report);
        }
    }

    private void onError(Report error, ByteBuf out) {
        if (phase == Phase.ROLLING_BACK) {
            return;
        }
        if (error.field('C').equals(SqlErrors.RESOLUTION_UNKNOWN) && isFatal(error)) {
            // The Gateway says this whenever a commit is possible. Here it is known whether one was requested.
            // If the session's login has ended, the message says so after a semicolon, and a retry would not help.
            String[] parts = error.field('M').split("; ", 2);
            if (parts.length == 2) {
                fail(SqlFailure.own("57P01", parts[1], "Get a new login or a new API key."));
            }
            lost("the Gateway reports: " + error.field('M'));
            return;
        }
        fail(SqlFailure.of(error, turn == null ? 0 : turn().statement(statement).offset()));
        partlyCommitted &= described;
        // An error aborts the transaction. But a session can also be ended just after its commit, and a COMMIT that
        // is complete is not undone by what follows it.
        committing &= statement > 0 && (isFatal(error) || turn().inBlock());
        completed.clear();
        if (phase == Phase.WAKING || isFatal(error) || committing) {
            end();
        } else if (phase != Phase.SYNCED) {
            phase = Phase.SYNCED;
            ClientMessages.sync(out);
        }
    }

    private static boolean isFatal(Report error) {
        return !error.field('V').equals("ERROR");
    }

    private void onReady(boolean inBlock, ByteBuf out) {
        if (phase == Phase.ROLLING_BACK) {
            end();
            return;
        }
        if (phase == Phase.SYNCED && keepsResults()) {
            endTurn(inBlock);
        }
        if (failure == null && turns.hasNext()) {
            beginTurn(new SqlTurn(turns.next(), inBlock, work.maxRows()), out);
        } else if (inBlock) {
            if (answer.results().anyOpen()) {
                fail(SqlFailure.OPEN_TRANSACTION);
            }
            // Closing the connection would roll back too, but later than the answer, and at the cost of a backend.
            rollBack(true, out);
        } else {
            end();
        }
    }

    private void endTurn(boolean inBlock) {
        completed.forEach(done -> answer.results().add(done.kind(), done.result()));
        completed.clear();
        if (!inBlock) {
            answer.results().endTransaction(SqlResults.Outcome.COMMITTED);
        }
        committing = false;
        partlyCommitted = false;
        if (!turns.hasNext()) {
            // A stop that came too late to prevent anything is no failure.
            failure = null;
        }
    }

    private void beginTurn(SqlTurn next, ByteBuf out) {
        turn = next;
        statement = 0;
        described = false;
        begunNanos = System.nanoTime();
        phase = next.holdsSync() ? Phase.HOLDING : Phase.SYNCED;
        committing = !next.holdsSync() && next.commits();
        partlyCommitted = next.commitsByItself();
        next.start(out);
    }

    private void rollBack(boolean inBlock, ByteBuf out) {
        phase = Phase.ROLLING_BACK;
        SqlTurn.rollBack(out, inBlock);
    }

    /** The connection has ended. PostgreSQL rolls back whatever it was not asked to commit. */
    void lost(String why) {
        if (phase == Phase.OVER) {
            return;
        }
        if (phase != Phase.ROLLING_BACK) {
            fail(SqlFailure.lost(why));
        }
        end();
    }

    private void fail(SqlFailure reason) {
        if (failure == null) {
            failure = reason;
        }
    }

    private void end() {
        phase = Phase.OVER;
        answer.results().endTransaction(committing ? SqlResults.Outcome.UNKNOWN : SqlResults.Outcome.ROLLED_BACK);
        SqlFailure reason = failure;
        outcome = Optional.of(
                reason == null
                        ? answer.succeeded()
                        : answer.failed(
                                committing
                                        ? reason.duringCommit()
                                        : partlyCommitted ? reason.afterOwnCommits() : reason));
    }

    private SqlTurn turn() {
        SqlTurn current = turn;
        if (current == null) {
            throw new IllegalStateException("the server sent a result before any statement");
        }
        return current;
    }

    private ResultJson result() {
        ResultJson current = result;
        if (current == null) {
            current = new ResultJson(work.form());
            result = current;
        }
        return current;
    }
}
