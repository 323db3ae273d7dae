package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.ledger.Ledger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The disk of the system database fills up. This needs a cluster of its own, so it is not in every build. */
@LongRunning
@Isolated
@Slow.Faults
class SystemDiskIT {

    private static final int DISK_MEGABYTES = 400;
    private static final int DATABASES = 5;
    private static final int NEWCOMERS = Rounds.of(4, 10);

    private static int systemMachine(MachineCluster cluster) {
        return IntStream.rangeClosed(1, MachineCluster.CONTROLS)
                .filter(machine -> !PostgresProcesses.workingIn(cluster.postgresDirectory(machine)
                                .resolve("run")
                                .resolve("system"))
                        .isEmpty())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void givenDatabasesAtWork_whenTheDiskUnderTheSystemDatabaseIsFull_thenItServesElsewhereAndOthersDoNotNotice()
            throws Exception {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        List<Ledger> ledgers = new ArrayList<>();
        try (MachineCluster cluster =
                MachineCluster.start(DevProcess.temporaryDirectory(), MachineCluster.PATIENT, DISK_MEGABYTES)) {
            ApiClient api = cluster.api(1);
            JsonNode tenant = api.post("/v2/tenants", "{\"name\": \"bank\"}").body();
            String user = tenant.path("pg_user").asText();
            String password = tenant.path("pg_password").asText();
            for (int i = 0; i < DATABASES; i++) {
                api.post("/v2/tenants/bank/dbs", "{\"name\": \"busy" + i + "\"}");
                Ledger ledger = new Ledger(cluster.jdbcUrl("busy" + i, MachineCluster.GATEWAY), user, password);
                ledgers.add(ledger);
                ledger.createTable();
                ledger.start(2);
                ledger.awaitProgress(50);
            }
            Figures.report("the same before", newcomers(cluster, "early"));
            int full = systemMachine(cluster);
            // A writer on the full disk crashes and starts elsewhere, so its machine must be known before.
            List<Integer> writers = IntStream.range(0, DATABASES)
                    .mapToObj(i -> cluster.writersMachine(1, "bank", "busy" + i))
                    .toList();
            Path directory = cluster.postgresDirectory(full);
            SmallDisk.Filler filler = SmallDisk.fill(
                    SmallDisk.seenBy(cluster.node(full).pid(), directory).resolve("filler"));
            Figures.report(
                    "disk under the journal full: a new tenant, its database and its first login",
                    newcomers(cluster, "late"));
            for (int i = 0; i < DATABASES; i++) {
                Ledger ledger = ledgers.get(i);
                ledger.awaitProgress(50);
                ledger.stop();
                ledger.verify();
                if (writers.get(i) != full) {
                    assertEquals(Map.of(), ledger.failures());
                }
            }
            assertNotEquals(full, systemMachine(cluster), "it serves elsewhere");
            filler.end();
        } finally {
            ledgers.forEach(Ledger::close);
        }
    }

    /** How long each took, in milliseconds. */
    private static long[] newcomers(MachineCluster cluster, String name) throws SQLException {
        ApiClient api = cluster.api(1);
        long[] took = new long[NEWCOMERS];
        for (int i = 0; i < NEWCOMERS; i++) {
            Instant begin = Instant.now();
            JsonNode tenant = made(api.post("/v2/tenants", "{\"name\": \"" + name + i + "\"}"));
            made(api.post("/v2/tenants/" + name + i + "/dbs", "{\"name\": \"app\"}"));
            login(cluster, tenant);
            took[i] = Duration.between(begin, Instant.now()).toMillis();
        }
        return took;
    }

    private static JsonNode made(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer.body()::toString);
        return answer.body();
    }

    private static void login(MachineCluster cluster, JsonNode tenant) throws SQLException {
        try (Connection connection = DriverManager.getConnection(
                cluster.jdbcUrl("app", MachineCluster.GATEWAY),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText())) {
            assertEquals(true, connection.isValid(WaitLimits.HANG_SECONDS));
        }
    }
}
