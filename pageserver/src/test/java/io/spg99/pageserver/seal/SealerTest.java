package io.spg99.pageserver.seal;

import static io.spg99.pageserver.PageserverFixtures.redoJob;
import static io.spg99.pageserver.PageserverFixtures.snapshotFiles;
import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static io.spg99.pageserver.Workload.ask;
import static io.spg99.pageserver.Workload.run;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.thread.Parallel;
import io.spg99.compute.image.SnapshotFiles;
import io.spg99.pageserver.HangingPostgres;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.Workload;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.SealRequest.Contents;
import io.spg99.storage.history.SealRequest.Cut;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Seals by real PostgreSQL over the archived WAL of real writers, and writers and redo on their results. */
@Slow.Storage
class SealerTest {

    private static final String PASSWORD = "SELECT rolpassword IS NOT NULL FROM pg_authid WHERE rolname = 'reader'";
    private static final String PREPARED = "SELECT gid FROM pg_prepared_xacts";
    private static final String ROWS = "SELECT string_agg(id::text, ',' ORDER BY id) FROM ledger";

    private static TestTimelines timelines;
    private static RedoWorker worker;
    private static Sealer sealer;

    /** It has had two writers, and has a snapshot in the middle of the first one's WAL. */
    private static Timeline parent;

    private static Manifest snapshot;
    private static Mark beforeSnapshot;
    private static Mark afterSnapshot;
    private static Mark inSecondGeneration;
    private static Lsn segmentBoundary;
    private static Lsn archived;

    /** A moment between two commits, and what the database held then. */
    private record Mark(Lsn lsn, Instant time, Map<String, String> contents, long number) {}

    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
        worker = timelines.redoWorker(timelines.objects);
        sealer = timelines.sealer(timelines.binaries, timelines.objects);
        parent = timelines.timeline();
        parent.start();
        try (Connection connection = parent.connect()) {
            run(
                    connection,
                    "CREATE EXTENSION amcheck",
                    "CREATE TABLE ledger (id int PRIMARY KEY)",
                    "CREATE TABLE big WITH (autovacuum_enabled = off)"
                            + " AS SELECT i, md5(i::text) FROM generate_series(1, 40000) i",
                    "CREATE INDEX ON big (md5)",
                    "SET spg99.durable_unlogged_tables = off",
                    "CREATE UNLOGGED TABLE scratch (id int PRIMARY KEY)",
                    "CREATE SEQUENCE numbers",
                    "CREATE ROLE reader LOGIN PASSWORD 'secret'",
                    "INSERT INTO ledger VALUES (1)");
            beforeSnapshot = mark(connection);
            snapshot = parent.publish(worker, connection);
            afterSnapshot = leaveTransactionsUnfinished(connection);
        }
        parent.kill();
        parent.start();
        try (Connection connection = parent.connect()) {
            run(connection, "INSERT INTO ledger VALUES (3)", "UPDATE big SET md5 = 'changed' WHERE i % 5000 = 0");
            inSecondGeneration = mark(connection);
            run(connection, "SELECT pg_switch_wal()");
            segmentBoundary = Lsn.parse(ask(connection, "SELECT pg_current_wal_insert_lsn()"))
                    .segmentStart(parent.base.segmentSize());
            run(connection, "DROP TABLE big", "INSERT INTO ledger VALUES (4)");
        }
        parent.stop();
        archived = archive(parent, parent.prepare());
    }

    /** The mark has an open and a prepared transaction, which share a row lock and so have a multixact. */
    private static Mark leaveTransactionsUnfinished(Connection connection) throws SQLException {
        try (Connection open = parent.connect()) {
            run(open, "BEGIN", "INSERT INTO ledger VALUES (100)", "SELECT FROM ledger WHERE id = 1 FOR SHARE");
            run(
                    connection,
                    "BEGIN",
                    "INSERT INTO ledger VALUES (200)",
                    "SELECT FROM ledger WHERE id = 1 FOR SHARE",
                    "PREPARE TRANSACTION 'it''s {open}'",
                    "INSERT INTO ledger VALUES (2)");
            Mark mark = mark(connection);
            run(connection, "INSERT INTO scratch VALUES (1)", "DELETE FROM big WHERE i < 100");
            return mark;
        }
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    private static Mark mark(Connection connection) throws SQLException {
        long number = Long.parseLong(ask(connection, "SELECT nextval('numbers')"));
        Lsn lsn = Lsn.parse(ask(connection, "SELECT pg_current_wal_insert_lsn()"));
        long micros = Long.parseLong(ask(connection, "SELECT (extract(epoch FROM clock_timestamp()) * 1e6)::bigint"));
        return new Mark(lsn, Instant.EPOCH.plus(micros, ChronoUnit.MICROS), contents(connection), number);
    }

    private static Map<String, String> contents(Connection connection) throws SQLException {
        return Map.of(
                "ledger", ask(connection, ROWS),
                "big", ask(connection, "SELECT count(*) || ' ' || sum(hashtext(md5)) FROM big"));
    }

    private static Lsn archive(Timeline timeline, QuorumReply.Prepared ended) throws IOException {
        walUploader(timelines.objects, timelines.pageserver)
                .archive(timeline.base, ended.history(), ended.end(), ended.sources());
        return ended.end();
    }

    private static Cut at(Lsn lsn) {
        return new Cut(lsn, Optional.of(lsn), Optional.empty());
    }

    private static Cut at(Instant time) {
        return new Cut(archived, Optional.empty(), Optional.of(time));
    }

    private static SealRequest request(TimelineBase source, Cut cut, Lsn notBefore, Contents contents, String name) {
        return new SealRequest(
                TestTimelines.newId(),
                timelines.images.key(),
                source,
                cut,
                notBefore,
                contents,
                new TimelineOwner("id", "tenant", name));
    }

    private static SealRequest branch(TimelineBase source, Cut cut) {
        return request(source, cut, Lsn.ZERO, Contents.BRANCH, "Branch \"1\"");
    }

    private static Timeline started(SealRequest request) throws IOException {
        Timeline timeline =
                timelines.timeline(sealer.seal(request).base(), request.owner().name(), TimelineBase.CREATION);
        timeline.start();
        return timeline;
    }

    private static void assertHolds(Mark mark, Connection connection) throws SQLException {
        assertEquals(mark.contents(), contents(connection));
        assertEquals("0", ask(connection, "SELECT count(*) FROM scratch"), "unlogged tables are empty");
        assertTrue(Long.parseLong(ask(connection, "SELECT nextval('numbers')")) > mark.number());
        Workload.checkPages(connection);
    }

    @Test
    void givenUnfinishedTransactions_whenABranchIsCutAtAnLsn_thenItHasOnlyTheCommittedOnesAndNoPasswords()
            throws Exception {
        SealRequest request = branch(parent.base, at(afterSnapshot.lsn()));
        Sealed sealed = sealer.seal(request);

        assertEquals(List.of(), sealed.preparedTransactions());
        assertEquals(Optional.of(List.of()), SealedLogins.read(timelines.objects, request.timeline()));
        assertNotEquals(parent.base.systemIdentifier(), sealed.base().systemIdentifier());
        assertTrue(sealed.storedBytes() < 100_000, "it shares the parent's layers: " + sealed.storedBytes());
        assertEquals(snapshot.layers().stream().mapToLong(Layer::bytes).sum(), sealed.sharedBytes());
        assertArrayEquals(sealed.base().firstWal(), sealer.seal(request).base().firstWal(), "a repetition");
        Timeline branch = started(request);
        try (Connection connection = branch.connect()) {
            assertHolds(afterSnapshot, connection);
            assertEquals("", ask(connection, PREPARED));
            assertEquals("f", ask(connection, PASSWORD));
            assertEquals("1", ask(connection, "SELECT id FROM ledger WHERE id = 1 FOR UPDATE NOWAIT"));
        }
        branch.kill();
    }

    @Test
    void givenALaterGeneration_whenRestoredToATime_thenPreparedTransactionsAndPasswordsStayAndNumbersRise()
            throws Exception {
        Lsn notBefore = archived.plus(5L << 30);
        Sealed sealed = sealer.seal(
                request(parent.base, at(inSecondGeneration.time()), notBefore, Contents.UNCHANGED, parent.database));

        assertEquals(List.of("it's {open}"), sealed.preparedTransactions());
        assertFalse(sealed.base().start().isBefore(notBefore));
        assertFalse(sealed.lastCommitAt().orElseThrow().isAfter(inSecondGeneration.time()));
        Timeline restored = timelines.timeline(sealed.base(), parent.database, 3000);
        restored.start();
        try (Connection connection = restored.connect()) {
            assertHolds(inSecondGeneration, connection);
            assertEquals("t", ask(connection, PASSWORD));
            String verifier = ask(connection, "SELECT rolpassword FROM pg_authid WHERE rolname = 'reader'");
            assertEquals(
                    Optional.of(List.of(new RoleLogin("reader", verifier, Optional.empty()))),
                    SealedLogins.read(timelines.objects, sealed.base().timeline()));
            run(connection, "COMMIT PREPARED 'it''s {open}'");
        }
        restored.stop();
        QuorumReply.Prepared next = restored.prepare();
        assertEquals(
                3001, worker.advance(restored.job(next)).newest().orElseThrow().generation());
        restored.start(next);
        try (Connection connection = restored.connect()) {
            assertEquals("1,2,3,200", ask(connection, ROWS));
        }
        restored.kill();
    }

    @Test
    void givenTwentyBranchesOfOneTime_whenSealedAtOnce_thenTheyShareAReplayAndDoNotNeedEachOther() throws Exception {
        AtomicInteger replays = new AtomicInteger();
        Sealer shared = timelines.sealer(timelines.binaries, new ForwardingObjectStore(timelines.objects) {
            @Override
            public List<String> listAfter(String prefix, String after) throws IOException {
                // Only a replay lists the WAL from a position on.
                if (prefix.endsWith("/wal/") && !after.equals(prefix)) {
                    replays.incrementAndGet();
                }
                return super.listAfter(prefix, after);
            }
        });
        Optional<Instant> time = Optional.of(beforeSnapshot.time());
        List<SealRequest> requests = IntStream.range(0, 20)
                .mapToObj(i -> archived.plus(-i))
                .map(limit -> branch(parent.base, new Cut(limit, Optional.of(limit), time)))
                .toList();

        List<Sealed> all = Parallel.map(requests, requests.size(), shared::seal);
        Sealed copy = shared.seal(branch(parent.base, at(beforeSnapshot.time())));

        // The first request keeps its result to itself if it gets far before the second one arrives.
        assertTrue(Set.of(1, 2).contains(replays.get()), "replays: " + replays);
        assertEquals(
                20,
                all.stream()
                        .map(made -> made.base().systemIdentifier())
                        .distinct()
                        .count());
        assertEquals(
                List.of(copy.cut()), all.stream().map(Sealed::cut).distinct().toList());
        HistoryCollector collector =
                new HistoryCollector(timelines.objects, Duration.ZERO, Clock.systemUTC(), () -> true);
        for (SealRequest request : requests) {
            collector.delete(request.timeline());
        }
        Timeline branch = timelines.timeline(copy.base(), "copy", TimelineBase.CREATION);
        branch.start();
        try (Connection connection = branch.connect()) {
            assertHolds(beforeSnapshot, connection);
            assertEquals("f", ask(connection, PASSWORD));
            branch.publish(worker, connection);
        }
        branch.kill();
    }

    @Test
    void givenALargeSharedResult_whenItsBranchIsDeletedOrMoreWalCounts_thenTheNextSealReplays() throws Exception {
        Optional<Instant> time = Optional.of(inSecondGeneration.time());
        Cut early = new Cut(beforeSnapshot.lsn(), Optional.of(beforeSnapshot.lsn()), time);
        Sealed first = sealer.seal(branch(parent.base, early));
        Sealed shared = sealer.seal(branch(parent.base, early));
        assertTrue(shared.storedBytes() > 1_200_000, "it is too large to stay in memory");
        assertEquals(first.cut(), sealer.seal(branch(parent.base, early)).cut());

        new HistoryCollector(timelines.objects, Duration.ZERO, Clock.systemUTC(), () -> true)
                .delete(shared.base().timeline());

        assertEquals(first.cut(), sealer.seal(branch(parent.base, early)).cut());
        Lsn later = snapshot.end().plus(-8);
        assertTrue(sealer.seal(branch(parent.base, new Cut(later, Optional.of(later), time)))
                .cut()
                .isAfter(first.cut()));
    }

    @Test
    void givenACutInsideTheFirstRecordOfASegment_whenSealed_thenItEndsWithTheSegmentBefore() throws Exception {
        Lsn insideRecord = segmentBoundary.plus(WalFiles.LONG_HEADER + 8);

        assertEquals(
                segmentBoundary,
                sealer.seal(branch(parent.base, at(insideRecord))).cut());
    }

    @Test
    void givenACutBeforeTheFirstSnapshot_whenSealed_thenTheBaseImageAndTheWalMakeIt() throws Exception {
        Timeline branch = started(
                request(parent.base, at(beforeSnapshot.lsn()), Lsn.ZERO, Contents.BRANCH_WITH_PASSWORDS, "early"));

        try (Connection connection = branch.connect()) {
            assertHolds(beforeSnapshot, connection);
            assertEquals("t", ask(connection, PASSWORD));
        }
        branch.kill();
    }

    @Test
    void givenABranchAtASnapshotsEnd_whenItIsWrittenAndBranched_thenItsBranchReadsBothAncestors() throws Exception {
        Timeline child = started(branch(parent.base, at(snapshot.end())));
        Mark written;
        try (Connection connection = child.connect()) {
            assertHolds(beforeSnapshot, connection);
            run(connection, "INSERT INTO ledger VALUES (7)");
            child.publish(worker, connection);
            written = mark(connection);
            // A seal must connect to this database to roll the transaction back, and must run none of its code.
            run(
                    connection,
                    "CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN"
                            + " IF current_setting('listen_addresses') = '' THEN"
                            + " RAISE 'a seal has run this'; END IF; END $$",
                    "CREATE EVENT TRIGGER refuse ON login EXECUTE FUNCTION refuse()",
                    "BEGIN",
                    "INSERT INTO ledger VALUES (8)",
                    "PREPARE TRANSACTION 'child'");
        }
        child.kill();
        Cut end = new Cut(archive(child, child.prepare()), Optional.empty(), Optional.empty());

        Timeline grandchild = started(request(child.base, end, Lsn.ZERO, Contents.BRANCH, "grandchild"));

        try (Connection connection = grandchild.connect()) {
            assertHolds(written, connection);
        }
        grandchild.kill();
        Manifest first = new SnapshotStore(timelines.objects, grandchild.base.timeline())
                .newest()
                .orElseThrow();
        assertTrue(first.layers().stream()
                .flatMap(layer -> layer.owner().stream())
                .toList()
                .containsAll(List.of(parent.base.timeline(), child.base.timeline())));
    }

    @Test
    void givenEveryKindOfIndexAndRewrite_whenBranchedBetweenThem_thenTheBranchEqualsTheSourceAtThatMoment()
            throws Exception {
        Timeline source = timelines.timeline();
        source.start();
        Workload workload = new Workload(Seed.random().nextLong());
        Map<String, String> expected;
        Lsn cut;
        try (Connection connection = source.connect()) {
            Workload.create(connection);
            workload.change(connection, 0);
            source.publish(worker, connection);
            run(connection, "TRUNCATE volatile");
            workload.change(connection, 2);
            run(connection, "TRUNCATE volatile");
            expected = Workload.fingerprint(connection);
            cut = Lsn.parse(ask(connection, "SELECT pg_current_wal_insert_lsn()"));
            workload.change(connection, 3);
        }
        source.kill();
        archive(source, source.prepare());

        Timeline branch = started(branch(source.base, at(cut)));

        try (Connection connection = branch.connect()) {
            assertEquals(expected, Workload.fingerprint(connection));
            Workload.check(connection);
        }
        branch.kill();
    }

    @Test
    void givenSourcesThatNeverStarted_whenSealed_thenAWriterStartsOnTheResult() throws Exception {
        TimelineBase empty = timelines.images.newBase(TestTimelines.newId());
        TimelineBase sealed = sealer.seal(branch(empty, at(empty.end()))).base();

        Timeline branch = started(request(sealed, at(sealed.end()), Lsn.ZERO, Contents.BRANCH, "second"));

        try (Connection connection = branch.connect()) {
            assertEquals(
                    "tnt_test",
                    ask(connection, "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'second'"));
        }
        branch.kill();
    }

    @Test
    void givenASealedTimelineWithoutSnapshots_whenItIsUsed_thenNothingFallsBackToTheBaseImage() throws Exception {
        TimelineBase sealed =
                sealer.seal(branch(parent.base, at(snapshot.end()))).base();
        timelines.objects.deleteAll(new SnapshotStore(timelines.objects, sealed.timeline()).manifests());
        String image = timelines.images.key();
        SnapshotFiles files = snapshotFiles(
                timelines.images,
                timelines.objects,
                timelines.user,
                timelines.openCaches(ReadThroughSettings.DEFAULT, new SimpleMeterRegistry()));
        RedoJob job = redoJob(sealed, image, sealed.history(), sealed.end().plus(8), List.of());

        for (IOException failure : List.of(
                assertThrows(IOException.class, () -> files.choose(image, sealed, 2, 1, 0)),
                assertThrows(IOException.class, () -> worker.advance(job)))) {
            assertTrue(String.valueOf(failure.getMessage()).contains("no readable snapshot"), failure.toString());
        }
        assertThrows(SealRefusedException.class, () -> sealer.seal(branch(sealed, at(sealed.end()))));
    }

    @Test
    void givenAMomentOutsideTheHistory_whenSealed_thenItIsRefusedAndNothingIsStored() throws Exception {
        for (Cut cut : List.of(at(archived.plus(8)), at(parent.base.start()))) {
            SealRequest request = branch(parent.base, cut);

            SealRefusedException refusal = assertThrows(SealRefusedException.class, () -> sealer.seal(request));
            assertFalse(String.valueOf(refusal.getMessage()).contains("was deleted"));

            assertEquals(List.of(), timelines.objects.list("timelines/" + request.timeline() + "/"));
        }
    }

    @Test
    void givenARunningSeal_whenItsThreadIsInterrupted_thenItLeavesNoProcessAndCanBeRepeated() throws Exception {
        HangingPostgres postgres = new HangingPostgres(timelines.binaries, timelines.root.resolve("hanging"));
        Sealer hanging = timelines.sealer(postgres.binaries(), timelines.objects);
        SealRequest request = branch(parent.base, at(snapshot.end()));
        FutureTask<Sealed> seal = new FutureTask<>(() -> hanging.seal(request));
        Thread thread = Thread.ofPlatform().start(seal);
        Path pgdata = timelines.root.resolve("seals").resolve(request.timeline().value());
        ProcessHandle server = Awaitility.await("the server")
                .until(() -> HangingPostgres.runningIn(pgdata), Optional::isPresent)
                .orElseThrow();

        thread.interrupt();

        ExecutionException failure =
                assertThrows(ExecutionException.class, () -> seal.get(HANG_SECONDS, TimeUnit.SECONDS));
        assertInstanceOf(IOException.class, failure.getCause());
        server.onExit().get(HANG_SECONDS, TimeUnit.SECONDS);
        try (Stream<Path> left = Files.list(timelines.root.resolve("seals"))) {
            assertEquals(List.of(), left.toList());
        }
        assertEquals(snapshot.end(), sealer.seal(request).cut());
    }
}
