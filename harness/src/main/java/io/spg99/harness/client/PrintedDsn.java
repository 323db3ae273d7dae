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
 * What {@code spg99 dsn NAME -o json} has printed, for who wants to use it.
 *
 * @param authority that the Gateway's certificate is of
 */
public record PrintedDsn(JsonNode json, Path authority) {

    public static PrintedDsn parse(String printed, Path authority) throws IOException {
        return new PrintedDsn(new ObjectMapper().readTree(printed), authority);
    }

    /** The first column of the first row, asked of the Gateway that it names. */
    public String query(String sql) throws SQLException {
        return query(json.path("host").asText(), sql);
    }

    /** The same of the Gateway at {@code host}. */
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
