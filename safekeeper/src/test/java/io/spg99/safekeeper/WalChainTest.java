package io.spg99.safekeeper;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WalSegmentName;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterNames;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Real PostgreSQL writers over three Safekeepers and their quorum. */
@Slow.Storage
class WalChainTest {

    private static final SafekeeperId SK1 = SafekeeperId.ALL.get(0);
    private static final SafekeeperId SK2 = SafekeeperId.ALL.get(1);
    private static final SafekeeperId SK3 = SafekeeperId.ALL.get(2);

    private static TestWriters postgres;
    private static TlsIdentity safekeeperIdentity;
    private static TlsIdentity computeIdentity;

    private TimelineBase base;
    private Path directory;
    private TestSafekeepers safekeepers;
    private ActorRef<QuorumCommand> quorum;
    private TestProbe<QuorumEvent> quorumEvents;

    @BeforeAll
    static void unpack() throws Exception {
        postgres = new TestWriters();
        safekeeperIdentity = postgres.pki().issue(TlsIdentity.SAFEKEEPER);
        computeIdentity = postgres.pki().issue("spg99-standby");
    }

    @AfterAll
    static void remove() throws Exception {
        postgres.close();
    }

    @BeforeEach
    void create() throws IOException {
        base = postgres.base();
        directory = Files.createTempDirectory("spg99-safekeepers");
        safekeepers = new TestSafekeepers(directory, safekeeperIdentity);
        quorum = safekeepers.quorum(base);
        quorumEvents = safekeepers.kit().createTestProbe(QuorumEvent.class);
        safekeepers.ask(quorum, QuorumReply.Created.class, QuorumCommand.Create::new);
    }

    @AfterEach
    void stop() throws Exception {
        postgres.killAll();
        safekeepers.close();
        FileTree.delete(directory);
    }

    /** Passes on the one thing that is not said in the course of things. */
    private ActorRef<QuorumEvent> unfollowables() {
        TestProbe<QuorumEvent> probe = quorumEvents;
        return safekeepers.kit().spawn(Behaviors.receiveMessage(event -> {
            if (event instanceof QuorumEvent.Unfollowable) {
                probe.getRef().tell(event);
            }
            return Behaviors.same();
        }));
    }

    private QuorumReply.Prepared prepare(ActorRef<QuorumCommand> by, int generation) {
        return safekeepers.ask(
                by, QuorumReply.Prepared.class, asker -> TestSafekeepers.prepare(generation, asker, unfollowables()));
    }

    private TestWriters.Generation start(QuorumReply.Prepared prepared) throws Exception {
        return postgres.start(prepared.generation(), prepared.history(), prepared.end(), prepared.sources());
    }

    private void follow(ActorRef<QuorumCommand> by, TestWriters.Generation writer) {
        safekeepers.ask(
                by,
                QuorumReply.Following.class,
                asker -> new QuorumCommand.Follow(writer.number(), writer.address(), asker, unfollowables()));
    }

    private TestWriters.Generation run(ActorRef<QuorumCommand> by, int generation) throws Exception {
        TestWriters.Generation writer = start(prepare(by, generation));
        follow(by, writer);
        return writer;
    }

    private void awaitCaughtUp(SafekeeperId id, Lsn lsn) {
        // Own limit: after a minute, a Safekeeper would replace a stream that has stalled.
        Awaitility.await(id + " has " + lsn)
                .atMost(Duration.ofSeconds(55))
                .untilAsserted(() -> assertFalse(
                        safekeepers.position(id, base.timeline()).flushed().isBefore(lsn)));
    }

    private static void execute(TestWriters.Generation writer, String... statements) throws SQLException {
        try (Connection connection = writer.connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private static String query(TestWriters.Generation writer, String sql) throws SQLException {
        try (Connection connection = writer.connect();
                ResultSet row = connection.createStatement().executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }

    private static Lsn flushed(TestWriters.Generation writer) throws SQLException {
        return Lsn.parse(query(writer, "SELECT pg_current_wal_flush_lsn()"));
    }

    /** Not on the common pool: on two cores it has one thread, which also reports the end of a server. */
    private static CompletableFuture<Void> executing(TestWriters.Generation writer, String sql) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        execute(writer, sql);
                    } catch (SQLException e) {
                        throw new IllegalStateException(e);
                    }
                },
                Thread::startVirtualThread);
    }

    @Test
    void givenAWriter_whenItCommits_thenAllThreeSafekeepersHaveItsWalByteForByte() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);

        execute(
                writer,
                "CREATE TABLE ledger (id int PRIMARY KEY, note text)",
                "INSERT INTO ledger SELECT i, repeat('x', 200) FROM generate_series(1, 20000) i",
                "SELECT pg_switch_wal()",
                "INSERT INTO ledger VALUES (0, 'after the switch')");
        Lsn end = flushed(writer);

        assertEquals("2", query(writer, "SELECT timeline_id FROM pg_control_checkpoint()"));
        for (SafekeeperId id : SafekeeperId.ALL) {
            awaitCaughtUp(id, end);
            compareWithWriter(writer, id, end);
        }
        Duration stopping = writer.stop();
        // A shutdown that waited for an answer would end only at wal_sender_timeout, after 60 s.
        assertFalse(writer.log().contains("replication timeout"), writer::log);
        assertTrue(stopping.toSeconds() < 30, "an orderly shutdown waits for no timeout: took=" + stopping);
    }

    /** Fetches all WAL from one Safekeeper and compares it with the writer's own segment files. */
    private void compareWithWriter(TestWriters.Generation writer, SafekeeperId id, Lsn end) throws Exception {
        QuorumReply.Positions positions =
                safekeepers.ask(quorum, QuorumReply.Positions.class, QuorumCommand.GetPositions::new);
        assertEquals(2, positions.generation());
        SafekeeperReply.Position position = safekeepers.position(id, base.timeline());
        WalHistory history = base.history().append(2, base.end());
        Path copy = Files.createDirectory(directory.resolve("copy-" + id));
        try (WalSegmentFiles files = new WalSegmentFiles(copy, history, base.segmentSize())) {
            new WalFetch(base.timeline(), computeIdentity, "test")
                    .fetch(List.of(safekeepers.source(id)), history, base.start(), end, files);
        }
        assertFalse(position.flushed().isBefore(end));
        int compared = 0;
        try (var files = Files.list(copy)) {
            for (Path file : files.sorted().toList()) {
                Path own = writer.wal().resolve(file.getFileName());
                if (Files.exists(own)) {
                    byte[] expected = Files.readAllBytes(own);
                    byte[] actual = Files.readAllBytes(file);
                    long segment = Long.parseLong(file.getFileName().toString().substring(16), 16);
                    if (segment == end.segment(base.segmentSize())) {
                        Arrays.fill(expected, end.offset(base.segmentSize()), expected.length, (byte) 0);
                    }
                    assertArrayEquals(expected, actual, file.getFileName().toString());
                    compared++;
                }
            }
        }
        assertTrue(compared >= 2, "segments compared: " + compared);
    }

    @Test
    void givenOneSafekeeperDown_whenCommitting_thenCommitsGoOnAndItCatchesUp() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int)");

        safekeepers.stop(SK3);
        execute(writer, "INSERT INTO t SELECT generate_series(1, 30000)", "SELECT pg_switch_wal()", "CHECKPOINT");
        execute(writer, "INSERT INTO t SELECT generate_series(1, 30000)", "SELECT pg_switch_wal()", "CHECKPOINT");
        execute(writer, "INSERT INTO t VALUES (0)");
        Lsn end = flushed(writer);
        safekeepers.start(SK3);

        awaitCaughtUp(SK3, end);
    }

    /** Ends the segments that {@code megabytes} of WAL fill, in a transaction that is still open, and checkpoints. */
    private static void runAhead(Connection connection, TestWriters.Generation writer, int megabytes)
            throws SQLException {
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(
                    "INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series(1, " + megabytes * 1000 + ") i");
        }
        execute(writer, "SELECT pg_switch_wal()", "CHECKPOINT", "CHECKPOINT");
    }

    private Path segment(TestWriters.Generation writer, Lsn lsn) {
        return writer.wal()
                .resolve(WalSegmentName.of(writer.number(), lsn.segment(base.segmentSize()), base.segmentSize()));
    }

    private static long megabytesOfWal(TestWriters.Generation writer) throws IOException {
        try (var files = Files.list(writer.wal())) {
            return files.filter(Files::isRegularFile)
                            .mapToLong(file -> file.toFile().length())
                            .sum()
                    >> 20;
        }
    }

    @Test
    void givenAllSafekeepersDown_whenTheWriterRunsAhead_thenItKeepsWhatTheyLack() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int, filler text)");
        Lsn begin = flushed(writer);
        SafekeeperId.ALL.forEach(safekeepers::stop);

        try (Connection load = writer.connect()) {
            runAhead(load, writer, 30);
            assertTrue(Files.exists(segment(writer, begin)));
            for (SafekeeperId id : SafekeeperId.ALL) {
                safekeepers.start(id);
            }
            load.commit();
        }

        assertEquals("30000", query(writer, "SELECT count(*) FROM t"));
        for (SafekeeperId id : SafekeeperId.ALL) {
            awaitCaughtUp(id, flushed(writer));
        }
        quorumEvents.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenOneSafekeeperDown_whenALoadGoesOn_thenItsWalIsNotKeptAndItFillsUpFromAPeer() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int, filler text)");
        Lsn begin = flushed(writer);
        safekeepers.stop(SK3);

        try (Connection load = writer.connect()) {
            runAhead(load, writer, 100);
            load.commit();
        }
        Awaitility.await("WAL that two Safekeepers have is removed")
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> {
                    execute(writer, "CHECKPOINT");
                    assertTrue(megabytesOfWal(writer) < 70, () -> "left: " + wal(writer));
                });
        assertFalse(Files.exists(segment(writer, begin)));
        safekeepers.start(SK3);

        awaitCaughtUp(SK3, flushed(writer));
        safekeepers.stop(SK1);
        execute(writer, "INSERT INTO t VALUES (0)");
    }

    private static String wal(TestWriters.Generation writer) {
        try {
            return megabytesOfWal(writer) + " MB, slot at "
                    + query(
                            writer,
                            "SELECT string_agg(slot_name || ' ' || restart_lsn, ', ') FROM pg_replication_slots");
        } catch (IOException | SQLException e) {
            return e.toString();
        }
    }

    @Test
    void givenNoSlot_whenTheWriterRemovesWhatNoTwoHave_thenTheOwnerHearsThatItCannotBeFollowed() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int, filler text)");
        Lsn begin = flushed(writer);
        SafekeeperId.ALL.forEach(safekeepers::stop);

        try (Connection load = writer.connect()) {
            execute(writer, "SELECT pg_drop_replication_slot('" + WriterNames.QUORUM_SLOT + "')");
            runAhead(load, writer, 30);
            assertFalse(Files.exists(segment(writer, begin)));
            for (SafekeeperId id : SafekeeperId.ALL) {
                safekeepers.start(id);
            }
            QuorumEvent.Unfollowable event = quorumEvents.expectMessageClass(QuorumEvent.Unfollowable.class);
            assertEquals(2, event.generation());
        }
        // What was acknowledged is there in the next generation.
        quorum.tell(new QuorumCommand.Release(2));
        writer.kill();
        assertEquals("0", query(run(quorum, 3), "SELECT count(*) FROM t"));
    }

    @Test
    void givenTwoSafekeepersDown_whenCommitting_thenTheCommitWaitsForTheSecond() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int)");
        safekeepers.stop(SK2);
        safekeepers.stop(SK3);

        CompletableFuture<Void> commit = executing(writer, "INSERT INTO t VALUES (1)");
        assertThrows(TimeoutException.class, () -> commit.get(700, TimeUnit.MILLISECONDS));
        safekeepers.start(SK2);

        commit.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void givenAWriter_whenAHigherGenerationIsPromised_thenItsCommitsHangAndNothingAcknowledgedIsLost()
            throws Exception {
        TestWriters.Generation old = run(quorum, 2);
        execute(old, "CREATE TABLE t (id int)", "INSERT INTO t SELECT generate_series(1, 100)");

        ActorRef<QuorumCommand> successor = safekeepers.quorum(base);
        QuorumReply.Prepared prepared = prepare(successor, 4);
        CompletableFuture<Void> commit = executing(old, "INSERT INTO t VALUES (-1)");
        assertThrows(TimeoutException.class, () -> commit.get(700, TimeUnit.MILLISECONDS));
        TestWriters.Generation next = start(prepared);
        follow(successor, next);

        assertEquals("100", query(next, "SELECT count(*) FROM t"));
        assertFalse(commit.isDone(), "a deposed writer acknowledged a commit");
        execute(next, "INSERT INTO t VALUES (101)");
        assertEquals(
                "000000040000",
                query(next, "SELECT pg_walfile_name(pg_current_wal_lsn())").substring(0, 12));
        assertEquals(
                QuorumReply.Superseded.class,
                safekeepers
                        .ask(
                                quorum,
                                QuorumReply.Superseded.class,
                                asker -> TestSafekeepers.prepare(3, asker, unfollowables()))
                        .getClass());

        // After a clean stop the next generation begins where the shutdown checkpoint ends.
        next.stop();
        successor.tell(new QuorumCommand.Release(4));
        TestWriters.Generation third = run(successor, 5);
        assertEquals("101", query(third, "SELECT count(*) FROM t"));
    }

    @Test
    void whenTheActorOfATimelineFails_thenItsSafekeeperStillHasTheTimeline() {
        // Without the other two, nobody can copy the timeline to it again.
        Awaitility.await().until(() -> safekeepers.votes(SK1, base.timeline()));
        safekeepers.stop(SK2);
        safekeepers.stop(SK3);

        Awaitility.await().until(() -> safekeepers.failActor(SK1, base.timeline()));

        Awaitility.await().until(() -> safekeepers.votes(SK1, base.timeline()));
    }

    @Test
    void givenATimelineThatWasClosed_whenItIsUsed_thenItServesItsWalAndTakesTheNextWriter() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE kept AS SELECT 1 AS n");
        Lsn end = flushed(writer);
        awaitCaughtUp(SK1, end);
        writer.stop();
        quorum.tell(new QuorumCommand.Release(2));

        Awaitility.await()
                .until(() -> SafekeeperId.ALL.stream().noneMatch(id -> safekeepers.hasActor(id, base.timeline())));

        // Nobody tells the quorum position again, and a client reads only up to it.
        new WalFetch(base.timeline(), computeIdentity, "test")
                .fetch(
                        List.of(safekeepers.source(SK1)),
                        base.history().append(2, base.end()),
                        base.start(),
                        end,
                        (at, bytes) -> {});
        assertEquals("1", query(run(quorum, 3), "SELECT n FROM kept"));
    }

    @Test
    void givenAStoppedWriter_whenSafekeepersRestart_thenPositionsAreTheSame() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int)", "INSERT INTO t SELECT generate_series(1, 1000)");
        writer.stop();
        quorum.tell(new QuorumCommand.Release(2));
        QuorumReply.Prepared before = prepare(quorum, 3);

        for (SafekeeperId id : SafekeeperId.ALL) {
            safekeepers.stop(id);
            safekeepers.start(id);
        }

        QuorumReply.Prepared after = prepare(quorum, 5);
        assertEquals(before.end(), after.end());
        assertEquals(before.history(), after.history());
    }

    @Test
    void givenASafekeeperThatHasGivenBackRoom_whenItFetchesWhatItMissed_thenThatTakesNoWholeSegmentEither()
            throws Exception {
        TestWriters.Generation followed = run(quorum, 2);
        awaitCaughtUp(SK3, flushed(followed));
        safekeepers.stop(SK3);
        followed.stop();
        run(quorum, 3).stop();
        safekeepers.start(SK3);
        TestProbe<SafekeeperReply> owner = safekeepers.kit().createTestProbe(SafekeeperReply.class);
        long token = 7;
        SafekeeperCommand promise = new SafekeeperCommand.Promise(base.timeline(), 4, token, false, owner.getRef());
        safekeepers.ref(SK1).tell(promise);
        SafekeeperReply.Promised ahead = owner.expectMessageClass(SafekeeperReply.Promised.class);
        safekeepers.ref(SK3).tell(promise);
        owner.expectMessageClass(SafekeeperReply.Promised.class);
        awaitCut(SK3, 2, ahead.flushed());

        safekeepers
                .ref(SK3)
                .tell(new SafekeeperCommand.Establish(
                        base.timeline(),
                        4,
                        token,
                        ahead.history(),
                        ahead.flushed(),
                        ahead.horizon(),
                        List.of(ahead.source()),
                        true,
                        owner.getRef()));

        owner.expectMessageClass(SafekeeperReply.Established.class);
        awaitCut(SK3, 3, ahead.flushed());
    }

    /** Until that generation's file of the segment with that position is shorter than a segment. */
    private void awaitCut(SafekeeperId id, int generation, Lsn within) {
        int size = base.segmentSize();
        Path file = safekeepers
                .directory(id)
                .resolve("timelines/" + base.timeline())
                .resolve(WalSegmentName.of(generation, within.segment(size), size));
        Awaitility.await(file + " is cut").until(() -> Files.size(file) < size);
    }

    @Test
    void givenALostDisk_whenFollowing_thenItIsRestoredFromItsPeersAndVotesAgain() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int)", "INSERT INTO t SELECT generate_series(1, 1000)");

        safekeepers.replace(SK1);
        execute(writer, "INSERT INTO t VALUES (1)");
        awaitCaughtUp(SK1, flushed(writer));

        safekeepers.stop(SK3);
        ActorRef<QuorumCommand> successor = safekeepers.quorum(base);
        assertEquals("1001", query(run(successor, 3), "SELECT count(*) FROM t"));
    }

    @Test
    void givenATimelineThatSleeps_whenEachStoreIsReplacedInTurn_thenItStillHasEverything() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE kept (id int)", "INSERT INTO kept SELECT generate_series(1, 1000)");
        writer.stop();
        quorum.tell(new QuorumCommand.Release(2));
        safekeepers.kit().stop(quorum);
        // Nobody uses it from then on: the first store to be replaced is filled by two that have not even opened it.
        for (SafekeeperId id : SafekeeperId.ALL) {
            safekeepers.stop(id);
            safekeepers.start(id);
        }

        for (SafekeeperId id : SafekeeperId.ALL) {
            safekeepers.replace(id);
            awaitVote(id);
        }

        ActorRef<QuorumCommand> next = safekeepers.quorum(base);
        int generation = safekeepers.position(SK1, base.timeline()).promised() + 1;
        assertEquals("1000", query(run(next, generation), "SELECT count(*) FROM kept"));
    }

    @Test
    void givenARunningWriter_whenItsSafekeeperIsReplaced_thenTheFormerStoreCannotFollowItAgain() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE kept (id int)");
        safekeepers.awaitAllWhole();
        safekeepers.stop(SK1);
        Path former = directory.resolve("former");
        Files.move(safekeepers.directory(SK1), former);
        safekeepers.start(SK1);
        awaitVote(SK1);
        execute(writer, "INSERT INTO kept VALUES (1)");

        assertEquals("sk1,sk1_out", query(writer, """
                SELECT string_agg(slot_name, ',' ORDER BY slot_name) FROM pg_replication_slots
                WHERE slot_name ~ '^sk1(_out)?$' AND NOT temporary AND restart_lsn IS NULL"""));
        safekeepers.stop(SK1);
        Files.move(safekeepers.directory(SK1), directory.resolve("successor"));
        Files.move(former, safekeepers.directory(SK1));
        safekeepers.spawn(SK1);
        TestProbe<SafekeeperReply> probe = safekeepers.kit().createTestProbe(SafekeeperReply.class);
        Awaitility.await("the former store knows that it was replaced").untilAsserted(() -> {
            safekeepers.ref(SK1).tell(new SafekeeperCommand.GetPosition(base.timeline(), probe.getRef()));
            probe.expectNoMessage(Duration.ofMillis(200));
        });
        execute(writer, "INSERT INTO kept VALUES (2)");
    }

    private void awaitVote(SafekeeperId id) {
        Awaitility.await(id + " has a vote").until(() -> safekeepers.votes(id, base.timeline()));
    }

    @Test
    void givenATimelineOfAnotherGroup_whenASafekeeperIsAskedToCreateIt_thenItRefuses() {
        TimelineId foreign = base.timeline().in(new SafekeeperGroup(2));
        TestProbe<SafekeeperReply> replies = safekeepers.kit().createTestProbe();
        SafekeeperId id = SafekeeperId.ALL.getFirst();

        SafekeeperId.ALL.forEach(each -> safekeepers
                .ref(each)
                .tell(new SafekeeperCommand.Create(
                        new TimelineBase(
                                foreign, base.systemIdentifier(), base.segmentSize(), base.start(), base.firstWal()),
                        replies.ref())));

        for (SafekeeperReply reply : replies.receiveSeveralMessages(3)) {
            assertEquals(
                    "is in group 1, but the timeline belongs to group 2",
                    assertInstanceOf(SafekeeperReply.Failed.class, reply).reason());
        }
        assertFalse(Files.exists(safekeepers.directory(id).resolve("timelines").resolve(foreign.value())));
    }

    @Test
    void givenAConnectionOfASafekeeper_whenItConnectsOnceMore_thenOnlyAfterTheFirstHasEnded() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        ReplicationTarget target = new ReplicationTarget(
                writer.address().host(),
                writer.address().port(),
                WriterNames.SAFEKEEPER_ROLE,
                "sk9",
                safekeeperIdentity,
                HANG,
                HANG,
                Optional.empty(),
                SafekeeperGroup.FIRST);
        try (ReplicationConnection second = PgReplicationConnection.open(target)) {
            try (ReplicationConnection first = PgReplicationConnection.open(target)) {
                first.claim("sk9");
                assertThrows(ReplicationException.class, () -> second.claim("sk9"));
            }
            Awaitility.await("the first one's end is noticed").untilAsserted(() -> second.claim("sk9"));
        }
    }

    @Test
    void givenTwoGenerations_whenPgReceivewalFollows_thenItsFilesAreTheWritersFiles() throws Exception {
        TestWriters.Generation writer = run(quorum, 2);
        execute(writer, "CREATE TABLE t (id int)");
        Path target = Files.createDirectory(directory.resolve("received"));
        Process receiver = receivewal(target);
        try {
            String segment = query(writer, "SELECT pg_walfile_name(pg_current_wal_lsn())");
            // It begins with the segment that is current when it connects.
            awaitReceived(target, segment + ".partial");
            execute(writer, "INSERT INTO t SELECT generate_series(1, 1000)", "SELECT pg_switch_wal()");
            execute(writer, "INSERT INTO t VALUES (0)");
            awaitReceived(target, segment);
            assertArrayEquals(
                    Files.readAllBytes(writer.wal().resolve(segment)), Files.readAllBytes(target.resolve(segment)));
            writer.stop();
            quorum.tell(new QuorumCommand.Release(2));

            TestWriters.Generation next = run(quorum, 3);
            segment = query(next, "SELECT pg_walfile_name(pg_current_wal_lsn())");
            execute(next, "INSERT INTO t SELECT generate_series(1, 1000)", "SELECT pg_switch_wal()");
            execute(next, "INSERT INTO t VALUES (0)");
            awaitReceived(target, segment);
            assertArrayEquals(
                    Files.readAllBytes(next.wal().resolve(segment)), Files.readAllBytes(target.resolve(segment)));
            assertTrue(Files.exists(target.resolve("00000003.history")));
        } finally {
            receiver.destroyForcibly().waitFor();
        }
    }

    private Process receivewal(Path target) throws IOException {
        WalSource source = safekeepers.source(SK1);
        String connection = "host=%s port=%d user=%s sslmode=verify-ca sslcert=%s sslkey=%s sslrootcert=%s"
                .formatted(
                        source.host(),
                        source.port(),
                        base.timeline(),
                        computeIdentity.certificate(),
                        privateKey(),
                        computeIdentity.ca());
        return new ProcessBuilder(
                        "pg_receivewal", "--no-loop", "--synchronous", "-D", target.toString(), "-d", connection)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("pg_receivewal.log").toFile())
                .start();
    }

    private void awaitReceived(Path target, String segment) {
        Awaitility.await("pg_receivewal has all of " + segment)
                .untilAsserted(() -> assertTrue(Files.exists(target.resolve(segment)), () -> {
                    try {
                        return Files.readString(directory.resolve("pg_receivewal.log"));
                    } catch (IOException e) {
                        return e.toString();
                    }
                }));
    }

    private Path privateKey() throws IOException {
        Path key = directory.resolve("client.key");
        Files.copy(computeIdentity.key(), key);
        Files.setPosixFilePermissions(key, java.nio.file.attribute.PosixFilePermissions.fromString("rw-------"));
        return key;
    }

    @Test
    void givenATimeline_whenDeleted_thenNothingOfItIsLeft() throws Exception {
        safekeepers.ask(quorum, QuorumReply.Deleted.class, QuorumCommand.Delete::new);

        for (SafekeeperId id : SafekeeperId.ALL) {
            TestProbe<SafekeeperReply> probe = safekeepers.kit().createTestProbe(SafekeeperReply.class);
            safekeepers.ref(id).tell(new SafekeeperCommand.Promise(base.timeline(), 2, 1, false, probe.getRef()));
            probe.expectMessageClass(SafekeeperReply.UnknownTimeline.class);
            try (var files = Files.list(safekeepers.directory(id).resolve("timelines"))) {
                assertEquals(0, files.count());
            }
        }
    }

    @Test
    void givenADamagedControlFile_whenASafekeeperStarts_thenItFailsAndTheOthersGoOn() throws Exception {
        safekeepers.stop(SK1);
        Path control = safekeepers
                .directory(SK1)
                .resolve("timelines")
                .resolve(base.timeline().value())
                .resolve("control");
        byte[] content = Files.readAllBytes(control);
        content[content.length / 2] ^= 1;
        Files.write(control, content);
        safekeepers.start(SK1);

        TestProbe<SafekeeperReply> probe = safekeepers.kit().createTestProbe(SafekeeperReply.class);
        safekeepers.ref(SK1).tell(new SafekeeperCommand.Promise(base.timeline(), 2, 1, false, probe.getRef()));
        SafekeeperReply.Failed failed = probe.expectMessageClass(SafekeeperReply.Failed.class);

        assertTrue(failed.reason().contains("control file damaged"), failed.reason());
        Awaitility.await("its node is told of the failure")
                .until(() -> safekeepers.failedDisks().contains(SK1));
        assertEquals(2, prepare(quorum, 2).sources().size());
    }

    @Test
    void givenARunningSafekeeper_whenASecondUsesItsDirectory_thenItIsRefused() {
        IOException refused = assertThrows(
                IOException.class,
                () -> Safekeeper.create(
                        new SafekeeperSettings(
                                SK1,
                                safekeepers.directory(SK1),
                                "127.0.0.1",
                                0,
                                "127.0.0.1",
                                safekeeperIdentity,
                                PgReplicationConnection::open,
                                16L << 30,
                                false,
                                SafekeeperGroup.FIRST,
                                new LineageCuts(LineageChunking.DEFAULT, urgent -> true)),
                        () -> {},
                        () -> {}));

        assertTrue(String.valueOf(refused.getMessage()).contains("another Safekeeper"), refused.getMessage());
    }
}
