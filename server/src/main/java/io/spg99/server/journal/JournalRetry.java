package io.spg99.server.journal;

import static java.util.concurrent.CompletableFuture.failedStage;

import io.spg99.base.thread.Delay;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retries a journal operation for as long as the journal's PostgreSQL is unavailable. There is no time limit, because
 * an actor that is told of a failure stops, and its running database stops with it. The number of waiting operations is
 * still bounded, because an actor reads or writes one thing at a time.
 */
final class JournalRetry {

    private static final Logger LOG = LoggerFactory.getLogger(JournalRetry.class);

    private static final Delay PAUSE = Delay.ofMillis(100);

    /** The SQLSTATE classes that blame the request: bad data, a violated constraint, a wrong statement. */
    private static final List<String> PERMANENT_ERRORS = List.of("22", "23", "42");

    /** The operations of this process that are waiting now. Only the first and the last of them are logged. */
    private static final AtomicLong WAITING = new AtomicLong();

    private JournalRetry() {}

    /** Retries until the operation succeeds, or fails with an error that is not transient. */
    static <T> CompletionStage<T> untilDone(Supplier<CompletionStage<T>> attempt) {
        return attempt.get()
                .exceptionallyCompose(failure -> isTransient(failure)
                        ? whileWaiting(failure, () -> PAUSE.then(() -> PAUSE.retry(attempt, JournalRetry::isTransient)))
                        : failedStage(failure));
    }

    private static <T> CompletionStage<T> whileWaiting(Throwable reason, Supplier<CompletionStage<T>> work) {
        if (WAITING.getAndIncrement() == 0) {
            LOG.warn("the journal is unavailable, so its reads and writes wait: reason={}", reason.toString());
        }
        return work.get().whenComplete((done, failure) -> {
            if (WAITING.decrementAndGet() == 0) {
                LOG.info("the journal is available again");
            }
        });
    }

    /** An error is transient if PostgreSQL cannot be reached, or blames its own state and not the request. */
    static boolean isTransient(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException e) {
                String state = Objects.requireNonNullElse(e.getSQLState(), "");
                return PERMANENT_ERRORS.stream().noneMatch(state::startsWith);
            }
            if (cause instanceof RejectedExecutionException) {
                return true; // too many operations are already waiting for a connection
            }
        }
        return false;
    }
}
