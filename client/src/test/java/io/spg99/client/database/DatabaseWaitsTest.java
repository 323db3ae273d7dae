package io.spg99.client.database;

import static io.spg99.client.each.EachFixture.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** {@code --wait} for an event whose state has come and gone between two polls. */
class DatabaseWaitsTest {

    private static Json database(String state, int generation) {
        return Json.object()
                .with("id", "1")
                .with("state", state)
                .with("generation", generation)
                .with("scale_state", "STEADY");
    }

    private static Json sized(String current, String target) {
        return database("ready", 2).with("current_profile", current).with("target_profile", target);
    }

    /** The server gives these answers in their order, and the command must need all of them. */
    private static Outcome run(String line, Json... answers) throws IOException {
        Deque<Json> left = new ArrayDeque<>(List.of(answers));
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.moreRoutes = (method, uri, body) -> Optional.of(
                    left.isEmpty()
                            ? FakeApiServer.error(400, "BadRequest", "the command has waited too long")
                            : FakeApiServer.good(200, left.removeFirst()));
            Outcome outcome = platform.run((line + " --wait").split(" "));
            assertEquals(List.of(), List.copyOf(left), outcome::toString);
            return outcome;
        }
    }

    @Test
    void aStopIsOverOnceAClientHasWokenTheDatabaseAgain() throws IOException {
        Outcome outcome = run("db stop a/b", database("stopping", 2), database("stopping", 2), database("ready", 3));

        expect(0, outcome, "a/b was stopped, and a client or a job has woken it again");
    }

    @Test
    void theNewWriterOfAHandoffIsNoSignOfTheStop() throws IOException {
        Json accepted = database("ready", 2).with("scale_state", "STOPPING_OLD");

        assertEquals(
                "",
                run("db stop a/b", accepted, database("ready", 3), database("stopped", 3))
                        .err());
    }

    @Test
    void aStartIsOverOnceTheDatabaseHasBeenStoppedAgain() throws IOException {
        expect(0, run("db start a/b", database("booting", 3), database("stopped", 3)), "has been stopped again");
        expect(0, run("db restart a/b", database("stopped", 2), database("stopped", 2), database("stopped", 3)));
        expect(
                1,
                run(
                        "db start a/b",
                        database("booting", 3),
                        database("stopped", 3).with("last_error", "full")),
                "full");
    }

    @Test
    void aFailedChangeOfSizeDoesNotFailAStart() throws IOException {
        Json awake = database("ready", 2).with("scale_state", "FAILED");

        expect(0, run("db start a/b", awake, awake));
    }

    @Test
    void aSizeCountsThatAnotherHasFollowed_butNotOneThatWasReplacedBeforeItsTurn() throws IOException {
        Json accepted = sized("L1", "L2");

        expect(0, run("db scale a/b L2", accepted, sized("L2", "L3")), "got the size L2, and L3 has been chosen since");
        expect(0, run("db scale a/b L2", accepted, sized("L3", "L3"), changeEndedAt("2999-01-01T00:00:00Z")));
        expect(
                1,
                run("db scale a/b L2", accepted, sized("L1", "L3"), changeEndedAt("2001-01-01T00:00:00Z")),
                "was not seen at the size L2");
    }

    private static Json changeEndedAt(String time) {
        Json change =
                Json.object().with("target", "L2").with("state", "succeeded").with("ended_at", time);
        return Json.object().with("items", Json.list(List.of(change)));
    }

    @Test
    void aDeletionIsOverOnceTheDatabaseHasBeenUndeleted() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("a", "b");
            platform.moreRoutes = (method, uri, body) -> Optional.of(FakeApiServer.good(202, database("deleting", 2)))
                    .filter(any -> method.equals("DELETE"));

            expect(0, platform.run("db", "delete", "a/b", "--yes", "--wait"), "has been undeleted since");
        }
    }
}
