package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * What must hold after each step. A step changes the model only for a success, so these rules also show that a success
 * has its effect and a refusal has none. {@link SlotSteps} checks the changes of a slot, and {@link LogRule} the log.
 */
final class Rules {

    private Rules() {}

    /** A database that a step has put to sleep is not woken, so that the next step meets it asleep. */
    static void check(ScenarioTenant tenant, Model database) throws SQLException {
        if (!database.isAsleep) {
            rowsAndDefaultsAreTheModels(tenant, database);
            slotsAreTheModels(tenant, database);
            assertEquals(database.preloads, ServerSteps.hasLibrary(tenant.session(database)), "the preloaded library");
            if (database.sharedPassword.isPresent()) {
                tenant.logIn(RoleSteps.SHARED, database.name, database.sharedPassword.get())
                        .close();
            }
            if (database.isFull) {
                assertFalse(ServerSteps.hasRoom(tenant, database), "the storage limit applies");
            }
            if (database.replicas > 0) {
                replicaGivesTheWritersAnswers(tenant, database);
            }
        }
        JobSteps.check(tenant, database);
        descriptionIsTheModels(tenant, database);
    }

    private static void rowsAndDefaultsAreTheModels(ScenarioTenant tenant, Model database) throws SQLException {
        ModelContents contents = database.contents;
        try (Connection owner = tenant.logInAsOwner(database.name, database.password);
                Connection reader = tenant.logInAsReader(database.name, contents.readerPassword)) {
            Answers owners = Answers.of(owner);
            assertEquals(
                    List.of(),
                    database.maskedValues.stream()
                            .filter(owners.rows().toString()::contains)
                            .toList(),
                    "masked values that have returned");
            assertEquals(new Answers(contents.rows(), contents.databaseDefault, ""), owners, "the owner's answers");
            assertEquals(
                    new Answers(contents.rows(), contents.databaseDefault, contents.readerDefault),
                    Answers.of(reader),
                    "the reader's answers");
        }
        assertEquals(contents.rows(), Answers.rows(tenant.session(database)), "the rows in the open session");
        assertEquals(database.name, FirstColumn.text(tenant.session(database), "EXECUTE own_state"));
    }

    private static void slotsAreTheModels(ScenarioTenant tenant, Model database) throws SQLException {
        assertEquals(
                database.slot.stream().map(slot -> slot.name).toList(),
                FirstColumn.strings(
                        tenant.session(database),
                        "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"),
                "the slots whose loss was not announced");
    }

    static void replicaGivesTheWritersAnswers(ScenarioTenant tenant, Model database) throws SQLException {
        ModelContents contents = database.contents;
        String replica = database.name + ".read";
        String position = FirstColumn.text(tenant.session(database), "SELECT pg_current_wal_lsn()");
        try (Connection first = tenant.logInAsOwner(replica, database.password)) {
            ScenarioTenant.execute(first, "SET spg99.min_lsn = '" + position + "'");
            // The writer serves read sessions while the replica starts or lags.
            ScenarioTenant.await("a replica")
                    .until(() -> FirstColumn.text(first, "SELECT pg_is_in_recovery()")
                            .equals("t"));
            assertEquals(contents.rows(), Answers.rows(first), "the owner's rows on the replica");
            // Roles and defaults apply to the logins after their replay.
            try (Connection reader = tenant.logInAsReader(replica, contents.readerPassword)) {
                assertEquals(
                        new Answers(contents.rows(), contents.databaseDefault, contents.readerDefault),
                        Answers.of(reader),
                        "the reader's answers on the replica");
            }
        }
    }

    private static void descriptionIsTheModels(ScenarioTenant tenant, Model database) {
        JsonNode view = tenant.view(database.name);
        assertEquals(
                List.of(database.contents.build, database.group, database.size, database.replicas, database.isFull, ""),
                List.of(
                        view.path("postgres_build").asText(),
                        view.path("safekeeper_group").asInt(),
                        view.path(database.isAsleep ? "size" : "current_profile")
                                .asText(),
                        view.path("replicas").asInt(),
                        view.path(ServerSteps.STORAGE_LIMIT).asLong() == ServerSteps.TOO_FEW_BYTES,
                        view.path("last_error").asText("")),
                view::toString);
    }
}
