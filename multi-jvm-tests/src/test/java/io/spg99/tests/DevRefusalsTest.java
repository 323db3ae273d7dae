package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.cluster.cli.Main;
import io.spg99.tests.process.ReservedPorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code spg99 dev} refuses these calls before it starts anything, so they need no JVM of their own. */
class DevRefusalsTest {

    @TempDir
    Path directory;

    private static Exit dev(Path data, String... options) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String[] call = Stream.concat(Stream.of("dev", "--data", data.toString()), Stream.of(options))
                .toArray(String[]::new);
        int code = Main.commandLine().setOut(writer).setErr(writer).execute(call);
        return new Exit(code, output.toString());
    }

    @Test
    void givenADirectoryThatCannotBeMade_whenStarted_thenOneLineSaysWhatToDo() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        dev(file.resolve("data")).assertRefusal("--data");
    }

    @Test
    void givenOnePortForTwo_whenStarted_thenOneLineSaysWhatToDo() throws IOException {
        String port = String.valueOf(ReservedPorts.next());
        Path data = directory.resolve("data");
        dev(data, "--http-port", port, "--gateway-port", port).assertRefusal("--http-port and --gateway-port");
        assertTrue(Files.notExists(data));
    }
}
