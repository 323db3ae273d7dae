package io.spg99.harness.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Programs of the machine, of which only matters whether they do what they are asked. */
public final class Program {

    private Program() {}

    /** Where it is installed; empty if it is not. */
    public static Optional<Path> find(String name) {
        // Where an ordinary user's PATH does not lead.
        String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin") + ":/usr/sbin";
        return Stream.of(path.split(":", -1))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Tells a process to end, and makes it end if it does not within {@code limit}. */
    public static void end(Process process, Duration limit) {
        process.destroy();
        ChildProcess.awaitOrKill(process, limit);
    }

    /** Waits for the program's end; false too if there is none of that name, or this thread is interrupted. */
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
