package io.spg99.pageserver;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.compute.replica.ReplicaServer;
import io.spg99.compute.spec.Recovery;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Real servers on a timeline whose Safekeepers and history file lack the generations of its earlier moments. */
@Slow.Storage
class CutLineageTest {

    private final Random random = new Random(Seed.get());
    private final TestTimelines timelines = TestTimelines.inTestData(new LineageChunking(4));
    private final WalUploader uploader = timelines.uploader();
    private final RedoWorker worker = timelines.redoWorker(timelines.objects);
    private final ModelDatabase database = ModelDatabase.create(timelines, uploader, worker);

    CutLineageTest() throws Exception {}

    @AfterEach
    void close() throws IOException {
        database.kill();
        timelines.close();
    }

    private void writeUntilTheLineageLacks(ModelDatabase.Moment moment) throws IOException {
        for (int round = 0; !database.lineage().lacks(moment.lsn()); round++) {
            assertTrue(round < 5, "the lineage is not cut");
            writeTwoGenerations(uploader);
        }
    }

    /** The first crashes without a snapshot, so that a replay crosses generations. */
    private void writeTwoGenerations(WalUploader archiving) throws IOException {
        database.write(database.rows().anyWrite(random), archiving, Optional.empty());
        database.kill();
        database.write(database.rows().anyWrite(random), archiving, Optional.empty());
        database.sleep(archiving, worker);
    }

    private List<String> keys(String kind) throws IOException {
        return timelines.objects.list("timelines/" + database.base.timeline() + "/" + kind);
    }

    private void lose(List<String> keys) throws IOException {
        assertFalse(keys.isEmpty());
        for (String key : keys) {
            timelines.objects.delete(key);
        }
    }

    @Test
    void givenACut_thenBranchesRepairsAndAStartFromAnOldSnapshotHaveTheRightRows() throws Exception {
        ModelDatabase.Moment first = database.archivedMoments().getFirst();
        List<String> layers = keys("layers/");
        writeUntilTheLineageLacks(first);
        for (ModelDatabase.Moment moment : database.archivedMoments().subList(0, 4)) {
            assertEquals(Map.of(), database.readBranch(moment));
        }

        lose(List.of(keys("lineage/").getFirst(), layers.getLast()));
        lose(keys("wal/").stream().filter(key -> key.endsWith(".history")).toList());
        IntegrityReport repair = database.inspect(Inspection.Mode.REPAIR, uploader);
        assertEquals(List.of(), repair.damage());
        assertEquals(
                List.of(Damage.Kind.LINEAGE, Damage.Kind.LINEAGE, Damage.Kind.LAYER),
                repair.repaired().stream().map(Damage::kind).sorted().toList());

        for (String kind : List.of("snapshots/", "snapshot-copies/")) {
            lose(keys(kind).stream().skip(2).toList());
        }
        assertEquals(Map.of(), database.read());
        database.sleep(uploader, worker);

        lose(keys("lineage/").subList(0, 2));
        assertTrue(database.readBranch(first).toString().contains("lacks a part of the lineage"));
        assertTrue(database.inspect(Inspection.Mode.VERIFY, uploader).damage().stream()
                .anyMatch(damage -> damage.kind() == Damage.Kind.LINEAGE && damage.effect() == Damage.Effect.HISTORY));
        assertEquals(Map.of(), database.read());
    }

    @Test
    void givenACopy_whenTheSourceDeletesAChunkBetweenTwoPasses_thenTheCopyStillRecoversItsOlderMoments()
            throws Exception {
        TestCopy copy = new TestCopy(timelines);
        ModelDatabase.Moment first = database.archivedMoments().getFirst();
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ofDays(7)));
        writeUntilTheLineageLacks(first);
        String chunk = keys("lineage/").getFirst();
        database.collect(Instant.now());
        assertFalse(keys("lineage/").contains(chunk));
        database.write(database.rows().anyWrite(random), uploader, Optional.empty());

        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ofDays(7)));
        copy.replaceBucket();

        assertEquals(Map.of(), database.readBranch(first));
        assertEquals(Map.of(), database.readBranch(database.archivedMoments().getLast()));
    }

    @Test
    void givenAnArchiveWithoutChunksThatHasLostItsHistoryFile_whenCutsBegin_thenItGetsTheOldTermsFirst()
            throws Exception {
        ModelDatabase.Moment first = database.archivedMoments().getFirst();
        WalUploader withoutChunks = walUploader(timelines.objects, timelines.pageserver);
        timelines.safekeepers.allowCuts(false);
        writeTwoGenerations(withoutChunks);
        writeTwoGenerations(withoutChunks);
        // After these requests, no Safekeeper has the last horizon in its mailbox.
        database.sleep(withoutChunks, worker);
        SafekeeperId.ALL.forEach(id -> timelines.safekeepers.position(id, database.base.timeline()));
        assertEquals(List.of(), keys("lineage/"));
        lose(keys("wal/").stream().filter(key -> key.endsWith(".history")).toList());

        timelines.safekeepers.allowCuts(true);
        writeTwoGenerations(uploader);
        writeUntilTheLineageLacks(first);

        assertEquals(Map.of(), database.readBranch(first));
    }

    @Test
    void givenAReplicaThatGetsNoWalUntilAfterACut_whenItFollowsTheWriter_thenItHasTheRightRows() throws Exception {
        ReplicaServer replica = database.newReplica();
        try {
            Path socket =
                    replica.start(database.recovery(), WaitLimits.HANG).socket().orElseThrow();
            writeUntilTheLineageLacks(new ModelDatabase.Moment(replica.received(), database.rows()));
            database.write(database.rows().anyWrite(random), uploader, Optional.empty());
            Recovery later = database.recovery();
            assertTrue(later.history().lacks(replica.received()));

            replica.follow(later);

            try (Connection reader = TestTimelines.connect(socket, TestTimelines.DATABASE)) {
                Awaitility.await("the replay")
                        .until(() -> !Lsn.parse(Workload.ask(reader, "SELECT pg_last_wal_replay_lsn()"))
                                .isBefore(database.archivedMoments().getLast().lsn()));
            }
            assertEquals(Map.of(), database.rows().compareWith(socket, TestTimelines.DATABASE));
        } finally {
            replica.remove();
        }
    }

    @Test
    @Ci
    void givenARestoreAfterManyWakes_whenItStarts_thenItMakesNoFileForEarlierGenerations() throws Exception {
        TimelineBase sealed = timelines
                .branch(database.base, database.archivedMoments().getLast().lsn())
                .base();
        TestTimelines.Timeline restored = timelines.timeline(sealed, TestTimelines.DATABASE, 500_000);

        restored.start();

        assertTrue(FileTree.children(restored.pgdata().resolve("pg_wal")).size() < 10);
        restored.kill();
        restored.start();
        assertEquals(Map.of(), database.rows().compareWith(restored));
        restored.stop();
        assertEquals(
                500_002,
                worker.advance(restored.job(restored.prepare()))
                        .newest()
                        .orElseThrow()
                        .generation());
    }
}
