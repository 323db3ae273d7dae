package io.spg99.client.each;

import static io.spg99.client.FakeApiServer.good;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A recorded success counts only while its database has the history in which the program has run. */
class EachHistoryTest extends EachFixture {

    private static final String OPTIONS = "shop/* --parallel 1 --state v.jsonl";

    @BeforeEach
    void giveTimelines() {
        shop.databases.forEach(database -> database.with("timeline_id", "first").with("generation", 5));
    }

    /** Lets the list differ from what the database itself answers. */
    private void answerFor(String name, String field, Object value) {
        Json own = Json.parse(shop.get(name).line()).with(field, value);
        shop.intercept = request -> Optional.of(good(200, own)).filter(any -> request.equals("GET /id-" + name));
    }

    @Test
    void aRecoveryMakesEverySuccessUnknown_andNoDatabaseIsAskedForThat() throws IOException {
        expect(0, shop.each(OPTIONS, "true"));
        shop.requests.clear();
        expect(0, shop.each(OPTIONS, "true"), "4 succeeded (4 earlier)");
        shop.recoveries(Json.of(1));

        expect(1, shop.each(OPTIONS, "true"), "4 databases with an unknown outcome", "recovered after its run");
        assertEquals(List.of(), shop.requests("GET /.*"));

        expect(0, shop.each(OPTIONS + " --retry", "true"));
        expect(0, shop.each(OPTIONS, "true"), "4 succeeded (4 earlier)");
        assertEquals("a b c d a b c d", shop.runs());
    }

    @Test
    void eachDatabaseIsAskedIfTheServerOrTheFileDoesNotCountRecoveries() {
        shop.recoveries(Json.NULL);
        expect(0, shop.each(OPTIONS, "true"));
        answerFor("b", "restoring", true);
        expect(1, shop.each(OPTIONS, "true"), "3 succeeded (3 earlier), 1 with an unknown outcome");

        shop.recoveries(Json.of(1));
        answerFor("c", "timeline_id", "second");
        expect(1, shop.each(OPTIONS, "true"), "3 succeeded (3 earlier), 1 with an unknown outcome", "shop/c");
    }

    @Test
    void aRestoreInProgressAndAnEarlierGenerationMakeASuccessUnknown_butNotAListThatLags() {
        expect(0, shop.each(OPTIONS, "true"));
        shop.get("a").with("restoring", true);
        shop.get("b").with("generation", 4);
        shop.get("c").with("generation", 4);
        answerFor("c", "generation", 5);

        expect(1, shop.each(OPTIONS, "true"), "2 succeeded (2 earlier), 2 with an unknown outcome", "shop/a", "shop/b");
    }

    @Test
    void aRunWaitsForTheEndOfARestore_andRecordsTheNewTimeline() throws IOException {
        AtomicInteger looks = new AtomicInteger();
        shop.get("a").with("restoring", true);
        shop.before("GET /a", () -> {
            if (looks.incrementAndGet() == 3) {
                shop.get("a").with("restoring", false).with("timeline_id", "second");
            }
        });

        expect(0, shop.each("shop/a --state v.jsonl", "true"));

        assertEquals("second", Json.parse(shop.lines("v.jsonl").getLast()).text("timeline_id"));
        expect(0, shop.each("shop/a --state v.jsonl", "true"), "(1 earlier)");
    }
}
