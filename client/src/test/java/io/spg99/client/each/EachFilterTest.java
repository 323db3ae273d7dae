package io.spg99.client.each;

import static io.spg99.client.FakeApiServer.good;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.client.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code spg99 each} with {@code --label} and {@code --changed-since}. */
class EachFilterTest extends EachFixture {

    private static final String SINCE = " --changed-since 2026-01-01";
    private static final String NEXT_TIME = "use --changed-since " + FakeCustomers.NEXT + " next time";

    private void label(String name, String value, String... databases) {
        Stream.of(databases)
                .forEach(database -> shop.get(database).get("labels").with(name, value));
    }

    private void change(String... databases) {
        Stream.of(databases).forEach(database -> shop.get(database).with("changed", true));
    }

    private void addUnchanged(int count) {
        IntStream.range(0, count).forEach(number -> shop.add("n%04d".formatted(number)));
    }

    @Test
    void allLabelsMustMatch_andADatabaseThatGetsThemMeanwhileIsTaken() throws IOException {
        label("plan", "pro", "a", "b", "c");
        label("ring", "canary", "b", "c", "d");
        shop.before("POST /c/sql", () -> label("ring", "canary", "a"));

        expect(
                0,
                shop.each("--label plan=pro --label ring=canary --parallel 1", "true"),
                "labelled meanwhile: 1 database");

        assertEquals("b c a", shop.runs());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", SINCE})
    void aSelectorThatMatchesNothingFails_whetherOrNotAnythingHasChanged(String since) throws IOException {
        label("plan", "pro", "a");
        write("list.txt", "shop/b");
        addUnchanged(150);

        expect(1, shop.each("shop/* --label plan=por" + since, "true"), "matches 'shop/*' and plan=por");
        expect(1, shop.each("shop/b* --label plan=pro" + since, "true"), "matches 'shop/b*' and plan=pro");
        expect(1, shop.each("--from list.txt --label plan=pro" + since, "true"), "matches list.txt and plan=pro");
        expect(1, shop.each("shop/n*x" + since, "true"), "matches 'shop/n*x'");

        assertEquals(List.of(), shop.platform.changes);
    }

    @Test
    void everyTaskSucceedsIfNothingHasChanged() throws IOException {
        addUnchanged(150);
        shop.add("late");
        write("list.txt", "shop/b");

        for (String task : List.of("--sql x", "--diff shop/a", "--upgrade-to 18", "--state v.jsonl -- false")) {
            for (String selector : List.of("shop/*", "*/late", "--from list.txt")) {
                String[] words = ("each " + selector + SINCE + " " + task).split(" ", -1);
                String said = expect(0, shop.run(words), "has changed since 2026-01-01T00:00:00Z", NEXT_TIME)
                        .err();
                assertFalse(said.matches("(?s).*(Querying|Comparing|Running|Upgrading).*"), said);
            }
        }

        assertEquals(List.of(), shop.platform.changes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop/*", "*/*", "--from list.txt"})
    void theRequestsDoNotDependOnTheUnchangedDatabases(String selector) throws IOException {
        change("b", "d");
        shop.get("b").with("parent_id", "id-a");
        write("list.txt", "shop/b\nshop/c\nshop/d");
        expect(0, shop.each(selector + SINCE + " --parallel 1", "true"), "2 succeeded", NEXT_TIME);
        List<String> few = List.copyOf(shop.requests);
        shop.requests.clear();
        addUnchanged(1200);

        expect(0, shop.each(selector + SINCE + " --parallel 1", "true"));

        assertEquals("b d b d", shop.runs());
        assertEquals(few, shop.requests);
        assertEquals(List.of(), shop.requests("GET (all)?\\?(?!.*(changed_since|parent)=).*"));
        assertFalse(shop.platform.reads.toString().contains("/v2/tenants?"), shop.platform.reads::toString);
    }

    @Test
    void theLastListingTakesANewDatabase_andLeavesALaterChangeToTheNextCommand() throws IOException {
        change("a");
        shop.before("POST /a/sql", () -> {
            change("b");
            shop.add("new").with("changed", true).with("created_at", FakeCustomers.NOW);
        });

        expect(0, shop.each("shop/*" + SINCE, "true"), NEXT_TIME);

        assertEquals("a new", shop.runs());
    }

    @Test
    void theTimeMovesOnlyAfterACommandThatHasDoneAllItsDatabasesItself() throws IOException {
        change("a", "b");
        String options = "shop/* --parallel 1 --state v.jsonl" + SINCE;
        String script = "[ $DB = a ] || [ -e mended ]";

        assertFalse(expect(1, shop.each(options, script)).err().contains("next time"));
        assertFalse(expect(0, shop.each(options + " --dry-run", script)).err().contains("next time"));
        write("mended", "");
        expect(0, shop.each(options, script), "use --changed-since 2026-01-01T00:00:00Z next time");
    }

    @Test
    void aTemplateIsKnownByBranchesThatTheFilterLeavesOut_andABranchByAParentThatItLeavesOut() throws IOException {
        label("role", "model", "a");
        shop.get("b").with("parent_id", "id-a");
        expect(0, shop.each("--label role=model --state v.jsonl", "true"));
        assertEquals(1, shop.requests("POST /a/restore-points").size());

        shop.add("new").with("parent_id", "id-a").with("branched_at", "2099-01-01T00:00:00Z");
        label("plan", "pro", "b", "new");
        expect(
                0,
                shop.each("--label plan=pro --state v.jsonl", "true"),
                "branches of shop/a, but not",
                "without a run");

        assertEquals("a b", shop.runs());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 600})
    void aFileWithAnUnknownNameIsRefused_alsoIfTheFilterLeavesOutOthers(int others) throws IOException {
        change("a");
        addUnchanged(others);
        write(
                "list.txt",
                IntStream.range(0, others)
                        .mapToObj("shop/n%04d\n"::formatted)
                        .collect(Collectors.joining("", "shop/a\nshop/bb\n", "")));

        expect(1, shop.each("--from list.txt" + SINCE, "true"), "names 1 database", "shop/bb (line 2)");
    }

    @Test
    void aServerThatIgnoresAFilterIsRefused() {
        Json unfiltered = Json.object().with("items", Json.list(List.of(shop.platform.database("shop", "a"))));
        shop.intercept = request -> Optional.of(good(200, unfiltered)).filter(any -> request.startsWith("GET ?"));

        expect(1, shop.each("shop/*" + SINCE, "true"), "has ignored --changed-since: upgrade");
        expect(1, shop.each("shop/* --label plan=pro", "true"), "does not know labels");

        assertEquals(List.of(), shop.platform.changes);
    }
}
