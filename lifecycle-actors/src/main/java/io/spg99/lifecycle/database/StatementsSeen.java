package io.spg99.lifecycle.database;

import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.lifecycle.LifecycleMessage;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The statements that a database's sessions are running. The catalog has the statistics of earlier ones.
 *
 * @param awake false if there is no writer, and thus no running statement
 * @param total also counts the sessions that are not listed
 * @param cancelled whether the statement that was to be cancelled was still running
 * @param interrupted its session, which a node of release 0.6.0 does not describe
 */
public record StatementsSeen(
        boolean awake,
        List<RunningStatement> running,
        int total,
        boolean cancelled,
        Optional<InterruptedSession> interrupted)
        implements LifecycleMessage {

    public static final StatementsSeen ASLEEP = new StatementsSeen(false, List.of(), 0, false, Optional.empty());

    public StatementsSeen {
        running = List.copyOf(running);
        // A node of release 0.6.0 sends no total.
        total = Math.max(total, running.size());
        interrupted = Objects.requireNonNullElse(interrupted, Optional.empty());
    }
}
