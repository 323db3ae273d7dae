package io.spg99.client.command.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What {@code db set} and {@code db list} do with labels if the server is old or fails. LabelsIT has a real one. */
class BulkSetTest {

    private final FakeApiServer platform = new FakeApiServer();

    BulkSetTest() throws IOException {
        platform.add("acme", "ada", "bob", "cy");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private Json database(String name) {
        return platform.find("acme", name).orElseThrow();
    }

    private void label(String plan, String... names) {
        for (String name : names) {
            database(name).with("labels", Json.object().with("plan", plan));
        }
    }

    private Outcome expect(int exitCode, String words, String said) {
        Outcome outcome = platform.run(words.split(" "));
        assertEquals(exitCode, outcome.exitCode(), outcome::toString);
        assertTrue((outcome.out() + outcome.err()).contains(said), outcome::toString);
        return outcome;
    }

    private void answerChangesOf(String part, Api.Answer answer) {
        FakeApiServer.Routes others = platform.moreRoutes;
        platform.moreRoutes =
                (method, uri, body) -> method.equals("PATCH") && uri.getPath().contains(part)
                        ? Optional.of(answer)
                        : others.answer(method, uri, body);
    }

    @Test
    void aServerThatIgnoresOrRefusesTheFilterGetsNoChange() {
        List<String> commands = List.of(
                "db list acme --label plan=pro",
                "db list acme --label plan=pro --deleted",
                "db set acme/* --where plan=pro --idle-timeout 1h --yes");
        commands.forEach(words ->
                assertEquals("", expect(1, words, "does not know labels").out()));

        // This is the answer of release 0.6.0.
        platform.answers.put(
                "/v2/tenants/acme/dbs",
                FakeApiServer.error(
                        400,
                        "BadRequest",
                        "unknown query parameter: valid parameters are state, parent, deleted, limit, offset"));
        commands.forEach(words -> expect(1, words, "does not know labels"));
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aWrongCallOrAnImpossibleChangeSendsNothing() {
        label("pro", "ada", "bob", "cy");
        IntStream.range(0, 15).forEach(n -> database("cy").get("labels").with("k" + n, "v"));
        String set = "db set acme/* --idle-timeout 1h ";

        expect(Failure.WRONG_CALL, set + "--where plan=pro", "In 3: idle_timeout 5m -> 1h. Confirm with --yes");
        expect(Failure.WRONG_CALL, set + "--yes --where plan", "write NAME=VALUE");
        expect(Failure.WRONG_CALL, set + "--yes --where=", "write NAME=VALUE");
        expect(Failure.WRONG_CALL, set + "--yes --where none", "write NAME=VALUE");
        expect(Failure.WRONG_CALL, set + "--yes --label plan=", "plan has no value");
        expect(Failure.WRONG_CALL, set + "--yes --remove-label plan=pro", "only the name");
        expect(Failure.WRONG_CALL, set + "--yes --label plan=x --remove-label plan", "both set and removed");
        expect(Failure.WRONG_CALL, set + "--yes --wait", "--wait");
        expect(Failure.WRONG_CALL, "db set acme/ada --postgres-build new --dry-run", "--check is its dry run");
        expect(Failure.FAILED, set + "--yes --where plan=por", "matches 'acme/*' and plan=por, so nothing was changed");
        expect(Failure.FAILED, set + "--yes --label ring=1", "acme/cy: a database can have 16 labels");
        expect(0, set + "--yes --dry-run", "acme/bob: idle_timeout 5m -> 1h\n");
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aWildcardSkipsMaintenanceAndTemporaryDatabases() {
        platform.add("acme", "postgres");
        for (String purpose : List.of("diff", "export", "migration", "rehearsal", "table")) {
            String name = "ada_%s_0123abcd".formatted(purpose);
            platform.add("acme", name);
            database(name).with("expires_at", "2099-01-01T00:00:00Z");
        }

        expect(0, "db set acme/* --idle-timeout 1h --yes", "skips the maintenance databases: acme/postgres");
        assertEquals(3, platform.changes.size(), platform.changes::toString);
    }

    @Test
    void aWildcardReachesExpiringDatabasesOnlyIfAsked_andNoUnfinishedImport() {
        database("bob").with("expires_at", "2099-01-01T00:00:00Z");
        database("cy").with("import", Json.object().with("status", "following"));
        String set = "db set acme/* --idle-timeout 1h --yes";

        expect(Failure.WRONG_CALL, set, "nothing was changed, because the pattern also matches the databases that");
        expect(Failure.WRONG_CALL, set + " --skip-expiring --dry-run", "imports (acme/cy): finish or delete them");
        expect(Failure.WRONG_CALL, set + " --skip-expiring --include-expiring", "give either");
        expect(Failure.WRONG_CALL, "db set acme/bob --idle-timeout 1h --skip-expiring", "needs a pattern");
        expect(0, "db set acme/bob --idle-timeout 1h --dry-run", "acme/bob: idle_timeout");
        assertEquals(List.of(), platform.changes);

        expect(0, set + " --skip-imports --skip-expiring", "skips the databases that expire: acme/bob.");
        expect(0, set + " --skip-imports --include-expiring", "skips the unfinished imports: acme/cy.");
        assertEquals(
                List.of("PATCH /v2/tenants/acme/dbs/id-ada", "PATCH /v2/tenants/acme/dbs/id-bob"), platform.changes);
    }

    @Test
    void oneFailureStopsNoOtherChange_andARepetitionChangesOnlyWhatIsLeft() {
        label("pro", "ada", "bob", "cy");
        answerChangesOf("ada", FakeApiServer.error(503, "Unavailable", "try again"));
        answerChangesOf("bob", FakeApiServer.error(412, "PreconditionFailed", "the database does not match"));
        String set = "db set acme/* --where plan=pro --idle-timeout 1h --yes --json";

        Outcome first = expect(Failure.FAILED, set, "acme/ada: try again (1 failed; run the command again");
        assertEquals(
                "{\"changed\":1,\"unchanged\":0,\"skipped\":1,\"failed\":1}",
                Json.parse(first.out()).line());

        label("free", "bob");
        platform.moreRoutes = (method, uri, body) -> Optional.empty();
        platform.changes.clear();
        expect(0, set, "\"unchanged\": 1");
        assertEquals(List.of("PATCH /v2/tenants/acme/dbs/id-ada?label=plan%3Dpro"), platform.changes);
    }

    @Test
    void aKeyWithoutTheRightEndsTheCommandEarly() {
        platform.add("acme", IntStream.range(0, 200).mapToObj(n -> "c" + n).toArray(String[]::new));
        answerChangesOf("", FakeApiServer.error(403, "Forbidden", "this API key lacks a permission"));

        Outcome refused = expect(Failure.NOT_ALLOWED, "db set acme/* --idle-timeout 1h --yes", "were not tried");
        assertFalse(refused.err().contains("run the command again"), refused::err);
        assertTrue(platform.changes.size() < 50, platform.changes::toString);
    }

    @Test
    void theLabelsChangeOnlyAfterTheAddresses() {
        label("free", "ada", "bob", "cy");
        platform.moreRoutes = (method, uri, body) -> Optional.of(FakeApiServer.error(503, "Unavailable", "try again"))
                .filter(_ -> body.has("allowed_addresses"));

        expect(1, "db set acme/* --where plan=free --label plan=pro --allowed-addresses 10.0.0.0/8 --yes", "3 failed");
        assertFalse(platform.bodies.stream().anyMatch(body -> body.has("labels")), platform.bodies::toString);
    }
}
