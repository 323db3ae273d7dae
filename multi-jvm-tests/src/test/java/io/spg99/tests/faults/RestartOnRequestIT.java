package io.spg99.tests.faults;

import static io.spg99.tests.faults.support.ReadSession.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.Standbys;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The API's restart replaces a healthy writer and then a hanging one, with and without a standby. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class RestartOnRequestIT {

    private final FaultPlatform platform;

    RestartOnRequestIT(FaultPlatform platform) {
        this.platform = platform;
    }

    @ParameterizedTest(name = "standby: {0}")
    @ValueSource(booleans = {false, true})
    void aRestartKeepsAllCommits_andTheSequencesAndIdleSessionsOfAHealthyWriter(boolean standby) throws Exception {
        FaultDatabase database = platform.createDatabase(",\"standby\":" + standby);
        Standbys standbys = new Standbys(platform.dev().api(), database.tenant(), database.name(), WaitLimits.HANG);
        database.execute("CREATE TABLE item (id serial)");
        try (Ledger ledger = database.openLedger(4, 50);
                Connection idle = database.connect();
                Statement statement = idle.createStatement()) {
            if (standby) {
                standbys.awaitFollowing();
            }
            statement.execute("SET synchronous_commit = off");
            statement.execute("INSERT INTO item DEFAULT VALUES");

            restart(database);

            statement.execute("INSERT INTO item DEFAULT VALUES");
            try (ResultSet ids = statement.executeQuery("SELECT array_agg(id ORDER BY id) FROM item")) {
                ids.next();
                assertEquals("{1,2}", ids.getString(1));
            }
            ledger.awaitProgress(50);
            if (standby) {
                standbys.awaitFollowing();
            }
            List<Long> hanging = writersProcesses(database);
            try {
                for (long pid : hanging) {
                    ProcessSignal.STOP.send(pid);
                }

                restart(database);

                ledger.awaitProgress(50);
                eventually("the end of the old writer")
                        .until(() -> Collections.disjoint(hanging, database.processes()));
            } finally {
                for (long pid : hanging) {
                    ProcessSignal.CONT.send(pid);
                }
            }
            ledger.stop();
            ledger.verify();
            eventually("the takeovers").until(() -> standbys.takeovers() == (standby ? 2 : 0));
        }
    }

    private void restart(FaultDatabase database) {
        long before = database.generation();
        ApiClient.Answer answer = platform.dev().api().post(database.path() + "/restart", "");
        assertEquals(202, answer.status(), answer::toString);
        assertTrue(answer.body().path("generation").asLong() > before, answer::toString);
        database.awaitReadyAfter(before);
    }

    private static List<Long> writersProcesses(FaultDatabase database) throws Exception {
        Path writer = database.agent().directory();
        return database.processes().stream()
                .filter(pid -> PostgresProcesses.workingDirectory(pid).startsWith(writer))
                .toList();
    }
}
