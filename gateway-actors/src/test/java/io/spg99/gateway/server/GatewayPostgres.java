package io.spg99.gateway.server;

import io.spg99.base.file.FileTree;
import io.spg99.gateway.session.BackendReport;
import io.spg99.gateway.session.LoginReport;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresProcess;
import io.spg99.testrules.Jdbc;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A stock PostgreSQL 17 set up as a compute is: TLS, client certificates, the tenant's role and database. */
public final class GatewayPostgres {

    public static final String USER = "tnt_test";
    public static final String DATABASE = "app";

    /** A role of this name logs in with SCRAM, with or without TLS. */
    static final String WITH_PASSWORD = "with_password";

    /** The library spg99_session that the server loads. */
    enum Library {
        CURRENT,
        /** It knows neither the parameter that turns tracking on nor that for login triggers. */
        WITHOUT_TRACKING,
        NONE
    }

    private final TestServers servers = TestServers.shared();
    private final GatewayCertificates certificates;
    private final String owner;
    private RunningPostgres server;

    GatewayPostgres() throws Exception {
        this(Library.CURRENT);
    }

    GatewayPostgres(Library library) throws Exception {
        this(library, Optional.empty(), USER);
    }

    /** A server whose database has another owner. {@link #USER} may create objects there. */
    static GatewayPostgres ownedByAnotherRole() throws Exception {
        return new GatewayPostgres(Library.CURRENT, Optional.empty(), "tnt_other");
    }

    private GatewayPostgres(Library library, Optional<GatewayCertificates> issued, String owner) throws Exception {
        this.owner = owner;
        Path files = servers.directory("gateway");
        certificates = issued.isPresent() ? issued.get() : GatewayCertificates.issue(files);
        Path data = servers.initdb("postgres", "--encoding=UTF8", "--locale=C");
        configure(data, install(library, files));
        server = servers.startOnFreePort(data, Map.of());
        try (Connection admin = admin();
                Statement statement = admin.createStatement()) {
            statement.execute("CREATE ROLE " + USER + " LOGIN REPLICATION");
            if (!userIsOwner()) {
                statement.execute("CREATE ROLE " + owner + " LOGIN");
            }
            statement.execute("CREATE DATABASE " + DATABASE + " OWNER " + owner);
            statement.execute("GRANT CREATE ON DATABASE " + DATABASE + " TO " + USER);
        }
        if (!userIsOwner()) {
            try (Connection admin = adminOf(DATABASE)) {
                Jdbc.execute(admin, "GRANT CREATE ON SCHEMA public TO " + USER);
            }
        }
    }

    private String install(Library library, Path directory) throws IOException {
        if (library == Library.NONE) {
            return "";
        }
        Path file = NativeLibrary.install("spg99_session", servers.binaries().major(), directory);
        if (library == Library.WITHOUT_TRACKING) {
            String content = Files.readString(file, StandardCharsets.ISO_8859_1);
            for (String parameter : List.of(BackendReport.KIND, LoginReport.TRIGGERS)) {
                content = content.replace(parameter, parameter.replace('_', 'x'));
            }
            Files.writeString(file, content, StandardCharsets.ISO_8859_1);
        }
        return file.toString();
    }

    /** Starts an empty hot standby that the same Gateways can use. It receives no WAL, so its position stays the same. */
    GatewayPostgres newStandby() throws Exception {
        GatewayPostgres standby = new GatewayPostgres(Library.CURRENT, Optional.of(certificates), owner);
        standby.server.stop(PostgresProcess.Stop.FAST);
        standby.server = servers.startAsStandby(standby.server.pgdata());
        return standby;
    }

    String owner() {
        return owner;
    }

    boolean userIsOwner() {
        return owner.equals(USER);
    }

    public int port() {
        return server.port();
    }

    public Path pgdata() {
        return server.pgdata();
    }

    public String log() {
        return server.log();
    }

    GatewayCertificates certificates() {
        return certificates;
    }

    /** As superuser, past the Gateway. */
    public Connection admin() throws SQLException {
        return adminOf("postgres");
    }

    public Connection adminOf(String database) throws SQLException {
        return DriverManager.getConnection(server.jdbcUrl(database) + "?sslmode=disable", "postgres", "");
    }

    public void admin(String sql) throws SQLException {
        try (Connection admin = admin();
                Statement statement = admin.createStatement()) {
            statement.execute(sql);
        }
    }

    private void configure(Path data, String libraries) throws IOException {
        for (Path file : List.of(
                certificates.compute().certificate(), certificates.compute().key(), certificates.ca())) {
            servers.user().writePrivate(data.resolve(file.getFileName()), Files.readAllBytes(file));
        }
        Files.writeString(data.resolve("postgresql.conf"), """
                ssl = on
                ssl_cert_file = 'spg99-compute.crt'
                ssl_key_file = 'spg99-compute.key'
                ssl_ca_file = 'ca.crt'
                fsync = off
                wal_level = logical
                shared_buffers = 32MB
                max_connections = 60
                # Only the Gateway may end a stream that a test waits for.
                wal_sender_timeout = 0
                # Never there: with synchronous_commit = on, a commit waits for ever.
                synchronous_standby_names = 'sk1'
                synchronous_commit = local
                shared_preload_libraries = '%s'
                """.formatted(libraries));
        Files.writeString(data.resolve("pg_hba.conf"), """
                hostnossl all postgres,%s 127.0.0.1/32 trust
                host all %s 127.0.0.1/32 scram-sha-256
                hostssl all all all cert map=gateway
                """.formatted(USER, WITH_PASSWORD));
        Files.writeString(data.resolve("pg_ident.conf"), "gateway spg99-gateway all\n");
    }

    void stop() throws IOException {
        server.stop(PostgresProcess.Stop.IMMEDIATE);
        FileTree.delete(server.pgdata());
    }
}
