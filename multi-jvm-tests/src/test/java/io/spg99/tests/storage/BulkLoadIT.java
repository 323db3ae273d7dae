package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.BulkLoad;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Slow.Storage
@Isolated
class BulkLoadIT {

    @Test
    @LongRunning
    void givenALoadThatOutrunsTheSafekeepers_whenItCommits_thenItsWalIsRemovedAndAllOfItIsThereAfterAWake()
            throws Exception {
        Path directory = DevProcess.directoryOnDisk();
        try (DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            assertEquals(1, BulkLoad.number(dev, "SELECT 1"));
            BulkLoad load = new BulkLoad(dev);

            load.run();
            load.awaitWalRemoved();
            dev.api().stop(dev.get("tenant"), dev.get("database"));

            load.verify();
        } finally {
            FileTree.delete(directory);
        }
    }
}
