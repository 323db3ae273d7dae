package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoredCopyTest {

    private static final Optional<Throwable> WRITTEN = Optional.empty();

    private final Optional<Throwable> diskFull = Optional.of(new IOException("disk full"));
    private final List<String> writes = new ArrayList<>();
    private final List<Throwable> warnings = new ArrayList<>();
    private final List<Boolean> answers = new ArrayList<>();
    private final StoredCopy<String> copy = new StoredCopy<>("a", writes::add, warnings::add);

    @Test
    void changesDuringAWriteShareTheNextOne_andAreAnsweredAfterIt() {
        copy.store("b");
        for (String change : List.of("c", "d")) {
            copy.afterNextWrite(answers::add);
            copy.store(change);
        }
        assertEquals(List.of("b"), writes);

        copy.onWritten(WRITTEN, "d");
        assertEquals(List.of(), answers);
        copy.onWritten(WRITTEN, "d");

        assertEquals(List.of("b", "d"), writes);
        assertEquals(List.of(true, true), answers);
    }

    @Test
    void unchangedRecordsAreWrittenOnlyIfAnAnswerWaits() {
        copy.store("a");
        assertEquals(List.of(), writes);

        copy.afterNextWrite(answers::add);
        copy.store("a");
        copy.onWritten(WRITTEN, "a");

        assertEquals(List.of("a"), writes);
        assertEquals(List.of(true), answers);
    }

    @Test
    void aFailedWriteIsAnswered_andRepeatedOnlyWhenAsked() {
        copy.afterNextWrite(answers::add);
        copy.store("b");
        copy.onWritten(diskFull, "b");
        assertEquals(List.of("b"), writes);

        copy.store("b");
        copy.onWritten(WRITTEN, "b");

        assertEquals(List.of("b", "b"), writes);
        assertEquals(List.of(false), answers);
    }

    @Test
    void failuresInARowCauseOneWarning() {
        int change = 0;
        for (Optional<Throwable> outcome : List.of(diskFull, diskFull, WRITTEN, diskFull)) {
            String records = "change " + change++;
            copy.store(records);
            copy.onWritten(outcome, records);
        }
        assertEquals(2, warnings.size());
    }
}
