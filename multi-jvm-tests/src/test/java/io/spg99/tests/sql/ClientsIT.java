package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.SharedDev;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Drivers and frameworks, given nothing but what {@code dev} prints: each makes a table by a migration and fills it; the database
 * sleeps; it finds its rows, migrates again and adds one. A client that is not installed is skipped.
 */
@Slow.Sql
@ExtendWith(SharedDev.class)
class ClientsIT {

    private static final Path SOURCES = Path.of("src", "test", "resources", "clients");

    /** Where the programs run, beside links to their libraries. */
    private static final Path HOME = Path.of("target", "clients").toAbsolutePath();

    private static final Path MANUAL = Path.of("..", "docs", "guide", "connecting.md");
    private static final String HEAD = "| client | what to write | migrations |\n|---|---|---|\n";

    private static DevProcess dev;
    private static JsonNode connect;

    @BeforeAll
    static void start(DevProcess shared) throws Exception {
        dev = shared;
        connect = new ObjectMapper()
                .readTree(dev.data().resolve("dev.json").toFile())
                .path("connect");
        copyPrograms();
        for (String libraries : List.of("node/node_modules", "java/lib")) {
            FileTree.delete(HOME.resolve(libraries));
            Files.createSymbolicLink(HOME.resolve(libraries), InstalledTools.directory("clients/" + libraries));
        }
    }

    private static void copyPrograms() throws IOException {
        try (Stream<Path> files = Files.walk(SOURCES)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = HOME.resolve(SOURCES.relativize(file));
                Files.createDirectories(copy.resolveSibling("."));
                Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    static List<Client> clients() {
        return Client.ALL;
    }

    @ParameterizedTest
    @MethodSource("clients")
    void worksWithWhatIsPrinted(Client client) throws Exception {
        List<String> probe = client.probe();
        assumeTrue(
                Program.succeeds(Stream.concat(Stream.of("env", "-C", HOME.toString()), probe.stream())
                        .toArray(String[]::new)),
                () -> client + " is not installed: run .ci/install");
        String database = "client_" + Client.ALL.indexOf(client);
        String path = "/v2/tenants/" + dev.get("tenant") + "/dbs";
        assertEquals(
                201, dev.api().post(path, "{\"name\":\"" + database + "\"}").status());
        assertEquals("3", run(client, database, "first"));
        dev.api().stop(dev.get("tenant"), database);
        assertEquals("4", run(client, database, "second"));
        dev.api().delete(path + "/" + database + "?force=true&purge=true");
    }

    /** The last line of what it prints. */
    private static String run(Client client, String database, String step) throws Exception {
        File errors = HOME.resolve("errors").toFile();
        List<String> command = new ArrayList<>(client.command());
        command.add(step);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.directory(HOME.toFile()).redirectError(errors).environment().putAll(environment(database));
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
        assertTrue(process.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS), client.name());
        assertEquals(0, process.exitValue(), () -> output + read(errors));
        return output.lines().reduce("", (before, line) -> line);
    }

    private static String read(File file) {
        try {
            return Files.readString(file.toPath());
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static Map<String, String> environment(String database) {
        return Map.of(
                "URI", line("node", database),
                "API_URL", dev.get("api_url"),
                "JDBC_URL", line("jdbc", database),
                "SQLALCHEMY_URL", line("sqlalchemy", database),
                "PGHOST", dev.get("gateway_host"),
                "PGPORT", dev.get("gateway_port"),
                "PGUSER", dev.user(),
                "PGPASSWORD", dev.password(),
                "PGDATABASE", database,
                "PGSSLMODE", "require");
    }

    private static String line(String client, String database) {
        return connect.path(client).asText().replace("/" + dev.get("database") + "?", "/" + database + "?");
    }

    @Test
    void theManualNamesEachOfThem() throws IOException {
        String table = HEAD + Client.ALL.stream().map(Client::row).collect(Collectors.joining());
        assertTrue(Files.readString(MANUAL).contains(table), () -> MANUAL + " should have this table:\n" + table);
    }
}
