package io.spg99.gateway.server;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Drivers that are not Java's: the same program directly and through the Gateway prints the same. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class ForeignClientsTest {

    private static GatewayPostgres postgres;
    private static GatewayFixture gateway;

    @BeforeAll
    static void start(GatewayPostgres shared) throws Exception {
        postgres = shared;
        gateway = new GatewayFixture(postgres, "");
        gateway.databases.serverConnections(2);
        gateway.databases.awake();
    }

    @AfterAll
    static void stop() throws Exception {
        gateway.stop();
    }

    @Test
    void givenPsycopg_thenItIsShownTheSame() throws Exception {
        // That of Debian: its package is for this one.
        String python = Files.isExecutable(Path.of("/usr/bin/python3")) ? "/usr/bin/python3" : "python3";
        assumeTrue(succeeds(List.of(python, "-c", "import psycopg2")), "psycopg2 is not installed: run .ci/install");
        assertSame(List.of(python, "-"), "psycopg.py");
    }

    @Test
    void givenNodePostgres_thenItIsShownTheSame() throws Exception {
        assumeTrue(succeeds(List.of("node", "-e", "require('pg')")), "node-postgres is not installed: run .ci/install");
        assertSame(List.of("node", "-"), "node-postgres.js");
    }

    private static boolean succeeds(List<String> command) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            if (!process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                return false;
            }
            return process.exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static void assertSame(List<String> interpreter, String program) throws Exception {
        String expected = run(interpreter, program, postgres.port(), "disable");
        String actual = run(interpreter, program, gateway.server.port(), "require");
        assertTrue(expected.lines().count() > 20, expected);
        assertEquals(expected, actual);
    }

    private static String run(List<String> interpreter, String program, int port, String sslMode) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(interpreter).redirectErrorStream(true);
        builder.environment()
                .putAll(Map.of(
                        "NODE_NO_WARNINGS",
                        "1",
                        "PGHOST",
                        "127.0.0.1",
                        "PGPORT",
                        String.valueOf(port),
                        "PGUSER",
                        GatewayPostgres.USER,
                        "PGDATABASE",
                        GatewayPostgres.DATABASE,
                        "PGPASSWORD",
                        GatewayFixture.PASSWORD,
                        "PGSSLMODE",
                        sslMode));
        Process process = builder.start();
        try (InputStream text = Objects.requireNonNull(
                        ForeignClientsTest.class.getResourceAsStream("/conformance/" + program));
                var in = process.getOutputStream()) {
            text.transferTo(in);
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS), "did not end: " + output);
        assertEquals(0, process.exitValue(), output);
        return output;
    }
}
