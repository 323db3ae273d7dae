package io.spg99.snapshot.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sweep must not take the pins that it cannot decrypt for missing ones. */
class SweepWithoutKeysTest {

    private static final TimelineId PARENT = new TimelineId("a".repeat(32));
    private static final TimelineId CHILD = new TimelineId("b".repeat(32));

    private static void sweep(ObjectStore objects) throws IOException {
        new HistoryCollector(objects, Duration.ZERO, Clock.systemUTC(), () -> true).sweep();
    }

    @Test
    void givenPinsThatItCannotRead_thenItDeletesNothingThatABranchNeeds(@TempDir Path directory) throws IOException {
        ObjectStore raw = new LocalObjectStore(directory);
        ObjectStore store = new EncryptedStore(raw, KeySource.of(BucketKeys.generate(), "the test"));
        String layers = DeletedTimelines.prefix(PARENT) + "layers/";
        store.putIfAbsent(layers + "shared", new byte[1]);
        store.putIfAbsent(layers + "unused", new byte[1]);
        new Pins(store).restore(CHILD, PARENT, Set.of(layers + "shared"));
        store.putIfAbsent(Pins.DELETED + PARENT, new byte[0]);
        List<String> before = raw.list("");

        sweep(raw);
        assertEquals(before, raw.list(""));

        sweep(store);
        assertEquals(List.of(layers + "shared"), store.list(layers));
        assertTrue(new Pins(store).keeps(CHILD, PARENT, Set.of(layers + "shared")));
    }
}
