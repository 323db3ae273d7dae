package io.spg99.client.each;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A program that the user has named, with its arguments. It gets no input, and its output goes to a file. */
public final class UserProgram {

    private static final Duration POLL = Duration.ofMillis(100);

    /** How long a program has to end after SIGTERM. */
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    /** A process that the program has left behind can keep its output open for ever. */
    private static final Duration OUTPUT_LIMIT = Duration.ofSeconds(5);

    /** Java and shells report a signal as 128 plus its number. */
    private static final int SIGNALS = 128;

    private static final int LAST_SIGNAL = 64;

    public enum End {
        SUCCEEDED,
        FAILED,
        /** A signal or a lost connection has ended the program, so nobody knows what it has done. */
        INTERRUPTED
    }

    /** @param error one line, which is empty after a success */
    public record Exit(End end, String error) {}

    private final List<String> words;
    private final Path directory;

    private UserProgram(List<String> words, Path directory) {
        this.words = words;
        this.directory = directory;
    }

    /** Looks for the first word as a shell does, and returns empty if it names no executable file. */
    public static Optional<UserProgram> find(List<String> words, Path directory, String searchPath) {
        Path here = directory.toAbsolutePath();
        String name = words.getFirst();
        Stream<Path> places = name.contains("/")
                ? Stream.of(here)
                : Stream.of(searchPath.split(":", -1)).map(here::resolve);
        return places.map(place -> place.resolve(name))
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst()
                .map(file -> new UserProgram(
                        Stream.concat(Stream.of(file.toString()), words.stream().skip(1))
                                .toList(),
                        here));
    }

    public List<String> words() {
        return words;
    }

    /**
     * Runs the program until it ends, or until {@code stop} holds.
     *
     * @param environment all of the program's variables
     * @param secrets the texts that must not reach the log
     */
    public Exit run(Map<String, String> environment, Collection<String> secrets, Path log, BooleanSupplier stop) {
        try {
            ProgramOutput output = new ProgramOutput(log, secrets);
            OptionalInt code;
            try (output;
                    ProgramGroup group = new ProgramGroup()) {
                code = await(group.start(builder(environment)), output, stop);
            }
            return code.isPresent()
                    ? exit(code.getAsInt(), output)
                    : new Exit(End.INTERRUPTED, "the command was interrupted");
        } catch (IOException e) {
            return new Exit(End.FAILED, "cannot run the program, or keep its output: " + e.getMessage());
        }
    }

    private ProcessBuilder builder(Map<String, String> environment) {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(words))
                .directory(directory.toFile())
                .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().putAll(environment);
        return builder;
    }

    /** Returns empty if the program was stopped, because it may answer SIGTERM with the exit code 0. */
    private static OptionalInt await(Process process, ProgramOutput output, BooleanSupplier stop) {
        Thread reader = Thread.ofPlatform().daemon().start(() -> copy(process, output));
        try {
            boolean stopped = false;
            while (!stopped && !process.waitFor(POLL.toMillis(), TimeUnit.MILLISECONDS)) {
                stopped = stop.getAsBoolean();
            }
            if (stopped) {
                end(process);
            }
            reader.join(OUTPUT_LIMIT.toMillis());
            return stopped ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end(process);
            return OptionalInt.empty();
        }
    }

    private static void copy(Process process, ProgramOutput output) {
        try {
            process.getOutputStream().close();
            output.copy(process.getInputStream());
        } catch (IOException e) {
            // The program has ended.
        }
    }

    /** The tool is often the child of a script, which passes no signal on. */
    private static void end(Process process) {
        List<ProcessHandle> all = Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
        all.forEach(ProcessHandle::destroy);
        CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .thenApply(ended -> true)
                .completeOnTimeout(false, END_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        all.forEach(ProcessHandle::destroyForcibly);
    }

    private Exit exit(int code, ProgramOutput output) {
        if (code > SIGNALS && code <= SIGNALS + LAST_SIGNAL) {
            return new Exit(End.INTERRUPTED, "signal %d has ended the program".formatted(code - SIGNALS));
        }
        if (code != 0) {
            End end = output.hasLostConnection() ? End.INTERRUPTED : End.FAILED;
            return new Exit(end, output.error().isEmpty() ? "exit code " + code : output.error());
        }
        // By default, psql ends a script that has had errors with the exit code 0.
        return words.getFirst().endsWith("/psql") && output.hasPsqlError()
                ? new Exit(End.FAILED, output.error() + " (psql went on: add -v ON_ERROR_STOP=1)")
                : new Exit(End.SUCCEEDED, "");
    }
}
