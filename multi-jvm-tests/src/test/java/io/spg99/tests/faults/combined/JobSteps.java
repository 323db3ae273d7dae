package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;

/**
 * The step that schedules a job for every second, and the rules about it. The job runs through the next three steps. It
 * stays in the history and in copies, where it must not run.
 */
final class JobSteps {

    private static final String SETTING = "jobs";
    private static final int STEPS_WITH_JOB = 3;

    private JobSteps() {}

    static String schedule(Scenario scenario, Model database) throws SQLException {
        ServerSteps.makeRoom(scenario, database);
        scenario.tenant.execute(
                database, "CREATE EXTENSION IF NOT EXISTS pg_cron; SELECT cron.schedule('tick', '1 second', 'SELECT')");
        database.contents.hasJob = true;
        database.stepsWithJob = STEPS_WITH_JOB + 1;
        if (database.jobsOffSince.isEmpty()) {
            return "every second";
        }
        scenario.tenant.set(database, SETTING, true);
        database.jobsOffSince = Optional.empty();
        return "every second, after turning jobs on";
    }

    /** A job that went on would keep the database awake, and would make each later step wait for a run. */
    static void afterStep(Scenario scenario, Model database, boolean isLeft) throws SQLException {
        if (database.runsJob() && (--database.stepsWithJob == 0 || isLeft)) {
            scenario.tenant.execute(database, "SELECT cron.unschedule('tick')");
            database.contents.hasJob = false;
        }
    }

    /** A full database may have no room to record a run. */
    static void check(ScenarioTenant tenant, Model database) throws SQLException {
        assertEquals(
                database.jobsOffSince.isEmpty(),
                tenant.view(database.name).path(SETTING).asBoolean(),
                "whether jobs are on");
        if (database.runsJob() && !database.isFull) {
            String condition = "status = 'succeeded' AND start_time > '" + Instant.now() + "'";
            ScenarioTenant.await("a run of the job").until(() -> runs(tenant.session(database), condition) > 0);
        } else if (database.contents.hasJob && database.jobsOffSince.isPresent() && !database.isAsleep) {
            // The rows of a restored history are older, and those of a parent have its name.
            String condition = "database = current_database() AND start_time > '" + database.jobsOffSince.get() + "'";
            assertEquals(0, runs(tenant.session(database), condition), "the runs while jobs are off");
        }
    }

    static void checkCopy(ScenarioTenant tenant, Model template, String copy, Connection session) throws SQLException {
        assertEquals("false", tenant.view(copy).path(SETTING).asText(), "whether jobs are on in a copy");
        if (template.contents.hasJob) {
            assertEquals(1, FirstColumn.number(session, "SELECT count(*) FROM cron.job WHERE active"));
            assertEquals(0, runs(session, "database = current_database()"), "the runs in a copy");
        }
    }

    static void checkImport(ScenarioTenant tenant, Model source, String copy, Connection session) throws SQLException {
        if (source.contents.hasJob) {
            checkCopy(tenant, source, copy, session);
        } else {
            assertEquals(
                    "true", tenant.view(copy).path(SETTING).asText(), "whether jobs are on in an import without any");
        }
    }

    private static long runs(Connection session, String condition) throws SQLException {
        return FirstColumn.number(session, "SELECT count(*) FROM cron.job_run_details WHERE " + condition);
    }
}
