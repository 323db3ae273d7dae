package io.spg99.tests.faults.combined;

import static io.spg99.tests.faults.combined.ScenarioTenant.assertFails;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** The steps that copy one database into another. */
final class BranchSteps {

    private BranchSteps() {}

    /** Makes a branch of some moment, which may have a script of its own. */
    static String branch(Scenario scenario, Model parent) throws SQLException {
        Model.Moment moment = parent.runsJob() || scenario.random.nextBoolean()
                ? new Model.Moment("now", parent.contents)
                : scenario.oneOf(parent.history);
        Map<String, Object> from = new HashMap<>(Map.of("at", moment.at()));
        switch (scenario.random.nextInt(3)) {
            case 0 -> {
                ServerSteps.makeRoom(scenario, parent);
                from.put("prepare", ModelContents.MASK_SCRIPT);
            }
            case 1 -> from.put("keep_passwords", true);
            default -> {}
        }
        Model branch = create(scenario, scenario.tenant.api(), parent, moment.contents(), from);
        scenario.add(branch, scenario.random.nextBoolean());
        return branch.name + " at " + moment.at() + " with " + new TreeSet<>(from.keySet());
    }

    /**
     * Lets a branch key make a branch, and then requires a script and resets the branch. So the branch's own history has
     * moments with the private values, which the key's holder must never see again.
     */
    static String mask(Scenario scenario, Model parent) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        ServerSteps.makeRoom(scenario, parent);
        ApiClient key = tenant.branchKey(parent);
        Model branch = create(scenario, key, parent, parent.contents, Map.of());
        scenario.remember(branch);

        ScenarioTenant.accepted(tenant.api()
                .call(
                        "PUT",
                        tenant.path(parent.name) + "/required-script",
                        ScenarioTenant.json(Map.of("sql", ModelContents.MASK_SCRIPT))));
        assertFails(() -> tenant.logInAsOwner(branch.name, branch.password).close(), SqlSteps.WRONG_PASSWORD, "28000");
        branch.isMasked = true;
        branch.unmaskedHistory.addAll(branch.history);
        branch.history.clear();
        reset(scenario, key, branch, parent);
        scenario.add(branch, true);
        return branch.name;
    }

    static String reset(Scenario scenario, Model database) throws SQLException {
        if (database.parent.isEmpty()) {
            Outcomes.assertRefused(scenario.tenant, database, "restore", Map.of("from", Map.of()));
            return "refused without a parent";
        }
        if (database.isMasked) {
            ServerSteps.makeRoom(scenario, database);
        }
        SqlSteps.write(scenario, database.parent.get());
        return reset(scenario, scenario.tenant.api(), database, database.parent.get());
    }

    private static String reset(Scenario scenario, ApiClient caller, Model branch, Model parent) {
        ScenarioTenant tenant = scenario.tenant;
        branch.jobsOffSince = Optional.of(Instant.now());
        String losses = Outcomes.awaitSuccess(
                tenant,
                branch,
                ScenarioTenant.accepted(caller.post(tenant.path(branch.name) + "/restore", "{\"from\": {}}")));
        String ownPassword = branch.contents.readerPassword;
        branch.copyFrom(parent.contents);
        branch.contents.readerPassword = ownPassword;
        return "from " + parent.name + losses;
    }

    private static Model create(
            Scenario scenario, ApiClient caller, Model parent, ModelContents source, Map<String, ?> options)
            throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        String name = scenario.unique("branch");
        Map<String, Object> from = new HashMap<>(options);
        from.put("database", parent.name);
        JsonNode view = tenant.create(Map.of("name", name, "from", from), caller);
        String password = ScenarioTenant.accepted(caller.get(tenant.path(name) + "/credentials"))
                .path("pg_password")
                .asText();
        Model branch = new Model(name, Optional.of(parent), password, source);
        branch.isMasked = options.containsKey("prepare");
        branch.copyFrom(source);
        branch.group = view.path("safekeeper_group").asInt();
        branch.isFull = parent.isFull;
        branch.preloads = parent.preloads;
        branch.jobsOffSince = Optional.of(Instant.EPOCH);
        if (options.containsKey("keep_passwords")) {
            tenant.logInAsReader(name, source.readerPassword).close();
        } else {
            assertFails(() -> tenant.logInAsReader(name, source.readerPassword).close(), SqlSteps.WRONG_PASSWORD);
        }
        SqlSteps.setReaderPassword(scenario, branch);
        return branch;
    }
}
