package io.spg99.tests.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.SharedDev;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the audit log says about the command line and about SQL that really runs. {@code AuditTest} has the rest. */
@Slow.Control
@ExtendWith(SharedDev.class)
class AuditIT {

    @Test
    void givenCommandsAndSqlWithSecrets_thenTheLogNamesThemWithoutTheSecrets(DevProcess dev) throws Exception {
        ApiClient api = dev.api();
        Cli cli = new Cli(dev);
        String name = cli.name("audited");
        String path = "/v2/tenants/" + dev.get("tenant") + "/dbs/audited";
        api.call("PUT", path, "{}");
        cli.run("db", "set", name, "--idle-timeout", "1h").good();
        api.post(path + "/sql", """
                {"script": "CREATE TABLE t (n int, note text); CREATE USER ada PASSWORD 'planted'; planted"}""");
        api.post(path + "/sql", """
                {"query": "INSERT INTO t VALUES ($1)", "params": ["planted"]}""");
        assertEquals(
                200, api.post(path + "/import?table=t", "n,note\n1,planted\n").status());
        api.post(path + "/import?table=planted&schema=planted", "planted\n1\n");
        api.post(path + "/export", """
                {"query": "SELECT planted, $1", "params": ["planted"]}""");
        cli.delete("audited");
        await().atMost(WaitLimits.HANG).until(() -> api.get(path).status() == 404);

        String json = cli.run("audit", name, "-o", "json").good().out();
        for (String secret : List.of("planted", dev.password(), dev.get("api_key"))) {
            assertFalse(json.contains(secret), json);
        }
        assertEquals(
                List.of("api", "api", "api", "api", "api", "api", "cli", "api"),
                new ObjectMapper().readTree(json).findValuesAsText("client"),
                json);
        String table = cli.run("audit", name, "--since", "1h").good().out().replaceAll(" +", " ");
        for (String line : List.of(
                "cli 127.0.0.1 changeDatabase " + name + " ok idle_timeout=",
                "runSql " + name + " failed: 42601 commands=CREATE TABLE, CREATE USER, other",
                "runSql " + name + " failed: 22P02 commands=INSERT",
                "importCsv " + name + " ok table=t",
                "deleteDatabase " + name + " ok force=true; purge=true")) {
            assertTrue(table.contains(line), () -> line + " is not in\n" + table);
        }
    }
}
