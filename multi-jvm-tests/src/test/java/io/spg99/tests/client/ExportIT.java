package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.text.Quoting;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code spg99 db export}. */
@Slow.Client
@ExtendWith(SharedDev.class)
class ExportIT {

    private static final String SETTINGS = "SELECT current_setting('search_path') || current_setting('app.region')";

    private final DevProcess dev;
    private final Cli cli;

    @TempDir
    Path directory;

    ExportIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
    }

    @AfterEach
    void deleteDatabases() {
        List.of("leaving", "returned", "earlier").forEach(cli::delete);
    }

    private Cli.Outcome run(String... arguments) throws Exception {
        return cli.run(builds(), arguments);
    }

    private static Map<String, String> builds() throws Exception {
        return Map.of(
                "SPG99_POSTGRES_BUILDS", SourceServer.shared(StockBuilds.TESTED).builds());
    }

    private static void assertSame(Connection expected, Connection actual) throws SQLException {
        assertEquals(Checksums.of(expected), Checksums.of(actual));
        Checksums.assertSameSchema(expected, actual);
        assertEquals(FirstColumn.text(expected, SETTINGS), FirstColumn.text(actual, SETTINGS));
    }

    /** Returns the branches that are not being deleted. */
    private List<JsonNode> branches(String parent) {
        List<JsonNode> branches = new ArrayList<>();
        dev.api()
                .get("/v2/tenants/%s/dbs?parent=%s".formatted(dev.get("tenant"), parent))
                .body()
                .get("items")
                .forEach(item -> branches.add(cli.show(item.get("name").asText())));
        branches.removeIf(branch -> branch.path("state").asText("deleting").equals("deleting"));
        return branches;
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .toList();
        }
    }

    @Test
    void givenEveryKindOfObject_whenExported_thenAnImportAndStockPgRestoreGiveTheSameAgain() throws Exception {
        SourceServer source = SourceServer.shared(StockBuilds.TESTED);
        RichSchema.create(source, "leaving");
        run("db", "import", cli.name("leaving"), "--from", source.dsn("leaving"), "--accept=other-rows")
                .good();
        dev.api().stop(dev.get("tenant"), "leaving");
        JsonNode asleep = cli.show("leaving");
        String file = directory.resolve("shop.dump").toString();

        Cli.Outcome exported =
                run("db", "export", cli.name("leaving"), file, "-o", "json").good();

        assertEquals("stopped", cli.show("leaving").get("state").asText());
        assertEquals(
                asleep.get("generation").asLong(),
                cli.show("leaving").get("generation").asLong());
        assertEquals(List.of(), branches("leaving"));
        assertEquals(List.of("shop.dump"), files());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(file))));

        Cli.Outcome imported =
                run("db", "import", cli.name("returned"), "--from", file).good();
        assertTrue(imported.err().contains("Every table has as many rows"), imported::toString);
        try (Connection original = source.connect("leaving");
                Connection returned = cli.connect("returned");
                SourceServer stock = SourceServer.start(StockBuilds.TESTED)) {
            assertSame(original, returned);

            for (JsonNode role : new ObjectMapper().readTree(exported.out()).get("roles")) {
                // A stock server lets only a superuser own an event trigger.
                String attribute = role.asText().equals(dev.user()) ? "SUPERUSER" : "";
                stock.execute("postgres", "CREATE ROLE %s %s".formatted(Quoting.identifier(role.asText()), attribute));
            }
            pgRestore("--create", "--exit-on-error", "--dbname=" + stock.dsn("postgres"), file);
            try (Connection postgres = stock.connect("postgres");
                    Connection restored = stock.connect(
                            FirstColumn.text(postgres, "SELECT datname FROM pg_database WHERE datname ~ '^leaving'"))) {
                assertSame(original, restored);
            }
        }
    }

    @Test
    void givenAFullOutput_whenAnExportAndAnImportHaveDoneTheirWork_thenTheyFail() throws Exception {
        run("db", "create", cli.name("leaving"), "--wait").good();
        try (Connection connection = cli.connect("leaving");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE sale AS SELECT 7 AS amount");
        }
        String file = directory.resolve("shop.dump").toString();

        cli.runIntoFullOutput(builds(), "db", "export", cli.name("leaving"), file);
        cli.runIntoFullOutput(builds(), "db", "import", cli.name("returned"), "--from", file);

        try (Connection returned = cli.connect("returned")) {
            assertEquals(7, FirstColumn.number(returned, "TABLE sale"));
        }
    }

    private static String pgRestore(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                StockBuilds.programs(StockBuilds.TESTED).resolve("pg_restore").toString()));
        command.addAll(List.of(arguments));
        return Programs.run(command, Map.of(), "", WaitLimits.HANG);
    }

    @Test
    void givenAnEarlierMoment_whenExported_thenTheDumpHasItsRowsAndAnInterruptedOneChangesNothing() throws Exception {
        String name = cli.name("earlier");
        run("db", "create", name, "--wait").good();
        String moment;
        try (Connection connection = cli.connect("earlier");
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    CREATE TABLE sale AS SELECT 'first sale' AS what;
                    SET spg99.durable_unlogged_tables = off; CREATE UNLOGGED TABLE cache ();
                    REVOKE SELECT ON sale FROM CURRENT_USER;
                    CREATE ROLE clerk; SELECT lo_from_bytea(77, 'scan'); ALTER LARGE OBJECT 77 OWNER TO clerk;
                    REVOKE clerk FROM CURRENT_USER;
                    CREATE ROLE visitor; ALTER DATABASE earlier SET role = visitor;
                    ALTER DATABASE earlier SET default_transaction_read_only = on""");
            moment = FirstColumn.text(connection, "SELECT pg_current_wal_lsn()");
            statement.execute(
                    "SET TRANSACTION READ WRITE; SET LOCAL ROLE NONE; INSERT INTO sale VALUES ('second sale')");
        }
        Path file = Files.writeString(directory.resolve("old.dump"), "precious");

        Cli.Outcome refused = run("db", "export", name, file.toString());
        assertEquals(1, refused.exitCode());
        assertTrue(refused.err().contains("already exists"), refused::toString);

        Cli.Running interrupted = startStalledExport(name, file);
        Instant expiry =
                Instant.parse(branches("earlier").getFirst().get("expires_at").asText());
        assertTrue(expiry.isBefore(Instant.now().plus(Duration.ofMinutes(11))), expiry::toString);
        interrupted.process().destroy();
        interrupted.await();
        assertEquals(List.of(), branches("earlier"));
        assertEquals(List.of("old.dump"), files());
        assertEquals("precious", Files.readString(file));

        Cli.Outcome exported = run("db", "export", name, file.toString(), "--at", moment, "--force")
                .good();
        assertTrue(exported.err().contains("empty in the dump: public.cache"), exported::toString);
        String script = pgRestore("--file=-", file.toString());
        assertTrue(script.contains("first sale") && script.contains("lo_create('77')"), script);
        assertFalse(script.contains("second sale"), script);
    }

    /** Returns an export whose pg_dump has begun, and takes as long as that of a large database. */
    private Cli.Running startStalledExport(String name, Path file) throws IOException {
        Path real = StockBuilds.programs(StockBuilds.TESTED);
        Path bin = Files.createDirectories(directory.resolve("builds/slow/bin"));
        Files.createSymbolicLink(bin.resolve("pg_restore"), real.resolve("pg_restore"));
        Path program = Files.writeString(bin.resolve("pg_dump"), """
                #!/bin/sh
                [ "$1" != --version ] || exec '%s' "$@"
                touch "$0.begun"
                exec sleep 900
                """.formatted(real.resolve("pg_dump")));
        assertTrue(program.toFile().setExecutable(true));
        Cli.Running export = cli.start(
                Map.of("SPG99_POSTGRES_BUILDS", directory.resolve("builds").toString()),
                "db",
                "export",
                name,
                file.toString(),
                "--force");
        Awaitility.await("pg_dump has begun")
                .atMost(WaitLimits.HANG)
                .until(() -> Files.exists(bin.resolve("pg_dump.begun"))
                        || !export.process().isAlive());
        assertTrue(export.process().isAlive(), Files.readString(export.err()));
        return export;
    }
}
