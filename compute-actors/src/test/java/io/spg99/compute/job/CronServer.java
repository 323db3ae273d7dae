package io.spg99.compute.job;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.file.ClassPathText;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.agent.QuietSession;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A stock server with the extension's files and a tenant's user, but without the platform's libraries. */
final class CronServer implements AutoCloseable {

    static final String TENANT = "tenant";
    static final String SUPERUSER = "spg99_agent";

    final Path socket;

    private final RunningPostgres server;
    private int databases;

    CronServer() throws IOException {
        TestServers servers = TestServers.shared();
        Map<String, String> files = new HashMap<>(CronExtension.files());
        files.put("pg_cron--0.4.0.sql", ClassPathText.read(CronServer.class, "/golden/pg_cron-0.4.0.sql"));
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = servers.binaries().extensions().resolve(file.getKey());
            Files.deleteIfExists(path);
            Files.setPosixFilePermissions(
                    Files.writeString(path, file.getValue()), PosixFilePermissions.fromString("rw-r--r--"));
        }
        Path pgdata = servers.initdb(SUPERUSER, "--encoding=UTF8", "--locale=C");
        server = servers.start(
                pgdata,
                Map.of(),
                Map.of(
                        "port",
                        "5432",
                        "listen_addresses",
                        "",
                        "unix_socket_directories",
                        pgdata.toString(),
                        "fsync",
                        "off",
                        "createrole_self_grant",
                        "set,inherit"));
        socket = pgdata.resolve(".s.PGSQL.5432");
        query("postgres", SUPERUSER, "CREATE ROLE " + TENANT + " LOGIN CREATEROLE CREATEDB");
    }

    /** Returns the name of a new database in which the tenant has created the extension. */
    String newDatabase() throws IOException {
        return newDatabase("1.6");
    }

    /** Does the same with the extension of release 0.4.0. */
    String newDatabaseOfEarlierRelease() throws IOException {
        return newDatabase("0.4.0");
    }

    private String newDatabase(String version) throws IOException {
        String name = "db" + ++databases;
        query("postgres", TENANT, "CREATE DATABASE " + name);
        assertEquals(
                "", query(name, TENANT, "CREATE EXTENSION pg_cron WITH SCHEMA pg_catalog VERSION '" + version + "'"));
        return name;
    }

    /** Returns the rows in lines, with bars between the columns, or else the first line of the error. */
    String query(String database, String role, String sql) throws IOException {
        try (QuietSession session = QuietSession.open(socket, database, role, "test", "-c timezone=UTC", HANG)) {
            QuietSession.Result result = session.run(sql, 1 << 24);
            return result.error()
                    .map(error -> error.sqlState() + " "
                            + error.text().lines().findFirst().orElseThrow())
                    .orElseGet(() -> lines(result.rows()));
        }
    }

    private static String lines(List<List<String>> rows) {
        return rows.stream().map(row -> String.join("|", row)).collect(Collectors.joining("\n"));
    }

    @Override
    public void close() throws IOException {
        server.stop(PostgresProcess.Stop.IMMEDIATE);
    }
}
