package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.StockBuilds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tools that create, copy, list and drop databases work with nothing but a tenant's login. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class DatabaseToolsIT {

    private static final Path CLIENTS =
            Path.of("src", "test", "resources", "clients").toAbsolutePath();
    private static final Path PROGRAMS = InstalledTools.directory(
            StockBuilds.TESTED == 17 ? "conda/bin" : "postgres-" + StockBuilds.TESTED + "/bin");
    private static final String NAMES = "SELECT datname FROM pg_database ORDER BY 1";

    private final OwnTenant tenant;

    @TempDir
    private Path directory;

    DatabaseToolsIT(DevProcess dev) {
        this.tenant = OwnTenant.create(dev);
    }

    @AfterEach
    void deleteTenant() {
        tenant.close();
    }

    /** Returns the output of a shell script that must succeed. */
    private String run(String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script);
        builder.directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().putAll(tenant.environment());
        builder.environment().put("PATH", PROGRAMS + ":/usr/bin:/bin");
        builder.environment().put("CLIENTS", CLIENTS.toString());
        Exit exit = Exit.of(builder.start());
        assertEquals(0, exit.code(), exit.output());
        return exit.output();
    }

    private static void assumePostgres17() {
        assumeTrue(Files.exists(PROGRAMS.resolve("createdb")), "PostgreSQL is not installed: run .ci/install");
    }

    @Test
    void createdbCopiesPsqlListsAndDropdbForces() throws Exception {
        assumePostgres17();
        tenant.execute("app", "CREATE TABLE item AS SELECT 7 AS id");

        run("createdb -T app copy 'a copy for tests'");
        try (Connection client = tenant.connect("copy")) {
            assertEquals(7, FirstColumn.number(client, "TABLE item"));
            for (String list : List.of("PGDATABASE= psql -XAtl", "psql -XAtc '\\l+'")) {
                assertEquals(
                        List.of("app", "copy", "postgres", "template0", "template1"),
                        run(list).lines().map(row -> row.split("\\|", -1)[0]).toList());
            }
            run("dropdb -f copy");
        }
        assertEquals("app,postgres,template0,template1", tenant.query("app", NAMES));
    }

    @Test
    void pgDumpallAndVacuumdbVisitEveryDatabaseAndPgRestoreCreatesOne() throws Exception {
        assumePostgres17();
        tenant.execute("app", "CREATE DATABASE second LOCALE 'de-DE'", "CREATE TABLE first_table ()");
        tenant.execute(
                "second",
                "CREATE TABLE second_table AS SELECT 2",
                "CREATE USER reader PASSWORD 'pw'",
                "GRANT SELECT ON second_table TO reader");
        tenant.execute(
                "app", "CREATE USER web", "ALTER DATABASE second OWNER TO web", "ALTER ROLE web SET work_mem = '7MB'");

        run("pg_dumpall --no-role-passwords --file all.sql");
        String dump = Files.readString(directory.resolve("all.sql"));
        assertTrue(dump.contains("first_table") && dump.contains("second_table"), dump);
        assertFalse(dump.contains("spg99-agent"), dump);
        for (String line : List.of(
                "CREATE ROLE reader;",
                "CREATE ROLE web;",
                "ALTER ROLE web SET work_mem",
                "ALTER DATABASE second OWNER TO web;")) {
            assertTrue(dump.contains(line), line + dump);
        }
        String vacuumed = run("vacuumdb --all --analyze-only 2>/dev/null");
        for (String database : List.of("app", "postgres", "second", "template1")) {
            assertTrue(vacuumed.contains("\"" + database + "\""), vacuumed);
        }

        run("pg_dump -Fc -f second.dump second; pg_restore --exit-on-error -C -c --if-exists -d app second.dump");
        assertEquals("2", tenant.query("second", "TABLE second_table"));
        assertEquals(
                "2",
                run("PGUSER=reader.$PGUSER PGPASSWORD=pw psql -XAtc 'TABLE second_table' second 2>/dev/null")
                        .strip());
        assertEquals("de-DE", tenant.get("second").body().path("locale").asText());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void djangoRunsItsTestsInParallel(boolean asRoleWithCreatedb) throws Exception {
        assumeTrue(
                Program.succeeds("/usr/bin/python3", "-c", "import django, psycopg2"),
                "Django is not installed: run .ci/install");

        tenant.execute("app", "CREATE USER web CREATEDB PASSWORD 'pw'");

        String output = run((asRoleWithCreatedb ? "export PGUSER=web.$PGUSER PGPASSWORD=pw\n" : "") + """
                /usr/bin/python3 -m django startproject mysite .
                cat "$CLIENTS/python/django_project/database.py" >>mysite/settings.py
                cp "$CLIENTS/python/django_project/tests.py" .
                /usr/bin/python3 manage.py test --parallel 2 --noinput
                """);

        assertTrue(output.contains("Cloning test database") && output.contains("Ran 3 tests"), output);
        assertFalse(output.contains("Warning"), output);
        assertEquals("app,postgres,template0,template1", tenant.query("app", NAMES));
    }

    @Test
    void activeRecordCreatesDumpsLoadsAndDrops() throws Exception {
        assumeTrue(
                Program.succeeds("ruby", "-ractive_record", "-rpg", "-e", "1"),
                "Active Record is not installed: run .ci/install");

        String output = run("ruby \"$CLIENTS/other/activerecord_tasks.rb\"");

        assertTrue(output.contains("Database 'shop_test' already exists"), output);
        assertTrue(output.contains("loaded tables: item"), output);
        assertEquals("app,postgres,template0,template1", tenant.query("app", NAMES));
    }
}
