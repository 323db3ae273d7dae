package io.spg99.client.each;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.each.UserProgram.End;
import io.spg99.client.each.UserProgram.Exit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProgramInputTest {

    private Path directory;
    private OutputStream producer;
    private InputStream pipe;

    @BeforeEach
    void openPipe(@TempDir Path temporary) throws IOException {
        directory = temporary;
        Pipe ends = Pipe.open();
        producer = Channels.newOutputStream(ends.sink());
        pipe = Channels.newInputStream(ends.source());
    }

    @AfterEach
    void closePipe() throws IOException {
        producer.close();
        pipe.close();
    }

    private Exit run(ProgramInput input, String script) {
        return UserProgram.find(List.of("sh", "-c", script), directory, "/bin")
                .orElseThrow()
                .run(Map.of("PATH", "/usr/bin:/bin"), List.of(), directory.resolve("log"), input, Optional::empty);
    }

    @Test
    void dataThatComesAfterTheStartReachesThatRunAndTheNext() throws IOException {
        try (ProgramInput input = new ProgramInput(pipe, directory, HANG)) {
            CompletableFuture<Exit> first = CompletableFuture.supplyAsync(() -> run(input, "touch began; wc -c"));
            Awaitility.await().until(() -> Files.exists(directory.resolve("began")));
            producer.write(new byte[300_000]);
            producer.close();

            assertEquals(End.SUCCEEDED, first.join().end());
            assertEquals(End.SUCCEEDED, run(input, "wc -c").end());
        }
        assertEquals("300000\n300000\n", Files.readString(directory.resolve("log")));
    }

    @Test
    void anOpenInputWithoutDataDelaysNoProgramThatIgnoresIt() {
        try (ProgramInput input = new ProgramInput(pipe, directory, Duration.ofDays(1))) {
            assertEquals(End.SUCCEEDED, run(input, "true").end());
        }
    }

    /** The limit is a lower one, so a slow machine cannot fail it. */
    @Test
    void runsThatWaitForDataDoNotWakeEachOther() throws InterruptedException {
        AtomicLong rounds = new AtomicLong();
        long began = System.nanoTime();
        try (ProgramInput input = new ProgramInput(pipe, directory, HANG)) {
            Runnable feed =
                    () -> input.feed(OutputStream.nullOutputStream(), () -> rounds.incrementAndGet() <= 20, () -> {});
            Thread other = Thread.ofPlatform().start(feed);
            feed.run();
            other.join();
        }
        // One of the two has at least 10 rounds, and waits 100 ms in each.
        Duration waited = Duration.ofNanos(System.nanoTime() - began);
        assertTrue(waited.toMillis() >= 700, waited::toString);
    }

    @Test
    void anOpenInputWithoutDataEnds_andDataAfterThatIsAFailure() throws IOException {
        try (ProgramInput input = new ProgramInput(pipe, directory, Duration.ZERO)) {
            assertEquals(End.SUCCEEDED, run(input, "cat").end());
            assertTrue(input.wasGivenUp());

            producer.write(1);
            Awaitility.await().until(() -> input.failure().isPresent());

            assertEquals(End.INTERRUPTED, run(input, "cat").end());
        }
    }

    /** Somebody may press Enter in ssh during a long migration. */
    @Test
    void lateDataDoesNotEndAProgramThatHasHadItsEmptyInput() throws IOException {
        try (ProgramInput input = new ProgramInput(pipe, directory, Duration.ZERO)) {
            CompletableFuture<Exit> exit = CompletableFuture.supplyAsync(
                    () -> run(input, "cat; touch began; until [ -e late ]; do sleep 0.05; done"));
            Awaitility.await().until(() -> Files.exists(directory.resolve("began")));
            producer.write(1);
            Awaitility.await().until(() -> input.failure().isPresent());
            Files.createFile(directory.resolve("late"));

            assertEquals(End.SUCCEEDED, exit.join().end());
        }
    }

    @Test
    void anEndlessInputIsReadOnlyAsFarAsAProgramTakesIt() {
        AtomicLong taken = new AtomicLong();
        InputStream endless = new InputStream() {
            @Override
            public int read() {
                return 'y';
            }

            @Override
            public int read(byte[] bytes, int offset, int length) {
                taken.addAndGet(length);
                return length;
            }
        };
        try (ProgramInput input = new ProgramInput(endless, directory, HANG)) {
            assertEquals(End.SUCCEEDED, run(input, "head -c 1000000 >/dev/null").end());
        }
        assertTrue(taken.get() < 4_000_000, taken::toString);
    }

    @Test
    void aProgramNeverSeesTheEndOfAnInputThatCannotBeKept() {
        InputStream script = new ByteArrayInputStream(new byte[10]);
        try (ProgramInput input = new ProgramInput(script, directory.resolve("missing"), HANG)) {
            Exit exit = run(input, "read -r line; touch executed");

            assertEquals(End.INTERRUPTED, exit.end());
            assertTrue(exit.error().startsWith("cannot pass standard input on"), exit.error());
            assertFalse(Files.exists(directory.resolve("executed")));
        }
    }
}
