package io.spg99.tests.faults.combined;

import java.sql.SQLException;

/**
 * The steps that the test combines. A new feature adds one here, and the choice of steps then pairs it with all others.
 *
 * <p>A step must work in every state of the scenario's current database. If the platform must refuse it in some state,
 * the step expects that refusal. It may continue on a branch that it has made, so two consecutive steps always meet in
 * one database.
 */
enum ScenarioStep {
    WRITE(SqlSteps::write),
    DDL(SqlSteps::changeSchema),
    CHANGE_ROLE(SqlSteps::changeRoleOrDefault),
    CREATE_AND_DROP(SqlSteps::createAndDropDatabase),
    SHARE_ROLE(RoleSteps::share),
    CONSUME_SLOT(SlotSteps::consume),
    SCHEDULE_JOB(JobSteps::schedule),
    IMPORT(CopySteps::importCopy),
    PRELOAD(ServerSteps::preload),
    SLEEP(ServerSteps::sleep),
    SCALE(ServerSteps::scale),
    KILL_WRITER(ServerSteps::killWriter),
    TAKE_OVER(ServerSteps::takeOver),
    READ_REPLICA(ServerSteps::readReplica),
    SET_LIMIT(ServerSteps::setLimit),
    UNDELETE(ServerSteps::deleteAndUndelete),
    BRANCH(BranchSteps::branch),
    MASK(BranchSteps::mask),
    RESET(BranchSteps::reset),
    RESTORE(TimelineSteps::restore),
    RESTORE_TABLE(TimelineSteps::restoreTable),
    CHANGE_BUILD(TimelineSteps::changeBuild),
    UPGRADE(TimelineSteps::upgrade),
    MOVE(TimelineSteps::move);

    interface Action {
        /** Changes the platform and the model alike, and returns some words about what it has chosen. */
        String take(Scenario scenario, Model database) throws SQLException;
    }

    @SuppressWarnings("ImmutableEnumChecker") // Each action is a static method.
    final Action action;

    ScenarioStep(Action action) {
        this.action = action;
    }
}
