package io.spg99.compute.statement;

import io.spg99.base.message.MessageBounds;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The current activity of a session.
 *
 * @param id identifies this statement of this session, and changes with the next one
 * @param process the backend's process ID
 * @param user the role that logged in
 * @param application the client's {@code application_name}
 * @param state PostgreSQL's word: {@code active}, {@code idle in transaction}
 * @param startedAt when the statement began; for an idle session, when its last one began
 * @param transactionStartedAt when its transaction began
 * @param waitsFor what PostgreSQL says that it waits for, like {@code Lock: transactionid}
 * @param text of the statement, without secrets
 * @param blockedBy the processes that hold the lock that it waits for, or wait for it earlier; 0 stands for a prepared
 *     transaction
 * @param waitingBehind how many sessions wait for it, directly or through others
 * @param root the process that it waits for in the end, and that waits for no lock itself
 */
public record RunningStatement(
        String id,
        int process,
        String user,
        String application,
        String state,
        Instant startedAt,
        Optional<Instant> transactionStartedAt,
        Optional<String> waitsFor,
        String text,
        List<Integer> blockedBy,
        int waitingBehind,
        Optional<Integer> root) {

    /** In a lock's queue, each session is blocked by all earlier ones. */
    private static final int MOST_BLOCKERS = 100;

    public RunningStatement {
        blockedBy = MessageBounds.first(blockedBy, MOST_BLOCKERS);
    }
}
