package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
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
        shop.databases.remove(shop.get("b"));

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
