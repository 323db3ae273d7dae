package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.tests.faults.LatestLsn;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;

/** The run of one seed: a tenant's databases, their models, and the database on which the next step acts. */
final class Scenario {

    final ScenarioTenant tenant;
    final Random random;
    final Model root;

    /** New databases get this build. */
    final String addedBuild;

    private final List<Model> databases = new ArrayList<>();
    private Model current;
    private int numbers;

    Scenario(ScenarioTenant tenant, long seed) throws SQLException {
        this.tenant = tenant;
        // Neighbouring seeds would give Random nearly the same first numbers.
        this.random = new Random(new SplittableRandom(seed).nextLong());
        root = new Model("main", Optional.empty(), tenant.password, new ModelContents());
        root.group = 1 + random.nextInt(2);
        JsonNode view = tenant.create(Map.of("name", root.name, "safekeeper_group", root.group), tenant.api());
        addedBuild = view.path("postgres_build").asText();
        assertNotEquals(PostgresBuilds.BUNDLED, addedBuild);
        root.contents.build = addedBuild;
        current = root;
        databases.add(root);
        tenant.execute(root, "CREATE TABLE " + ModelContents.MAIN_TABLE + ModelContents.COLUMNS);
        SqlSteps.createReader(this, root);
        SqlSteps.write(this, root);
        remember(root);
    }

    /** Takes the step, and checks the rules in the database on which it began and in that on which it ended. */
    String take(ScenarioStep step) throws SQLException {
        Model before = current;
        int known = databases.size();
        before.isAsleep = false;
        String details = step.action.take(this, before);
        List<Model> touched = new ArrayList<>(databases.subList(known, databases.size()));
        touched.add(before);
        // A job that runs wakes its database.
        before.isAsleep &= !before.runsJob();
        for (Model database : touched) {
            Rules.check(tenant, database);
            JobSteps.afterStep(this, database, !database.equals(current));
            remember(database);
        }
        return before.name + ": " + details;
    }

    /** Checks that no step has changed a database that the scenario had left, and that no slot has a gap at its end. */
    void finish() throws SQLException {
        for (Model database : databases) {
            database.isAsleep = false;
            Rules.check(tenant, database);
            SlotSteps.readAll(tenant, database);
        }
        String list = "/v2/tenants/" + tenant.name + "/dbs?limit=1";
        ScenarioTenant.await("the removal of temporary branches")
                .until(() -> ScenarioTenant.accepted(tenant.api().get(list))
                                .path("total")
                                .asInt()
                        == databases.size());
    }

    void add(Model branch, boolean continueThere) {
        databases.add(branch);
        if (continueThere) {
            current = branch;
        }
    }

    /** Adds the present state to the model's history, under one of the three kinds of moment. */
    void remember(Model database) {
        String at = switch (random.nextInt(10)) {
            case 0 -> createRestorePoint(database);
            case 1, 2, 3 -> LatestLsn.await(tenant.api(), tenant.path(database.name));
            default -> Instant.now().toString();
        };
        database.history.add(new Model.Moment(at, database.contents.copy()));
    }

    String createRestorePoint(Model database) {
        String name = unique("point");
        ScenarioTenant.accepted(tenant.post(database, "restore-points", Map.of("name", name)));
        awaitRestorePoints(database);
        return name;
    }

    void awaitRestorePoints(Model database) {
        ScenarioTenant.await("the restore points of " + database.name)
                .until(() -> ScenarioTenant.accepted(tenant.api().get(tenant.path(database.name) + "/restore-points"))
                        .path("items")
                        .valueStream()
                        .noneMatch(point -> point.path("state").asText().equals("creating")));
    }

    int nextNumber() {
        return ++numbers;
    }

    String unique(String word) {
        return word + "_" + nextNumber();
    }

    <T> T oneOf(Collection<T> choices) {
        return List.copyOf(choices).get(random.nextInt(choices.size()));
    }
}
