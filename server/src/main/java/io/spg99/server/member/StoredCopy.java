package io.spg99.server.member;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds the records of a {@link ReplicatedRegistry}, and keeps their file up to date. One write runs at a time, so that
 * an older copy never replaces a newer one. This object outlives a restart of the actor, which therefore loses neither
 * a change nor the end of a write. Any thread may call it, and no call waits for the disk.
 */
public final class StoredCopy<R> {

    @FunctionalInterface
    public interface Answer {
        /** @param stored false if the write has failed */
        void give(boolean stored);
    }

    private final Function<R, CompletionStage<?>> write;
    private final Consumer<Throwable> warn;

    /** These answers wait for the next write. A running one does not count, because it may lack their change. */
    private final List<Answer> waiting = new ArrayList<>();

    private R current;
    private R stored;
    private boolean writing;
    private boolean failing;

    /**
     * @param stored records that need no write
     * @param write  begins a write on another thread
     * @param warn   is given only the first of several failures in a row
     */
    public StoredCopy(R stored, Function<R, CompletionStage<?>> write, Consumer<Throwable> warn) {
        this.current = stored;
        this.stored = stored;
        this.write = write;
        this.warn = warn;
    }

    /** Returns the newest records, which may not be on the disk yet. */
    synchronized R records() {
        return current;
    }

    /** Replaces the records, and gives the answer when a write that contains them has ended. */
    synchronized void store(R next, Answer answer) {
        waiting.add(answer);
        store(next);
    }

    /** Replaces the records, and begins a write if one is needed and none is running. */
    public synchronized void store(R next) {
        current = next;
        if (writing || (next.equals(stored) && waiting.isEmpty())) {
            return;
        }
        CompletionStage<?> written = write.apply(next);
        writing = true;
        List<Answer> answers = List.copyOf(waiting);
        waiting.clear();
        written.whenComplete((_, failure) -> onWritten(next, answers, failure));
    }

    /** A failed write is repeated only by the next {@link #store}, so that a broken disk causes no busy loop. */
    private void onWritten(R records, List<Answer> answers, @Nullable Throwable failure) {
        boolean isFirstFailure;
        synchronized (this) {
            isFirstFailure = !failing;
            failing = failure != null;
            writing = false;
            if (failure == null) {
                stored = records;
                store(current);
            }
        }
        answers.forEach(answer -> answer.give(failure == null));
        // The warning is logged without the lock, because the log may be on the disk that has failed.
        if (failure != null && isFirstFailure) {
            warn.accept(failure);
        }
    }
}
