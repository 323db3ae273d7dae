package io.spg99.harness.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;

/**
 * The output of {@code spg99 dsn NAME -o json}, with which a test can connect.
 *
 * @param authority the CA of the Gateway's certificate
 */
public record PrintedDsn(JsonNode json, Path authority) {

    public static PrintedDsn parse(String printed, Path authority) throws IOException {
        return new PrintedDsn(new ObjectMapper().readTree(printed), authority);
    }

    /** Runs a query through the Gateway that the DSN names, and returns the first column of the first row. */
    public String query(String sql) throws SQLException {
        return query(json.path("host").asText(), sql);
    }

    /** Does the same through the Gateway at {@code host}. */
    public String query(String host, String sql) throws SQLException {
        Properties login = new Properties();
        login.put("user", json.path("user").asText());
        login.put("password", json.path("password").asText());
        login.put("sslmode", "verify-full");
        login.put("sslrootcert", authority.toString());
        String url = "jdbc:postgresql://%s:%d/%s"
                .formatted(
                        host, json.path("port").asInt(), json.path("database").asText());
        try (Connection connection = DriverManager.getConnection(url, login)) {
            return AgentStatements.column(connection, sql).getFirst();
        }
    }
}
