package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs {@code ./spg99} against a {@code dev}, for databases of its first tenant. */
public final class Cli {

    public static final Path LAUNCHER = Path.of("..", "spg99").toAbsolutePath().normalize();

    public record Outcome(int exitCode, String out, String err) {
        /** Fails the test unless the command has succeeded. */
        public Outcome good() {
            assertEquals(0, exitCode, this::toString);
            return this;
        }
    }

    /** A command that has been started. Its output goes to files. */
    public record Running(Process process, Path out, Path err) {
        public Outcome await() throws IOException, InterruptedException {
            try {
                assertTrue(process.waitFor(3 * WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS), Files.readString(err));
            } finally {
                process.destroyForcibly();
            }
            return new Outcome(process.exitValue(), Files.readString(out), Files.readString(err));
        }
    }

    private final DevProcess dev;
    private final Path home;

    /** The commands get a home and a directory for temporary files beside the platform's data. */
    public Cli(DevProcess dev) throws IOException {
        this.dev = dev;
        home = Files.createTempDirectory(
                dev.data().toAbsolutePath().resolve("..").normalize(), "cli");
        Files.createSymbolicLink(home.resolve(".spg99"), dev.data());
        Files.createDirectory(temporaryFiles());
    }

    public Path temporaryFiles() {
        return home.resolve("tmp");
    }

    /** Returns {@code TENANT/DB}. */
    public String name(String database) {
        return dev.get("tenant") + "/" + database;
    }

    public Running start(Map<String, String> environment, String... arguments) throws IOException {
        Path out = Files.createTempFile(home, "out", "");
        return start(out, out, environment, arguments);
    }

    /** Fails the test unless the command's only failure is that it cannot write its output. */
    public Outcome runIntoFullOutput(Map<String, String> environment, String... arguments)
            throws IOException, InterruptedException {
        Outcome outcome = start(Path.of("/dev/full"), Path.of("/dev/null"), environment, arguments)
                .await();
        new Exit(outcome.exitCode(), outcome.err()).assertLostOutput();
        return outcome;
    }

    private Running start(Path target, Path out, Map<String, String> environment, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(LAUNCHER.toString()));
        command.addAll(List.of(arguments));
        Path err = Files.createTempFile(home, "err", "");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(home.toFile())
                .redirectOutput(target.toFile())
                .redirectError(err.toFile());
        Map<String, String> variables = builder.environment();
        variables.keySet().removeAll(List.of("SPG99_URL", "SPG99_TOKEN", "SPG99_PROFILE", "XDG_CONFIG_HOME"));
        variables.put("HOME", home.toString());
        variables.put("TMPDIR", temporaryFiles().toString());
        variables.putAll(environment);
        return new Running(builder.start(), out, err);
    }

    public Outcome run(Map<String, String> environment, String... arguments) throws IOException, InterruptedException {
        return start(environment, arguments).await();
    }

    public Outcome run(String... arguments) throws IOException, InterruptedException {
        return run(Map.of(), arguments);
    }

    /** Connects as an application does. */
    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
    }

    /** Connects to a database whose import is unfinished. */
    public Connection connectAsImport(String database) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(database) + "&assumeMinServerVersion=12&ApplicationName=spg99-import-"
                        + show(database).get("id").asText(),
                dev.user(),
                dev.password());
    }

    public JsonNode show(String database) {
        return dev.api().database(dev.get("tenant"), database);
    }

    /** Deletes a database if it exists, and does not wait. */
    public void delete(String database) {
        dev.api().delete("/v2/tenants/%s/dbs/%s?force=true&purge=true".formatted(dev.get("tenant"), database));
    }
}
