package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.process.ReservedPorts;
import io.spg99.server.cli.ServerMain;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code spg99 dev} refuses these calls before it starts anything, so they need no JVM of their own. */
class DevRefusalsTest {

    @TempDir
    Path directory;

    private static Exit spg99(String... call) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        int code = ServerMain.commandLine().setOut(writer).setErr(writer).execute(call);
        return new Exit(code, output.toString());
    }

    private static Exit dev(Path data, String... options) {
        return spg99(Stream.concat(Stream.of("dev", "--data", data.toString()), Stream.of(options))
                .toArray(String[]::new));
    }

    @Test
    void helpAndVersionExist() {
        assertTrue(spg99("--help").output().contains("dev"));
        assertTrue(spg99("dev", "--help").output().contains("--idle-timeout"));
        assertTrue(spg99("--version").output().contains("spg99"));
        assertEquals(2, spg99("dev", "--no-such-option").code());
    }

    @Test
    void givenABusyPort_whenStarted_thenOneLineSaysWhatToDo() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String busy = String.valueOf(socket.getLocalPort());
            String free = String.valueOf(ReservedPorts.next());
            dev(directory.resolve("a"), "--http-port", busy, "--gateway-port", free)
                    .assertRefusal("--http-port");
            dev(directory.resolve("b"), "--http-port", free, "--gateway-port", busy)
                    .assertRefusal("--gateway-port");
        }
    }

    @Test
    void givenADirectoryOfSomebodyElse_whenStarted_thenItIsLeftAlone() throws IOException {
        Path foreign = Files.createDirectory(directory.resolve("foreign"));
        Path file = Files.writeString(foreign.resolve("thesis.txt"), "years of work");
        dev(foreign).assertRefusal("--data");
        dev(foreign, "--reset").assertRefusal("--data");
        assertTrue(Files.exists(file));
        dev(file).assertRefusal("--data");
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
