package io.spg99.harness.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds and runs the machine's programs, where only their success matters. */
public final class Program {

    private Program() {}

    /** Returns the program's path, or empty if it is not installed. */
    public static Optional<Path> find(String name) {
        // An ordinary user's PATH lacks /usr/sbin.
        String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin") + ":/usr/sbin";
        return Stream.of(path.split(":", -1))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Asks a process to end, and kills it if it does not within {@code limit}. */
    public static void end(Process process, Duration limit) {
        process.destroy();
        ChildProcess.awaitOrKill(process, limit);
    }

    /**
     * Runs a program, and returns true if it succeeds. It returns false also if the program is missing, or this thread
     * is interrupted.
     */
    public static boolean succeeds(String... command) {
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
