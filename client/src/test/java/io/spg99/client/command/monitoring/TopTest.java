package io.spg99.client.command.monitoring;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.api.Api;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The list of awake databases, and the load of one, whose Gateways' figures reach a step before those of the server. */
class TopTest {

    private static final String WHOLE = "{'at': '2026-01-01T10:00:00Z', 'transactions': 100, 'wal_bytes': 500}";
    private static final String PARTIAL = "{'at': '2026-01-01T10:00:10Z', 'transactions': 200, 'wal_bytes': null}";

    private static void assertShows(String steps, String... lines) throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            String metrics = "{'step_seconds': 10, 'items': [" + steps + "]}";
            platform.answers.put("/v2/tenants/acme/dbs/shop/metrics", new Api.Answer(200, metrics.replace('\'', '"')));

            String out = platform.run("top", "acme/shop").out().replaceAll(" +", " ");

            for (String line : lines) {
                assertTrue(out.contains("\n" + line + "\n"), out);
            }
        }
    }

    @Test
    void theNewestStepWithTheServersFiguresIsShown() throws IOException {
        assertShows(WHOLE + "," + PARTIAL, "transactions/s 10.00", "WAL/s 50 B");
    }

    @Test
    void aMissingFigureIsNotShownAsZero() throws IOException {
        assertShows(PARTIAL, "transactions/s 20.00", "WAL/s -", "commit wait -", "buffer reads/s -");
    }

    private static String database(String name, String state, String fields) {
        return "{'id': '%s', 'tenant': 'acme', 'name': '%1$s', 'state': '%s', %s}".formatted(name, state, fields);
    }

    /** It has 10,000 sleeping databases, and answers no request for them. */
    private static FakeApiServer busyPlatform(String moreOfReports) throws IOException {
        String figures = "'active_connections': %d, 'cpu_used': %s, 'wal_bytes_per_second': %d, 'memory_bytes': %d,"
                + " 'local_disk_bytes': %d, 'worker_id': 'db1'";
        Map<String, List<String>> byState = Map.of(
                "booting", List.of(database("new", "booting", "'active_connections': 0")),
                "ready",
                        List.of(
                                database("calm", "ready", figures.formatted(9, "0", 0, 3, 5)),
                                database("import", "ready", figures.formatted(1, "0.5", 60_000_000, 2, 4)),
                                database("reports", "ready", figures.formatted(2, "1.5", 0, 4000, 3) + moreOfReports)));
        FakeApiServer platform = new FakeApiServer();
        platform.moreRoutes = (method, uri, body) -> {
            List<String> items = byState.entrySet().stream()
                    .filter(state -> uri.getQuery().contains("state=" + state.getKey()))
                    .flatMap(state -> state.getValue().stream())
                    .toList();
            String page = "{'items': %s, 'total': %d, 'states': {'booting': 1, 'ready': 3, 'stopped': 10000}}"
                    .formatted(items, items.size());
            return Optional.of(new Api.Answer(200, page.replace('\'', '"')));
        };
        return platform;
    }

    @ParameterizedTest
    @CsvSource({
        "top, import reports calm new",
        "top --sort cpu, reports import calm new",
        "top --sort WAL, import calm reports new",
        "top --sort memory, reports calm import new",
        "top --sort disk, calm import reports new",
        "top --sort connections, calm reports import new"
    })
    void theLargestComesFirstAndNoSleepingDatabaseIsRead(String command, String names) throws IOException {
        try (FakeApiServer platform = busyPlatform("")) {
            String out = platform.run(command.split(" ", -1)).out();
            assertEquals(
                    names,
                    out.lines()
                            .skip(1)
                            .map(line -> line.replaceAll("acme/| .*", ""))
                            .collect(joining(" ")));
            assertTrue(out.lines().findFirst().orElseThrow().endsWith("DISK"), out);
            assertEquals(3, platform.reads.size(), platform.reads.toString());
        }
    }

    @Test
    void aDatabaseThatIsHeldBackSaysWhyAndWhere() throws IOException {
        try (FakeApiServer platform = busyPlatform(", 'held_back': 'it has one CPU', 'worker_id': 'db2'")) {
            String out = platform.run("top").out().replaceAll(" +", " ");
            assertTrue(out.contains(" LAST USED CPU WAL MEMORY DISK NODE HELD BACK\n"), out);
            assertTrue(out.contains(" 0.50 60.0 MB/s 2 B 4 B db1 -\n"), out);
            assertTrue(out.contains(" 1.50 0 B/s 4.0 kB 3 B db2 it has one CPU\n"), out);
        }
    }

    @Test
    void aBranchKeyGetsTheListOfItsTenant() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("acme", "asleep", "preview");
            platform.find("acme", "preview").orElseThrow().with("state", "ready");
            platform.answers.put("/v2/dbs", new Api.Answer(403, "{}"));
            String out = platform.run("top").out();
            assertTrue(out.contains("acme/preview") && !out.contains("asleep"), out);
        }
    }

    @Test
    void oneDatabaseAlsoShowsWhatTheMetricsLack() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("acme", "shop");
            platform.find("acme", "shop")
                    .orElseThrow()
                    .with("local_disk_bytes", 2000)
                    .with("held_back", "it has one CPU");
            String metrics = "{'step_seconds': 10, 'items': [" + WHOLE + "]}";
            platform.answers.put("/v2/tenants/acme/dbs/shop/metrics", new Api.Answer(200, metrics.replace('\'', '"')));
            String out = platform.run("top", "acme/shop").out().replaceAll(" +", " ");
            assertTrue(out.endsWith("\nlocal disk 2.0 kB\nheld back it has one CPU\n"), out);
            String shown = platform.run("db", "show", "acme/shop").out().replaceAll(" +", " ");
            assertTrue(shown.contains("\nstate stopped\nheld_back it has one CPU\n"), shown);
        }
    }

    @Test
    void aWrongOrderIsRefused() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            assertTrue(platform.run("top", "--sort", "colour").err().contains("must be one of load, cpu, wal"));
            assertTrue(platform.run("top", "acme/shop", "--sort", "cpu").err().contains("leave out TENANT/DB"));
        }
    }
}
