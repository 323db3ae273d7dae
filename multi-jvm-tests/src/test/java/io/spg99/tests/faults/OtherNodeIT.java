package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.GenerationNodeProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.testrules.Waits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.TickJob;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Two nodes, each a JVM of its own: a writer moves from one to the other, and either is lost. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class OtherNodeIT {

    private final FaultPlatform platform;
    private final Path other;

    OtherNodeIT(FaultPlatform platform) throws IOException {
        this.platform = platform;
        this.other = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void remove() throws IOException {
        FileTree.delete(other);
    }

    private boolean runsHere(FaultDatabase database) {
        return !PostgresProcesses.ofDatabase(platform.data(), database.id()).isEmpty();
    }

    private boolean runsThere(FaultDatabase database) {
        return !PostgresProcesses.ofDatabase(other, database.id()).isEmpty();
    }

    /** What a database that has left a node left there. */
    private void awaitNothing(Path directory, FaultDatabase database) {
        Awaitility.await("nothing of the database is left below " + directory)
                .atMost(WaitLimits.HANG)
                .until(() -> PostgresProcesses.ofDatabase(directory, database.id())
                                .isEmpty()
                        && !Files.exists(
                                directory.resolve("postgres").resolve("run").resolve(database.id())));
    }

    private static JsonNode move(FaultDatabase database, String profile) {
        database.scale(profile);
        return database.awaitProfile(profile);
    }

    /** In every full run, {@code ThreeMachinesIT} loses the machine of a writer. */
    @Test
    @LongRunning
    void givenClientsAtWorkOverAWriterOnTheOtherNode_whenEitherNodeIsLost_thenOneWriterServesAndNothingIsLost()
            throws Exception {
        FaultDatabase database = platform.createDatabase();
        database.execute(TickJob.create("1 second"));
        try (GenerationNodeProcess node = platform.startGenerationNode(other, List.of());
                Ledger ledger = database.openLedger(8, 100)) {
            move(database, "L2");
            assertTrue(runsThere(database));
            ledger.awaitProgress(100);
            assertEquals(Map.of(), ledger.failures());

            awaitRunOfJob(database);
            loseTheProgram(database, ledger);
            awaitRunOfJob(database);
            long generation = database.generation();
            node.kill();
            database.awaitReadyAfter(generation);
            assertTrue(runsHere(database));
            ledger.awaitProgress(100);
            Awaitility.await("its servers end with it")
                    .atMost(WaitLimits.HANG)
                    .until(() -> PostgresProcesses.workingBelow(other).isEmpty());
            ledger.stop();
            ledger.verify();
            awaitRunOfJob(database);
            database.execute("SELECT cron.unschedule('tick')");
            assertEquals(0, database.number(TickJob.REPEATED));
            assertEquals(0, database.number(TickJob.UNEXPLAINED));
        }
    }

    private static void awaitRunOfJob(FaultDatabase database) throws SQLException {
        long before = database.number(TickJob.RUNS);
        Awaitility.await("a run of the job")
                .atMost(WaitLimits.HANG)
                .until(() -> database.number(TickJob.RUNS) > before);
    }

    /** The new {@code dev} does not know the other node's servers. That node ends them, and joins it. */
    private void loseTheProgram(FaultDatabase database, Ledger ledger) throws Exception {
        platform.killDev();
        int log = platform.log().length();
        platform.startDev();
        awaitNothing(other, database);
        ledger.awaitProgress(100);
        platform.awaitGenerationNode(log);
        move(database, "L3");
        assertTrue(runsThere(database));
        ledger.awaitProgress(100);
    }

    @Test
    void givenAWriterOnTheOtherNode_whenItIsStoppedOrDeletedOrItsNodeLeaves_thenNothingIsLeftThere() throws Exception {
        FaultDatabase deleted = platform.createDatabase();
        FaultDatabase database = platform.createDatabase();
        database.execute("CREATE TABLE counted (n int)");
        try (GenerationNodeProcess node = platform.startGenerationNode(other, List.of())) {
            deleted.scale("L2");
            move(database, "L2");
            database.execute("INSERT INTO counted SELECT generate_series(1, 1000)");
            database.stop();
            awaitNothing(other, database);
            // What a writer leaves at an orderly stop is found here.
            assertEquals(1000, database.number("SELECT n_tup_ins FROM pg_stat_user_tables WHERE relname = 'counted'"));
            assertTrue(runsHere(database));

            database.scale("L3");
            database.awaitScaleState("PREPARING");
            database.stop();
            awaitNothing(other, database);
            awaitNothing(platform.data(), database);

            deleted.awaitProfile("L2");
            assertTrue(runsThere(deleted));
            platform.dev().api().delete("/v2/tenants/" + deleted.tenant() + "/dbs/app?force=true&purge=true");
            awaitNothing(other, deleted);

            assertEquals(1000, database.number("SELECT count(*) FROM counted"));
            long generation = move(database, "L1").path("generation").asLong();
            assertTrue(runsThere(database));
            node.stop();
            assertEquals(List.of(), PostgresProcesses.workingBelow(other));
            assertEquals(1000, database.number("SELECT count(*) FROM counted"));
            assertTrue(database.generation() > generation);
        }
    }

    @Test
    void givenADatabaseThatSleptOnTheOtherNode_whenItWakesOrIsDeleted_thenItRunsThereOrItsFilesGo() throws Exception {
        FaultDatabase database = platform.createDatabase();
        database.execute("CREATE TABLE counted AS SELECT generate_series(1, 1000) AS n");
        try (GenerationNodeProcess _ = platform.startGenerationNode(other, List.of())) {
            move(database, "L2");
            sleep(database);
            assertEquals(1, keptThere());

            assertEquals(1000, database.number("SELECT count(*) FROM counted"));

            assertTrue(runsThere(database));
            sleep(database);
            Waits.await("only the new files are kept", () -> keptThere() == 1);
            platform.dev().api().delete(database.path());
            Waits.await("the files are gone", () -> keptThere() == 0);
        }
    }

    private void sleep(FaultDatabase database) {
        platform.dev().api().call("PATCH", database.path(), "{\"idle_timeout\": \"1s\"}");
        database.await(json -> json.path("state").asText().equals("stopped"));
        platform.dev().api().call("PATCH", database.path(), "{\"idle_timeout\": \"never\"}");
    }

    private int keptThere() throws IOException {
        return FileTree.children(other.resolve("postgres/run/.kept")).size();
    }

    /** Only the node sees its directory, its Unix sockets included: clients and Safekeepers come by TCP. */
    @Test
    void givenANodeWhoseDiskIsFull_whenACandidateFollowsThere_thenTheWriterServesOnAndTheNextOneTakesOver()
            throws Exception {
        SmallDisk.assumePossible();
        Path logs = Files.createDirectory(platform.data().resolve("other-node-logs"));
        FaultDatabase database = platform.createDatabase();
        database.execute("CREATE TABLE big (filler text)");
        try (GenerationNodeProcess node =
                        platform.startGenerationNode(other, SmallDisk.wrapper(other, logs, DISK_MEGABYTES));
                Ledger ledger = database.openLedger(4, 50);
                Connection load = database.connect();
                Statement statement = load.createStatement()) {
            // Idle in it: no handoff before it has ended.
            load.setAutoCommit(false);
            statement.execute("INSERT INTO big VALUES ('first')");
            database.scale("L2");
            database.await(json -> json.path("scale_failure_reason").asText().contains("transaction"));
            assertTrue(runsThere(database));
            Path filler = SmallDisk.seenBy(node.pid(), other).resolve("filler");
            SmallDisk.Filler full = SmallDisk.fill(filler);
            statement.execute("INSERT INTO big SELECT repeat(md5(g::text), 30) FROM generate_series(1, 20000) g");
            database.await(json -> json.path("scale_failure_reason").asText().contains("No space left on device"));
            ledger.awaitProgress(50);
            load.commit();
            JsonNode after = database.awaitProfile("L2");
            assertTrue(after.path("scale_failure_reason").isNull(), after::toString);
            assertFalse(runsThere(database), "the next candidate was tried elsewhere");
            full.end();

            move(database, "L3");
            assertTrue(runsThere(database), "there is room again");
            assertFalse(Files.exists(other.resolve("postgres")), "nobody else sees its files");
            ledger.awaitProgress(50);
            move(database, "L4");
            assertTrue(runsHere(database), "back again");
            ledger.awaitProgress(50);
            assertEquals(Map.of(), ledger.failures());
            if (Rounds.all()) {
                move(database, "L5");
                freezeAndThaw(node, database);
                ledger.awaitProgress(50);
            }
            ledger.stop();
            ledger.verify();
            assertEquals(20_001, database.number("SELECT count(*) FROM big"));
        } finally {
            FileTree.delete(logs);
        }
    }

    private static final int DISK_MEGABYTES = 300;

    /** The node, not its PostgreSQL servers: those go on, and reach nobody. */
    private void freezeAndThaw(GenerationNodeProcess node, FaultDatabase database) throws Exception {
        long generation = database.generation();
        ProcessSignal.STOP.send(node.pid());
        try {
            database.awaitReadyAfter(generation);
            assertTrue(runsThere(database));
            assertTrue(runsHere(database));
        } finally {
            ProcessSignal.CONT.send(node.pid());
        }
        Awaitility.await("the node ends what nobody owns any more")
                .atMost(WaitLimits.HANG)
                .until(() -> !runsThere(database));
    }
}
