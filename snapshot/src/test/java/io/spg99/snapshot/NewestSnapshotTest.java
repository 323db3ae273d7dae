package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node finds the newest snapshot without listing the history again. */
class NewestSnapshotTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");

    /** One for each hour of the longest retention. */
    private static final int MILESTONES = 35 * 24;

    private final MemoryStore bucket = new MemoryStore();
    private final SnapshotStore otherNode = new SnapshotStore(bucket, TIMELINE);
    private final CountingStore counting = new CountingStore(bucket);
    private final IndexCache cache = new IndexCache();

    private static Manifest manifest(int generation) {
        Lsn end = new Lsn(0x1000000L * generation);
        return new Manifest(TIMELINE, 7, 4 << 20, "image", generation, end, end, 0, List.of(), List.of(), List.of());
    }

    private int newest() throws IOException {
        return new SnapshotStore(counting, TIMELINE, cache)
                .newest()
                .orElseThrow()
                .generation();
    }

    @BeforeEach
    void fillHistory() throws IOException {
        for (int generation = 1; generation <= MILESTONES; generation++) {
            otherNode.publishFirst(manifest(generation));
        }
        assertEquals(MILESTONES, newest());
    }

    @Test
    void givenNewSnapshots_thenOnlyTheyAndTheLastKnownOneAreListed() throws IOException {
        for (int generation = MILESTONES + 1; generation <= MILESTONES + 3; generation++) {
            otherNode.publishFirst(manifest(generation));
            counting.namesListed.set(0);

            assertEquals(generation, newest());
            assertEquals(2, counting.namesListed.get());
        }
    }

    @Test
    void givenThatTheKnownSnapshotIsWithdrawnOrDamaged_thenTheOneBeforeItIsFound() throws IOException {
        otherNode.withdraw(manifest(MILESTONES));
        assertEquals(MILESTONES - 1, newest());

        for (String prefix : List.of(otherNode.manifests(), otherNode.copies())) {
            bucket.content(prefix + SnapshotStore.name(manifest(MILESTONES - 1)))[20] ^= 1;
        }
        assertEquals(MILESTONES - 2, newest());
    }
}
