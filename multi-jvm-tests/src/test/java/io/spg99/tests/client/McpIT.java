package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.Shadows;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The official TypeScript client uses {@code spg99 mcp}. The scenarios and their assertions are in {@code mcp.cjs}. */
@Slow.Client
@ExtendWith(SharedDev.class)
class McpIT {

    private static final String ROWS = "SELECT string_agg(item::text, ' ') FROM item";
    private static final String UNCHANGED = "(1,чай)";

    private final DevProcess dev;
    private final Cli cli;
    private final Path directory;

    McpIT(DevProcess dev, @TempDir Path directory) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.directory = directory;
    }

    @Test
    @Ci
    void givenReadOnlyMode_whenTheAgentTriesToWrite_thenNothingChanges() throws Exception {
        assertEquals(UNCHANGED, rowsAfter("readOnly", dev.get("api_key")));
    }

    @Test
    void givenAMigration_whenTheAgentTriesAndAppliesIt_thenItRunsOnceAfterARestorePoint() throws Exception {
        assertEquals("(1,чай,7)", rowsAfter("migration", dev.get("api_key")));
    }

    @Test
    void givenOnlyBranchesAreAllowed_whenTheAgentWrites_thenTheParentIsUnchanged() throws Exception {
        assertEquals(UNCHANGED, rowsAfter("branchesOnly", dev.get("api_key")));
    }

    @Test
    void givenAKeyWithoutPermissions_whenWritesAreAllowed_thenTheKeyStillDecides() throws Exception {
        JsonNode key = dev.api()
                .post("/v2/keys", "{\"name\": \"mcp\", \"scope\": \"global\", \"permissions\": []}")
                .body();
        assertTrue(key.has("secret"), key::toString);
        try {
            assertEquals(UNCHANGED, rowsAfter("weakKey", key.path("secret").asText()));
        } finally {
            dev.api().delete("/v2/keys/" + key.path("id").asText());
        }
    }

    @Test
    @Ci
    void givenAReadersKey_whenWritesAreAllowed_thenTheAgentOnlyReads() throws Exception {
        JsonNode key = dev.api()
                .post("/v2/keys", "{\"name\": \"mcp\", \"sql\": \"read\"}")
                .body();
        assertTrue(key.has("secret"), key::toString);
        try {
            assertEquals(UNCHANGED, rowsAfter("reader", key.path("secret").asText()));
        } finally {
            dev.api().delete("/v2/keys/" + key.path("id").asText());
        }
    }

    @Test
    void givenAnOwnersShadows_whenTheSchemaIsDescribed_thenNoneIsUsed() throws Exception {
        try (OwnTenant tenant = OwnTenant.create(dev)) {
            tenant.execute("app", Shadows.sql());
            runClient("shadows", tenant.name() + "/app", dev.get("api_key"));
        }
    }

    private String rowsAfter(String scenario, String key) throws Exception {
        String database = "mcp_" + scenario;
        assertEquals(
                201,
                dev.api()
                        .post("/v2/tenants/" + dev.get("tenant") + "/dbs", "{\"name\": \"" + database + "\"}")
                        .status());
        try (Connection owner = cli.connect(database);
                Statement statement = owner.createStatement()) {
            statement.execute("""
                    CREATE TABLE item (id int PRIMARY KEY, name text);
                    INSERT INTO item VALUES (1, 'чай');
                    CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM item'""");
            runClient(scenario, cli.name(database), key);
            return FirstColumn.text(owner, ROWS);
        } finally {
            cli.delete(database);
            dev.api().awaitDatabase(dev.get("tenant"), database, WaitLimits.HANG, found -> !found.has("state"));
        }
    }

    private void runClient(String scenario, String database, String key) throws Exception {
        InstalledTools.directory("clients/node/node_modules/@modelcontextprotocol/sdk");
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder node = new ProcessBuilder(
                        "node", "src/test/resources/clients/node/mcp.cjs", scenario, Cli.LAUNCHER.toString(), database)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        node.environment().remove("SPG99_PROFILE");
        node.environment().putAll(Map.of("SPG99_URL", dev.get("api_url"), "SPG99_TOKEN", key));
        new Cli.Running(node.start(), out, err).await().good();
    }
}
