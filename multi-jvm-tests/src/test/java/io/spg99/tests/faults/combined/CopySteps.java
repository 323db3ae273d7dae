package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.tests.support.BucketRecovery;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** The steps that take a database's data out of the platform and bring it back. */
final class CopySteps {

    private CopySteps() {}

    static String importCopy(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        String copy = scenario.unique("imported");
        String source = tenant.command("dsn", tenant.name + "/" + database.name).strip();
        tenant.command("db", "import", tenant.name + "/" + copy, "--from", source);
        try (Connection owner = tenant.logInAsOwner(copy, tenant.password)) {
            assertEquals(database.contents.rows(), Answers.rows(owner));
            JobSteps.checkImport(tenant, database, copy, owner);
        }
        ScenarioTenant.accepted(tenant.api().delete(tenant.path(copy) + "?force=true&purge=true"));
        return copy;
    }

    /** This is no {@link ScenarioStep}, because it replaces the platform, which has only its first group afterwards. */
    static void recover(Scenario scenario, TwoGroups platform) throws SQLException, IOException, InterruptedException {
        ScenarioTenant tenant = scenario.tenant;
        Model database = scenario.root;
        BucketRecovery.awaitArchived(platform.dev(), tenant.name, database.name);
        // When the bucket has this later database, it also has the catalog's time of the job.
        tenant.create(Map.of("name", "later", "safekeeper_group", 1), tenant.api());
        tenant.closeSession(database);
        String report = platform.recoverFromBucket(tenant.name + "/later");
        database.jobsOffSince = Optional.of(Instant.now());
        platform.startDev();
        tenant.continueOn(platform.dev());
        assertEquals(database.contents.hasJob, report.contains(database.name + " --jobs on"), report);
        Rules.check(tenant, database);
    }
}
