package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.sql.SQLException;

/**
 * Both programs update rows all over a table, which a snapshot stores as patches.
 *
 * @param patches whether the earlier release has them
 */
public record ScatteredUpdates(ObjectNode notes, boolean patches) implements UpgradeSteps {

    private static final String DATABASE = "app";
    private static final String CHECKSUM = "SELECT sum(hashtext(item::text)::bigint) FROM item";

    @Override
    public void beforeUpgrade(DevProcess old) throws IOException, SQLException {
        load(old);
        update(old);
        assertEquals(patches, hasPatches(old));
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws SQLException {
        assertRowsIn(dev, DATABASE);
        update(dev);
        assertRowsIn(dev, DATABASE);
    }

    public void load(DevProcess dev) throws SQLException {
        writeAndSleep(
                dev,
                "CREATE TABLE item WITH (fillfactor = 20, autovacuum_enabled = off) AS"
                        + " SELECT id, 0 AS n, repeat(md5(id::text), 20) AS body FROM generate_series(1, 3000) id");
    }

    public void update(DevProcess dev) throws SQLException {
        writeAndSleep(dev, "UPDATE item SET n = n + id WHERE id % 2 = 0");
    }

    public void assertRowsIn(DevProcess dev, String database) throws SQLException {
        assertEquals(notes.required("checksum").asText(), UpgradeSteps.execute(dev, database, CHECKSUM));
    }

    public static boolean hasPatches(DevProcess dev) throws IOException {
        TimelineId timeline = new TimelineId(
                dev.api().database("demo", DATABASE).path("timeline_id").asText());
        SnapshotStore store =
                new SnapshotStore(LocalObjectStore.forReading(dev.data().resolve("objects")), timeline);
        return store.newest().orElseThrow().hasPatches();
    }

    private void writeAndSleep(DevProcess dev, String statement) throws SQLException {
        UpgradeSteps.execute(dev, DATABASE, statement);
        notes.put("checksum", UpgradeSteps.execute(dev, DATABASE, CHECKSUM));
        dev.api().stop("demo", DATABASE);
        dev.api().awaitSnapshot("demo", DATABASE, WaitLimits.HANG);
    }
}
