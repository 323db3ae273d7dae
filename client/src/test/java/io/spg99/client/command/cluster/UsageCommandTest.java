package io.spg99.client.command.cluster;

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
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** A usage report that is longer than one answer. */
class UsageCommandTest {

    private static final String PAGES = "/v2/account/usage/databases";
    private static final String PERIOD = "\"from\": \"2026-11-01T00:00:00Z\", \"to\": \"2026-11-09T10:00:00Z\"";

    @AutoClose
    private final FakeApiServer platform = new FakeApiServer();

    private volatile Api.Answer lastPage =
            page("null", row("demo", "=app", "{}", "0.000001", false), row("acme", "b", "{}", "2.000000", true));

    UsageCommandTest() throws IOException {
        // The usage grows after this answer.
        platform.answers.put("/v2/account/usage", new Api.Answer(200, """
                {%s, "plan": "standard_payg", "cu_hours": 1, "total": 3, "databases": [], "times": []}""".formatted(PERIOD)));
        Api.Answer firstPage = page(
                "\"id-a\"",
                row("acme", "shop", "{\"plan\": \"pro\", \"ring\": \"1\"}", "0.100000", false),
                row("acme", "a", "{}", "0.200000", true));
        platform.moreRoutes = (_, uri, _) -> Optional.of(uri.getQuery().contains("after=id-a") ? lastPage : firstPage);
    }

    private static Api.Answer page(String next, String... rows) {
        return new Api.Answer(
                200, "{%s, \"items\": [%s], \"next\": %s}".formatted(PERIOD, String.join(",", rows), next));
    }

    private static String row(String tenant, String name, String labels, String cuHours, boolean rehearsal) {
        return """
                {"tenant": "%s", "name": "%s", "id": "id-%2$s", "parent_id": "id-template", "labels": %s, "cu_hours": %s,
                 "rehearsal": %s, "deleted_at": %s, "storage_bytes": 9007199254740993, "storage_gib_hours": 0.500000,
                 "history_bytes": 0, "history_gib_hours": 0.000000, "egress_bytes": 7}""".formatted(tenant, name, labels, cuHours, rehearsal, rehearsal ? "\"2026-11-02T00:00:00Z\"" : "null");
    }

    @Test
    void csvHasOneHeaderAndTheExactValuesOfAllPages() {
        assertEquals(
                """
                tenant,name,id,parent_id,labels,deleted_at,cu_hours,storage_bytes,storage_gib_hours,history_bytes,history_gib_hours,egress_bytes
                acme,shop,id-shop,id-template,"plan=pro,ring=1",,0.100000,9007199254740993,0.500000,0,0.000000,7
                demo,=app,id-=app,id-template,,,0.000001,9007199254740993,0.500000,0,0.000000,7
                acme,(rehearsals),(rehearsals),,,2026-11-02T00:00:00Z,2.200000,18014398509481986,1.000000,0,0.000000,14
                """.replace("\n", "\r\n"), platform.run("usage", "-o", "csv").out());
        assertEquals(
                List.of(
                        PAGES + "?limit=500",
                        PAGES + "?from=2026-11-01T00:00:00Z&to=2026-11-09T10:00:00Z&limit=500&after=id-a"),
                platform.reads);
        assertTrue(platform.run("usage", "-o", "csv", "--spreadsheet").out().contains("demo,'=app,"));
        assertEquals(Failure.WRONG_CALL, platform.run("usage", "--spreadsheet").exitCode());
    }

    @Test
    void theTotalsAreTheSumsOfThePrintedRows() {
        Json report = Json.parse(platform.run("usage", "-o", "json").out());
        assertEquals(
                List.of("shop", "=app", "(rehearsals)"),
                report.items("databases").stream().map(row -> row.text("name")).toList());
        assertEquals("2.300001", report.text("cu_hours"));
        assertEquals("36028797018963972", report.text("storage_bytes"));
        assertEquals("2.300000", report.items("tenants").getFirst().text("cu_hours"));
        assertEquals("standard_payg", report.text("plan"));

        Map<String, Object> yaml =
                new Yaml().load(platform.run("usage", "-o", "yaml").out());
        assertEquals(new Yaml().<Object>load(report.line()), yaml);

        assertEquals(
                List.of(
                        "TENANT NAME CU",
                        "acme shop 0.100000",
                        "demo =app 0.000001",
                        "acme (rehearsals) 2.200000",
                        "acme (total) 2.300000",
                        "demo (total) 0.000001",
                        "all (total) 2.300001"),
                platform.run("usage")
                        .out()
                        .lines()
                        .map(line ->
                                String.join(" ", List.of(line.split(" +", -1)).subList(0, 3)))
                        .toList());
    }

    @Test
    void aLostPageFailsTheCommandAndLeavesNoTotal() {
        lastPage = new Api.Answer(503, "{\"message\": \"the catalog is unavailable\"}");
        Outcome outcome = platform.run("usage");
        assertTrue(outcome.exitCode() != 0 && outcome.err().contains("unavailable"), outcome::toString);
        assertFalse(outcome.out().contains("(total)"));
    }

    @Test
    void everyPageGetsTheFilters_andASelectorThatMatchesNothingIsNamed() {
        for (String words : List.of("acme/shop", "--database acme/shop", "acme --database shop")) {
            platform.reads.clear();
            platform.run(("usage --label plan=pro " + words).split(" "));
            assertEquals(3, platform.reads.size());
            platform.reads.forEach(
                    read -> assertTrue(read.contains("database=acme/shop") && read.contains("label=plan=pro"), read));
        }
        platform.answers.put(PAGES, page("null"));
        Outcome none = platform.run("usage", "--label", "plan=gold", "-o", "csv");
        assertEquals(1, none.out().lines().count());
        assertEquals(
                "No database with plan=gold has usage in this period.",
                none.err().strip());
    }
}
