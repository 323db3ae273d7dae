package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.process.Program;
import io.spg99.postgres.BuildDirectories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Moves the time of day of a real platform ahead, also while it runs. */
public final class LaterClock {

    private static final String SOURCE = "src/test/resources/io/spg99/tests/support/later_clock.c";

    /** A server inherits no variable, so it gets the clock in the place of a library that it loads before libc. */
    private static final String REPLACED = "liblz4.so.1";

    private static final String REPLACEMENT = "libclk.so.1";

    private final Path builds;
    private final Path build;
    private final Path library;
    private final Path secondsFile;

    public LaterClock(Path directory) throws Exception {
        assumeTrue(Program.find("cc").isPresent(), "no C compiler: the clock cannot be moved");
        builds = directory.resolve("builds");
        build = builds.resolve("postgres-18");
        library = directory.resolve("later_clock.so");
        // A confined server can read only the files of its build.
        secondsFile = FileTree.makeOpen(build.resolve("lib")).resolve("later_clock.seconds");
        allowAll(Files.write(secondsFile, new byte[Long.BYTES]));
        compile(library, "-ldl");
    }

    /** Returns the variables of a platform whose PostgreSQL servers keep the machine's clock. */
    public Map<String, String> forPlatform() {
        return Map.of("LD_PRELOAD", library.toString());
    }

    /** Returns the variables of a platform with a build of PostgreSQL 18 that has this clock too. Call it once. */
    public Map<String, String> forPlatformAndPostgres18() throws Exception {
        Path installed = InstalledTools.directory("postgres-18");
        assumeTrue(Files.isDirectory(installed), "postgres-18 is not installed: run .ci/install");
        FileTree.link(installed, build);
        Path libraries = build.resolve("lib");
        compile(
                libraries.resolve(REPLACEMENT),
                "-ldl",
                "-Wl,--no-as-needed",
                libraries.resolve(REPLACED).toString());
        Path server = build.resolve("bin/postgres");
        String program = Files.readString(server, StandardCharsets.ISO_8859_1);
        // The file is a hard link to the installed one.
        Files.delete(server);
        allowAll(Files.writeString(server, program.replace(REPLACED, REPLACEMENT), StandardCharsets.ISO_8859_1));
        return Map.of("LD_PRELOAD", library.toString(), BuildDirectories.VARIABLE, builds.toString());
    }

    /** Sets the clock to within a second before this time. */
    public void set(Instant time) throws IOException {
        Duration ahead = Duration.between(Instant.now(), time);
        ByteBuffer seconds =
                ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder()).putLong(ahead.toSeconds());
        // The processes have mapped the file, so it must not be truncated.
        Files.write(secondsFile, seconds.array(), StandardOpenOption.WRITE);
    }

    private void compile(Path output, String... libraries) throws Exception {
        List<String> command = new ArrayList<>(List.of("cc", "-shared", "-fPIC", "-o", output.toString(), SOURCE));
        command.add("-DAHEAD=\"" + secondsFile + "\"");
        command.addAll(List.of(libraries));
        assertTrue(Program.succeeds(command.toArray(String[]::new)), command::toString);
        allowAll(output);
    }

    private static void allowAll(Path file) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
