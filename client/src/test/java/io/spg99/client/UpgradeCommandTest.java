package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code db upgrade}, without a terminal. */
class UpgradeCommandTest {

    private static final String SHOP = "/v2/tenants/acme/dbs/shop";

    /** The check and the upgrade get the same answer, which has these further fields. */
    private static FakePlatform.Outcome run(String fields, String options) throws IOException {
        try (FakePlatform platform = new FakePlatform()) {
            platform.add("acme", "shop");
            Map.of(
                            SHOP + "/upgrade",
                            "{'postgres_version': 18, 'operation_id': 'one', " + fields + "}",
                            SHOP + "/restore-points/before",
                            "{'state': 'ready'}",
                            "/v2/operations/one",
                            "{'state': 'succeeded', 'tenant': 'acme', 'database': 'shop', 'losses': [{'message': 'an extension stays'}],"
                                    + " 'upgrade': {'restore_point': 'before', 'affected_indexes': ['words'], 'advice': 'REINDEX'}}")
                    .forEach((path, json) -> platform.answers.put(path, new Api.Answer(200, json.replace('\'', '"'))));
            return platform.run(
                    ("db upgrade acme/shop --to 18 " + options).strip().split(" ", -1));
        }
    }

    @Test
    void aCheckListsAllObstaclesAndFails() throws IOException {
        FakePlatform.Outcome outcome = run("'obstacles': ['one', 'two'], 'losses': [{'message': 'a slot'}]", "--check");

        assertEquals(1, outcome.exitCode());
        assertEquals("Obstacle: one\nObstacle: two\nIn an upgrade: a slot\n", outcome.out());
    }

    @Test
    void aRebuiltIndexNeedsNoConfirmation_andTheResultHasTheLossesOfTheRecord() throws IOException {
        FakePlatform.Outcome outcome =
                run("'from_version': 17, 'losses': [{'kind': 'rebuilt_index', 'message': 'an index'}]", "");

        assertEquals(0, outcome.exitCode(), outcome.err());
        assertTrue(outcome.err().matches("(?s)an index.*Upgraded.*an extension stays.*"), outcome.err());
    }

    @Test
    void aChangeOfBuildCanBeChecked_butNoOtherChange() throws IOException {
        try (FakePlatform platform = new FakePlatform()) {
            platform.add("acme", "shop");
            platform.answers.put(SHOP + "/upgrade", new Api.Answer(200, "{\"obstacles\": [\"lz4\"]}"));

            FakePlatform.Outcome outcome =
                    platform.run("db", "set", "acme/shop", "--postgres-build", "bundled", "--check");

            assertEquals("Obstacle: lz4\n", outcome.out(), outcome.err());
            assertEquals(1, outcome.exitCode());
            assertEquals(
                    2,
                    platform.run("db", "set", "acme/shop", "--size", "L2", "--check")
                            .exitCode());
        }
    }

    @Test
    void aCancellationSaysWhatItHasEnded_orWhyItIsTooLate() throws IOException {
        try (FakePlatform platform = new FakePlatform()) {
            platform.answers.put(
                    "/v2/operations/one/cancel", new Api.Answer(200, "{\"error\": \"the upgrade was cancelled\"}"));
            platform.answers.put("/v2/operations/two/cancel", FakePlatform.error(409, "Conflict", "it is too late"));

            assertEquals(
                    "The upgrade was cancelled.\n",
                    platform.run("operations", "cancel", "one").err());
            assertEquals(1, platform.run("operations", "cancel", "two").exitCode());
        }
    }

    @Test
    void aLossNeedsAConfirmation_andAnUpgradeNamesTheWayBack() throws IOException {
        String loss = "'from_version': 17, 'losses': [{'message': 'a slot'}]";
        assertTrue(run(loss, "").err().contains("a slot Confirm with --yes"));

        String said = run(loss, "--yes").err();

        assertTrue(said.contains("'spg99 db restore acme/shop --at before'") && said.contains("words. REINDEX"), said);
        assertTrue(run("'from_version': 18", "").err().contains("already. Nothing was changed."));
    }
}
