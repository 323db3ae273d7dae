package io.spg99.gateway.server;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** The base of tests whose clients share two server connections. Each test's clients are closed after it. */
@ExtendWith(SharedPostgres.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class TwoServerConnections {

    GatewayPostgres postgres;
    GatewayFixture gateway;

    final List<Connection> open = new ArrayList<>();

    @BeforeAll
    void start(GatewayPostgres shared) throws Exception {
        postgres = shared;
        gateway = new GatewayFixture(postgres, "wake-notice-after = 10m");
        // A role that is not alone leaves one connection to the others.
        gateway.databases.serverConnections(postgres.userIsOwner() ? 2 : 3);
        gateway.databases.awake();
    }

    @AfterAll
    void stop() throws Exception {
        gateway.stop();
    }

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : open) {
            connection.close();
        }
        open.clear();
    }

    /** Connects through the Gateway, with these further properties of the driver. */
    Connection connectWith(String... keysAndValues) throws SQLException {
        Connection connection = gateway.connect(with(gateway.properties(), keysAndValues));
        open.add(connection);
        return connection;
    }

    public static Properties with(Properties properties, String... keysAndValues) {
        for (int i = 0; i < keysAndValues.length; i += 2) {
            properties.setProperty(keysAndValues[i], keysAndValues[i + 1]);
        }
        return properties;
    }
}
