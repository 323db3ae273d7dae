package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each role asks the same questions at a source and in its copy, and must get the same rows and errors. psql asks them,
 * because PgJDBC would bring its own time zone and date style.
 */
@Slow.Sql
@ExtendWith(SharedDev.class)
class SameAnswersIT {

    private static final String SOURCE = "shop";
    private static final String PASSWORD = "same-answers";
    private static final List<String> ROLES = List.of("shop", "support", "clerk", "leaver", "auditor");

    private static final String QUESTIONS = """
            \\set VERBOSITY sqlstate
            \\set ECHO queries
            SELECT id, client, at, fee::numeric FROM bill ORDER BY id;
            SELECT client FROM as_owner ORDER BY 1;
            SELECT client FROM as_caller ORDER BY 1;
            SELECT client FROM contract ORDER BY 1;
            SELECT all_bills();
            SELECT * FROM help.ticket;
            SELECT * FROM own;
            SELECT 'a<b/>'::xml;
            SELECT * FROM days ORDER BY id;
            SELECT name, key, tableoid::regclass FROM guest ORDER BY name;
            SELECT '03.04.2026'::date, interval '26 hours', to_tsvector('Häuser'), current_setting('app.client');
            SELECT proname, proconfig FROM pg_proc WHERE proname IN ('plain', 'loud') ORDER BY 1;
            BEGIN; INSERT INTO bill (id, client) VALUES (100, 'b'); ROLLBACK;
            BEGIN; INSERT INTO guest VALUES ('Öl') RETURNING key; ROLLBACK;
            BEGIN; CREATE TEMPORARY TABLE scratch (); ROLLBACK;
            BEGIN; CREATE TABLE public.later (); SELECT has_table_privilege('clerk', 'later', 'SELECT'); ROLLBACK;
            """;

    private final DevProcess dev;
    private final Cli cli;

    @TempDir
    Path directory;

    SameAnswersIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
    }

    @AfterEach
    void deleteDatabases() {
        List.of("copied", "moved", "again").forEach(cli::delete);
    }

    @Test
    void afterAnImportACutoverAndAnExport_eachRoleGetsTheSourcesAnswers() throws Exception {
        try (SourceServer source = SourceServer.start(
                17,
                "wal_level = logical",
                "timezone = 'Europe/Berlin'",
                "datestyle = 'German, DMY'",
                "default_text_search_config = 'pg_catalog.german'",
                "xmloption = document",
                "app.client = 'a'")) {
            source.execute("postgres", "CREATE USER shop PASSWORD '" + PASSWORD + "'");
            source.createDatabase(SOURCE, "OWNER shop LOCALE_PROVIDER icu ICU_LOCALE 'de-DE'");
            source.execute(SOURCE, script());
            psql(source.dsn(SOURCE), "REFRESH MATERIALIZED VIEW days;");
            Map<String, String> expected = answers(role -> atSource(source, role));
            assertTrue(
                    expected.getOrDefault("shop", "").contains("1|a|01.02.2026 00:30:00 CET|12.50\nSELECT client"),
                    expected::toString);

            run(source, "db", "import", cli.name("copied"), "--from", source.dsn(SOURCE));
            assertEquals("de-DE", cli.show("copied").get("locale").asText());
            assertAnswers(expected, "copied");

            run(source, "db", "import", cli.name("moved"), "--from", source.dsn(SOURCE), "--follow");
            source.execute(SOURCE, """
                    INSERT INTO bill (client, fee) VALUES ('a', 99.99); INSERT INTO guest VALUES ('Übel');
                    UPDATE help.ticket SET body = xmlparse(content 'a<b/>');
                    ALTER ROLE leaver NOLOGIN; REVOKE staff FROM clerk; GRANT staff TO support; REVOKE staff FROM shop;
                    ALTER ROLE clerk SET timezone = 'America/Lima'; ALTER ROLE support SET app.client = 'b';
                    REVOKE TEMPORARY ON DATABASE shop FROM PUBLIC; GRANT TEMPORARY ON DATABASE shop TO clerk""");
            expected = answers(role -> atSource(source, role));
            assertEquals("refused", expected.get("leaver"));
            source.execute(SOURCE, "ALTER DATABASE shop SET default_transaction_read_only = on");
            assertTrue(run(source, "db", "cutover", cli.name("moved")).err().contains("role leaver"));
            assertAnswers(expected, "moved");

            String file = directory.resolve("shop.dump").toString();
            run(source, "db", "export", cli.name("moved"), file);
            assertFalse(
                    Files.readString(Path.of(file), StandardCharsets.ISO_8859_1).contains("SCRAM-SHA-256"));
            run(source, "db", "import", cli.name("again"), "--from", file);
            setPasswords("again");
            assertAnswers(expected, "again");
        }
    }

    private static String script() throws IOException {
        try (InputStream in = Objects.requireNonNull(SameAnswersIT.class.getResourceAsStream("/import/clients.sql"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private Cli.Outcome run(SourceServer source, String... arguments) throws Exception {
        return cli.run(Map.of("SPG99_POSTGRES_BUILDS", source.builds()), arguments)
                .good();
    }

    /** An export has no passwords. */
    private void setPasswords(String database) throws SQLException {
        try (Connection owner = cli.connect(database);
                Statement statement = owner.createStatement()) {
            statement.execute(ROLES.stream()
                    .skip(1)
                    .map(role -> "ALTER ROLE %s PASSWORD '%s';".formatted(role, PASSWORD))
                    .collect(Collectors.joining()));
        }
    }

    private void assertAnswers(Map<String, String> expected, String database) throws IOException {
        Map<String, String> actual = answers(role -> "postgres://%s@%s:%s/%s?sslmode=require"
                .formatted(
                        role.equals(SOURCE)
                                ? dev.user() + ":" + dev.password()
                                : role + "." + dev.user() + ":" + PASSWORD,
                        dev.get("gateway_host"),
                        dev.get("gateway_port"),
                        database));
        assertAll(ROLES.stream()
                .map(role -> () -> assertEquals(expected.get(role), actual.get(role), role + " in " + database)));
    }

    private static String atSource(SourceServer source, String role) {
        return "postgres://%s:%s@127.0.0.1:%d/%s".formatted(role, PASSWORD, source.port(), SOURCE);
    }

    private static Map<String, String> answers(UnaryOperator<String> dsnOfRole) throws IOException {
        Map<String, String> answers = new TreeMap<>();
        for (String role : ROLES) {
            answers.put(role, psql(dsnOfRole.apply(role), QUESTIONS));
        }
        return answers;
    }

    /** Returns the rows and the errors in their order, or one word if the login fails. */
    private static String psql(String dsn, String script) throws IOException {
        String output = Programs.run(
                List.of(
                        "/bin/sh",
                        "-c",
                        "\"$0\" -XAtq \"$DSN\" 2>&1 || true",
                        StockBuilds.programs(17).resolve("psql").toString()),
                Map.of("DSN", dsn, "PGCLIENTENCODING", "UTF8"),
                script,
                WaitLimits.HANG);
        return output.contains("FATAL") ? "refused" : output;
    }
}
