package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.cluster.recovery.Recoveries;
import io.spg99.storage.agent.Statements;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.TimelineId;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.WriterAgent;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A whole platform stores scattered updates as patches, after it has recorded their format in its catalog. */
@Slow
class PatchesIT {

    private static final String CHECKSUM = "SELECT sum(hashtext(item::text)::bigint)::text FROM item";

    @Test
    void givenScatteredUpdates_whenTheDatabaseSleepsAndIsBranched_thenBothHaveThem() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess dev = DevProcess.start(directory.resolve("data"))) {
            writeAndSleep(
                    dev,
                    "CREATE TABLE item WITH (fillfactor = 20, autovacuum_enabled = off) AS"
                            + " SELECT id, 0 AS n, repeat(md5(id::text), 20) AS body FROM generate_series(1, 8000) id");
            assertTrue(catalogVersion(dev) < 16);

            String expected = writeAndSleep(dev, "UPDATE item SET n = id WHERE id % 2 = 0");

            assertEquals(16, catalogVersion(dev));
            TimelineId timeline = new TimelineId(
                    dev.api().database("demo", "app").path("timeline_id").asText());
            SnapshotStore store =
                    new SnapshotStore(LocalObjectStore.forReading(dev.data().resolve("objects")), timeline);
            assertTrue(store.newest().orElseThrow().hasPatches());
            String branch = "{\"name\": \"twin\", \"from\": {\"database\": \"app\", \"at\": \"now\"}}";
            assertEquals(201, dev.api().post("/v2/tenants/demo/dbs", branch).status());
            for (String database : List.of("app", "twin")) {
                try (Connection connection = dev.connect(database)) {
                    assertEquals(List.of(expected), Statements.column(connection, CHECKSUM));
                }
            }
        } finally {
            FileTree.delete(directory);
        }
    }

    /** Returns the checksum after the statement. */
    private static String writeAndSleep(DevProcess dev, String statement) throws SQLException {
        String checksum;
        try (Connection connection = dev.connect()) {
            Statements.execute(connection, statement);
            checksum = Statements.column(connection, CHECKSUM).getFirst();
        }
        dev.api().stop("demo", "app");
        dev.api().awaitSnapshot("demo", "app", Limits.HANG);
        return checksum;
    }

    private static int catalogVersion(DevProcess dev) throws IOException, SQLException {
        try (Connection system = WriterAgent.ofSystem(dev).connect(Recoveries.DATABASE_NAME)) {
            return Integer.parseInt(Statements.column(system, "SELECT max(version) FROM catalog.migration")
                    .getFirst());
        }
    }
}
