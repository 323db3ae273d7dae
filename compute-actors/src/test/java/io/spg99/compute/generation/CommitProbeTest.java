package io.spg99.compute.generation;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.compute.generation.GenerationEvent.Probed.Stage;
import io.spg99.postgres.Programs;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the probe of a real writer reports, and what it leaves behind. */
@Slow.Control
class CommitProbeTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private TestDatabase database;
    private TestDatabase.Run generation;
    private WriterAddress writer;
    private Connection agent;

    @BeforeEach
    void aWriter() throws Exception {
        database = new TestDatabase(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
        agent = AgentSession.open(writer.socket().orElseThrow(), HANG);
    }

    @AfterEach
    void end() throws SQLException {
        agent.close();
        generation.actor.tell(GenerationCommand.Kill.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
    }

    private String value(String query) throws SQLException {
        try (Statement statement = agent.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }

    private void awaitStage(Stage wanted) {
        await(wanted.name()).until(() -> {
            generation.actor.tell(GenerationCommand.Probe.INSTANCE);
            generation.actor.tell(GenerationCommand.Probe.INSTANCE);
            return ((Probed) TestDatabase.next(generation.owner)).stage() == wanted;
        });
    }

    private static void signal(String signal, String pid) throws IOException {
        Programs.run(List.of("/bin/sh", "-c", "kill -$0 $1", signal, pid), Map.of(), "", HANG);
    }

    private Path pgdata() {
        return generation.node.files().run().pgdata(generation.spec);
    }

    @Test
    void givenAnIdleWriter_thenTheProbePassesWithoutWalOrATransactionId_alsoAtTheBeginningOfASegment() {
        String marks = "SELECT pg_current_wal_insert_lsn() || ' ' || pg_snapshot_xmax(pg_current_snapshot())";
        // The agent's first tasks and the background writer may still write something.
        await().untilAsserted(() -> {
            value("SELECT pg_switch_wal()");
            String before = value(marks);
            new CommitProbe(writer.socket().orElseThrow(), database.base.segmentSize()).run();
            assertEquals(before, value(marks));
        });
        assertTrue(Files.exists(pgdata().resolve("pg_stat_tmp/spg99_probe")));
        awaitStage(Stage.PASSED);
    }

    @Test
    void givenWalThatNobodyFlushes_thenTheProbeDoes() throws Exception {
        signal("STOP", value("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"));
        String end = value("SELECT pg_logical_emit_message(false, 'test', 'unflushed')");

        awaitStage(Stage.PASSED);

        assertEquals("t", value("SELECT pg_current_wal_flush_lsn() > '" + end + "'"));
    }

    @Test
    void givenAStoppedWalSender_thenTheProbeWaitsForTheSafekeepers_untilItContinues() throws Exception {
        String sender = value("SELECT min(pid) FROM pg_stat_replication");
        signal("STOP", sender);
        value("SELECT pg_logical_emit_message(false, 'test', 'unsent', true)");

        awaitStage(Stage.SAFEKEEPERS);
        signal("CONT", sender);
        awaitStage(Stage.PASSED);
    }

    @Test
    void givenAFileWhoseWriteHangs_thenTheProbeWaitsForTheDisk() throws Exception {
        Path file = pgdata().resolve("pg_stat_tmp/spg99_probe");
        Programs.run(List.of("mkfifo", "-m", "666", file.toString()), Map.of(), "", HANG);

        awaitStage(Stage.DISK);
        assertEquals("1\n", Files.readString(file));
        Files.delete(file);
        awaitStage(Stage.PASSED);
    }

    /** A catalog's block may have to come from a bucket that is away, and only a login is excused for that. */
    @Test
    void afterItsLogin_theProbeReadsNoCatalog() throws Exception {
        Path file = pgdata().resolve("pg_stat_tmp/spg99_probe");
        Programs.run(List.of("mkfifo", "-m", "666", file.toString()), Map.of(), "", HANG);
        awaitStage(Stage.DISK);
        signal("STOP", value("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"));
        String catalogs = value("SELECT string_agg(relname, ',') FROM pg_class"
                + " WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND NOT relisshared");
        agent.setAutoCommit(false);
        try (Statement statement = agent.createStatement()) {
            statement.execute("LOCK " + catalogs);
        }

        assertEquals("1\n", assertTimeoutPreemptively(HANG, () -> Files.readString(file)));

        awaitStage(Stage.PASSED);
    }

    @Test
    void givenADiskThatRefusesTheFile_thenThatIsAnAnswer() throws Exception {
        Files.createDirectory(pgdata().resolve("pg_stat_tmp/spg99_probe"));

        awaitStage(Stage.PASSED);
    }

    @Test
    void givenAStoppedPostmaster_thenTheProbeWaitsForItsLogin() throws Exception {
        String postmaster = TestDatabase.postmaster(pgdata()).orElseThrow().toString();
        signal("STOP", postmaster);

        for (int request = 0; request < 5; request++) {
            awaitStage(Stage.LOGIN);
        }
        signal("CONT", postmaster);
        awaitStage(Stage.PASSED);
    }

    @Test
    void givenABusyQuery_thenItDoesNotExcuseALoginThatHangs() throws Exception {
        Connection busy = database.connect(writer);
        Thread.startVirtualThread(() -> {
            try (busy;
                    Statement statement = busy.createStatement()) {
                statement.execute("DO $$ BEGIN LOOP END LOOP; END $$");
            } catch (SQLException endOfTheServer) {
                // The query has no other end.
            }
        });
        await().until(() -> value("SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'DO $$ BEGIN LOOP%'")
                .equals("1"));
        String postmaster = TestDatabase.postmaster(pgdata()).orElseThrow().toString();
        signal("STOP", postmaster);

        await().until(() -> {
            generation.actor.tell(GenerationCommand.Probe.INSTANCE);
            generation.actor.tell(GenerationCommand.Probe.INSTANCE);
            return TestDatabase.next(generation.owner).equals(new Probed(2, Stage.LOGIN, false, false));
        });
        signal("CONT", postmaster);
    }

    @Test
    void theEndOfTheRecordsIsBeforeTheHeaderOfAnEmptyPage() {
        long segment = 1 << 20;
        Map.of(segment + 40, segment, 8192L + 24, 8192L, 8192L + 40, 8192L + 40, 5000L, 5000L)
                .forEach((insert, end) ->
                        assertEquals(new Lsn(end), CommitProbe.endOfRecords(new Lsn(insert), segment)));
    }
}
