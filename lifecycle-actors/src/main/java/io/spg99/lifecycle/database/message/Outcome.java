package io.spg99.lifecycle.database.message;

import io.spg99.storage.quorum.QuorumReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What became of a question: its answer, or why there is none. */
public sealed interface Outcome<T> {

    record Ok<T>(T value) implements Outcome<T> {}

    record Failed<T>(String reason) implements Outcome<T> {}

    /** Of an outcome that is not the hoped-for one. */
    static String why(Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Ok<?> ok ->
                ok.value() instanceof QuorumReply.Unavailable unavailable
                        ? unavailable.reason()
                        : "unexpected answer: " + ok.value();
            case Outcome.Failed<?> failed -> failed.reason();
        };
    }

    /** A port that throws has failed like one that says so. */
    static <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> port) {
        try {
            return port.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedStage(e);
        }
    }

    /** From the two arguments of a completion, one of which is null. */
    static <T> Outcome<T> of(@Nullable T value, @Nullable Throwable failure) {
        if (value != null) {
            return new Ok<>(value);
        }
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        String message = cause == null ? null : cause.getMessage();
        return new Failed<>(message == null ? "no answer: " + cause : message);
    }
}
