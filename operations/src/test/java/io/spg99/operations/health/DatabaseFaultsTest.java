package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The causes that Database actors report become a bounded number of problems. */
class DatabaseFaultsTest {

    private final DatabaseProblems problems = new DatabaseProblems();
    private final DatabaseFaults faults = new DatabaseFaults("db1", "system", problems);

    private void set(String database, Cause cause, String sentence) {
        problems.reporter(database).set(cause, Optional.of(sentence));
    }

    private List<String> shown(boolean lacksSafekeeper) {
        return ProblemHistory.EMPTY.next(faults.find(lacksSafekeeper), Instant.EPOCH).problems().stream()
                .map(each -> String.join(" | ", each.kind().word(), each.node(), each.cause(), each.message()))
                .toList();
    }

    @Test
    void givenCauses_thenEachProblemNamesItsDatabaseAndItsCause() {
        set("a", Cause.COMMITS_WAIT, "commits wait for sk2");
        set("a", Cause.CHECKPOINTS_HANG, "no checkpoint ends");
        set("system", Cause.COMMITS_WAIT, "commits wait for sk3");

        assertEquals(
                List.of(
                        "catalog | db1 | commits_wait | the system database: commits wait for sk3",
                        "database | db1 | commits_wait | database a: commits wait for sk2",
                        "database | db1 | checkpoints_hang | database a: no checkpoint ends"),
                shown(false));
    }

    @Test
    void givenTheReasonOfAStandby_thenHealthDoesNotQuoteIt() {
        set("a", Cause.STANDBY_MISSING, "could not open the table salaries");

        assertEquals(List.of("database | db1 | standby_missing | database a: its standby is missing"), shown(false));
    }

    @Test
    void givenAThousandDatabasesWithOneCause_thenTheyShareAProblem_unlessTheSafekeeperHasItsOwn() {
        for (int i = 1000; i < 2000; i++) {
            set("d" + i, Cause.SAFEKEEPER_MISSING, "sk3 does not follow");
        }

        assertEquals(
                List.of("database | db1 | safekeeper_missing | databases d1000, d1001, d1002 and 997 more"
                        + " have the same problem; the first reports: sk3 does not follow"),
                shown(false));
        assertEquals(List.of(), shown(true));
    }

    @Test
    void givenAHangingCheckpoint_thenTheRemedyIsARestartThatWorksForThatDatabase() {
        set("a", Cause.CHECKPOINTS_HANG, "no checkpoint ends");
        set("system", Cause.CHECKPOINTS_HANG, "no checkpoint ends");

        assertEquals(
                List.of(
                        "check the disk of the writer's machine, and restart the node db1",
                        "check the disk of the writer's machine, and run 'spg99 db restart'"),
                faults.find(false).stream().map(Fault::fix).toList());
    }
}
