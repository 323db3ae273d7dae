package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakePlatform.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApplyTest {

    private static final String FILE = """
            tenants:
              - name: acme
                databases:
                  - name: shop
                    size: l2
                    idle_timeout: 600
                  - blog
              - name: new
                databases:
                  - {name: app, autoscale: yes}
            """;

    private FakePlatform platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakePlatform();
        platform.add("acme", "shop", "old");
        platform.add("demo", "app");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private Outcome apply(String file, String... options) {
        String[] words =
                Stream.concat(Stream.of("apply", "-f", "-"), Stream.of(options)).toArray(String[]::new);
        return FakePlatform.run(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakePlatform.KEY), Path.of(""), file, words);
    }

    @Test
    void theSecondTimeNothingIsChanged() {
        Outcome dry = apply(FILE, "--dry-run");
        assertEquals(0, dry.exitCode(), dry.toString());
        assertEquals(List.of(), platform.changes);

        Outcome first = apply(FILE);
        assertEquals(dry.out(), first.out());
        assertTrue(first.out().contains("size L1 -> L2, idle_timeout 5m -> 10m"), first.toString());
        assertEquals(
                List.of(
                        "PATCH /v2/tenants/acme/dbs/shop",
                        "POST /v2/tenants/acme/dbs",
                        "POST /v2/tenants",
                        "POST /v2/tenants/new/dbs"),
                platform.changes);

        Outcome second = apply(FILE, "-o", "json");
        assertEquals("[]", second.out().strip());
        assertEquals(4, platform.changes.size());
        assertTrue(platform.find("acme", "old").isPresent()
                && platform.find("demo", "app").isPresent());
    }

    @Test
    void onlyPruneDeletesAndOnlyWhenItIsConfirmed() {
        Outcome asked = apply(FILE, "--prune");
        assertEquals(Failure.WRONG_CALL, asked.exitCode(), asked.toString());
        assertTrue(asked.err().contains("Delete acme/old, demo on http://127.0.0.1"), asked.toString());
        assertEquals(List.of(), platform.changes);

        assertEquals(0, apply(FILE, "--prune", "--yes").exitCode());
        assertTrue(platform.changes.containsAll(
                List.of("DELETE /v2/tenants/acme/dbs/old", "DELETE /v2/tenants/demo?cascade=true")));
        assertEquals("", apply(FILE, "--prune", "--yes").out());
        assertEquals(Failure.FAILED, apply("tenants: []", "--prune", "--yes").exitCode());
    }

    @Test
    void whatCouldNotBeDoneIsSaidWithWhatWas() {
        platform.answers.put("/v2/tenants/acme/dbs/shop", FakePlatform.error(409, "Conflict", "it is being deleted"));
        Outcome outcome = apply(FILE);
        assertEquals(Failure.FAILED, outcome.exitCode());
        assertTrue(
                outcome.err().contains("change acme/shop: it is being deleted (0 of 4 changes were made"),
                outcome.toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tenants:\n  - name: a\n    databases:\n      - name: b\n        size: L2\n",
                "\uFEFFtenants:\r\n  a:\r\n    databases:\r\n      b:\r\n        size: L2\r\n",
                "tenants:\n\ta:\n\t\tdatabases:\n\t\t\tb:\n\t\t\t\tsize:\tL2\n",
                "tenants:\n-\tname: a\n\tdatabases:\n\t-\tname: b\n\t\tsize: 'l2' # small\n",
                "{\n\t\"tenants\": [\n  {\"name\": \"a\", \"databases\": [{\"name\": \"b\", \"size\": \"L2\"}]}]}",
                "---\n# ours\ntenants: {a: {databases: {b: {size: L2, idle_timeout: }}}}\n...\n"
            })
    void aFileIsReadAsPeopleTypeIt(String file) {
        assertEquals(
                new DesiredState(List.of(new DesiredState.Tenant(
                        "a", List.of(new DesiredState.Database("b", Map.of("size", Json.of("L2"))))))),
                DesiredState.parse(file.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aFileOfWindowsPowerShellIsReadToo() {
        assertEquals(
                List.of(new DesiredState.Tenant("a", List.of())),
                DesiredState.parse("\uFEFFtenants: [a]\r\n".getBytes(StandardCharsets.UTF_16LE))
                        .tenants());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    ''                                             | it is empty
                    'tenant: []'                                   | line 1: unknown field 'tenant': there are tenants
                    'tenants:\\n  a:\\n    dbs: []'                | line 3: unknown field 'dbs': there are name, databases
                    'tenants:\\n  a:\\n    databases:\\n      b: {size: L9}'  | line 4: size must be L1, L2, L3, L4 or L5, not 'L9'
                    'tenants:\\n  a:\\n    databases:\\n      b: {idle_timeout: soon}' | line 4: idle_timeout must be never, a duration
                    'tenants: [a,\\n a]'                           | line 2: tenant 'a' is in line 1 already
                    'tenants: [a-b]'                               | line 1: 'a-b' cannot name a tenant
                    'tenants:\\n  - databases: []'                 | line 2: this tenant has no name
                    'tenants:\\n  a:\\n\\tb:'                      | line 3: it is indented with a tab
                    'tenants:\\n  a: [b'                           | line 2
                    'tenants: 7'                                   | line 1: tenants must be a list
                    'tenants: []\\n---\\ntenants: []'              | line 2
                    """)
    void whatCannotBeMeantIsRefusedWithItsLine(String file, String message) {
        Failure failure = assertThrows(
                Failure.class,
                () -> DesiredState.parse(
                        file.replace("\\n", "\n").replace("\\t", "\t").getBytes(StandardCharsets.UTF_8)));
        assertTrue(String.valueOf(failure.getMessage()).contains(message), failure.getMessage());
    }
}
