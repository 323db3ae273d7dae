package io.spg99.harness.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Waits for a program that may hang, and ends it together with the processes that it has started.
 *
 * @param limit     how long the program may run
 * @param stopLimit how long it may then take to clean up after SIGTERM
 */
public record LimitedRun(Duration limit, Duration stopLimit) {

    /** The exit code of a program, and all that it has printed. */
    public record Ended(int status, String output) {}

    /** Returns nothing if the program, or its output, has not ended within the limit. */
    public Optional<Ended> await(Process process, Consumer<String> eachLine) throws IOException, InterruptedException {
        // A read cannot be interrupted, and it blocks for as long as any process has the pipe open.
        FutureTask<Ended> reading = new FutureTask<>(() -> read(process, eachLine));
        Thread.ofPlatform().daemon().name("output-" + process.pid()).start(reading);
        try {
            return Optional.of(reading.get(limit.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException e) {
            end(process);
            return Optional.empty();
        } catch (ExecutionException e) {
            end(process);
            throw new IOException("the program's output cannot be read: " + e.getCause(), e);
        }
    }

    private static Ended read(Process process, Consumer<String> eachLine) throws IOException, InterruptedException {
        try (BufferedReader lines = process.inputReader()) {
            String output = lines.lines().peek(eachLine).collect(Collectors.joining("\n"));
            return new Ended(process.waitFor(), output);
        }
    }

    private void end(Process process) throws InterruptedException {
        // The list is made first, because a process is no longer a descendant when its parent has ended.
        List<ProcessHandle> started = process.descendants().toList();
        // Process.destroy would also close the pipe, and what the program prints about its end would be lost.
        process.toHandle().destroy();
        process.waitFor(stopLimit.toMillis(), TimeUnit.MILLISECONDS);
        Stream.concat(Stream.of(process.toHandle()), started.stream())
                .flatMap(parent -> Stream.concat(Stream.of(parent), parent.descendants()))
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
    }
}
