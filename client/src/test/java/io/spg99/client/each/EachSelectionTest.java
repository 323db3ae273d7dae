package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which databases {@code spg99 each} takes, and which calls it refuses before anything runs. */
class EachSelectionTest extends EachFixture {

    private List<String> planned(String selection) {
        Outcome plan = expect(0, shop.each(selection + " --dry-run -o json", "true"));
        return Json.parse(plan.out()).items().stream()
                .filter(row -> row.text("action").equals("run"))
                .map(row -> row.text("database").replace("shop/", ""))
                .toList();
    }

    @Test
    void aPatternSkipsMaintenanceAndExpiringDatabasesAndSaysSo_butTakesABranch() throws IOException {
        shop.add("postgres");
        shop.add("template1");
        shop.get("b").with("expires_at", "2099-01-01T00:00:00Z");
        shop.get("c").with("parent", "gone").with("parent_id", "id-gone");
        shop.add("moving").with("state", "creating").with("import", Json.object());
        shop.add("leaving").with("state", "deleting");

        expect(
                0,
                shop.each("shop/* --parallel 1 --skip-expiring --skip-imports", "true"),
                "skips the maintenance databases: shop/postgres, shop/template1.",
                "skips the databases that expire: shop/b.",
                "skips the unfinished imports: shop/moving.");

        assertEquals("a c d", shop.runs());
        assertEquals(List.of("template1"), planned("shop/template1"));
        assertEquals(List.of("a", "c", "d"), planned("s*/? --skip-expiring"));
    }

    @Test
    void nothingRunsUntilTheOptionsSayWhetherATrialOrAnImportIsLeftOut() throws IOException {
        shop.get("b").with("expires_at", "2099-01-01T00:00:00Z");
        shop.get("c").with("import", Json.object());
        String[] advice = {"expire (shop/b): add --include-expiring", "imports (shop/c): finish or delete them"};

        expect(Failure.WRONG_CALL, shop.each("shop/*", "true"), advice);
        expect(Failure.WRONG_CALL, shop.run("each", "shop/*", "--sql", "TABLE invoice"), advice);
        expect(Failure.WRONG_CALL, shop.run("each", "shop/*", "--upgrade-to", "18", "--yes"), advice);

        assertEquals(List.of(), shop.requests("POST .*"));
    }

    @Test
    void theTemporaryBranchesOfADiffAndOfATableRestoreAreNoCustomers() {
        shop.add("a_diff_0123abcd").with("expires_at", "2099-01-01T00:00:00Z");
        shop.add("a_table_0123abcd").with("expires_at", "2099-01-01T00:00:00Z");

        assertEquals(List.of("a", "b", "c", "d"), planned("shop/*"));
        assertEquals(List.of("a", "b", "c", "d"), planned("shop/* --include-expiring"));
    }

    @Test
    void aTrialThatSignsUpMeanwhileMakesTheCommandFail_afterTheOtherCustomers() throws IOException {
        shop.before("POST /d/sql", () -> {
            shop.add("paying");
            shop.add("trial").with("expires_at", "2099-01-01T00:00:00Z");
        });

        expect(
                1,
                shop.each("shop/* --parallel 1", "true"),
                "5 succeeded, 1 failed",
                "--include-expiring",
                "shop/trial");

        assertEquals("a b c d paying", shop.runs());
    }

    @Test
    void aTemplateRunsLast_andOneThatIsLeftOutIsNamed() {
        shop.add("customer").with("parent", "a").with("parent_id", "id-a");

        assertEquals(List.of("b", "c", "customer", "d", "a"), planned("shop/*"));
        expect(0, shop.each("shop/c* --dry-run", "true"), "branches of shop/a, but not that parent");
    }

    @Test
    void anEmptySelectionFails() throws IOException {
        write("none.txt", "\n# nobody\n");

        expect(1, shop.each("shop/x*", "true"), "matches 'shop/x*'");
        expect(1, shop.run("each", "shop/x*", "--sql", "SELECT 1"), "matches 'shop/x*'");
        expect(1, shop.each("--from none.txt", "true"), "none.txt: it names no database");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 490})
    void deletionsBetweenTwoPagesHideNoDatabase(int deleted) {
        IntStream.range(0, 1100).forEach(number -> shop.add("n%04d".formatted(number)));
        AtomicBoolean first = new AtomicBoolean(true);
        shop.before("GET \\?.*offset=[1-9].*", () -> {
            if (first.getAndSet(false)) {
                shop.databases.subList(0, deleted).clear();
            }
        });

        assertEquals(1104, planned("shop/*").size());
    }

    @Test
    void aListIsReadAsPeopleSaveIt_andKeepsItsOrder() throws IOException {
        shop.get("b").with("expires_at", "2099-01-01T00:00:00Z");
        String list = "\uFEFF\"shop/d\"\r\n\r\n  shop/b\u00A0\r\n# later\r\n'shop/a';;\r\nshop/d\r\n \t";
        write("list.txt", list);
        Files.writeString(directory.resolve("wide.txt"), list, StandardCharsets.UTF_16LE);

        assertEquals(List.of("d", "b", "a"), planned("--from list.txt"));
        assertEquals(List.of("d", "b", "a"), planned("--from wide.txt"));
    }

    @Test
    void anUnknownNameIsRefusedWithItsLineBeforeAnythingRuns() throws IOException {
        write("list.txt", "shop/a\r\n\r\nshop/bb\r\nother/a\r\nshop/bb\r\n");
        write("bad.txt", "shop/a\nb\n");

        expect(1, shop.each("--from list.txt", "true"), "shop/bb (line 3), other/a (line 4); nothing was run");
        expect(1, shop.each("--from bad.txt", "true"), "bad.txt: line 2: 'b' is not TENANT/DATABASE");
        assertEquals("", shop.runs());
    }

    @Test
    void aScriptMustConfirmTheCount() throws IOException {
        expect(
                2,
                shop.run("each", "shop/*", "--", "touch", "runs"),
                "Run 'touch runs' on 4 databases on http",
                "--yes");

        assertFalse(Files.exists(directory.resolve("runs")));
        assertEquals(List.of(), shop.platform.changes);
    }

    @Test
    void aDryRunChangesNothingAndCreatesNoFile() throws IOException {
        expect(0, shop.each("shop/* --rehearse --state v.jsonl --dry-run", "true"), "shop/d    not_run  run");

        assertEquals(List.of(), shop.platform.changes);
        assertEquals(List.of(), List.of(directory.toFile().list()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            shop/*                                 | give one of these: a program after --
            shop/* --sql x -- true                 | give one of these
            -- true                                | give either a pattern
            shop/* --from list -- true             | give either a pattern
            shop -- true                           | 'shop' is not a pattern
            shop/* true                            | unexpected argument 'true'
            shop/* -- ./missing --help             | there is no program './missing'
            shop/* --sql x --rehearse              | --rehearse does not apply to --sql
            shop/* --diff a --sql x                | give one of these
            shop/* --diff a --state v.jsonl        | --state does not apply to --diff
            shop/* --diff a --run-timeout 1m       | does not limit a schema diff
            shop/* --diff=                         | --diff is empty
            */* --diff a                           | write TENANT/DATABASE
            shop/* --label plan -- true            | --label:
            shop/* --label= -- true                | --label is empty
            shop/* --changed-since= -- true        | --changed-since is empty
            shop/* --changed-since soon -- true    | must be a date
            --changed-since 1d -- true             | give either a pattern
            shop/* --check true -- true            | --check needs --canary
            shop/* --keep-failed -- true           | --keep-failed needs --rehearse
            shop/* --retry -- true                 | --retry needs --state
            shop/* --state no/such -- true         | does its directory exist?
            shop/* --parallel 0 -- true            | must be a whole number of at least 1
            shop/* --parallel 51 -- true           | at most 50
            shop/* --env URL=secret -- true        | --env takes only names
            shop/* -o csv -- true                  | -o csv is only for the rows of --sql
            shop/* --upgrade-to new                | must be a major version
            """)
    void anInvalidCallChangesNothing(String words, String message) {
        expect(Failure.WRONG_CALL, shop.run(("each --yes " + words).split(" ")), message);

        assertEquals(List.of(), shop.platform.changes);
    }
}
