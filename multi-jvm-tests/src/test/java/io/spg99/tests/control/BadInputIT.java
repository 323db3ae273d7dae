package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Bad requests get clear errors, and half-open connections take little memory. {@code BrokenPacketsTest} has the rest. */
@Slow.Control
@ExtendWith(SharedDev.class)
class BadInputIT {

    private static final long MEMORY_ALLOWANCE_KB = 160 * 1024;

    private static DevProcess dev;

    @BeforeAll
    static void start(DevProcess shared) {
        dev = shared;
    }

    private static Socket gateway() throws IOException {
        return new Socket(dev.get("gateway_host"), Integer.parseInt(dev.get("gateway_port")));
    }

    private static void assertServes() throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password())) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
        }
    }

    @Test
    void givenAThousandHalfOpenConnections_whenAClientComes_thenItIsServedAndMemoryStaysBounded() throws Exception {
        long before = dev.residentKilobytes();
        List<Socket> halfOpen = new ArrayList<>();
        try {
            for (int i = 0; i < 1000; i++) {
                Socket socket = gateway();
                socket.getOutputStream().write(0);
                halfOpen.add(socket);
            }
            assertServes();
            long after = dev.residentKilobytes();
            assertTrue(after - before < MEMORY_ALLOWANCE_KB, "before=%d after=%d kB".formatted(before, after));
        } finally {
            for (Socket socket : halfOpen) {
                socket.close();
            }
        }
        assertServes();
    }

    @Test
    void givenBadRequests_whenSentToTheApi_thenTheAnswerSaysWhatIsWrong() {
        ApiClient api = dev.api();
        assertError(400, "BadRequest", api.post("/v2/tenants", "{\"name\":"));
        assertError(400, "BadRequest", api.post("/v2/tenants", "{\"name\":\"1st\"}"));
        assertError(400, "BadRequest", api.post("/v2/tenants", "{\"name\":\"" + "x".repeat(64) + "\"}"));
        assertError(400, "BadRequest", api.post("/v2/tenants", "{\"nom\":\"x\"}"));
        assertError(400, "BadRequest", api.post("/v2/tenants", "[]"));
        assertError(409, "Conflict", api.post("/v2/tenants", "{\"name\":\"demo\"}"));
        assertError(413, "TooLarge", api.post("/v2/tenants", "{\"name\":\"" + "x".repeat(2_000_000) + "\"}"));
        assertError(404, "NotFound", api.get("/v2/tenants/nobody"));
        assertError(404, "NotFound", api.get("/v2/nothing"));
        assertError(400, "BadRequest", api.get("/v2/tenants/demo/dbs?limit=501"));
        assertError(401, "Unauthorized", new ApiClient(dev.get("api_url"), "wrong").get("/v2/tenants"));
        assertEquals(200, api.get("/v2/health").status());
        assertEquals(200, api.get("/v2/openapi.json").status());
    }

    private static void assertError(int status, String error, ApiClient.Answer answer) {
        assertEquals(status, answer.status(), answer.toString());
        assertEquals(error, answer.body().path("error").asText(), answer.toString());
        String message = answer.body().path("message").asText();
        assertFalse(message.isEmpty(), answer.toString());
        assertFalse(message.contains("Exception") || message.contains("io.spg99"), message);
    }
}
