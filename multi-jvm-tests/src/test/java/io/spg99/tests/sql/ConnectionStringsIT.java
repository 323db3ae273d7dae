package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.harness.process.Program;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Each connection string of {@code spg99 dsn} and of the Console works as printed, in the client that it names. */
@Slow.Sql
@ExtendWith(SharedDev.class)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConnectionStringsIT {

    private static final String PSQL_OF_URL = "psql \"$DATABASE_URL\" -Atc 'SELECT 1'";

    private static final String NODE_OF_URL = """
            node -e "const pool = new (require('pg').Pool)({connectionString: process.env.DATABASE_URL});
            pool.query('SELECT 1 AS x').then(({rows}) => { console.log(rows[0].x); pool.end(); })"
            """;

    private static final String GO_PATH = "/usr/share/gocode";

    private static final String GO_AROUND = """
            package main
            import ("context"; "fmt"; "github.com/jackc/pgx/v5")
            func main() {
            ctx := context.Background()
            PASTED
            if err != nil { panic(err) }
            fmt.Println(connection.Ping(ctx), 1)
            }
            """;

    @TempDir
    private Path home;

    private DevProcess dev;

    @BeforeEach
    void linkLibraries(DevProcess shared) throws IOException {
        dev = shared;
        assumeTrue(
                Files.isDirectory(Path.of(GO_PATH, "src/github.com/jackc/pgx/v4"))
                        && Program.succeeds("/usr/bin/python3", "-c", "import psycopg"),
                "pgx or psycopg is not installed: run .ci/install");
        Files.createSymbolicLink(home.resolve("node_modules"), InstalledTools.directory("clients/node/node_modules"));
    }

    private String shell(String script) throws IOException {
        Map<String, String> environment =
                Map.of("PATH", System.getenv("PATH"), "HOME", System.getProperty("user.home"), "NODE_NO_WARNINGS", "1");
        List<String> command = List.of("bash", "-ec", "cd \"$0\"; exec 2>&1\n" + script, home.toString());
        return Programs.run(command, environment, "", WaitLimits.HANG).strip();
    }

    private String run(String program, String file, String text) throws IOException {
        Files.writeString(home.resolve(file), text);
        return shell(program + " " + file);
    }

    /** Debian 12 has only version 4 of pgx, whose Connect takes the same strings. */
    private String runGo(String program) throws IOException {
        return run("GO111MODULE=off GOPATH=" + GO_PATH + " go run", "main.go", program.replace("pgx/v5", "pgx/v4"));
    }

    private void assertEnvironmentConnects(String text) throws IOException {
        Files.writeString(home.resolve(".env"), text);
        assertEquals("1\n1", shell("set -a; . ./.env\n" + PSQL_OF_URL + "\n" + NODE_OF_URL));
    }

    private static void assertJdbcConnects(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
        }
    }

    private String dsn(Cli cli, String form) throws Exception {
        return cli.run("dsn", cli.name(dev.get("database")), "--as", form)
                .good()
                .out()
                .strip();
    }

    @Test
    void eachFormOfTheCommandConnects() throws Exception {
        Cli cli = new Cli(dev);
        assertEnvironmentConnects("DATABASE_URL='" + dsn(cli, "uri") + "'");
        assertEnvironmentConnects(dsn(cli, "env"));
        assertEquals("1", shell("set -a; . ./.env; psql -Atc 'SELECT 1'"));
        assertJdbcConnects(dsn(cli, "jdbc"));
        assertEquals("[ { '?column?': 1 } ]", run("node", "main.mjs", dsn(cli, "node")));
        assertEquals("(1,)", run("/usr/bin/python3", "main.py", dsn(cli, "python")));
        assertEquals("<nil> 1", runGo(dsn(cli, "go")));

        run("chmod 600", "pgpass", dsn(cli, "pgpass"));
        assertEquals(
                "1",
                shell("PGPASSFILE=pgpass psql -w -h %s -p %s -U %s %s -Atc 'SELECT 1'"
                        .formatted(dev.get("gateway_host"), dev.get("gateway_port"), dev.user(), dev.get("database"))));
        String secret = dsn(cli, "k8s-secret");
        assertFalse(secret.contains("sslrootcert"), "a pod does not have the files of this machine");
        String psqlInPod =
                "ruby -ryaml -e 'exec(YAML.load_file(ARGV[0])[\"stringData\"], \"psql\", \"-Atc\", \"SELECT 1\")'";
        assertEquals("1", run(psqlInPod, "secret.yaml", secret));
    }

    @Test
    void eachPrintedTimeoutOutlastsTheDelayAfterWrongPasswords() throws Exception {
        long delaySeconds = ConfigFactory.defaultReference()
                .getDuration("spg99.gateway.login-backoff.longest")
                .toSeconds();
        Cli cli = new Cli(dev);
        for (String form : List.of("uri", "env", "go")) {
            String printed = cli.run("dsn", cli.name(dev.get("database")), "--all-gateways", "--as", form)
                    .good()
                    .out();
            List<Integer> timeouts = Pattern.compile("(?i)connect_timeout=(\\d+)")
                    .matcher(printed)
                    .results()
                    .map(found -> Integer.parseInt(found.group(1)))
                    .toList();

            // An older libpq gives up as much as a second early, and the rest of the login needs time too.
            assertTrue(Collections.min(timeouts) >= delaySeconds + 3, form + ": " + timeouts);
        }
    }

    @Test
    void onAnotherMachine_theCommandSaysWhatNodeNeeds_andThatWorks() throws Exception {
        Cli cli = new Cli(dev);
        Map<String, String> elsewhere = Map.of("SPG99_URL", dev.get("api_url"), "SPG99_TOKEN", dev.get("api_key"));
        String name = cli.name(dev.get("database"));
        Cli.Outcome plain = cli.run(elsewhere, "dsn", name).good();
        assertTrue(plain.out().strip().endsWith("?sslmode=require"), plain::toString);
        assertTrue(plain.err().contains(dev.get("api_url") + "/v2/ca.crt"), plain::toString);
        // A script that joins both outputs gets only the string where that works, and only JSON if it asks for that.
        assertEquals("", cli.run("dsn", name).good().err());
        assertEquals("", cli.run(elsewhere, "dsn", name, "-o", "json").good().err());

        Files.writeString(home.resolve("my ca.crt"), dev.api().text("/v2/ca.crt"));
        assertEnvironmentConnects(cli.run(elsewhere, "dsn", name, "--as", "env", "--ca-file", "my ca.crt")
                .good()
                .out());
        for (String file : List.of("none", "my ca.crt")) {
            String program = cli.run(elsewhere, "dsn", name, "--as", "node", "--ca-file", file)
                    .good()
                    .out();
            assertEquals("[ { '?column?': 1 } ]", run("node", "main.mjs", program));
        }
    }

    @Test
    void eachFormOfTheConsoleConnects() throws Exception {
        try (ConsoleWindow console = new ConsoleWindow(dev)) {
            Browser browser = console.browser();
            console.open("databases/demo/" + dev.get("database"));
            browser.click("button", "Show password");
            browser.see("button", "Hide password");
            assertTrue(pasted(browser, ".env").contains("# On another machine, Node.js needs the CA"));
            assertPastedTextsConnect(browser);

            browser.click(".connect input[type=checkbox]", "");
            browser.see(".connect a", "Download it");
            Files.writeString(home.resolve("spg99-ca.crt"), dev.api().text("/v2/ca.crt"));
            assertTrue(pasted(browser, "psql").contains("verify-full"));
            assertPastedTextsConnect(browser);
        }
    }

    @Test
    void theConsolesUrlOfTheReplicasConnects() throws Exception {
        String name = "read_" + System.nanoTime();
        String databases = "/v2/tenants/demo/dbs";
        assertEquals(
                201,
                dev.api()
                        .post(databases, "{\"name\":\"" + name + "\",\"replicas\":1}")
                        .status());
        try (ConsoleWindow console = new ConsoleWindow(dev)) {
            Browser browser = console.browser();
            console.open("databases/demo/" + name + "/replication");
            browser.see("main pre", "••••••••");
            String url = browser.text("main pre").replace("••••••••", dev.password());
            assertTrue(url.contains(name + ".read?"), url);
            assertEnvironmentConnects("DATABASE_URL='" + url + "'");
            browser.see("main .hint", "On another machine, Node.js needs the CA");
        } finally {
            dev.api().delete(databases + "/" + name + "?force=true&purge=true");
        }
    }

    private void assertPastedTextsConnect(Browser browser) throws Exception {
        assertEquals("1", shell(pasted(browser, "psql") + " -Atc 'SELECT 1'"));
        assertEnvironmentConnects(pasted(browser, ".env"));
        // The driver runs in this JVM, which has another working directory.
        assertJdbcConnects(pasted(browser, "JDBC").replace("spg99-ca.crt", home + "/spg99-ca.crt"));
        String python = pasted(browser, "Python") + "\nprint(connection.execute('SELECT 1').fetchone()[0])";
        assertEquals("1", run("/usr/bin/python3", "main.py", python));
        String node = pasted(browser, "Node");
        assertFalse(node.contains("rejectUnauthorized"), node);
        String query = "\npool.query('SELECT 1 AS x').then(({rows}) => { console.log(rows[0].x); pool.end(); });";
        assertEquals("1", run("node", "main.cjs", node + query));
        assertEquals("<nil> 1", runGo(GO_AROUND.replace("PASTED", pasted(browser, "Go"))));
        String rails =
                "ruby -ryaml -ractive_record -e 'base = ActiveRecord::Base; base.configurations = YAML.load_file(ARGV[0]);"
                        + " base.establish_connection(:production); puts base.connection.select_value(\"SELECT 1\")'";
        assertEquals("1", run(rails, "database.yml", pasted(browser, "Rails")));
    }

    private static String pasted(Browser browser, String client) {
        browser.click(".connect .chip", client);
        browser.see(".connect .chip[aria-pressed=true]", client);
        return browser.text(".connect pre");
    }
}
