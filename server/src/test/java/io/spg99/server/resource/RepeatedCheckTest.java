package io.spg99.server.resource;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RepeatedCheckTest {

    private final List<CompletableFuture<String>> attempts = new ArrayList<>();
    private final List<Boolean> results = new ArrayList<>();
    private final RepeatedCheck check = new RepeatedCheck(
            () -> {
                attempts.add(new CompletableFuture<>());
                return attempts.getLast();
            },
            results::add);

    @Test
    void givenAnAttemptThatHangs_thenTheCheckFailsAndStartsNoOther_untilThatOneEnds() {
        check.run();
        check.run();
        assertEquals(List.of(), results);

        check.run();
        assertEquals(List.of(false), results);
        assertEquals(1, attempts.size());

        attempts.getLast().complete("late");
        check.run();
        attempts.getLast().completeExceptionally(new IllegalStateException("refused"));
        assertEquals(List.of(false, true, false), results);
        assertEquals(2, attempts.size());
    }
}
