package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.io.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The run of each parent begins at {@link FakeCustomers#NOW}. */
class EachInheritanceTest extends EachFixture {

    private static final Duration BEFORE = Duration.ofHours(-1);
    private static final Duration DURING = Duration.ofNanos(1000);
    private static final Duration AFTER = Duration.ofHours(1);

    private void branch(String name, String parent, Duration fromStart) {
        shop.add(name)
                .with("parent", parent)
                .with("parent_id", "id-" + parent)
                .with(
                        "branched_at",
                        Instant.parse(FakeCustomers.NOW).plus(fromStart).toString());
    }

    private void delete(String name) {
        shop.deleted.add(shop.get(name));
        shop.databases.remove(shop.get(name));
    }

    @Test
    void aBranchHasNoSuccessFromADeletedParentThatMayHaveLostItsRun() throws IOException {
        shop.databases.forEach(database -> database.with("timeline_id", "first"));
        expect(0, shop.each("shop/* --state v.jsonl", "true"));
        branch("new_of_restored", "a", AFTER);
        branch("new_of_purged", "b", AFTER);
        shop.get("a").with("timeline_id", "restored");
        delete("a");
        shop.databases.remove(shop.get("b"));

        expect(1, shop.each("shop/new_* --state v.jsonl", "true"), "Databases: 2 with an unknown outcome.");
    }

    @Test
    void aBranchHasNoSuccessFromItsParentOnceItHasOtherContents() throws IOException {
        expect(0, shop.each("shop/a --state v.jsonl", "true"));
        String restores = "[{\"kind\": \"upgrade\"}, {\"kind\": \"%s\", \"to_time\": \"%s\"}]";
        List.of("new_refreshed", "new_replaced", "new_restored").forEach(name -> branch(name, "a", AFTER));
        String moment = shop.get("new_refreshed").text("branched_at");
        shop.get("new_refreshed").with("restores", Json.parse(restores.formatted("reset", moment)));
        shop.get("new_replaced").with("restores", Json.parse(restores.formatted("reset", FakeCustomers.NOW)));
        shop.get("new_restored").with("restores", Json.parse(restores.formatted("restore", moment)));

        expect(0, shop.each("shop/new_* --state v.jsonl --retry --parallel 1", "true"), "Databases: 3 succeeded.");

        assertEquals("a new_replaced new_restored", shop.runs());
    }

    @Test
    void aCustomerWhoSignsUpMeanwhileGetsARunOnlyIfTheBranchLacksTheChange() throws IOException {
        shop.before("POST /d/sql", () -> {
            branch("early", "a", BEFORE);
            branch("late", "a", AFTER);
            branch("of_late", "late", AFTER);
        });

        expect(0, shop.each("shop/* --parallel 1", "true"), "Databases: 7 succeeded.", "has the change without a run");

        assertEquals("a b c d early", shop.runs());
    }

    @Test
    void aRepeatedCommandSkipsLaterCustomers_alsoWhenTheirParentIsRestoredOrDeleted() throws IOException {
        shop.databases.forEach(database -> database.with("timeline_id", "first"));
        expect(0, shop.each("shop/* --parallel 1 --state v.jsonl", "true"));
        branch("new_of_a", "a", AFTER);
        branch("new_of_b", "b", AFTER);
        delete("b");

        expect(0, shop.each("shop/new_* --state v.jsonl", "true"), "Databases: 2 succeeded.");
        shop.get("a").with("timeline_id", "restored");
        expect(0, shop.each("shop/new_* --state v.jsonl", "true"), "2 succeeded (2 earlier)");

        assertEquals("a b c d", shop.runs());
    }

    @Test
    void aBranchFromTheMiddleOfARunOrFromAnUnknownOutcomeRunsOnlyWithRetry() throws IOException {
        String script = "[ $DB != d ] || kill -9 $$";
        expect(1, shop.each("shop/* --parallel 1 --state v.jsonl", script));
        branch("new_half", "a", DURING);
        branch("new_unknown", "d", AFTER);

        expect(1, shop.each("shop/new_* --state v.jsonl", script), "2 with an unknown outcome", "from its parent");
        assertEquals("a b c d", shop.runs());

        expect(0, shop.each("shop/new_* --parallel 1 --state v.jsonl --retry", script));
        assertEquals("a b c d new_half new_unknown", shop.runs());
    }
}
