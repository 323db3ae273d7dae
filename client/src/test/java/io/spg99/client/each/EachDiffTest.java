package io.spg99.client.each;

import static io.spg99.client.FakeApiServer.error;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How {@code spg99 each --diff} groups and reports what the server has compared. */
class EachDiffTest extends EachFixture {

    @BeforeEach
    void addTemplate() {
        shop.add("template");
    }

    private Outcome diff(String options) {
        return shop.run(("each shop/* --diff template " + options).strip().split(" ", -1));
    }

    private void answer(String database, Api.Answer answer) {
        shop.intercept = request -> Optional.of(answer).filter(any -> request.startsWith("GET /" + database + "/diff"));
    }

    @Test
    void equalDiffsFormOneGroup_andEachDatabaseSleepsAgain() {
        expect(0, diff(""), "4 databases have the schema of shop/template.");
        shop.get("a").with("diff", "+CREATE INDEX \u001b[2Jx;\n");
        shop.get("b").with("diff", "-due date\n");
        shop.get("d").with("diff", "-due date\n");
        shop.requests.clear();

        Outcome outcome = expect(Failure.DIFFERENT, diff(""), "3 of 4 databases differ from shop/template");

        assertEquals("""
                1 database has the schema of shop/template.

                2 databases differ in the same way: shop/b, shop/d
                -due date

                1 database differs: shop/a
                +CREATE INDEX \uFFFD[2Jx;
                """, outcome.out());
        assertEquals(5, shop.requests("POST /\\w+/sleep-if-unused").size());
    }

    @Test
    void aDatabaseThatCouldNotBeComparedIsInNoGroup_andItsExitCodeIsThatOfAnError() {
        answer("c", error(409, "Conflict", "pg_dump cannot read it"));
        expect(1, diff(""), "3 databases have", "pg_dump cannot read it\n  shop/c", "1 of 4 databases could not be");

        answer("c", new Api.Answer(200, "<html>Sign in</html>"));
        shop.get("a").with("diff", "+x\n");
        Json all =
                Json.parse(expect(1, diff("-o json"), "and 1 differs from it").out());

        assertEquals(Json.parse("""
                {"template": "shop/template",
                 "groups": [
                  {"identical": true, "databases": ["shop/b", "shop/d"], "changes": [], "diff": "", "truncated": false},
                  {"identical": false, "databases": ["shop/a"], "changes": [{"change": "added"}], "diff": "+x\\n",
                   "truncated": false}],
                 "not_compared": [
                  {"id": "id-c", "database": "shop/c", "status": "failed", "error": "the server's answer is no schema diff"}]}"""), all);
    }

    @Test
    void noCustomerIsWokenIfTheTemplateCannotServe() {
        answer("template", error(409, "Conflict", "a schema diff needs pg_dump"));
        expect(1, diff(""), "needs pg_dump");
        expect(1, shop.run("each", "shop/*", "--diff", "shop/none"), "no such database");
        expect(1, shop.run("each", "shop/t*", "--diff", "template"), "has only the template");
        expect(0, diff("--dry-run"), "shop/d    not_run  run");
        shop.platform.add("other", "model");
        expect(2, shop.run("each", "shop/*", "--diff", "other/model"), "only be compared within its tenant");

        assertEquals(List.of(), shop.requests("POST /[a-d]/.*"));
    }

    @Test
    void theUnchangedDatabasesAreComparedOnlyIfTheTemplateHasChanged() {
        shop.get("a").with("changed", true);
        shop.get("b").with("diff", "-due date\n");
        Outcome quiet = expect(0, diff("--changed-since 1d -o json"));
        assertEquals(FakeCustomers.NEXT, Json.parse(quiet.out()).text("next_changed_since"));
        assertEquals(List.of(), shop.requests("POST /[b-d]/.*"));

        shop.get("template").with("changed", true);

        expect(
                Failure.DIFFERENT,
                diff("--changed-since 1d"),
                "unchanged databases are compared too",
                "differs: shop/b");
    }

    @Test
    void onlySoManyTextsAreKept_butEveryDatabaseIsInItsGroup() {
        String line = "+" + "x".repeat(DiffGroups.MOST_CHARACTERS / 3);
        IntStream.range(0, 4).forEach(i -> shop.databases.get(i).with("diff", line + Math.min(i, 2) + "\n"));

        String out = diff("--parallel 1").out().replace(line, "+");

        assertFalse(out.contains("+2"));
        assertEquals(
                List.of(
                        "2 databases differ in the same way: shop/c, shop/d",
                        "The diffs are too long to show them all. 'spg99 db diff shop/c --against template' shows this one."),
                out.strip().lines().limit(2).toList());
    }
}
