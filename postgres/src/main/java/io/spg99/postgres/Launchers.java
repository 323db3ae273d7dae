package io.spg99.postgres;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts servers through a prepared shell. That shell already has a server's session, user and parent-death signal, and
 * waits for the command that replaces it. One shell is kept ready, because preparing it takes four programs and a few
 * milliseconds. It ends with this JVM.
 */
final class Launchers {

    private static final Logger LOG = LoggerFactory.getLogger(Launchers.class);

    /**
     * This script reads a directory, environment variables, a dash and a command, with one word on each line, up to an
     * empty line. It gets no command if the shell is not needed.
     */
    private static final String SCRIPT =
            "set --; while IFS= read -r word && [ -n \"$word\" ]; do set -- \"$@\" \"$word\";"
                    + " done; [ $# -gt 1 ] || exit 0; cd \"$1\" || exit 1; shift;"
                    + " while [ \"$1\" != - ]; do export \"$1\"; shift; done; shift; exec \"$@\"";

    /** The next shell is prepared after this delay, when the start that used the last one is probably over. */
    private static final long REFILL_DELAY_MILLIS = 1000;

    private static final Map<Kind, Process> WAITING = new ConcurrentHashMap<>();

    private record Kind(OsUser user, boolean parentDeathSignal) {}

    private Launchers() {}

    /**
     * Starts {@code command} as {@code user}, in a session of its own. Its input is the process's output stream here. Blocks
     * for some milliseconds at most.
     *
     * @param parentDeathSignal whether the kernel is to send it SIGQUIT when this JVM ends
     * @param directory         its working directory
     * @param environment       beside {@link PostgresProcess#environment}
     */
    static Process run(
            OsUser user,
            boolean parentDeathSignal,
            Path directory,
            Map<String, String> environment,
            List<String> command)
            throws IOException {
        List<String> words = new ArrayList<>();
        words.add(directory.toString());
        environment.forEach((name, value) -> words.add(name + "=" + value));
        words.add("-");
        words.addAll(command);
        StringBuilder input = new StringBuilder();
        for (String word : words) {
            if (word.isEmpty() || word.indexOf('\n') >= 0) {
                throw new IOException("a path or an option is empty or has a line feed: command=" + words);
            }
            input.append(word).append('\n');
        }
        input.append('\n');
        Kind kind = new Kind(user, parentDeathSignal);
        Process process = WAITING.remove(kind);
        if (process == null || !process.isAlive()) {
            process = ParentDeath.start(launcher(kind));
        }
        // The caller owns the process, and so its stream.
        @SuppressWarnings("resource")
        OutputStream out = process.getOutputStream();
        out.write(input.toString().getBytes(StandardCharsets.UTF_8));
        out.flush();
        ParentDeath.SPAWNER.schedule(() -> refill(kind), REFILL_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        return process;
    }

    private static void refill(Kind kind) {
        Process waiting = WAITING.get(kind);
        if (waiting == null || !waiting.isAlive()) {
            try {
                WAITING.put(kind, launcher(kind).start());
            } catch (IOException e) {
                LOG.warn("cannot prepare a launcher process, so the next start will be slower", e);
            }
        }
    }

    private static ProcessBuilder launcher(Kind kind) throws IOException {
        List<String> command = new ArrayList<>();
        Programs.find("setsid").ifPresent(program -> command.add(program.toString()));
        List<String> shell = List.of("/bin/sh", "-c", SCRIPT);
        if (kind.parentDeathSignal()) {
            command.addAll(ParentDeath.command("QUIT", kind.user().credentials(), shell));
        } else {
            command.addAll(kind.user().command(shell));
        }
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(Path.of("/").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().clear();
        builder.environment().putAll(PostgresProcess.environment());
        return builder;
    }
}
