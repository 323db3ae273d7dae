package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.Standbys;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.UncheckedIOException;
import org.awaitility.Awaitility;

/** A database with a standby loses the machine of its writer and its actor. {@link StandbyFaultsIT} has the other losses. */
final class LostWritersMachine {

    private static final String DATABASE = "followed";

    private LostWritersMachine() {}

    static void takeOver(ThreeMachines cluster) throws Exception {
        ApiClient.Answer made = cluster.api(1)
                .post(
                        "/v2/tenants/" + ThreeMachines.TENANT + "/dbs",
                        "{\"name\": \"%s\", \"standby\": true, \"idle_timeout\": \"never\"}".formatted(DATABASE));
        assertEquals(201, made.status(), made::toString);
        cluster.connect(DATABASE, 1).close();
        JsonNode first = standbys(cluster, 1).awaitFollowing();
        int writer = machine(first.path("worker_id"));
        int standby = machine(first.path("standby_node"));
        assertNotEquals(writer, standby);

        try (Ledger ledger = cluster.ledger(DATABASE, standby)) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);
            cluster.kill(writer);
            try {
                Awaitility.await("the takeover")
                        .atMost(WaitLimits.HANG)
                        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                        .until(() -> standbys(cluster, standby).takeovers() == 1
                                && cluster.writersMachine(standby, DATABASE) == standby);
                ledger.awaitProgress(20);
            } finally {
                cluster.start(writer);
                cluster.awaitHealth();
            }
            ledger.awaitProgress(20);
            ledger.stop();
            ledger.verify();
        }
        cluster.purge(DATABASE);
    }

    private static Standbys standbys(ThreeMachines cluster, int asked) {
        return new Standbys(cluster.api(asked), ThreeMachines.TENANT, DATABASE, WaitLimits.HANG);
    }

    private static int machine(JsonNode name) {
        return Integer.parseInt(name.asText().substring("db".length()));
    }
}
