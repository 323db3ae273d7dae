package io.spg99.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StoredCopyTest {

    private static final Optional<Throwable> WRITTEN = Optional.empty();

    private final Optional<Throwable> diskFull = Optional.of(new IOException("disk full"));
    private final List<String> writes = new ArrayList<>();
    private final List<Throwable> warnings = new ArrayList<>();
    private final List<Boolean> answers = new ArrayList<>();
    private final StoredCopy<String> copy = new StoredCopy<>("a", this::beginWrite, warnings::add);
    private CompletableFuture<?> running = new CompletableFuture<>();

    private CompletableFuture<?> beginWrite(String records) {
        writes.add(records);
        running = new CompletableFuture<>();
        return running;
    }

    private void endWrite(Optional<Throwable> failure) {
        failure.ifPresentOrElse(running::completeExceptionally, () -> running.complete(null));
    }

    @Test
    void changesDuringAWriteShareTheNextOne_andAreAnsweredAfterIt() {
        copy.store("b");
        for (String change : List.of("c", "d")) {
            copy.store(change, answers::add);
        }
        assertEquals(List.of("b"), writes);

        endWrite(WRITTEN);
        assertEquals(List.of(), answers);
        endWrite(WRITTEN);

        assertEquals(List.of("b", "d"), writes);
        assertEquals(List.of(true, true), answers);
    }

    @Test
    void unchangedRecordsAreWrittenOnlyIfAnAnswerWaits() {
        copy.store("a");
        assertEquals(List.of(), writes);

        copy.store("a", answers::add);
        endWrite(WRITTEN);

        assertEquals(List.of("a"), writes);
        assertEquals(List.of(true), answers);
    }

    @Test
    void aFailedWriteIsAnswered_andRepeatedOnlyWhenAsked() {
        copy.store("b", answers::add);
        endWrite(diskFull);
        assertEquals(List.of("b"), writes);

        copy.store("b");
        endWrite(WRITTEN);

        assertEquals(List.of("b", "b"), writes);
        assertEquals(List.of(false), answers);
    }

    @Test
    void failuresInARowCauseOneWarning() {
        int change = 0;
        for (Optional<Throwable> outcome : List.of(diskFull, diskFull, WRITTEN, diskFull)) {
            copy.store("change " + change++);
            endWrite(outcome);
        }
        assertEquals(2, warnings.size());
    }
}
