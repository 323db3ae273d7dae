package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.ReadSession;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SourceServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Where dblink and postgres_fdw connect to. Each address here is the test's own, also if it must be refused.
 * {@code SourcePolicyTest} has the others.
 */
@Slow.Faults
@Ci
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class ForeignServerIT {

    private static final String LOCAL = "127.0.0.1";
    private static final String INTERNAL = "the port belongs to the platform itself; reach a database";
    private static final String SOCKET = "Unix sockets are not allowed; set the option host";

    private final FaultPlatform platform;
    private final SourceServer source;
    private final FaultDatabase database;
    private int servers;

    ForeignServerIT(FaultPlatform platform) throws Exception {
        this.platform = platform;
        this.source = SourceServer.shared(17);
        this.database = platform.createDatabase();
        database.execute("CREATE EXTENSION dblink; CREATE EXTENSION postgres_fdw");
    }

    /** Returns a query for the port of the server that a connection string or a server's name leads to. */
    private static String link(String target) {
        return "SELECT * FROM dblink($$%s$$, 'SELECT inet_server_port()') remote (port int)".formatted(target);
    }

    private static String conninfo(String place) {
        return "dbname=postgres user=postgres password=%s %s".formatted(SourceServer.PASSWORD, place);
    }

    /** Creates a foreign server with a user mapping, and returns its name. */
    private String server(String wrapper, Map<String, Object> options, String user, String password)
            throws SQLException {
        String name = "server_" + ++servers;
        String list = options.entrySet().stream()
                .map(option -> "%s '%s'".formatted(option.getKey(), option.getValue()))
                .collect(Collectors.joining(", "));
        database.execute("""
                CREATE SERVER %1$s FOREIGN DATA WRAPPER %2$s OPTIONS (%3$s);
                CREATE USER MAPPING FOR CURRENT_USER SERVER %1$s OPTIONS (user '%4$s', password '%5$s')
                """.formatted(name, wrapper, list, user, password));
        return name;
    }

    /** Returns a query for the port of a server, through postgres_fdw. */
    private String table(Map<String, Object> options) throws SQLException {
        String name = server("postgres_fdw", options, "postgres", SourceServer.PASSWORD);
        database.execute("""
                CREATE FOREIGN TABLE %1$s (name text, setting text) SERVER %1$s
                    OPTIONS (schema_name 'pg_catalog', table_name 'pg_settings')""".formatted(name));
        return "SELECT setting::int FROM %s WHERE name = 'port'".formatted(name);
    }

    private String byName(Map<String, Object> options) throws SQLException {
        return link(server("dblink_fdw", options, "postgres", SourceServer.PASSWORD));
    }

    private void assertRefused(String reason, String query) {
        assertRefused(reason, () -> database.number(query));
    }

    private static void assertRefused(String reason, Executable statement) {
        SQLException refused = assertThrows(SQLException.class, statement);
        String message = String.valueOf(refused.getMessage());
        assertEquals("08001", refused.getSQLState(), message);
        assertTrue(message.contains(reason), message);
        assertFalse(message.contains(SourceServer.PASSWORD), message);
    }

    @Test
    void givenOrdinaryAddresses_thenAStockServerAndTheGatewayAnswer() throws Exception {
        int port = source.port();
        Map<String, Object> options = Map.of("host", "localhost", "port", port, "dbname", "postgres");
        for (String query : List.of(
                link(source.dsn("postgres")),
                link(conninfo("host=localhost,127.0.0.1 application_name='it\\'s' sslcertmode=allow port=" + port)),
                link(conninfo("host=only.for.tls hostaddr=127.0.0.1 port=" + port)),
                byName(options),
                table(options))) {
            assertEquals(port, database.number(query), query);
        }
        // The stock server has no TLS, so this error comes from libpq and after the check.
        assertRefused("does not support SSL", link(source.dsn("postgres") + "?sslrootcert=system"));
        cancelsAQuery();

        FaultDatabase other = platform.createDatabase();
        other.execute("CREATE TABLE item AS SELECT 1 AS n");
        String gateway = server(
                "postgres_fdw",
                Map.of("host", "localhost", "port", platform.dev().get("gateway_port"), "dbname", other.name()),
                other.user(),
                other.password());
        database.execute(
                "IMPORT FOREIGN SCHEMA public FROM SERVER %s INTO public".formatted(gateway),
                "INSERT INTO item VALUES (2)",
                "SELECT dblink_exec('%s', 'INSERT INTO item VALUES (4)')".formatted(other.dsn()));
        assertEquals(7, other.number("SELECT sum(n) FROM item"));
    }

    private void cancelsAQuery() throws SQLException {
        String sleeps = "SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(7654)'"
                + " AND wait_event = 'PgSleep'";
        try (Connection session = database.connect();
                Connection remote = source.connect("postgres")) {
            FirstColumn.text(session, "SELECT dblink_connect('slow', '%s')".formatted(source.dsn("postgres")));
            FirstColumn.text(session, "SELECT dblink_send_query('slow', 'SELECT pg_sleep(7654)')");
            ReadSession.eventually("the query runs").until(() -> FirstColumn.number(remote, sleeps) == 1);
            assertEquals("OK", FirstColumn.text(session, "SELECT dblink_cancel_query('slow')"));
            ReadSession.eventually("the query ends").until(() -> FirstColumn.number(remote, sleeps) == 0);
        }
    }

    @Test
    void givenASocketAFileOrAnInternalPort_thenEveryFormIsRefusedBeforeItConnects(@TempDir Path own) throws Exception {
        long writer = database.number("SELECT current_setting('port')::int");
        int api = URI.create(platform.dev().get("api_url")).getPort();
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int ours = listener.getLocalPort();
            String uri = "postgres://postgres:" + SourceServer.PASSWORD + "@";

            assertRefused(SOCKET, link(conninfo("host=" + own)));
            assertRefused(SOCKET, link(conninfo("host=127.0.0.1,%s port=%d".formatted(own, ours))));
            assertRefused(SOCKET, link(uri + URLEncoder.encode(own.toString(), StandardCharsets.UTF_8)));
            assertRefused(SOCKET, link(uri + "127.0.0.1:%d/postgres?host=%s".formatted(ours, own)));
            assertRefused(SOCKET, "SELECT dblink_connect('kept', '%s')".formatted(conninfo("host=" + own)));
            assertRefused(SOCKET, byName(Map.of("host", own)));
            assertRefused(SOCKET, table(Map.of("host", own)));

            for (long port : List.of(writer, (long) api, (long) platform.clusterPort())) {
                assertRefused(INTERNAL, link(uri + "localhost:" + port));
            }
            assertRefused(INTERNAL, link(uri + "127.0.0.1:%d,127.0.0.1:%d".formatted(ours, api)));
            assertRefused(INTERNAL, link(conninfo("host=only.for.tls hostaddr=::ffff:127.0.0.1 port=" + api)));
            assertRefused(INTERNAL, byName(Map.of("host", LOCAL, "port", writer)));
            assertRefused(INTERNAL, table(Map.of("hostaddr", LOCAL, "port", writer)));

            Path file = own.resolve("file");
            for (String option :
                    List.of("passfile", "sslkey", "sslcert", "sslrootcert", "sslcrl", "sslcrldir", "service")) {
                assertRefused("option " + option, link(uri + "127.0.0.1:%d?%s=%s".formatted(ours, option, file)));
            }
            assertRefused("option gssencmode", link(uri + "127.0.0.1:%d?gssencmode=require".formatted(ours)));
            assertRefused("option passfile", byName(Map.of("host", LOCAL, "port", ours, "passfile", file)));
            assertRefused("option sslrootcert", table(Map.of("host", LOCAL, "port", ours, "sslrootcert", file)));

            // A connection string in dbname is only a name, which the stock server does not know.
            String nested = "host=127.0.0.1 port=" + ours;
            Map<String, Object> options = Map.of("host", LOCAL, "port", source.port(), "dbname", nested);
            for (String query : List.of(byName(options), table(options))) {
                assertRefused("database \"%s\" does not exist".formatted(nested), query);
            }

            listener.setSoTimeout(1);
            assertThrows(SocketTimeoutException.class, listener::accept, "a refusal comes before any connection");
        }

        // PostgreSQL would run out of its descriptors for connections if a refusal kept one.
        database.execute("""
                DO $do$ BEGIN
                    FOR i IN 1..400 LOOP
                        BEGIN PERFORM dblink_connect('%s');
                        EXCEPTION WHEN sqlclient_unable_to_establish_sqlconnection THEN END;
                    END LOOP;
                    PERFORM dblink_exec('%s', 'RESET ALL');
                END $do$""".formatted(conninfo("host=%s passfile=%s".formatted(own, own)), source.dsn("postgres")));
    }

    /** A replica's sessions are read-only, and those may not call dblink. */
    @Test
    void givenAReplica_thenTheSameRulesHold(@TempDir Path own) throws Exception {
        String foreign = table(Map.of("host", LOCAL, "port", source.port(), "dbname", "postgres"));
        long writer = database.number("SELECT current_setting('port')::int");
        String internal = table(Map.of("host", LOCAL, "port", writer));
        String socket = table(Map.of("host", own));
        assertEquals(
                200,
                platform.dev()
                        .api()
                        .call("PATCH", database.path(), "{\"replicas\":1}")
                        .status());
        try (ReadSession session = new ReadSession(database)) {
            session.await("pg_is_in_recovery() AND to_regclass('server_3') IS NOT NULL");
            session.begin("READ COMMITTED");
            assertEquals(source.port(), session.number(foreign));
            assertRefused(INTERNAL, () -> session.number(internal));
            session.begin("READ COMMITTED");
            assertRefused(SOCKET, () -> session.number(socket));
        }
    }
}
