package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.spg99.cluster.recovery.Recoveries;
import io.spg99.storage.agent.Statements;
import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.WriterAgent;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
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
            int before = catalogVersion(dev);
            // A database of 18 has recorded a later format at its creation.
            assertEquals(StockBuilds.TESTED == 17, before < 16);

            updates.update(dev);

            assertEquals(Math.max(before, 16), catalogVersion(dev));
            assertTrue(ScatteredUpdates.hasPatches(dev));
            String branch = "{\"name\": \"twin\", \"from\": {\"database\": \"app\", \"at\": \"now\"}}";
            assertEquals(201, dev.api().post("/v2/tenants/demo/dbs", branch).status());
            updates.assertRowsIn(dev, "app");
            updates.assertRowsIn(dev, "twin");
        } finally {
            FileTree.delete(directory);
        }
    }

    private static int catalogVersion(DevProcess dev) throws IOException, SQLException {
        try (Connection system = WriterAgent.ofSystem(dev).connect(Recoveries.DATABASE_NAME)) {
            return Integer.parseInt(Statements.column(system, "SELECT max(version) FROM catalog.migration")
                    .getFirst());
        }
    }
}
