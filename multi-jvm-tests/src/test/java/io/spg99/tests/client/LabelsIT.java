package io.spg99.tests.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.thread.Parallel;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Cli.Outcome;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Labels through a database's life, and {@code db set} for many databases, on a real platform. */
@Slow.Client
@ExtendWith(SharedDev.class)
class LabelsIT {

    private final DevProcess dev;
    private final Cli cli;
    private final OwnTenant shop;

    LabelsIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.shop = OwnTenant.create(dev);
    }

    @AfterEach
    void deleteTenant() {
        shop.close();
    }

    private String[] words(String line) {
        return line.replace("SHOP", shop.name()).split(" ");
    }

    private String run(String line) throws IOException, InterruptedException {
        return cli.run(words(line)).good().out();
    }

    private JsonNode list(String query) {
        return dev.api()
                .get("/v2/tenants/" + shop.name() + "/dbs?limit=500&" + query)
                .body();
    }

    private List<String> names(String query) {
        return list(query)
                .path("items")
                .valueStream()
                .map(item -> item.path("name").asText())
                .toList();
    }

    private String labels(String database) {
        return shop.get(database).body().required("labels").toString().replace("\"", "");
    }

    @Test
    void labelsStayWithTheirDatabase_andNoCopyGetsThem(@TempDir Path directory) throws Exception {
        run("db create SHOP/ada --label plan=pro --label ring=canary,old=1 --sql-managed on");
        assertTrue(run("db set SHOP/ada --remove-label old").matches("(?s).*labels +plan=pro,ring=canary\n.*"));
        shop.execute("ada", "CREATE TABLE t ()");
        run("point create SHOP/ada before");
        run("db branch SHOP/ada support --label kind=support");
        shop.execute("app", "CREATE DATABASE twin TEMPLATE ada");
        assertEquals("{kind:support}", labels("support"));
        assertEquals("{}", labels("twin"));

        run("db set SHOP/ada --label ring=stable");
        run("db restore SHOP/ada --at before --yes");
        run("db reset SHOP/support --yes");
        shop.execute("app", "ALTER DATABASE ada RENAME TO ida");
        assertEquals("{kind:support}", labels("support"));
        assertEquals(List.of("ida"), names("label=plan=pro&label=ring=stable"));

        run("db delete SHOP/ida --force --yes --wait");
        run("db delete SHOP/twin --force --yes --wait");
        assertEquals(List.of(), names("label=plan=pro"));
        assertTrue(
                run("db list SHOP --deleted --label plan=pro").matches("DATABASE.*\n.*/ida .*plan=pro,ring=stable\n"));
        run("db undelete SHOP/ida");
        assertTrue(run("db list SHOP --label plan=pro").matches("DATABASE.*\n.*/ida .*plan=pro,ring=stable .*\n"));

        Path file = Files.writeString(
                directory.resolve("shop.yaml"),
                "tenants: {%s: {databases: {ida: {labels: {plan: free}}, support: {labels: {}}, app: {}}}}"
                        .formatted(shop.name()));
        assertTrue(run("apply -f " + file).contains("labels plan=pro,ring=stable -> plan=free"));
        assertEquals("{plan:free}", labels("ida"));
        assertEquals("{}", labels("support"));
        assertEquals("", run("apply -f " + file));
        await().atMost(WaitLimits.HANG)
                .until(() -> dev.api()
                        .get("/v2/audit?tenant=" + shop.name())
                        .body()
                        .findValuesAsText("to")
                        .contains("plan=free"));
    }

    @Test
    void aKilledChangeOfTheSelectingLabelCanBeRepeated_andWakesNothing() throws Exception {
        int customers = 60;
        Parallel.map(
                IntStream.range(0, customers).boxed().toList(),
                8,
                n -> shop.put("c" + n, "{\"labels\": \"plan=free\"}"));
        List<JsonNode> generations = list("").findValues("generation");
        String set = "db set SHOP/* --where plan=free --label plan=pro --history-retention 14d --yes";

        Cli.Running killed = cli.start(Map.of(), words(set));
        await().atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> !names("label=plan=pro").isEmpty());
        killed.process().destroyForcibly().waitFor();
        Outcome again = cli.run(words(set));
        assertTrue(again.exitCode() == 0 || again.err().contains("an earlier run"), again::toString);

        JsonNode pro = list("label=plan=pro");
        assertEquals(customers, pro.path("total").asInt());
        assertEquals(
                List.of("14d"),
                pro.findValuesAsText("history_retention").stream().distinct().toList());
        assertNotEquals("14d", shop.get("app").body().path("history_retention").asText());
        assertEquals(generations, list("").findValues("generation"));
        assertEquals(customers + 1, names("state=stopped").size());
    }
}
