package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.Awaitility;

/** All disks are lost, and the commands of docs/operations/backup-and-restore.md bring the cluster back. */
final class LossOfAllDisks {

    private static final String PAGE = "backup-and-restore.md";
    private static final Duration MOST_LOST = Duration.ofSeconds(15);

    /** This machine is only switched off. */
    private static final int OLD = 3;

    private final ThreeMachines cluster;

    LossOfAllDisks(ThreeMachines cluster) {
        this.cluster = cluster;
    }

    void recover() throws Exception {
        ApiClient admin = cluster.api(1);
        ApiClient deploy = cluster.api(
                1,
                admin.post("/v2/keys", "{\"name\":\"deploy\"}")
                        .body()
                        .path("secret")
                        .asText());
        try (Ledger ledger = cluster.ledger("shop", 2)) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);
            long beforeBranch = ledger.mark();
            ApiClient.Answer branch =
                    admin.post("/v2/tenants/acme/dbs", "{\"name\":\"preview\",\"from\":{\"database\":\"shop\"}}");
            assertEquals(201, branch.status(), branch::toString);
            admin.awaitDatabase(
                    "acme",
                    "preview",
                    WaitLimits.HANG,
                    view -> !view.path("state").asText().equals("creating"));
            long afterBranch = ledger.mark();
            Instant marked = Instant.now();
            for (TypedCommand command : TypedCommand.below(PAGE, "## Save the keys")) {
                cluster.type(command);
            }
            // The loss is measured without asking the platform: all of the above is this old when the disks go.
            Awaitility.await().atMost(WaitLimits.HANG).until(() -> Instant.now().isAfter(marked.plus(MOST_LOST)));
            ledger.awaitProgress(5);
            cluster.killAll();
            cluster.replaceMachine(1);
            cluster.replaceMachine(2);
            ledger.stop();

            cluster.typeFromTheStart(TypedCommand.below(PAGE, "## Recover a platform"));
            startOldSafekeeper();

            ledger.verify(cluster.jdbcUrl("shop", 2), afterBranch, Long.MAX_VALUE);
            ledger.verify(cluster.jdbcUrl("preview", 2), beforeBranch, afterBranch);
            assertEquals(
                    "1",
                    cluster.dsn().query(cluster.address(1), "INSERT INTO account VALUES (-1, 1) RETURNING balance"));
            assertEquals(200, deploy.get("/v2/tenants/acme").status());
            assertEquals(2, admin.get("/v2/nodes").body().findValues("roles").size());
            assertTrue(admin.safekeepers().contains("2 of 3"), admin::safekeepers);
        }
    }

    /** With no other role, it does not read the bucket, and so cannot know of the recovery. */
    private void startOldSafekeeper() throws IOException {
        Files.writeString(
                cluster.config(OLD),
                Files.readString(cluster.config(OLD)).replaceFirst("roles = \\[.*?]", "roles = [safekeeper]"));
        cluster.start(OLD);
        cluster.awaitWords(OLD, "Waiting for the cluster");
    }
}
