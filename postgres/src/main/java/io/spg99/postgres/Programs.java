package io.spg99.postgres;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs short-lived helper programs. Where {@code setpriv} is installed, they end with this JVM, because a surviving
 * program would write into directories while the next start removes them.
 */
public final class Programs {

    private static final List<Path> DIRECTORIES = List.of(
            Path.of("/usr/bin"), Path.of("/bin"), Path.of("/usr/sbin"), Path.of("/sbin"), Path.of("/usr/local/bin"));

    private static final Logger LOG = LoggerFactory.getLogger(Programs.class);

    private Programs() {}

    public static Optional<Path> find(String name) {
        return DIRECTORIES.stream()
                .map(d -> d.resolve(name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /**
     * Runs a program to its end and returns its output, standard error included.
     *
     * @throws IOException if it does not end in time, or with another status than 0; the message ends with its output
     */
    public static String run(List<String> command, Map<String, String> environment, String input, Duration deadline)
            throws IOException {
        List<String> tied = ParentDeath.isSupported() ? ParentDeath.command("KILL", List.of(), command) : command;
        return runAsGiven(tied, environment, input, deadline);
    }

    /** Runs a program in the same way, as {@code user}. */
    public static String run(
            OsUser user, List<String> command, Map<String, String> environment, String input, Duration deadline)
            throws IOException {
        List<String> asUser = ParentDeath.isSupported()
                ? ParentDeath.command("KILL", user.credentials(), command)
                : user.command(command);
        return runAsGiven(asUser, environment, input, deadline);
    }

    /** Runs a program as {@code user}, with PostgreSQL's environment and without input. */
    static String run(OsUser user, List<String> command, Duration deadline) throws IOException {
        return run(user, command, PostgresProcess.environment(), "", deadline);
    }

    static String runAsGiven(List<String> command, Map<String, String> environment, String input, Duration deadline)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .directory(Path.of("/").toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = ParentDeath.start(builder);
        try {
            FutureTask<byte[]> output =
                    new FutureTask<>(() -> process.getInputStream().readAllBytes());
            Thread.ofVirtual().start(output);
            Thread.ofPlatform().daemon().name("program-input").start(() -> feed(process, input));
            long end = System.nanoTime() + deadline.toNanos();
            byte[] text = output.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
            if (!process.waitFor(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                throw new TimeoutException("the program has closed its output, but still runs");
            }
            int status = process.exitValue();
            String words = new String(text, StandardCharsets.UTF_8);
            if (status != 0) {
                throw new IOException("program failed: program=" + command + " status=" + status + " output=" + words);
            }
            return words;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a program ran: program=" + command, e);
        } catch (TimeoutException e) {
            throw new IOException("program did not end in time: program=" + command + " deadline=" + deadline, e);
        } catch (ExecutionException e) {
            throw new IOException("output could not be read: program=" + command, e.getCause());
        } finally {
            process.destroyForcibly();
        }
    }

    /** Blocks while the program reads nothing, until it ends or is killed. */
    private static void feed(Process process, String input) {
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.debug("program ended before it had read its input, its output says why: pid={}", process.pid(), e);
        }
    }
}
