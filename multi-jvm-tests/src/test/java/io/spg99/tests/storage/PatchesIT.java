package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ScatteredUpdates;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A whole platform stores scattered updates as patches, after it has recorded their format in its catalog. */
@Slow.Storage
class PatchesIT {

    @Test
    void givenScatteredUpdates_whenTheDatabaseSleepsAndIsBranched_thenBothHaveThem() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            ScatteredUpdates updates = new ScatteredUpdates(JsonNodeFactory.instance.objectNode(), true);
            updates.load(dev);

            updates.update(dev);

            assertTrue(ScatteredUpdates.hasPatches(dev));
            String branch = "{\"name\": \"twin\", \"from\": {\"database\": \"app\", \"at\": \"now\"}}";
            assertEquals(201, dev.api().post("/v2/tenants/demo/dbs", branch).status());
            updates.assertRowsIn(dev, "app");
            updates.assertRowsIn(dev, "twin");
        } finally {
            FileTree.delete(directory);
        }
    }
}
