package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.Standbys;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.io.FileNotFoundException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/** The steps that stop, replace, add or limit a database's servers. */
final class ServerSteps {

    static final String STORAGE_LIMIT = "max_storage_bytes";

    /** An empty database is larger. */
    static final long TOO_FEW_BYTES = 1_000_000;

    private static final String GENERATION = "SELECT generation FROM spg99.status";

    private ServerSteps() {}

    static String sleep(Scenario scenario, Model database) {
        scenario.tenant.api().stop(scenario.tenant.name, database.name);
        database.isAsleep = true;
        return "stopped";
    }

    /** Writes and sleeps until the archive's history file lacks the present generation. */
    static void wakeUntilCut(Scenario scenario, Model database, ObjectStore objects) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        long present = FirstColumn.number(tenant.session(database), GENERATION);
        String wal =
                "timelines/" + tenant.view(database.name).path("timeline_id").asText() + "/wal/";
        ScenarioTenant.await("a cut of the lineage")
                .ignoreException(FileNotFoundException.class)
                .until(() -> {
                    SqlSteps.write(scenario, database, ModelContents.MAIN_TABLE);
                    int last = (int) FirstColumn.number(tenant.session(database), GENERATION);
                    tenant.api().stop(tenant.name, database.name);
                    tenant.awaitView(database, view -> view.path("snapshot_lsn").equals(view.path("wal_lsn")));
                    try (InputStream in = objects.open(wal + WalFiles.historyName(last))) {
                        String history = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
                        return WalFiles.parseHistory(history, Lsn.ZERO, last)
                                        .first()
                                        .generation()
                                > present;
                    }
                });
    }

    static String scale(Scenario scenario, Model database) {
        database.size = database.size.equals("L1") ? "L2" : "L1";
        ScenarioTenant.accepted(scenario.tenant.post(database, "scale", Map.of("profile", database.size)));
        scenario.tenant.awaitView(
                database,
                view -> view.path("state").asText().equals("stopped")
                        || view.path("current_profile").asText().equals(database.size));
        return database.size;
    }

    static String preload(Scenario scenario, Model database) {
        database.preloads = !database.preloads;
        String libraries = database.preloads ? "auto_explain" : "none";
        scenario.tenant.set(database, "preload_libraries", libraries);
        ScenarioTenant.await("a writer with the libraries")
                .until(() -> hasLibrary(scenario.tenant.session(database)) == database.preloads);
        scenario.tenant.awaitView(
                database, view -> view.path("scale_state").asText().matches("STEADY|COOLDOWN"));
        return libraries;
    }

    static boolean hasLibrary(Connection session) throws SQLException {
        return FirstColumn.text(session, "SHOW shared_preload_libraries").contains("auto_explain");
    }

    /** Kills the server while a transaction has deleted all rows. */
    static String killWriter(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        long generation;
        try (Connection victim = tenant.logInAsOwner(database.name, database.password)) {
            generation = FirstColumn.number(victim, GENERATION);
            victim.setAutoCommit(false);
            ScenarioTenant.execute(victim, "DELETE FROM " + ModelContents.MAIN_TABLE);
            assertTrue(ProcessHandle.of(FirstColumn.number(victim, "SELECT pg_backend_pid()"))
                    .flatMap(ProcessHandle::parent)
                    .orElseThrow()
                    .destroyForcibly());
        }
        ScenarioTenant.await("the next writer")
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> {
                    try (Connection session = tenant.logInAsOwner(database.name, database.password)) {
                        return FirstColumn.number(session, GENERATION) > generation;
                    }
                });
        return "generation " + generation;
    }

    /** The setting may stay on, so that the next steps meet a standby. */
    static String takeOver(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        Standbys standbys = new Standbys(tenant.api(), tenant.name, database.name, WaitLimits.HANG);
        tenant.set(database, "standby", true);
        tenant.execute(database, "SELECT");
        standbys.awaitFollowing();
        int before = standbys.takeovers();
        String killed = killWriter(scenario, database);
        ScenarioTenant.await("the takeover").until(() -> standbys.takeovers() > before);
        boolean stays = scenario.random.nextBoolean();
        tenant.set(database, "standby", stays);
        return killed + ", then standby = " + stays;
    }

    /** The database comes back asleep, with everything that the model has. */
    static String deleteAndUndelete(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        String path = tenant.path(database.name);
        ScenarioTenant.accepted(tenant.api().delete(path + "?force=true"));
        ScenarioTenant.await("the deletion").until(() -> tenant.api().get(path).status() == 404);
        tenant.closeSession(database);
        ScenarioTenant.assertFails(
                () -> tenant.logInAsOwner(database.name, database.password).close(), "3D000", SqlSteps.WRONG_PASSWORD);
        ScenarioTenant.accepted(tenant.post(database, "undelete", Map.of()));
        database.isAsleep = scenario.random.nextBoolean();
        return database.isAsleep ? "left asleep" : "woken";
    }

    /** The rules read the replica after each step, for as long as the database has one. */
    static String readReplica(Scenario scenario, Model database) throws SQLException {
        if (database.replicas == 0) {
            database.replicas = 1;
        } else {
            Rules.replicaGivesTheWritersAnswers(scenario.tenant, database);
            database.replicas = scenario.random.nextInt(2);
        }
        scenario.tenant.set(database, "replicas", database.replicas);
        return "replicas = " + database.replicas;
    }

    static String setLimit(Scenario scenario, Model database) {
        ScenarioTenant tenant = scenario.tenant;
        if (database.isFull) {
            makeRoom(scenario, database);
            return "room again";
        }
        if (scenario.random.nextInt(4) == 0) {
            tenant.set(database, "max_wal_rate", "5MB/s");
            return "a WAL rate";
        }
        tenant.set(database, STORAGE_LIMIT, TOO_FEW_BYTES);
        database.isFull = true;
        ScenarioTenant.await("the limit").until(() -> !hasRoom(tenant, database));
        return "full";
    }

    static void makeRoom(Scenario scenario, Model database) {
        if (database.isFull) {
            scenario.tenant.set(database, STORAGE_LIMIT, "1GB");
            database.isFull = false;
            ScenarioTenant.await("room").until(() -> hasRoom(scenario.tenant, database));
        }
    }

    static boolean hasRoom(ScenarioTenant tenant, Model database) throws SQLException {
        try {
            tenant.execute(database, "CREATE TABLE probe AS SELECT 1 AS id; DROP TABLE probe");
            return true;
        } catch (SQLException e) {
            if (SqlSteps.DISK_FULL.equals(e.getSQLState())) {
                return false;
            }
            throw e;
        }
    }
}
