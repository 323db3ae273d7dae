package io.spg99.pageserver.commit;

import static io.spg99.pageserver.commit.FakeCommits.message;
import static io.spg99.pageserver.commit.FakeCommits.time;
import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.storage.history.NotableCommit;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CommitCollectorTest {

    private final FakeWal wal = FakeWal.begin();
    private final FakeCommits commits = new FakeCommits(wal);
    private Lsn walked = wal.end();

    /** Walks what was written since the last call. */
    private CommitCollector collect(CommitSummary before) throws IOException {
        CommitCollector collector = new CommitCollector(baseOf(wal), wal.history(), walked, before);
        collector.walker().accept(walked, wal.slice(walked, wal.end()));
        walked = wal.end();
        return collector;
    }

    private static List<String> names(CommitCollector.Collected collected) {
        return collected.notable().stream()
                .map(commit -> commit.changes().getFirst().name())
                .toList();
    }

    @Test
    void givenCommitsAfterTheLastCheckpoint_whenASnapshotEndsThere_thenItsSummaryLacksThem() throws Exception {
        commits.drop("a", 20);
        commits.commit(7, 10);
        wal.record(0, 0x10, 0, new byte[90]);
        commits.drop("b", 30);

        CommitCollector collector = collect(CommitSummary.NONE);

        assertEquals(List.of("a"), names(collector.atCheckpoint()));
        assertEquals(Optional.of(time(20)), collector.atCheckpoint().summary().latestCommit());
        assertEquals(List.of("a", "b"), names(collector.soFar()));
    }

    @Test
    void givenAManifestWithoutASummary_whenCommitsFollow_thenItsTimeBoundsThemUntilOneIsLater() throws Exception {
        commits.commit(7, 10);
        CommitSummary first = collect(CommitSummary.unseen(time(15))).soFar().summary();
        commits.commit(8, 16);
        CommitSummary second = collect(first).soFar().summary();

        assertEquals(time(15), first.upperBound());
        assertEquals(Optional.empty(), first.latestCommit());
        assertEquals(Optional.of(time(16)), second.latestCommit());
    }

    @Test
    void givenPendingTransactions_whenASnapshotAndARestartPass_thenOnlyThePreparedOneIsListedLater() throws Exception {
        commits.note(7, message("drop", "prepared", ""));
        commits.prepare(7);
        commits.note(8, message("drop", "slow", ""));
        commits.note(9, message("drop", "lost", ""));
        CommitSummary summary = collect(CommitSummary.NONE).soFar().summary();
        commits.commit(8, 1);
        wal.record(0, 0x90, 0, new byte[20]);
        commits.commit(9, 2);
        Lsn before = commits.commitPrepared(7, 3, 100_000);

        CommitCollector.Collected collected = collect(summary).soFar();

        assertEquals(List.of("slow", "prepared"), names(collected));
        assertEquals(before, collected.notable().getLast().before());
        assertEquals(List.of(), collected.summary().pending());
    }

    @Test
    void givenMoreNotableCommitsThanFit_whenCollected_thenTheSevereAndTheLargeOnesStay() throws Exception {
        for (String kind : List.of("drop", "truncate", "delete")) {
            commits.note(7, message(kind, kind, kind.equals("delete") ? "1" : ""));
            commits.commit(7, 1);
        }
        for (int i = 0; i < CommitCollector.MOST_COMMITS + 100; i++) {
            commits.note(7, message("update", "t" + i, i == 0 ? "5000" : "100"));
            commits.commit(7, 2);
        }

        List<String> names = names(collect(CommitSummary.NONE).soFar());

        assertEquals(CommitCollector.MOST_COMMITS, names.size());
        assertEquals(List.of("drop", "truncate", "delete", "t0", "t104"), names.subList(0, 5));
    }

    @Test
    void givenAFloodOfForgedMessages_whenCollected_thenMemoryIsBoundedAndAPreparedTransactionStays() throws Exception {
        commits.note(1, message("drop", "real", ""));
        commits.prepare(1);
        String large = message("update", "x".repeat(4000), "1");
        for (int xid = 2; xid < 400; xid++) {
            commits.note(xid, large);
            if (xid < 100) {
                commits.commit(xid, 1);
            }
        }
        commits.note(500, message("drop", "x".repeat(NotableMessage.MOST_BYTES), ""));
        commits.commit(500, 2);
        commits.commitPrepared(1, 3, 0);

        CommitCollector.Collected collected = collect(CommitSummary.NONE).soFar();

        assertEquals(
                CommitCollector.MOST_PENDING - 1, collected.summary().pending().size());
        assertEquals(
                CommitCollector.MOST_CHARACTERS / large.length() + 1,
                collected.notable().size());
        assertEquals("real", names(collected).getLast());
    }

    @Test
    void givenRandomRecordsAndMutatedMessages_whenCollected_thenEachIsParsedOrSkipped() throws Exception {
        Random random = Seed.random();
        byte[] valid =
                (message("delete", "public.sale", "123") + "drop\0schema\0s\0\0").getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < Rounds.of(3000, 200_000); i++) {
            byte[] bytes = Arrays.copyOf(valid, random.nextBoolean() ? valid.length : 1 + random.nextInt(60));
            bytes[random.nextInt(bytes.length)] = (byte) (random.nextBoolean() ? 0 : random.nextInt());
            // The collector survives an exception, so the parser is also called directly.
            NotableMessage.parse(new String(bytes, StandardCharsets.UTF_8), time(1), Lsn.ZERO);
            commits.note(7, bytes);
            commits.commit(7, 1);
            if (i % 100 == 0) {
                random.nextBytes(bytes);
                bytes[0] = (byte) (252 + random.nextInt(4));
                wal.record(random.nextBoolean() ? 1 : 21, random.nextInt(16) << 4, 8, bytes);
            }
        }

        CommitCollector collector = collect(CommitSummary.NONE);

        assertEquals(wal.end(), collector.walker().recordEnd());
        assertFalse(collector.soFar().notable().isEmpty());
        for (NotableCommit commit : collector.soFar().notable()) {
            assertTrue(commit.changes().stream().allMatch(change -> NotableMessage.KINDS.contains(change.kind())));
        }
    }
}
