package io.spg99.client.command.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.api.Api;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code db upgrade}, without a terminal. */
class UpgradeCommandTest {

    private static final String SHOP = "/v2/tenants/acme/dbs/shop";
    private static final List<String> AFFECTED = List.of(
            "published_table",
            "stored_words",
            "partition_bounds",
            "generated_column",
            "invalid_index",
            "extension",
            "rebuilt_index");

    /** The check and the upgrade get the same answer, which has these further fields. */
    private static FakeApiServer.Outcome run(String fields, String options) throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            answerWith(platform, fields);
            return upgrade(platform, options);
        }
    }

    private static void answerWith(FakeApiServer platform, String fields) {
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
    }

    private static FakeApiServer.Outcome upgrade(FakeApiServer platform, String options) {
        return platform.run(("db upgrade acme/shop --to 18 " + options).strip().split(" ", -1));
    }

    private static List<String> sent(FakeApiServer platform, String field) {
        return platform.bodies.stream().map(body -> body.get(field).line()).toList();
    }

    @Test
    void anUpgradeMakesItsOwnTrial_soItsCheckMakesNone() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            answerWith(platform, "'from_version': 17");

            assertEquals(0, upgrade(platform, "").exitCode());

            assertEquals(List.of("true", "false"), sent(platform, "check"));
            assertEquals(List.of("false", "null"), sent(platform, "trial"));
        }
    }

    @Test
    void aCheckAsksAgainWhileItsTrialRuns() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            answerWith(platform, "'from_version': 17, 'trial': 'running', 'trial_id': 'a'");
            platform.afterChange = () -> answerWith(platform, "'obstacles': ['a view']");

            assertEquals("Obstacle: a view\n", upgrade(platform, "--check").out());

            assertEquals(List.of("null", "\"a\""), sent(platform, "trial_id"));
        }
    }

    @Test
    void aCheckListsAllObstaclesAndFails() throws IOException {
        FakeApiServer.Outcome outcome =
                run("'obstacles': ['one', 'two'], 'losses': [{'message': 'a slot'}]", "--check");

        assertEquals(1, outcome.exitCode());
        assertEquals("Obstacle: one\nObstacle: two\nIn an upgrade: a slot\n", outcome.out());
    }

    @Test
    void anAffectedObjectNeedsNoConfirmation_andTheResultHasTheLossesOfTheRecord() throws IOException {
        String report = "'from_version': 17, 'affected': [{'kind': 'published_table', 'message': 'a table'}]";

        FakeApiServer.Outcome outcome = run(report, "");

        assertEquals(0, outcome.exitCode(), outcome.err());
        assertTrue(outcome.err().matches("(?s)a table.*Upgraded.*an extension stays.*"), outcome.err());
        assertEquals("In an upgrade: a table\n", run(report, "--check").out());
    }

    @Test
    void theListOfOperationsTellsLostObjectsFromAffectedOnes() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            for (String kind : Stream.concat(Stream.of("slot", "role", "unlogged_table"), AFFECTED.stream())
                    .toList()) {
                String list = "{\"items\": [{\"losses\": [{\"kind\": \"%s\", \"name\": \"x\"}]}]}".formatted(kind);
                platform.answers.put("/v2/operations", new Api.Answer(200, list));

                String shown = platform.run("operations").out();

                assertTrue(shown.contains((AFFECTED.contains(kind) ? "affected: " : "lost: ") + kind + " x"), shown);
            }
        }
    }

    @Test
    void aChangeOfBuildCanBeChecked_butNoOtherChange() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("acme", "shop");
            platform.answers.put(SHOP + "/upgrade", new Api.Answer(200, "{\"obstacles\": [\"lz4\"]}"));

            FakeApiServer.Outcome outcome =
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
    void aScriptNeedsYesForAChangeOfBuildThatDropsASlot() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("acme", "shop");
            platform.find("acme", "shop").orElseThrow().with("history_retention", "1d");
            String losses = "{\"losses\": [{\"kind\": \"slot\", \"message\": \"The slot feed is dropped.\"}]}";
            platform.answers.put(SHOP + "/losses", new Api.Answer(200, losses));

            FakeApiServer.Outcome refused = platform.run("db", "set", "acme/shop", "--postgres-build", "bundled");

            assertTrue(refused.err().contains("The slot feed is dropped. Confirm with --yes"), refused.err());
            assertEquals(List.of(), platform.bodies);

            platform.run("db", "set", "acme/shop", "--postgres-build", "bundled", "--yes");

            assertEquals(List.of("true"), sent(platform, "drop_slots"));
        }
    }

    @Test
    void aConfirmedUpgradeAcceptsTheLossOfSlots_unlessTheServerDoesNotKnowThatField() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            String report = "'from_version': 17, 'losses': [{'kind': 'slot'}]";
            answerWith(platform, report);
            platform.afterChange = () -> {
                answerWith(platform, report);
                if (platform.bodies.size() == 1) {
                    platform.answers.put(
                            SHOP + "/upgrade",
                            FakeApiServer.refusal(400, "unknown field", "{'field': 'drop_slots', 'unknown': true}"));
                }
            };

            assertEquals(0, upgrade(platform, "--yes").exitCode());

            assertEquals(List.of("null", "true", "null"), sent(platform, "drop_slots"));
        }
    }

    @Test
    void aCancellationSaysWhatItHasEnded_orWhyItIsTooLate() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.answers.put(
                    "/v2/operations/one/cancel", new Api.Answer(200, "{\"error\": \"the upgrade was cancelled\"}"));
            platform.answers.put("/v2/operations/two/cancel", FakeApiServer.error(409, "Conflict", "it is too late"));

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
