package io.spg99.cluster.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Keeps a file up to date with an actor's records. One write runs at a time, so that an older copy never replaces a
 * newer one. Only that actor may call it.
 */
final class StoredCopy<R> {

    @FunctionalInterface
    interface Answer {
        /** @param stored false if the write has failed */
        void give(boolean stored);
    }

    private record Write<R>(R records, List<Answer> answers) {}

    private final Consumer<R> write;
    private final Consumer<Throwable> warn;

    /** The answers that wait for the next write. */
    private final List<Answer> waiting = new ArrayList<>();

    private R stored;
    private Optional<Write<R>> running = Optional.empty();
    private boolean failing;

    /**
     * @param stored records that need no write
     * @param write  begins a write off the actor, which must pass its end to {@link #onWritten}
     * @param warn   is given only the first of several failures in a row
     */
    StoredCopy(R stored, Consumer<R> write, Consumer<Throwable> warn) {
        this.stored = stored;
        this.write = write;
        this.warn = warn;
    }

    /** Gives the answer when the next write has ended. A running one does not count, because it lacks the change. */
    void afterNextWrite(Answer answer) {
        waiting.add(answer);
    }

    /** Begins a write if one is needed and none is running. */
    void store(R current) {
        if (running.isPresent() || (current.equals(stored) && waiting.isEmpty())) {
            return;
        }
        running = Optional.of(new Write<>(current, List.copyOf(waiting)));
        waiting.clear();
        write.accept(current);
    }

    /** A failed write is repeated only by the next {@link #store}, so that a broken disk causes no busy loop. */
    void onWritten(Optional<Throwable> failure, R current) {
        Write<R> ended = running.orElseThrow();
        running = Optional.empty();
        if (!failing) {
            failure.ifPresent(warn);
        }
        failing = failure.isPresent();
        ended.answers().forEach(answer -> answer.give(failure.isEmpty()));
        if (failure.isEmpty()) {
            stored = ended.records();
            store(current);
        }
    }
}
