package io.spg99.lifecycle.database;

import io.spg99.compute.statement.RunningStatement;
import io.spg99.lifecycle.LifecycleMessage;
import java.util.List;

/**
 * The statements that a database's sessions are running. The catalog has the statistics of earlier ones.
 *
 * @param awake false if there is no writer, and thus no running statement
 * @param total also counts the sessions that are not listed
 * @param cancelled whether the statement that was to be cancelled was still running
 */
public record StatementsSeen(boolean awake, List<RunningStatement> running, int total, boolean cancelled)
        implements LifecycleMessage {

    public static final StatementsSeen ASLEEP = new StatementsSeen(false, List.of(), 0, false);

    public StatementsSeen {
        running = List.copyOf(running);
        // A node of release 0.6.0 sends no total.
        total = Math.max(total, running.size());
    }
}
