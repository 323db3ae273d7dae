package io.spg99.lifecycle.database.message;

import io.spg99.storage.quorum.QuorumReply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The result of a request: its answer, or the reason why there is none. */
public sealed interface Outcome<T> {

    record Ok<T>(T value) implements Outcome<T> {}

    record Failed<T>(String reason, Optional<Throwable> cause) implements Outcome<T> {

        public boolean isCausedBy(Class<? extends Throwable> type) {
            return cause.filter(type::isInstance).isPresent();
        }
    }

    /** Describes a failure, or an answer that the caller did not expect. */
    static String why(Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Ok<?> ok ->
                ok.value() instanceof QuorumReply.Unavailable unavailable
                        ? unavailable.reason()
                        : "unexpected answer: " + ok.value();
            case Outcome.Failed<?> failed -> failed.reason();
        };
    }

    /** Calls a port, and turns an exception that it throws into a failed stage. */
    static <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> port) {
        try {
            return port.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /** Converts the two arguments of a completion callback, one of which is null. */
    static <T> Outcome<T> of(@Nullable T value, @Nullable Throwable failure) {
        if (value != null) {
            return new Ok<>(value);
        }
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        String message = cause == null ? null : cause.getMessage();
        return new Failed<>(message == null ? "no answer: " + cause : message, Optional.ofNullable(cause));
    }
}
