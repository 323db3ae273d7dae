package io.spg99.operations.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a recovery counts as purged. The catalog has one database, with a current and a former timeline. */
class PurgesTest {

    private static final int SEGMENT = 1 << 20;
    private static final Instant DUE = Instant.parse("2030-01-08T00:00:00Z");
    private static final TimelineOwner SHOP = new TimelineOwner("id-of-shop", "acme", "shop");

    private static final TimelineId SYSTEM = new TimelineId("a".repeat(32));
    private static final TimelineId CURRENT = new TimelineId("b".repeat(32));
    private static final TimelineId FORMER = new TimelineId("c".repeat(32));
    private static final TimelineId UNKNOWN = new TimelineId("d".repeat(32));

    private ObjectStore bucket;
    private PurgeMarks marks;

    @BeforeEach
    void openBucket(@TempDir Path directory) throws IOException {
        bucket = new LocalObjectStore(directory);
        marks = new PurgeMarks(bucket);
    }

    private static TimelineBase base(TimelineId timeline) {
        return new TimelineBase(timeline, 1, SEGMENT, new Lsn(SEGMENT), new byte[8]);
    }

    private Purges find(TimelineId... deferred) throws IOException {
        StoredDatabase stored = new StoredDatabase(
                Optional.of(new Base("image", base(CURRENT))),
                List.of(CURRENT, FORMER),
                Lsn.ZERO,
                false,
                List.of(),
                List.of(),
                List.of());
        CatalogReader.Entry shop = new CatalogReader.Entry(SHOP, Optional.of(stored), Optional.empty(), false, false);
        return Purges.find(bucket, Set.of(SYSTEM), List.of(deferred), List.of(shop));
    }

    private static Manifest firstManifest() {
        Lsn end = base(UNKNOWN).end();
        return new Manifest(UNKNOWN, 1, SEGMENT, "image", 1, end, end, 0, List.of(), List.of(), List.of());
    }

    private void sealUnknownTimeline(TimelineOwner owner) throws IOException {
        Sealed sealed = new Sealed("image", base(UNKNOWN), Lsn.ZERO, Optional.empty(), List.of(), 0);
        new Origin(sealed, CURRENT, owner, DUE, firstManifest()).putOrRead(bucket);
    }

    @Test
    void givenMarksOnTimelinesThatTheCatalogStillUses_thenTheRecoveryRemovesOnlyThose() throws IOException {
        for (TimelineId timeline : List.of(SYSTEM, FORMER, UNKNOWN)) {
            marks.put(timeline, DUE);
        }

        Purges purges = find();
        purges.markIn(bucket);

        assertEquals(new Purges(Map.of(UNKNOWN, DUE), Set.of()), purges);
        assertEquals(List.of("purged/" + UNKNOWN + "-01B8FED23800"), bucket.list("purged/"));
        assertEquals(purges, find(), "a recovery can be repeated");
    }

    @Test
    void givenAPurgeInTheFirstDayAfterARecovery_thenTheNextRecoveryKeepsIt() throws IOException {
        find(SYSTEM, FORMER, UNKNOWN).markIn(bucket);

        assertEquals(Map.of(UNKNOWN, Instant.EPOCH), marks.all());
    }

    @Test
    void givenACatalogFromBeforeThePurge_thenEachKindOfMarkerEndsTheDatabase() throws IOException {
        Set<String> shop = Set.of(SHOP.databaseId());
        sealUnknownTimeline(new TimelineOwner("id-of-branch", "acme", "branch"));
        assertEquals(Set.of(), find().databases());

        assertEquals(shop, find(CURRENT).databases());

        marks.put(CURRENT, DUE);
        assertEquals(new Purges(Map.of(CURRENT, DUE), shop), find());

        marks.remove(CURRENT);
        bucket.putIfAbsent(Pins.DELETED + CURRENT, new byte[0]);
        assertEquals(shop, find().databases());
    }

    @Test
    void givenACatalogFromBeforeARestore_thenTheDatabaseStaysUnlessItsNewTimelineWasPurgedToo() throws IOException {
        marks.put(CURRENT, DUE);
        sealUnknownTimeline(SHOP);

        assertEquals(Purges.NONE, find());

        marks.put(UNKNOWN, DUE);
        assertEquals(new Purges(Map.of(CURRENT, DUE, UNKNOWN, DUE), Set.of(SHOP.databaseId())), find());
    }

    @Test
    void givenANewTimelineWhoseOriginIsDamagedOrLost_thenTheDatabaseStays() throws IOException {
        marks.put(CURRENT, DUE);
        bucket.putIfAbsent(Pins.links(UNKNOWN) + CURRENT, new byte[0]);
        bucket.putIfAbsent(Origin.key(UNKNOWN), new byte[64]);
        assertEquals(Purges.NONE, find());

        bucket.delete(Origin.key(UNKNOWN));
        SnapshotStore snapshots = new SnapshotStore(bucket, UNKNOWN);
        bucket.putIfAbsent(snapshots.layers() + "1", new byte[0]);
        assertEquals(Set.of(SHOP.databaseId()), find().databases(), "no database uses an unfinished seal");

        bucket.putIfAbsent(snapshots.manifests() + SnapshotStore.name(firstManifest()), new byte[0]);
        assertEquals(Purges.NONE, find());
    }
}
