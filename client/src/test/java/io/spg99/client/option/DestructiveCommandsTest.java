package io.spg99.client.option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.database.DeletionCommands;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A command that deletes something reaches only what its user has seen, and says what is lost. */
class DestructiveCommandsTest {

    private static final String UNTIL = "2030-01-08T00:00:00Z";

    @AutoClose
    private final FakeApiServer platform = new FakeApiServer();

    DestructiveCommandsTest() throws IOException {
        platform.add("acme", "shop");
    }

    private void keep(Json deleted) {
        platform.answers.put(
                "/v2/tenants/acme/dbs",
                FakeApiServer.good(
                        200,
                        Json.object()
                                .with("items", Json.list(List.of(deleted.with("purge_at", UNTIL))))
                                .with("total", 1)));
    }

    @Test
    void aDeletionNamesTheIdAndSaysUntilWhenTheDatabaseIsKept() {
        platform.find("acme", "shop").orElseThrow().with("purge_at", UNTIL);
        Outcome deleted = platform.run("db", "delete", "acme/shop", "--yes");

        assertEquals(List.of("DELETE /v2/tenants/acme/dbs/id-shop"), platform.changes);
        assertTrue(deleted.err().contains("brings it back until " + UNTIL), deleted::toString);
        assertEquals("Deleting acme/shop.\n", deleted.out());

        platform.add("acme", "shop");
        Outcome forScript = platform.run("db", "delete", "acme/shop", "--yes", "-o", "json");
        assertEquals(platform.database("acme", "shop"), Json.parse(forScript.out()));
    }

    @Test
    void aTenantsDeletionSaysSoOfEachDatabase() {
        List<Json> databases = List.of(
                Json.object().with("name", "shop").with("purge_at", UNTIL),
                Json.object().with("name", "half").with("purge_at", Json.NULL));
        platform.answers.put(
                "/v2/tenants/acme",
                FakeApiServer.good(
                        200,
                        Json.object()
                                .with("id", "id-acme")
                                .with("name", "acme")
                                .with("databases", Json.list(databases))));
        Outcome deleted = platform.run("tenant", "delete", "acme", "--cascade", "--yes");

        assertEquals(List.of("DELETE /v2/tenants/id-acme?cascade=true"), platform.changes);
        assertEquals(
                List.of(
                        "'spg99 db undelete acme/shop' brings it back until " + UNTIL + ".",
                        "The deletion of acme/half is final."),
                deleted.err().lines().toList());
    }

    @Test
    void aRepeatedPurgeAsksForTheIdOfAnEarlierDatabase() {
        keep(platform.database("acme", "old").with("purge_needs_id", true));
        Outcome repeated = platform.run("db", "delete", "acme/old", "--purge", "--yes");

        assertEquals(1, repeated.exitCode(), repeated::toString);
        assertTrue(repeated.err().contains("'spg99 db delete acme/id-old --purge'"), repeated::toString);
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aNewDatabaseUnderADeletedOnesNameGetsAReminder() {
        keep(platform.database("acme", "old"));
        List<Json> kept = KeptDatabases.of(api(), "acme");

        assertTrue(KeptDatabases.reminder(kept, DatabaseName.parse("acme/old"), false)
                .orElseThrow()
                .contains("kept until " + UNTIL));
        assertEquals(Optional.empty(), KeptDatabases.reminder(kept, DatabaseName.parse("acme/new"), false));
    }

    @Test
    void applyChangesNothingIfKeptDataLeavesNoRoomForANewDatabase() {
        platform.answers.put(
                "/v2/tenants/acme/dbs",
                FakeApiServer.good(
                        200,
                        Json.object()
                                .with("items", Json.list(List.of()))
                                .with("total", 0)
                                .with("creation_refused", "no room")));
        Outcome refused = FakeApiServer.run(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                Path.of(""),
                "tenants: {other: {}, acme: {databases: [new]}}",
                "apply",
                "-f",
                "-");

        assertTrue(refused.err().contains("acme: no room"), refused::toString);
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aCapitalMIsRefusedForEachRetentionAndExpiry() {
        for (String command : List.of(
                "db set acme/shop --history-retention",
                "db set acme/shop --expires",
                "db create acme/new --expires",
                "key create ci --expires",
                "token create --roles compute --valid")) {
            Outcome refused = platform.run((command + " 1M").split(" "));
            assertTrue(refused.err().contains("'1 month' or '1 minute'"), refused::toString);
        }
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void theQuestionBeforeAShorterRetentionSaysHowMuchIsDiscarded() {
        Api api = api();
        DatabaseName shop = DatabaseName.parse("acme/shop");
        platform.find("acme", "shop").orElseThrow().with("history_retention", "7d");
        Instant earliest = api.now().minus(Duration.parse("P3DT2H30M"));
        platform.answers.put(
                "/v2/tenants/acme/dbs/shop/history",
                FakeApiServer.good(200, Json.object().with("earliest", earliest.toString())));

        assertEquals(Optional.empty(), HistoryRetention.question(api, shop, Json.of("14d")));
        assertTrue(HistoryRetention.question(api, shop, SettingValues.RESET)
                .orElseThrow()
                .contains("from 7d to 1d? This discards 2d2h of history"));
        assertTrue(HistoryRetention.question(api, shop, Json.of("5d"))
                .orElseThrow()
                .endsWith("nothing is discarded yet."));
    }

    private Api api() {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
        ShellCaller caller = new ShellCaller(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                Path.of(""),
                InputStream.nullInputStream(),
                nowhere,
                nowhere,
                Optional.empty());
        return new Call(DeletionCommands.delete(), List.of(), caller).api();
    }
}
