package io.spg99.pageserver.commit;

import static io.spg99.pageserver.commit.FakeCommits.time;
import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.storage.history.AmbiguousTime;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSupplier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitReaderTest {

    private FakeCommits commits = new FakeCommits(FakeWal.begin());
    private final TimelineBase base = baseOf(commits.wal);
    private LocalObjectStore objects;
    private WalArchive archive;
    private CommitReader reader;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        objects = new LocalObjectStore(directory);
        archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        reader = new CommitReader(objects);
    }

    private void archiveUpTo(Lsn end) throws IOException {
        archive.store(base, commits.wal.history(), end, true, WalSupplier.of(base.start(), commits.wal.bytes()));
    }

    private Commits archiveAndRead() throws IOException {
        archiveUpTo(commits.wal.end());
        return reader.read(base, Instant.EPOCH, Optional.empty(), 10);
    }

    /** Publishes a manifest at the end of the WAL, and returns its name. */
    private String publish(Instant madeAt) throws IOException {
        Lsn end = commits.wal.end();
        Manifest manifest = new Manifest(
                base.timeline(),
                base.systemIdentifier(),
                base.segmentSize(),
                "image",
                1,
                end,
                end,
                madeAt.toEpochMilli(),
                List.of(),
                List.of(),
                List.of());
        new SnapshotStore(objects, base.timeline()).publish(manifest);
        return SnapshotStore.name(manifest);
    }

    private static List<String> names(Commits found) {
        return found.notable().stream()
                .map(commit -> commit.changes().getFirst().name())
                .toList();
    }

    @Test
    void givenNoManifest_whenWalIsArchivedInPiecesAndGenerations_thenEachCompleteCommitIsListed() throws Exception {
        assertEquals(new Commits(base.end(), Optional.empty(), List.of(), Optional.empty()), archiveAndRead());
        commits.drop("a", 10);
        Lsn second = commits.drop("b", 20);

        archiveUpTo(second.plus(16));
        assertEquals(List.of("a"), names(reader.read(base, Instant.EPOCH, Optional.empty(), 10)));
        assertEquals(List.of("b", "a"), names(archiveAndRead()));

        commits = new FakeCommits(commits.wal.branch(2).switchSegment());
        commits.drop("c", 30);
        Commits found = archiveAndRead();
        assertEquals(List.of("c", "b", "a"), names(found));
        assertEquals(commits.wal.end(), found.end());
        assertEquals(Optional.of(time(30)), found.lastCommitAt());
    }

    @Test
    void givenWalThatWasRead_whenAskedAgain_thenOnlyTheNewWalIsRead() throws Exception {
        commits.drop("a", 10);
        commits.wal.switchSegment();
        archiveAndRead();
        archive.deleteBefore(commits.wal.end());
        commits.drop("b", 20);

        assertEquals(List.of("b", "a"), names(archiveAndRead()));
    }

    @Test
    void givenASummaryAndDeletedWal_whenPagedAndLimitedInTime_thenStoredAndRecentCommitsAreOneList() throws Exception {
        commits.drop("a", 10);
        Lsn b = commits.drop("b", 20);
        commits.wal.switchSegment();
        Commits early = archiveAndRead();
        new CommitSummaries(objects, base.timeline())
                .put(
                        publish(time(25)),
                        new CommitSummary(early.lastCommitAt(), Instant.EPOCH, List.of()),
                        early.notable());
        archive.deleteBefore(commits.wal.end());
        assertEquals(early, archiveAndRead());
        commits.drop("c", 30);
        Lsn d = commits.drop("d", 40);

        assertEquals(List.of("d", "c", "b", "a"), names(archiveAndRead()));
        assertEquals(List.of("c", "b"), names(reader.read(base, Instant.EPOCH, Optional.of(d), 2)));
        assertEquals(List.of("a"), names(reader.read(base, Instant.EPOCH, Optional.of(b), 2)));
        assertEquals(List.of("d", "c", "b"), names(reader.read(base, time(20), Optional.empty(), 10)));
        assertEquals(List.of("d"), names(reader.read(base, time(31), Optional.empty(), 10)));
    }

    /** Commits, and returns the end of the commit's record. */
    private Lsn commitAt(long second) {
        commits.commit((int) second, second);
        return commits.wal.end();
    }

    private void publishWithSummary(long lastCommit) throws IOException {
        CommitSummary summary = new CommitSummary(Optional.of(time(lastCommit)), Instant.EPOCH, List.of());
        new CommitSummaries(objects, base.timeline()).put(publish(time(lastCommit + 1)), summary, List.of());
    }

    @Test
    void givenCommitsAndManifests_whenAskedInAnyOrder_thenTheEarliestLsnIsTheEndOfTheLastCommitUpToTheTime()
            throws Exception {
        Lsn first = commitAt(10);
        publishWithSummary(10);
        Lsn second = commitAt(20);
        commits.wal.switchSegment();
        publishWithSummary(20);
        commits.wal.switchSegment();
        publishWithSummary(20);
        Lsn third = commitAt(30);
        archiveUpTo(commits.wal.end());
        Map<Integer, Lsn> expected = Map.of(9, base.end(), 10, first, 19, first, 20, second, 29, second, 99, third);

        for (int time : List.of(9, 10, 19, 20, 29, 99, 29, 9, 99, 19)) {
            assertEquals(expected.get(time), reader.earliest(base, time(time)), "second " + time);
            assertEquals(expected.get(time), new CommitReader(objects).earliest(base, time(time)), "second " + time);
        }
        assertEquals(third, reader.earliest(base, time(99)));
        Lsn fourth = commitAt(40);
        archiveUpTo(fourth);
        assertEquals(fourth, reader.earliest(base, time(99)));
    }

    @Test
    void givenLostWalAtTheStartOfTheWindow_whenAsked_thenTheEarliestLsnIsThatOfTheNextManifest() throws Exception {
        commitAt(10);
        commits.wal.switchSegment();
        Lsn manifest = commitAt(20);
        publishWithSummary(20);
        commitAt(30);
        archiveUpTo(commits.wal.end());
        String key = objects.list(archive.prefix()).stream()
                .filter(name -> name.endsWith(".zst"))
                .findFirst()
                .orElseThrow();
        objects.delete(key);
        objects.putIfAbsent(key, new byte[100]);

        assertEquals(manifest, reader.earliest(base, time(15)));
    }

    @Test
    void givenAFirstManifestWithoutASummary_whenACommitFollows_thenItsTimeIsTheLatest() throws Exception {
        publish(time(5));
        assertEquals(Optional.empty(), archiveAndRead().lastCommitAt());
        commits.drop("a", 10);

        Commits found = archiveAndRead();

        assertEquals(Optional.of(time(10)), found.lastCommitAt());
        assertEquals(List.of("a"), names(found));
    }

    private void assertAmbiguous(long second, long now, Lsn... offered) {
        assertEquals(
                AmbiguousTime.message(time(second), List.of(offered)),
                assertThrows(SealRefusedException.class, () -> reader.cutAt(base, time(second), time(now)))
                        .getMessage());
    }

    @Test
    void givenACommitOfAClockThatWasAhead_whenTimesAreCut_thenOnlyAmbiguousOnesAreRefused() throws Exception {
        Lsn first = commitAt(100);
        Lsn second = commitAt(200);
        archiveUpTo(second);
        assertEquals(Optional.empty(), reader.cutAt(base, time(150), time(300)));
        Lsn wrong = commitAt(9000);
        archiveUpTo(wrong);
        assertAmbiguous(350, 360, second, wrong);

        Lsn corrected = commitAt(400);
        archiveUpTo(commitAt(500));
        assertEquals(Optional.of(first), reader.cutAt(base, time(150), time(600)));
        assertAmbiguous(350, 600, second, wrong);
        assertEquals(Optional.of(corrected), reader.cutAt(base, time(450), time(600)));
        assertEquals(Optional.of(time(500)), archiveAndRead().lastCommitAt());

        Lsn past = commitAt(9100);
        archiveUpTo(commitAt(9200));
        assertAmbiguous(450, 9300, second, corrected);
        assertEquals(Optional.of(past), reader.cutAt(base, time(9150), time(9300)));
    }

    @Test
    void givenACommitOfAClockThatWasBehind_whenATimeAroundItIsCut_thenItIsRefusedUntilTheNextRightCommit()
            throws Exception {
        Lsn right = commitAt(9000);
        Lsn wrong = commitAt(100);
        Lsn corrected = commitAt(9200);
        archiveUpTo(corrected);

        assertAmbiguous(9050, 9300, right, wrong);
        assertEquals(Optional.of(corrected), reader.cutAt(base, time(9250), time(9300)));
    }

    @Test
    void givenAStoredSetback_whenItsWalHasExpired_thenNoTimeIsAmbiguous() throws Exception {
        Lsn wrong = commitAt(9000);
        commitAt(100);
        commits.wal.switchSegment();
        Lsn manifest = commits.wal.end();
        new CommitSummaries(objects, base.timeline())
                .put(
                        publish(time(101)),
                        new CommitSummary(
                                Optional.of(time(100)),
                                Instant.EPOCH,
                                List.of(),
                                List.of(new CommitSummary.Setback(wrong, time(9000), time(100)))),
                        List.of());
        Lsn wanted = commitAt(200);
        archiveUpTo(commitAt(300));
        assertAmbiguous(250, 9300, base.end(), wanted);

        archive.deleteBefore(manifest);

        assertEquals(Optional.of(wanted), reader.cutAt(base, time(250), time(9300)));
    }

    @Test
    void givenASetbackAndDamagedWal_whenATimeInTheDamageIsCut_thenItIsRefusedForGood() throws Exception {
        commitAt(9000);
        commitAt(100);
        commitAt(200);
        commits.wal.switchSegment();
        archiveAndRead();
        List<String> first = objects.list("timelines/" + base.timeline() + "/wal/");
        commitAt(250);
        archiveAndRead();
        for (String key : first) {
            if (!key.endsWith(".history")) {
                objects.delete(key);
                objects.putIfAbsent(key, new byte[100]);
            }
        }

        String reason = assertThrows(SealRefusedException.class, () -> reader.cutAt(base, time(150), time(300)))
                .toString();

        assertTrue(reason.contains("history is damaged"), reason);
    }
}
