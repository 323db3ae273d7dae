package io.spg99.catalog.postgres;

import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;

/** One PostgreSQL for all tests of a JVM, with a fresh database for each that asks; gone when the JVM ends. */
public final class CatalogPostgres {

    private static final RunningPostgres SERVER = start();
    private static int databases;

    private CatalogPostgres() {}

    /** A new, empty database. User {@code postgres}, no password, loopback only. */
    public static synchronized String freshDatabase() throws SQLException {
        databases++;
        String name = "test" + databases;
        try (Connection connection = DriverManager.getConnection(SERVER.jdbcUrl("postgres"), "postgres", "");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE " + name);
        }
        return SERVER.jdbcUrl(name);
    }

    private static RunningPostgres start() {
        TestServers servers = TestServers.shared();
        try {
            return servers.startOnFreePort(
                    servers.initdb("postgres", "--encoding=UTF8"), Map.of("fsync", "off", "shared_buffers", "16MB"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
