package io.spg99.pageserver.seal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WatchedWorkTest {

    @Test
    void unwantedWorkEnds_andItsThreadCanCleanUp() throws IOException {
        assertEquals(
                Optional.empty(), WatchedWork.run(() -> true, () -> Blocking.await(new CompletableFuture<String>())));
        assertFalse(Thread.currentThread().isInterrupted());
    }

    @Test
    void wantedWorkKeepsItsResultAndItsFailure() throws IOException {
        assertEquals(Optional.of(1), WatchedWork.run(() -> false, () -> 1));
        assertThrows(
                IOException.class,
                () -> WatchedWork.run(
                        () -> false, () -> Blocking.await(CompletableFuture.failedFuture(new IOException()))));
    }
}
