package io.spg99.client.each;

import io.spg99.client.postgres.ParentDeathSignal;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The process group of one program. If this process is killed before {@link #close}, a waiting shell sends SIGTERM to
 * the group. {@link ParentDeathSignal} alone would reach only a wrapper script, and not the tool that it runs.
 */
final class ProgramGroup implements AutoCloseable {

    private static final Path SETSID = Path.of("/usr/bin/setsid");

    /** The shell's input ends with this process. Its last line names the group, or is empty. */
    private static final String WATCH =
            "while read -r line; do group=$line; done; [ -z \"$group\" ] || kill -s TERM -- \"-$group\"";

    private final PrintStream watcher;

    ProgramGroup() throws IOException {
        ProcessBuilder shell = new ProcessBuilder("/bin/sh", "-c", WATCH)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        shell.environment().clear();
        this.watcher = new PrintStream(inOwnSession(shell).start().getOutputStream(), true, StandardCharsets.UTF_8);
    }

    Process start(ProcessBuilder program) throws IOException {
        ParentDeathSignal.arrange(inOwnSession(program));
        Process process = program.start();
        watcher.println(process.pid());
        return process;
    }

    /** Otherwise a program would get Ctrl-C first, and its end would look like a failure. */
    private static ProcessBuilder inOwnSession(ProcessBuilder builder) {
        if (Files.isExecutable(SETSID)) {
            builder.command().addFirst(SETSID.toString());
        }
        return builder;
    }

    @Override
    public void close() {
        watcher.println();
        watcher.close();
    }
}
