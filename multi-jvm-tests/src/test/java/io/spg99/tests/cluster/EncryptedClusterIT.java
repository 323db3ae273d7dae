package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.operations.files.SavedKeysFile;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.cluster.ThreeMachines.FailureDetector;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The three machines of the manual, with the commands of docs/operations/encryption.md. */
@LongRunning
@Isolated
@Slow.Cluster
class EncryptedClusterIT {

    @Test
    void whenTheKeyIsRotatedAndAllDisksAndTheBucketAreLost_thenTheCopyAndTheSavedKeysRecoverEveryCopiedCommit()
            throws Exception {
        try (ThreeMachines cluster = ThreeMachines.setUp(FailureDetector.PATIENT, true);
                Ledger ledger = cluster.ledger("shop", 2)) {
            cluster.awaitHealth();
            awaitProblems(cluster, problems -> problems.contains("nobody has saved"));
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);

            BucketKeys rotated = rotate(cluster);
            ledger.awaitProgress(20);
            long beforeCopy = ledger.mark();
            Path copy = cluster.home(3).resolve("copy");
            cluster.type(3, "spg99 backup copy --config node.conf --to " + copy);
            assertTrue(Files.exists(copy.resolve("encryption/" + rotated.primary())));
            assertEquals(Map.of(), ledger.failures());

            cluster.killAll();
            ledger.stop();
            assertAnEmptyPrefixIsRefused(cluster);
            cluster.replaceBucketBy(copy);
            for (int machine : ThreeMachines.ALL) {
                cluster.replaceMachine(machine);
                Files.delete(cluster.bucketKeys(machine));
            }
            Files.move(cluster.home(1).resolve("rotated.keys"), cluster.home(1).resolve("platform.keys"));
            cluster.typeFromTheStart(TypedCommand.below("backup-and-restore.md", "## Recover a platform"));

            ledger.verify(cluster.jdbcUrl("shop", 2), beforeCopy, Long.MAX_VALUE);
            assertEquals(rotated, new BucketKeyFile(cluster.bucketKeys(2)).keys());
        }
    }

    /** It happens to an operator who gives a platform a new prefix without a recovery, to have it encrypted. */
    private static void assertAnEmptyPrefixIsRefused(ThreeMachines cluster) throws IOException {
        assumeTrue(cluster.hasBucket(), "needs MinIO");
        Files.writeString(cluster.config(1), "\nspg99.object-storage.s3.prefix = empty\n", StandardOpenOption.APPEND);
        cluster.start(1);
        cluster.awaitWords(1, "object storage does not have the platform");
        cluster.kill(1);
    }

    private static BucketKeys rotate(ThreeMachines cluster) throws Exception {
        for (TypedCommand command : TypedCommand.below("encryption.md", "## Rotate the key")) {
            // These machines keep the file beside node.conf.
            cluster.type(new TypedCommand(command.machine(), command.line().replace("/etc/spg99/", "")));
            if (command.line().startsWith("spg99 bucket-key add")) {
                String added = new BucketKeyFile(cluster.bucketKeys(1))
                        .keys()
                        .fingerprints()
                        .getLast();
                awaitProblems(cluster, problems -> problems.contains(added));
            } else if (command.line().startsWith("spg99 backup keys")) {
                awaitProblems(cluster, problems -> !problems.contains("bucket_key"));
            }
        }
        // The other control nodes learn that the keys are saved, and so do not warn while db1 is away.
        Awaitility.await("the record of saved keys")
                .atMost(WaitLimits.HANG)
                .until(() -> SavedKeysFile.read(cluster.data(3)).size() == 2);
        return new BucketKeyFile(cluster.bucketKeys(1)).keys();
    }

    private static void awaitProblems(ThreeMachines cluster, Predicate<String> wanted) {
        Awaitility.await("the problems")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> cluster.api(2)
                                .get("/v2/health")
                                .body()
                                .path("problems")
                                .toString(),
                        wanted);
    }
}
