package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * What an earlier release stores in a data directory, and what this build checks there. Steps keep what they must remember
 * in JSON notes, because a {@linkplain FrozenData frozen directory} is opened years later.
 */
public interface UpgradeSteps {

    String DATABASES = "/v2/tenants/demo/dbs/";

    void beforeUpgrade(DevProcess old) throws Exception;

    void afterUpgrade(DevProcess dev) throws Exception;

    /** Only the previous release, which {@code UpgradeIT} runs, opens the directory again. */
    default void afterGoingBack(DevProcess old) throws Exception {}

    static JsonNode send(DevProcess dev, String method, String path, String body) {
        ApiClient.Answer answer = dev.api().call(method, path, body.replace('\'', '"'));
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    static void awaitSealed(DevProcess dev, String database) {
        dev.api()
                .awaitDatabase(
                        "demo",
                        database,
                        WaitLimits.HANG,
                        view -> !view.path("state").asText().equals("creating")
                                && !view.path("restoring").asBoolean());
    }

    /** Returns the first value of the result, or an empty text if there is none. */
    static String execute(DevProcess dev, String database, String sql) throws SQLException {
        String password = dev.api()
                .get(DATABASES + database + "/credentials")
                .body()
                .required("pg_password")
                .asText();
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), password);
                Statement statement = connection.createStatement()) {
            return statement.execute(sql) && statement.getResultSet().next()
                    ? statement.getResultSet().getString(1)
                    : "";
        }
    }
}
