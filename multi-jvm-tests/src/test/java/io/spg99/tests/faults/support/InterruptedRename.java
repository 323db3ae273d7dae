package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.harness.WriterAgent;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.tests.faults.LatestLsn;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** A node dies after the catalog has committed a rename, and before the database's actor has heard of it. */
public record InterruptedRename(FaultDatabase app, String before) {

    private static final String ROWS = "SELECT count(*) FROM item WHERE current_database() = '%s'";

    public static InterruptedRename prepare(FaultPlatform platform) throws Exception {
        FaultDatabase app = platform.createDatabase();
        app.execute("CREATE TABLE item AS SELECT 1 AS id");
        String before = LatestLsn.await(platform.dev().api(), app.path());
        app.execute("INSERT INTO item VALUES (2)");
        return new InterruptedRename(app, before);
    }

    /** Changes the name in the catalog only, so the actor does not hear of it. */
    public void commit() throws Exception {
        try (Connection system = WriterAgent.ofSystem(app.platform().dev()).connect(RecoveryRecords.DATABASE_NAME);
                PreparedStatement rename = system.prepareStatement("""
                        UPDATE catalog.database SET name = 'shop', spec = jsonb_set(spec, '{name}', '"shop"')
                        WHERE id = ?""")) {
            rename.setString(1, app.id());
            assertEquals(1, rename.executeUpdate());
        }
    }

    public void assertOnlyTheNewNameExistsAndTheEarlierHistoryIsUsable() throws SQLException {
        FaultDatabase shop = new FaultDatabase(
                app.platform(), app.tenant(), "shop", app.id(), app.timeline(), app.user(), app.password());
        shop.await(json -> json.path("name").asText().equals("shop"));
        assertEquals(2, shop.number(ROWS.formatted("shop")));
        assertEquals("3D000", assertThrows(SQLException.class, app::connect).getSQLState());

        FaultDatabase earlier = shop.branch("app", before);
        assertEquals(1, earlier.number(ROWS.formatted("app")));
        assertEquals("shop", earlier.describe().path("parent").asText());
        shop.restore(before);
        assertEquals(1, shop.number(ROWS.formatted("shop")));
    }
}
