package io.spg99.pageserver.commit;

import static io.spg99.pageserver.commit.FakeCommits.time;
import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CutFinderTest {

    private static final Lsn NO_LIMIT = new Lsn(-1);

    private record Written(Lsn begin, Lsn end, Optional<Instant> commit) {}

    private static CutFinder finder(FakeWal wal, Lsn from, Lsn limit, Optional<Instant> time) {
        TimelineBase base = baseOf(wal);
        return new CutFinder(base.systemIdentifier(), base.segmentSize(), wal.history(), from, limit, time);
    }

    @Test
    void givenClocksThatStepBackSwitchesAndGenerations_whenCutAnywhere_thenThePrefixIsTheLongestThatFits()
            throws Exception {
        Random random = Seed.random();
        FakeWal wal = FakeWal.begin();
        List<Written> written = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            int kind = random.nextInt(40);
            int second = i + random.nextInt(20);
            if (i % 100 == 99) {
                wal = wal.branch(i);
            }
            if (kind == 0) {
                wal.switchSegment();
            } else if (kind < 3) {
                new FakeCommits(wal).commitPrepared(7, second, random.nextInt(20_000));
            } else if (kind < 15) {
                new FakeCommits(wal).commit(7, second);
            } else {
                wal.records(random, 1);
            }
            written.add(new Written(
                    wal.previous(), wal.end(), kind > 0 && kind < 15 ? Optional.of(time(second)) : Optional.empty()));
        }
        TimelineBase base = baseOf(wal);

        for (int round = 0; round < Rounds.of(200, 20_000); round++) {
            Lsn near = written.get(random.nextInt(written.size())).end();
            Lsn limit = round % 4 == 0 ? wal.end() : near.plus(round % 4 == 1 ? 0 : random.nextInt(81) - 40);
            Optional<Instant> time = Optional.of(time(random.nextInt(430))).filter(any -> random.nextBoolean());
            CutFinder finder = finder(wal, base.end(), limit, time);
            for (Lsn at = base.start(); !finder.isFound() && at.isBefore(wal.end()); ) {
                Lsn to = Lsn.min(wal.end(), at.plus(1 + random.nextInt(random.nextBoolean() ? 30 : 30_000)));
                finder.accept(at, wal.slice(at, to));
                at = to;
            }

            List<Written> kept = written.stream()
                    .takeWhile(record -> !record.end().isAfter(limit)
                            && record.commit()
                                    .flatMap(at -> time.filter(at::isAfter))
                                    .isEmpty())
                    .toList();
            assertTrue(finder.isFound() || limit.isAfter(wal.end()));
            assertEquals(kept.isEmpty() ? base.end() : kept.getLast().end(), finder.cut());
            assertEquals(
                    kept.stream().flatMap(record -> record.commit().stream()).max(Comparator.naturalOrder()),
                    finder.latestCommit());
        }
    }

    @Test
    void givenWalThatEndsInsideARecord_whenNoLimitIsReached_thenTheCutIsBeforeThatRecord() throws Exception {
        FakeCommits commits = new FakeCommits(FakeWal.begin());
        Lsn from = commits.wal.end();
        commits.commit(7, 1);
        Lsn second = commits.commit(8, 2);
        CutFinder finder = finder(commits.wal, from, NO_LIMIT, Optional.empty());

        finder.accept(from, commits.wal.slice(from, second.plus(30)));

        assertFalse(finder.isFound());
        assertEquals(second, finder.cut());
        assertEquals(Optional.of(time(1)), finder.latestCommit());
    }

    @Test
    void givenDamageOrAGap_whenItIsBeforeTheCut_thenItIsReportedAndOtherwiseNot() throws Exception {
        FakeCommits commits = new FakeCommits(FakeWal.begin());
        FakeWal wal = commits.wal;
        Lsn from = wal.end();
        Lsn first = commits.commit(7, 5);
        Lsn second = commits.commit(8, 6);
        ByteBuffer damaged = wal.slice(from, wal.end());
        damaged.put((int) second.minus(from) + 30, (byte) 0x55);

        CutFinder early = finder(wal, from, NO_LIMIT, Optional.of(time(4)));
        early.accept(from, damaged);

        assertEquals(first, early.cut());
        assertThrows(
                MalformedWalException.class,
                () -> finder(wal, from, NO_LIMIT, Optional.of(time(5))).accept(from, damaged));
        assertThrows(
                MalformedWalException.class,
                () -> finder(wal, from, NO_LIMIT, Optional.empty()).accept(second, wal.slice(second, wal.end())));
    }
}
