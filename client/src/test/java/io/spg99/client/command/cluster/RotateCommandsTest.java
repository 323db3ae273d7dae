package io.spg99.client.command.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RotateCommandsTest {

    private static final String WAIT = "{\"node\":\"db3\",\"reason\":\"db3 is down\"}";

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.answers.put("/v2/rotation", state("old", ""));
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private static Api.Answer state(String key, String wait) {
        return new Api.Answer(wait.isEmpty() ? 200 : 202, """
                {"master_key": {"fingerprint": "%s"}, "ca": {"fingerprint": "ca"}, "nodes": [], "waiting_for": [%s]}
                """.formatted(key, wait));
    }

    @Test
    void aRequestThatMustWaitIsRepeatedForTheSameKey() {
        platform.answers.put("/v2/rotation/master-key", state("old", WAIT));
        platform.afterChange = () -> platform.answers.put("/v2/rotation/master-key", state("new", ""));

        Outcome outcome = platform.run("rotate", "master-key");

        assertEquals("The master key is now new.\n", outcome.out(), outcome.toString());
        assertTrue(outcome.err().contains("db3 is down") && outcome.err().contains("backup keys"), outcome.err());
        assertEquals(
                List.of("old", "old"),
                platform.bodies.stream()
                        .map(body -> body.get("replaces").text())
                        .toList());
    }

    @Test
    void allStepsOfTheCaRunOnlyIfConfirmed(@TempDir Path directory) throws IOException {
        platform.answers.put("/v2/rotation/ca", state("old", ""));
        platform.answers.put("/v2/ca.crt", new Api.Answer(200, "certificates"));
        Path file = directory.resolve("ca.crt");
        assertEquals(2, platform.run("rotate", "ca").exitCode());
        assertEquals(2, platform.run("rotate", "ca", "start").exitCode());

        Outcome outcome = platform.run("rotate", "ca", "--yes", "--save", file.toString());

        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertEquals(
                List.of("begin", "switch", "finish"),
                platform.bodies.stream().map(body -> body.get("step").text()).toList());
        assertEquals("certificates", Files.readString(file));
    }
}
