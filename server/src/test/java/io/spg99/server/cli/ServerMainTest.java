package io.spg99.server.cli;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Command;

class ServerMainTest {

    /** As a platform does that meets a damaged jar: it has threads by then. */
    @Command(name = "half-start")
    public static final class HalfStart implements Subcommand {
        @Override
        public void run() {
            Thread.ofPlatform().daemon(false).start(new Semaphore(0)::acquireUninterruptibly);
            throw new NoClassDefFoundError("of/a/damaged/Jar");
        }
    }

    /** As the benchmarks do. */
    @Command(name = "print")
    public static final class Print implements Subcommand {
        @Override
        public void run() {
            System.out.println("a figure");
        }
    }

    @Test
    void whenSystemOutIsFull_thenTheProgramFails(@TempDir Path directory) throws Exception {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(Subcommand.class.getName()), Print.class.getName());
        Path errors = directory.resolve("errors");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path") + File.pathSeparator + directory,
                        ServerMain.class.getName(),
                        "print")
                .redirectError(errors.toFile())
                .redirectOutput(new File("/dev/full"))
                .start();

        assertTrue(program.waitFor(HANG_SECONDS, TimeUnit.SECONDS));
        assertEquals(1, program.exitValue());
        assertTrue(Files.readString(errors).contains("spg99: cannot write the output: "));
    }

    /** A log that starts earlier goes to the temporary directory, and not to the node's own. */
    @Test
    void whenTheCommandsAreSetUp_thenNoneOfThemStartsTheLog(@TempDir Path directory) throws Exception {
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dspg99.log.dir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        ServerMain.class.getName(),
                        "--version")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();

        assertTrue(program.waitFor(HANG_SECONDS, TimeUnit.SECONDS));
        assertEquals(0, program.exitValue());
        assertFalse(Files.exists(directory.resolve("spg99.log")));
    }

    @Test
    void whenAnErrorEndsAStart_thenTheProgramSaysSoAndEnds(@TempDir Path directory) throws Exception {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(Subcommand.class.getName()), HalfStart.class.getName());
        Path output = directory.resolve("output");

        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dspg99.log.dir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path") + File.pathSeparator + directory,
                        ServerMain.class.getName(),
                        "half-start")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();

        try {
            assertTrue(program.waitFor(HANG_SECONDS, TimeUnit.SECONDS), "its thread keeps it alive");
            String said = Files.readString(output);
            assertEquals(1, program.exitValue(), said);
            assertTrue(said.contains("spg99: failed: java.lang.NoClassDefFoundError: of/a/damaged/Jar"), said);
        } finally {
            program.destroyForcibly();
        }
    }
}
