package io.spg99.tests.sql;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a copy can do to the servers of its original, and what a deletion leaves there. */
@Slow.Sql
@Ci
@ExtendWith(SharedDev.class)
class OutgoingConnectionsIT {

    private static final String OFF = "its setting outgoing_connections is off";
    private static final String FROM_APP = "{\"from\": {\"database\": \"app\"}}";

    private final DevProcess dev;

    @AutoClose
    private final OwnTenant tenant;

    OutgoingConnectionsIT(DevProcess dev) {
        this.dev = dev;
        this.tenant = OwnTenant.create(dev);
    }

    /** The foreign table {@code far} of a copy of {@code app} is the table {@code entry} of {@code app} itself. */
    private void link() throws SQLException {
        tenant.execute("app", """
                CREATE EXTENSION postgres_fdw; CREATE EXTENSION dblink; CREATE TABLE entry AS SELECT 1 AS id;
                CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '%s', port '%s', dbname 'app');
                CREATE USER MAPPING FOR CURRENT_USER SERVER far OPTIONS (user '%3$s', password '%4$s');
                CREATE USER MAPPING FOR PUBLIC SERVER far OPTIONS (user '%3$s', password '%4$s');
                CREATE FOREIGN TABLE far (id int) SERVER far OPTIONS (table_name 'entry');
                GRANT pg_read_all_data TO CURRENT_USER WITH INHERIT TRUE;
                ANALYZE pg_user_mapping
                """.formatted(
                        dev.get("gateway_host"), dev.get("gateway_port"), tenant.user(), tenant.password()));
    }

    private String conninfo(Object port) {
        return "host=%s port=%s dbname=app user=%s password=%s"
                .formatted(dev.get("gateway_host"), port, tenant.user(), tenant.password());
    }

    private String dblink() {
        return "SELECT dblink_exec('%s', 'DELETE FROM entry WHERE false')".formatted(conninfo(dev.get("gateway_port")));
    }

    private boolean hasPassword(String database) throws SQLException {
        return tenant.query(database, """
                        SELECT m::text FROM pg_user_mapping m
                        UNION ALL SELECT s::text FROM pg_stats s WHERE tablename = 'pg_user_mapping'""").contains(tenant.password());
    }

    private void assertIsolated(String database) throws SQLException {
        assertFalse(tenant.get(database).body().required("outgoing_connections").asBoolean());
        assertFalse(hasPassword(database), database);
        assertHas(OFF, assertThrows(SQLException.class, () -> tenant.execute(database, "DELETE FROM far")));
        assertHas(OFF, tenant.refused("08001", database, dblink()));
    }

    private void replace(ApiClient api, String database, String body) {
        JsonNode before = tenant.get(database).body().get("timeline_id");
        ApiClient.Answer answer = api.post(tenant.path(database) + "/restore", body);
        assertEquals(202, answer.status(), answer::toString);
        await().until(
                        () -> tenant.get(database).body(),
                        now -> !now.path("timeline_id").equals(before)
                                && !now.path("restoring").asBoolean());
    }

    private static void assertHas(String words, Object text) {
        assertTrue(text.toString().contains(words), text::toString);
    }

    @Test
    void aBranchOfABranchKeyReachesNoServer_alsoAfterAReset_untilAnotherKeyAllowsIt() throws Exception {
        link();
        String key = "{\"name\": \"ci\", \"tenant\": \"%s\", \"database\": \"app\"}".formatted(tenant.name());
        ApiClient ci = new ApiClient(
                dev.get("api_url"),
                dev.api().post("/v2/keys", key).body().required("secret").asText());
        String allowed = "{\"outgoing_connections\": true}";
        assertEquals(
                403,
                ci.call("PUT", tenant.path("pr"), FROM_APP.replace("}}", "}, " + allowed.substring(1)))
                        .status());
        assertEquals(201, ci.call("PUT", tenant.path("pr"), FROM_APP).status());

        assertIsolated("pr");
        String subscribe =
                "CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p".formatted(conninfo(ReservedPorts.next()));
        assertHas(OFF, tenant.refused("42501", "pr", subscribe));
        assertEquals(403, ci.call("PATCH", tenant.path("pr"), allowed).status());
        replace(ci, "pr", FROM_APP);
        assertIsolated("pr");
        assertEquals("1", tenant.query("app", "TABLE far"));

        tenant.put("pr", allowed);
        await().ignoreExceptions().until(() -> tenant.query("pr", dblink()).equals("DELETE 0"));
        assertHas("ALTER USER MAPPING", assertThrows(SQLException.class, () -> tenant.query("pr", "TABLE far")));
        replace(dev.api(), "pr", FROM_APP);
        assertEquals("1", tenant.query("pr", "TABLE far"));
    }

    @Test
    void everyOtherCopyIsIsolatedToo_unlessItsRequestSaysOtherwise() throws Exception {
        link();
        assertTrue(hasPassword("app"));

        tenant.execute("app", "CREATE DATABASE copied TEMPLATE app");
        assertIsolated("copied");

        tenant.put("staging", "{}");
        replace(dev.api(), "staging", FROM_APP);
        assertIsolated("staging");

        tenant.put("customer", FROM_APP.replace("}}", "}, \"outgoing_connections\": true, \"expires_at\": \"1d\"}"));
        assertEquals("1", tenant.query("customer", "TABLE far"));

        tenant.put("customer", "{\"outgoing_connections\": false, \"replicas\": 1}");
        await().ignoreExceptions().until(() -> !hasPassword("customer"));
        assertIsolated("customer");
        tenant.execute("customer", "ALTER USER MAPPING FOR CURRENT_USER SERVER far OPTIONS (password 'unused')");
        await().untilAsserted(() -> {
            try (Connection replica =
                    DriverManager.getConnection(dev.jdbcUrl("customer.read"), tenant.user(), tenant.password())) {
                assertEquals("t", FirstColumn.text(replica, "SELECT pg_is_in_recovery()"));
                assertHas(OFF, assertThrows(SQLException.class, () -> FirstColumn.text(replica, "TABLE far")));
            }
        });
    }

    @Test
    void aCopyOfPostgresIsIsolated_andAPlainNewDatabaseOnlyAfterAReset() throws Exception {
        tenant.execute("postgres", "CREATE EXTENSION dblink", "CREATE DATABASE copied TEMPLATE postgres");
        assertHas(OFF, tenant.refused("08001", "copied", dblink()));

        tenant.execute("template1", "CREATE EXTENSION dblink", "CREATE DATABASE plain");
        tenant.put("plain", "{\"expires_at\": \"1d\"}");
        assertTrue(tenant.get("plain").body().required("outgoing_connections").asBoolean());

        link();
        replace(dev.api(), "plain", FROM_APP);
        assertIsolated("plain");
    }

    @Test
    void theUndoOfAResetReturnsTheDatabasesOwnConnections_unlessAUserHasTurnedThemOff() throws Exception {
        link();
        tenant.put("other", FROM_APP);
        replace(dev.api(), "app", FROM_APP.replace("app", "other"));
        assertIsolated("app");

        undo("app");
        assertEquals("1", tenant.query("app", "TABLE far"));

        undo("app");
        assertIsolated("app");

        tenant.put("app", "{\"outgoing_connections\": false}");
        undo("app");
        assertIsolated("app");
    }

    @Test
    void aRestorePointHasTheConnectionsOfItsMoment() throws Exception {
        link();
        tenant.put("other", FROM_APP);
        keepPoint("own");
        replace(dev.api(), "app", FROM_APP.replace("app", "other"));
        keepPoint("foreign");

        replace(dev.api(), "app", "{\"at\": \"own\"}");
        assertEquals("1", tenant.query("app", "TABLE far"));
        replace(dev.api(), "app", "{\"at\": \"foreign\"}");
        assertIsolated("app");
    }

    private void keepPoint(String name) {
        ApiClient.Answer made = dev.api().post(tenant.path("app") + "/restore-points", "{\"name\": \"" + name + "\"}");
        assertEquals(201, made.status(), made::toString);
    }

    private void undo(String database) {
        List<JsonNode> moments =
                dev.api().get(tenant.path(database) + "/history").body().findValues("undo_lsn");
        replace(dev.api(), database, "{\"at\": %s}".formatted(moments.getFirst()));
    }

    @Test
    void aSubscriberIsDeletedOnlyWithForce() throws Exception {
        tenant.put("follower", "{\"sql_managed\": true}");
        tenant.execute(
                "follower",
                "CREATE SUBSCRIPTION feed CONNECTION '%s' PUBLICATION p WITH (connect = false)"
                        .formatted(conninfo(ReservedPorts.next())));
        String follower = tenant.path("follower");

        assertHas("DROP SUBSCRIPTION", tenant.refused("55006", "app", "DROP DATABASE follower WITH (FORCE)"));
        for (ApiClient.Answer refused : List.of(
                dev.api().delete(follower),
                dev.api().delete("/v2/tenants/" + tenant.name() + "?cascade=true"),
                dev.api().call("PATCH", follower, "{\"outgoing_connections\": false}"))) {
            assertEquals(409, refused.status(), refused::toString);
            assertHas("DROP SUBSCRIPTION", refused.body());
        }

        assertEquals(202, dev.api().delete(follower + "?force=true").status());
    }
}
