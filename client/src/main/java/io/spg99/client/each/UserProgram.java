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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A program that the user has named, with its arguments. Its output goes to a file. */
public final class UserProgram {

    private static final Duration POLL = Duration.ofMillis(100);

    /** How long a program has to end after SIGTERM. */
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    /** A process that the program has left behind can keep its output open for ever. */
    private static final Duration OUTPUT_LIMIT = Duration.ofSeconds(5);

    /** Java and shells report a signal as 128 plus its number. */
    private static final int SIGNALS = 128;

    private static final int LAST_SIGNAL = 64;

    /** The exit code with which timeout(1) reports that it has sent a signal. */
    private static final int TIMED_OUT = 124;

    public enum End {
        SUCCEEDED,
        FAILED,
        /** The program has failed, and says that it could not open a connection. */
        NOT_CONNECTED,
        /** A signal or a lost connection has ended the program, so nobody knows what it has done. */
        INTERRUPTED
    }

    /**
     * @param error one line. After a success it is empty, unless a line of the output looks like an error
     * @param isExplained false if the output has no error that is sure to be the cause
     */
    public record Exit(End end, String error, boolean isExplained) {

        public Exit(End end, String error) {
            this(end, error, true);
        }
    }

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

    /** Whether it is psql without {@code -c}, {@code -f} or {@code -l}, which takes its statements from its input. */
    public boolean needsInput() {
        return isPsql() && words.stream().skip(1).noneMatch(word -> word.matches("(?s)-\\w*[cfl].*|--(com|fil|li).*"));
    }

    private boolean isPsql() {
        return words.getFirst().endsWith("/psql");
    }

    /**
     * Runs the program until it ends, or until {@code stop} gives a reason to end it.
     *
     * @param environment all of the program's variables
     * @param secrets the texts that must not reach the log
     */
    public Exit run(
            Map<String, String> environment,
            Collection<String> secrets,
            Path log,
            ProgramInput input,
            Supplier<Optional<String>> stop) {
        try {
            ProgramOutput output = new ProgramOutput(log, secrets);
            Process process;
            Optional<String> stopped;
            // A program that has had the end of its input is not cut off by a later failure.
            AtomicBoolean fed = new AtomicBoolean();
            Supplier<Optional<String>> cutOff = () -> input.failure().filter(any -> !fed.get());
            try (output;
                    ProgramGroup group = new ProgramGroup()) {
                process = group.start(builder(environment));
                Thread.ofPlatform()
                        .daemon()
                        .start(() -> input.feed(process.getOutputStream(), process::isAlive, () -> fed.set(true)));
                stopped = await(process, output, () -> cutOff.get().or(stop));
            }
            return stopped.or(cutOff)
                    .map(reason -> new Exit(End.INTERRUPTED, reason))
                    .orElseGet(() -> exit(process.exitValue(), output.lines()));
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

    /** Returns why the program was stopped. Its exit code then means nothing, because it may answer SIGTERM with 0. */
    private static Optional<String> await(Process process, ProgramOutput output, Supplier<Optional<String>> stop) {
        Thread reader = Thread.ofPlatform().daemon().start(() -> copy(process, output));
        try {
            Optional<String> stopped = Optional.empty();
            while (stopped.isEmpty() && !process.waitFor(POLL.toMillis(), TimeUnit.MILLISECONDS)) {
                stopped = stop.get();
            }
            if (stopped.isPresent()) {
                end(process);
            }
            reader.join(OUTPUT_LIMIT.toMillis());
            return stopped;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end(process);
            return Optional.of("the command was interrupted");
        }
    }

    private static void copy(Process process, ProgramOutput output) {
        try {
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

    private Exit exit(int code, ErrorLines output) {
        if (code > SIGNALS && code <= SIGNALS + LAST_SIGNAL) {
            return new Exit(End.INTERRUPTED, "signal %d has ended the program".formatted(code - SIGNALS));
        }
        if (code == TIMED_OUT) {
            return new Exit(End.INTERRUPTED, "a time limit has ended the program (exit code %d)".formatted(code));
        }
        if (code == 0 && !output.hasCertainError()) {
            return new Exit(End.SUCCEEDED, output.error());
        }
        End end = output.hasLostConnection()
                ? End.INTERRUPTED
                : output.couldNotConnect() ? End.NOT_CONNECTED : End.FAILED;
        if (output.error().isEmpty()) {
            return new Exit(end, output.lastLine().isEmpty() ? "exit code " + code : output.lastLine(), false);
        }
        // By default, psql ends a script that has had errors with the exit code 0.
        String advice = isPsql() ? " (psql went on: add -v ON_ERROR_STOP=1)" : " (its exit code was 0)";
        return new Exit(end, output.error() + (code == 0 ? advice : ""), output.hasCertainError());
    }
}
