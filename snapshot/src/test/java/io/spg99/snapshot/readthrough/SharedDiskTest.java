package io.spg99.snapshot.readthrough;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.snapshot.readthrough.SharedDisk.Claim;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SharedDiskTest {

    private static final long SHARE = 100;

    private static Claim large(long resident, long kept) {
        return new Claim(SHARE, true, 10_000, resident, kept);
    }

    private static long loan(long spare, Claim... claims) {
        return SharedDisk.loan(List.of(claims), spare);
    }

    @Test
    void givenRoom_thenItIsLentExceptForTheSharesThatCanStillBeFilled() {
        assertEquals(900, loan(500, large(500, 0)));
        assertEquals(830, loan(500, large(500, 0), large(30, 0)));
        assertEquals(890, loan(500, large(500, 0), new Claim(SHARE, true, 15, 5, 0)), "a small database");
    }

    @Test
    void givenTooLittleRoom_thenTheLargestBorrowerGivesBackFirst() {
        assertEquals(350, loan(-50, large(500, 0), large(300, 0)));
        assertEquals(150, loan(-300, large(500, 0), large(300, 0)));
        assertEquals(0, loan(-5000, large(500, 0), large(300, 0)));
        assertEquals(300, loan(0, large(500, 0), large(0, 0)), "for the share of a server that starts");
    }

    @Test
    void givenBlocksThatCannotBeGivenBack_thenOthersGiveBackInstead() {
        assertEquals(150, loan(-50, large(500, 500), large(300, 0)));
        assertEquals(150, loan(-50, new Claim(SHARE, false, 10_000, 500, 0), large(300, 0)));
    }

    @Test
    void givenSharesThatDoNotFit_thenTheLargestCacheStopsGrowingAndGivesBackFirst() {
        List<Claim> claims = List.of(large(90, 10), large(40, 10));
        assertEquals(95, SharedDisk.most(claims, 5));
        assertEquals(60, SharedDisk.most(claims, -30));
        assertEquals(30, SharedDisk.most(claims, -70));
        assertEquals(20, SharedDisk.most(List.of(large(90, 90), large(40, 10)), -20), "changed blocks stay");
    }

    @Test
    void theReserveSuitsSmallAndLargeDisksAndTheThresholdOfHealth() {
        assertEquals(200L << 20, SharedDisk.reserve(400L << 20, 32L << 20));
        assertEquals(5L << 30, SharedDisk.reserve(20L << 30, 1L << 30));
        assertEquals(256L << 30, SharedDisk.reserve(1L << 40, 3L << 30), "well above the 15 % of a kubelet");
        assertEquals(400L << 30, SharedDisk.reserve(1L << 40, 200L << 30));
    }

    @Test
    void givenIdleFiles_whenTheDiskFills_thenTheyCountAsFreeAndAreGoneBeforeHealthWarns() {
        long gib = 1L << 30;
        AtomicLong limit = new AtomicLong();
        SharedDisk.IdleFiles files = new SharedDisk.IdleFiles() {
            @Override
            public long bytes() {
                return 4 * gib;
            }

            @Override
            public void shrinkTo(long bytes) {
                limit.set(bytes);
            }
        };

        SharedDisk.shrink(files, 100 * gib, 90 * gib, 3 * gib);
        assertEquals(50 * gib, limit.get(), "half of the disk at most");
        SharedDisk.shrink(files, 100 * gib, 24 * gib, 3 * gib);
        assertEquals(3 * gib, limit.get(), "what leaves a quarter free");
        assertEquals(3 * gib, SharedDisk.shrink(files, 100 * gib, 18 * gib, 3 * gib), "caches may claim the rest");
        assertEquals(gib, limit.get(), "a small part of the reserve");
        SharedDisk.shrink(files, 100 * gib, 2 * gib, 3 * gib);
        assertEquals(0, limit.get());
    }
}
