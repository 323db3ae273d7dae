package io.spg99.tests.faults.combined;

import static io.spg99.postgres.PostgresBuilds.BUNDLED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.PostgresMajor;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** The steps that read a database's history or replace its timeline. */
final class TimelineSteps {

    private static final int NEWEST = PostgresMajor.ALL.getLast().number();

    private TimelineSteps() {}

    static String restore(Scenario scenario, Model database) {
        ScenarioTenant tenant = scenario.tenant;
        for (Model.Moment unmasked : database.unmaskedHistory) {
            Outcomes.assertRefused(tenant, database, "restore", Map.of("at", unmasked.at()));
        }
        return restore(
                scenario, database, database.runsJob() ? database.history.getLast() : scenario.oneOf(database.history));
    }

    static String restore(Scenario scenario, Model database, Model.Moment moment) {
        ScenarioTenant tenant = scenario.tenant;
        Instant requested = Instant.now();
        String losses = Outcomes.awaitSuccess(
                tenant, database, ScenarioTenant.accepted(tenant.post(database, "restore", Map.of("at", moment.at()))));
        String presentPassword = database.contents.readerPassword;
        database.contents = moment.contents().copy();
        database.contents.readerPassword = presentPassword;
        database.jobsOffSince = Optional.of(requested);
        return "to " + moment.at() + losses;
    }

    static String restoreTable(Scenario scenario, Model database) {
        ScenarioTenant tenant = scenario.tenant;
        for (Model.Moment unmasked : database.unmaskedHistory) {
            Outcomes.assertRefused(
                    tenant, database, "table-restores", Map.of("table", ModelContents.MAIN_TABLE, "at", unmasked.at()));
        }
        Model.Moment moment = scenario.oneOf(database.history);
        String table = scenario.oneOf(moment.contents().tables.keySet());
        String copy = scenario.unique("restored");
        String id = ScenarioTenant.accepted(
                        tenant.post(database, "table-restores", Map.of("table", table, "at", moment.at(), "as", copy)))
                .path("id")
                .asText();
        JsonNode outcome = Outcomes.awaitEnd(tenant, tenant.path(database.name) + "/table-restores/" + id);
        // The copy's index needs a page even if the table is empty.
        assertEquals(
                database.isFull ? "failed" : "complete", outcome.path("state").asText(), outcome::toString);
        if (!database.isFull) {
            database.contents.tables.put(copy, moment.contents().table(table).copy());
        }
        return table + " at " + moment.at() + (database.isFull ? " is refused at the limit" : " as " + copy);
    }

    /** The restore point of the upgrade joins the history, so later steps also go back to it. */
    static String upgrade(Scenario scenario, Model database) {
        ScenarioTenant tenant = scenario.tenant;
        if (database.slot.isPresent() && !isUpgraded(database)) {
            ApiClient.Answer refused = tenant.post(database, "upgrade", Map.of("postgres_version", NEWEST));
            assertEquals(409, refused.status(), refused::toString);
        }
        JsonNode answer = ScenarioTenant.accepted(
                tenant.post(database, "upgrade", Map.of("postgres_version", NEWEST, "drop_slots", true)));
        if (isUpgraded(database)) {
            assertFalse(answer.hasNonNull("operation_id"), answer::toString);
            return "changes nothing on " + NEWEST;
        }
        String losses = Outcomes.awaitSuccess(tenant, database, answer);
        String point = Outcomes.awaitEnd(
                        tenant, "/v2/operations/" + answer.path("operation_id").asText())
                .at("/upgrade/restore_point")
                .asText();
        scenario.awaitRestorePoints(database);
        database.history.add(new Model.Moment(point, database.contents.copy()));
        database.contents.build =
                tenant.view(database.name).path("postgres_build").asText();
        assertTrue(isUpgraded(database), database.contents.build);
        return "with the point " + point + losses;
    }

    private static boolean isUpgraded(Model database) {
        return database.contents.build.startsWith(NEWEST + "-");
    }

    static String changeBuild(Scenario scenario, Model database) {
        if (isUpgraded(database)) {
            ApiClient.Answer answer = scenario.tenant
                    .api()
                    .call(
                            "PATCH",
                            scenario.tenant.path(database.name),
                            ScenarioTenant.json(Map.of("postgres_build", BUNDLED)));
            assertEquals(409, answer.status(), answer::toString);
            return "refused on " + NEWEST;
        }
        String build = database.contents.build.equals(BUNDLED) ? scenario.addedBuild : BUNDLED;
        String request = ScenarioTenant.json(Map.of("postgres_build", build, "drop_slots", true));
        JsonNode answer = ScenarioTenant.accepted(
                scenario.tenant.api().call("PATCH", scenario.tenant.path(database.name), request));
        String losses = Outcomes.awaitSuccess(scenario.tenant, database, answer);
        database.contents.build = build;
        return "to " + build + losses;
    }

    /** A slot prevents the move. The step then gives up, or drops the slot as the manual advises. */
    static String move(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        int other = 3 - database.group;
        Map<String, Integer> request = Map.of("safekeeper_group", other);
        if (database.slot.isPresent()) {
            Outcomes.assertRefused(tenant, database, "move", request);
            if (scenario.random.nextBoolean()) {
                return "refused with a slot";
            }
            SlotSteps.drop(tenant, database);
        }
        String losses = Outcomes.awaitSuccess(
                tenant, database, ScenarioTenant.accepted(tenant.post(database, "move", request)));
        database.group = other;
        return "to group " + other + losses;
    }
}
