package io.spg99.storage.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A wrong or missing key is an outage. It never looks like damage, and changes nothing. */
class KeyMarkersTest {

    private static final String OLD = "system/a/begin";
    private static final String NEW = "timelines/a/layer";
    private static final byte[] CONTENT = {1, 2, 3};

    private final BucketKeys first = BucketKeys.generate();
    private final BucketKeys both = first.withNewKey();
    private final String second = both.fingerprints().getLast();

    @TempDir
    private Path directory;

    private LocalObjectStore raw;

    @BeforeEach
    void open() throws IOException {
        raw = new LocalObjectStore(directory.resolve("objects"));
    }

    private EncryptedStore with(BucketKeys keys) {
        return new EncryptedStore(raw, KeySource.of(keys, "the test"));
    }

    private PlainStore withoutKeys() {
        return new PlainStore(raw, "the setting");
    }

    private void assertEveryCallIsRefused(CheckedStore store, String words) throws IOException {
        List<String> before = raw.list("");
        Path file = Files.write(directory.resolve("content"), CONTENT);
        List<Executable> calls = List.of(
                () -> store.open(OLD),
                () -> store.read(OLD, 0, 1),
                () -> store.read(List.of(new ObjectRange(OLD, 0, 1))),
                () -> store.readAtMost(new ObjectRange(OLD, 0, 1)),
                () -> store.reread(new ObjectRange(OLD, 0, 1)),
                () -> store.exists(OLD),
                () -> store.list(""),
                () -> store.listAfter("", ""),
                () -> store.listDirectories(""),
                () -> store.describe(""),
                () -> store.size(""),
                () -> store.putIfAbsent("timelines/b", CONTENT),
                () -> store.putIfAbsent("timelines/b", file),
                () -> store.replace(OLD, file),
                () -> store.delete(OLD),
                () -> store.deleteAll("system/"));
        for (Executable call : calls) {
            String message = assertThrows(BucketKeyException.class, call).toString();
            assertTrue(message.contains(words), message);
        }
        assertTrue(store.refusal().isPresent());
        assertEquals(before, raw.list(""));
    }

    @Test
    void givenAnotherKeyOrNone_thenEveryCallFailsAndNamesTheKey() throws IOException {
        with(first).putIfAbsent(OLD, CONTENT);

        assertEveryCallIsRefused(with(BucketKeys.generate()), first.primary() + ", which the test lacks");
        assertEveryCallIsRefused(withoutKeys(), first.primary() + ", but no keys are given: set the setting");
    }

    @Test
    void givenAPlainStoreWithObjects_thenAProcessWithKeysIsRefused() throws IOException {
        withoutKeys().putIfAbsent(OLD, CONTENT);

        assertEveryCallIsRefused(with(first), "not encrypted");
    }

    @Test
    void givenAnEmptyStore_thenTheFirstWriteDecidesForThoseThatHaveOnlyRead() throws IOException {
        PlainStore plain = withoutKeys();
        EncryptedStore other = with(BucketKeys.generate());
        assertFalse(plain.exists(OLD) || other.exists(OLD));
        assertEquals(List.of(), raw.list(""));

        with(first).putIfAbsent(OLD, CONTENT);

        assertEveryCallIsRefused(plain, "no keys are given");
        assertThrows(BucketKeyException.class, () -> other.putIfAbsent(NEW, CONTENT));
        assertEveryCallIsRefused(other, first.primary());
    }

    @Test
    void givenAPlainPlatform_thenItsStoreAddsOneListingAndNoObject() throws IOException {
        raw.putIfAbsent(OLD, CONTENT);
        List<String> listed = new ArrayList<>();
        ObjectStore watched = new ForwardingObjectStore(raw) {
            @Override
            public List<String> listDirectories(String prefix) throws IOException {
                listed.add(prefix);
                return super.listDirectories(prefix);
            }
        };
        PlainStore plain = new PlainStore(watched, "the setting");

        plain.putIfAbsent(NEW, plain.read(OLD, 0, CONTENT.length));

        assertEquals(List.of(""), listed);
        assertEquals(List.of(OLD, NEW), raw.list(""));
        assertArrayEquals(CONTENT, raw.read(NEW, 0, CONTENT.length));
    }

    @Test
    void givenANodeThatMissedARotation_whenItMeetsANewObject_thenItFailsUntilItsFileHasTheKey() throws IOException {
        BucketKeyFile file = new BucketKeyFile(directory.resolve("bucket.keys"));
        file.create(first);
        EncryptedStore late = new EncryptedStore(raw, file);
        late.putIfAbsent(OLD, CONTENT);
        with(both.using(second)).putIfAbsent(NEW, CONTENT);

        try (InputStream in = late.open(NEW)) {
            assertEquals(
                    List.of(second),
                    assertThrows(BucketKeyException.class, in::read).missingKeys());
        }
        assertEveryCallIsRefused(late, second);

        file.replace(both);
        assertArrayEquals(CONTENT, late.read(NEW, 0, CONTENT.length));
        assertEquals(Optional.empty(), late.refusal());
    }

    @Test
    void givenARotation_thenARunningStoreFollowsItsFile_andAKeyHasNoMarkerUntilItEncrypts() throws IOException {
        BucketKeyFile file = new BucketKeyFile(directory.resolve("bucket.keys"));
        file.create(first);
        EncryptedStore store = new EncryptedStore(raw, file);
        store.putIfAbsent(OLD, CONTENT);

        file.replace(both);
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .until(() -> store.exists(OLD) && store.heldKeys().contains(second));
        store.putIfAbsent(NEW, CONTENT);
        assertArrayEquals(CONTENT, with(first).read(NEW, 0, CONTENT.length));

        file.replace(both.using(second));
        Awaitility.await().atMost(WaitLimits.HANG).until(() -> {
            store.delete(NEW);
            return store.putIfAbsent(NEW, CONTENT) && raw.exists(KeyMarkers.PREFIX + second);
        });
        assertEquals(second, keyOf(NEW));
        assertArrayEquals(CONTENT, store.read(OLD, 0, CONTENT.length));
    }

    @Test
    void givenAFileFromBeforeARotation_thenTheRetiredKeyEncryptsNothing() throws IOException {
        with(first).putIfAbsent(OLD, CONTENT);
        with(both.using(second)).putIfAbsent("timelines/b", CONTENT);

        // A key that was only added must not encrypt either.
        with(both.withNewKey()).putIfAbsent(NEW, CONTENT);

        assertEquals(second, keyOf(NEW));
    }

    @Test
    void givenARotationAfterWhichNothingWasWritten_thenAnEarlierFileDoesNotUndoIt() throws IOException {
        with(first).putIfAbsent(OLD, CONTENT);
        assertTrue(with(both.using(second)).exists(OLD));

        with(both).putIfAbsent(NEW, CONTENT);

        assertEquals(second, keyOf(NEW));
    }

    @Test
    void givenARunningStoreWithAnEarlierFile_whenItReadsAnObjectOfTheNewKey_thenItWritesWithThatKey()
            throws IOException {
        EncryptedStore late = with(both);
        late.putIfAbsent(OLD, CONTENT);
        with(both.using(second)).putIfAbsent("timelines/b", CONTENT);

        late.putIfAbsent(NEW, late.read("timelines/b", 0, CONTENT.length));

        assertEquals(second, keyOf(NEW));
    }

    private String keyOf(String object) throws IOException {
        return both.keyOf(raw.read(object, 0, EncryptedSegments.OVERHEAD));
    }

    @Test
    void givenAFileThatIsLostOrReplacedWhileInUse_thenTheStoreFailsAndMarksNoWrongKey() throws IOException {
        Path path = directory.resolve("bucket.keys");
        BucketKeyFile file = new BucketKeyFile(path);
        file.create(first);
        EncryptedStore store = new EncryptedStore(raw, file);
        store.putIfAbsent(OLD, CONTENT);

        Files.delete(path);
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> assertThrows(BucketKeyException.class, () -> store.exists(OLD)));
        assertEveryCallIsRefused(store, "does not exist");
        file.create(BucketKeys.generate());
        assertEveryCallIsRefused(store, first.primary());

        file.replace(first);
        assertArrayEquals(CONTENT, store.read(OLD, 0, CONTENT.length));
    }

    @Test
    void givenLostMarkers_thenAnObjectThatOpensRestoresThem_unlessTheStoreIsOnlyRead() throws IOException {
        with(first).putIfAbsent(OLD, CONTENT);
        with(both.using(second)).putIfAbsent(NEW, CONTENT);
        List<String> markers = raw.list(KeyMarkers.PREFIX);
        raw.deleteAll(KeyMarkers.PREFIX);

        assertEveryCallIsRefused(with(BucketKeys.generate()), "not encrypted with the keys");
        EncryptedStore reader = EncryptedStore.forReading(raw, KeySource.of(both, "the test"));
        assertArrayEquals(CONTENT, reader.read(NEW, 0, CONTENT.length));
        assertEquals(List.of(), raw.list(KeyMarkers.PREFIX));

        assertArrayEquals(CONTENT, with(both).read(NEW, 0, CONTENT.length));
        assertEquals(markers, raw.list(KeyMarkers.PREFIX));
    }

    @Test
    void givenMarkersThatCannotBeListed_thenASegmentThatFailsIsNotCalledDamaged() throws IOException {
        with(first).putIfAbsent(OLD, CONTENT);
        raw.putIfAbsent(NEW, new byte[100]);
        boolean[] fails = {false};
        ObjectStore flaky = new ForwardingObjectStore(raw) {
            @Override
            public List<String> list(String prefix) throws IOException {
                if (fails[0]) {
                    throw new IOException("no answer");
                }
                return super.list(prefix);
            }
        };
        EncryptedStore store = new EncryptedStore(flaky, KeySource.of(first, "the test"));
        assertEquals(1, store.read(NEW, 0, 1).length);

        fails[0] = true;

        assertThrows(IOException.class, () -> store.read(NEW, 0, 1));
    }
}
