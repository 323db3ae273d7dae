package io.spg99.tests.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.cluster.recovery.Recoveries;
import io.spg99.tests.LatestLsn;
import io.spg99.tests.process.WriterAgent;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** A node dies after the catalog has committed a rename, and before the database's actor has heard of it. */
record InterruptedRename(TestDatabase app, String before) {

    private static final String ROWS = "SELECT count(*) FROM item WHERE current_database() = '%s'";

    static InterruptedRename prepare(Platform platform) throws Exception {
        TestDatabase app = platform.createDatabase();
        app.execute("CREATE TABLE item AS SELECT 1 AS id");
        String before = LatestLsn.await(platform.dev().api(), app.path());
        app.execute("INSERT INTO item VALUES (2)");
        return new InterruptedRename(app, before);
    }

    /** Changes the name in the catalog only, so the actor does not hear of it. */
    void commit() throws Exception {
        try (Connection system = WriterAgent.ofSystem(app.platform().dev()).connect(Recoveries.DATABASE_NAME);
                PreparedStatement rename = system.prepareStatement("""
                        UPDATE catalog.database SET name = 'shop', spec = jsonb_set(spec, '{name}', '"shop"')
                        WHERE id = ?""")) {
            rename.setString(1, app.id());
            assertEquals(1, rename.executeUpdate());
        }
    }

    void assertOnlyTheNewNameExistsAndTheEarlierHistoryIsUsable() throws SQLException {
        TestDatabase shop = new TestDatabase(
                app.platform(), app.tenant(), "shop", app.id(), app.timeline(), app.user(), app.password());
        shop.await(json -> json.path("name").asText().equals("shop"));
        assertEquals(2, shop.number(ROWS.formatted("shop")));
        assertEquals("3D000", assertThrows(SQLException.class, app::connect).getSQLState());

        TestDatabase earlier = shop.branch("app", before);
        assertEquals(1, earlier.number(ROWS.formatted("app")));
        assertEquals("shop", earlier.describe().path("parent").asText());
        shop.restore(before);
        assertEquals(1, shop.number(ROWS.formatted("shop")));
    }
}
