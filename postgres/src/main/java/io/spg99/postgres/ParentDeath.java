package io.spg99.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts processes that end with this JVM, however it ends. The kernel signals such a process when the <em>thread</em>
 * that started it ends, so one permanent thread starts them all.
 */
final class ParentDeath {

    private static final Logger LOG = LoggerFactory.getLogger(ParentDeath.class);

    /** The permanent thread that starts the processes. */
    private static final ExecutorService SPAWNER = Executors.newSingleThreadExecutor(
            task -> Thread.ofPlatform().name("postgres-spawner").daemon().unstarted(task));

    /** A start takes milliseconds, unless the disk of a program hangs. */
    private static final Duration START_LIMIT = Duration.ofMinutes(2);

    private ParentDeath() {}

    /** Returns whether this machine's {@code setpriv} can request a parent-death signal. The first call blocks. */
    static boolean isSupported() {
        return Setpriv.KNOWS_SIGNAL;
    }

    /**
     * Returns a command that requests the signal and then executes {@code program}. Needs {@link #isSupported}.
     *
     * @param signal      its name, without SIG
     * @param credentials options of {@code setpriv}: a later change of the user would clear the signal
     */
    static List<String> command(String signal, List<String> credentials, List<String> program) {
        List<String> command = new ArrayList<>();
        command.add(Programs.find("setpriv").orElseThrow().toString());
        command.addAll(credentials);
        command.addAll(List.of("--pdeathsig", signal, "--"));
        command.addAll(program);
        return command;
    }

    /** Starts the process on {@link #SPAWNER}, which must not be the calling thread. Blocks for some milliseconds. */
    static Process start(ProcessBuilder builder) throws IOException {
        CompletableFuture<Process> started = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return builder.start();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                SPAWNER);
        try {
            return started.get(START_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            started.thenAccept(Process::destroy);
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a program was started", e);
        } catch (TimeoutException e) {
            started.thenAccept(Process::destroy);
            throw new IOException("a program did not start in time: limit=" + START_LIMIT, e);
        } catch (ExecutionException e) {
            throw new IOException("a program could not be started: " + e.getCause(), e.getCause());
        }
    }

    /** This holder class makes the check run only once, and only after {@link #SPAWNER} exists. */
    private static final class Setpriv {
        private static final Duration DEADLINE = Duration.ofSeconds(10);

        static final boolean KNOWS_SIGNAL = ask();

        private static boolean ask() {
            Optional<Path> setpriv = Programs.find("setpriv");
            if (setpriv.isEmpty()) {
                return false;
            }
            try {
                List<String> help = List.of(setpriv.get().toString(), "--help");
                return Programs.runAsGiven(help, PostgresProcess.environment(), "", DEADLINE)
                        .contains("--pdeathsig");
            } catch (IOException e) {
                LOG.debug("setpriv could not be asked for its options", e);
                return false;
            }
        }
    }
}
