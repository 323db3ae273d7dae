package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.SeaweedFs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A platform whose bucket is on SeaweedFS loses everything else. */
@Slow.Storage
class SeaweedFsIT {

    private Path directory;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @Test
    void givenASnapshotAndLaterWal_whenRecovered_thenEveryArchivedCommitIsThere() throws Exception {
        try (SeaweedFs server = SeaweedFs.start(directory.resolve("seaweedfs"), ReservedPorts::next)) {
            Map<String, String> bucket = Map.of(
                    "SPG99_OBJECT_STORAGE",
                    "s3",
                    "SPG99_S3_ENDPOINT",
                    server.endpoint().toString(),
                    "SPG99_S3_BUCKET",
                    SeaweedFs.BUCKET,
                    "SPG99_S3_ACCESS_KEY",
                    SeaweedFs.ACCESS_KEY,
                    "SPG99_S3_SECRET_KEY",
                    server.secretKey());
            Path data = directory.resolve("data");
            BucketRecovery recovery = new BucketRecovery(data, bucket);
            Ledger ledger;
            long archived;
            try (DevProcess dev = DevProcess.start(data, bucket)) {
                ledger = new Ledger(dev.jdbcUrl(), dev.user(), dev.password()).thinking(Duration.ofMillis(50));
                ledger.createTable();
                dev.api().stop("demo", "app");
                dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
                recovery.backUpKeys();
                ledger.start(2);
                ledger.awaitProgress(20);
                archived = ledger.mark();
                BucketRecovery.awaitArchived(dev, "demo", "app");
                recovery.awaitCheck("demo/app");
                assertFalse(Files.exists(data.resolve("objects/system")), "the platform uses a local directory");
                recovery.destroy(dev);
                ledger.stop();
            }

            recovery.recover("--yes", "--force");

            try (DevProcess dev = DevProcess.start(data, bucket)) {
                ledger.verify(dev.jdbcUrl(), archived, Long.MAX_VALUE);
                ApiClient.Answer unknown = dev.api().get("/v2/timelines/unknown");
                assertEquals("[]", unknown.body().path("items").toString(), unknown::toString);
            }
        }
    }
}
