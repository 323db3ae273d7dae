package io.spg99.storage.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Seed;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an encrypted object is, and what a reader gets when it has been changed. */
class EncryptedStoreTest {

    private static final int SEGMENT = EncryptedSegments.PLAIN;
    private static final String KEY = "timelines/a/layer";

    private final Random random = Seed.random();
    private final BucketKeys keys = BucketKeys.generate();

    @TempDir
    private Path directory;

    private LocalObjectStore raw;
    private EncryptedStore store;

    @BeforeEach
    void open() throws IOException {
        raw = new LocalObjectStore(directory.resolve("objects"));
        store = new EncryptedStore(raw, KeySource.of(keys, "the test"));
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static byte[] all(ObjectStore from, String key) throws IOException {
        try (InputStream in = from.open(key)) {
            return in.readAllBytes();
        }
    }

    private void setStored(byte[] stored) throws IOException {
        Files.write(directory.resolve("objects").resolve(KEY), stored);
    }

    @Test
    void givenAnyLengthAndAnyRange_thenCallersSeeWhatAPlainStoreShows() throws IOException {
        LocalObjectStore plain = new LocalObjectStore(directory.resolve("plain"));
        for (int length : new int[] {0, 1, SEGMENT - 1, SEGMENT, SEGMENT + 1, 3 * SEGMENT, random.nextInt(100_000)}) {
            String key = "timelines/a/" + length;
            byte[] content = bytes(length);
            plain.putIfAbsent(key, content);
            assertTrue(
                    length % 2 == 0
                            ? store.putIfAbsent(key, content)
                            : store.putIfAbsent(key, Files.write(directory.resolve("file"), content)));
            assertFalse(store.putIfAbsent(key, bytes(1)));

            assertArrayEquals(content, all(store, key));
            assertEquals(EncryptedSegments.storedLength(length), all(raw, key).length);
            for (int round = 0; round < 100; round++) {
                ObjectRange range = new ObjectRange(key, nearABorder(length), nearABorder(length));
                byte[] expected = plain.readAtMost(range);
                assertArrayEquals(expected, store.readAtMost(range), range::toString);
                if (expected.length == range.length()) {
                    assertArrayEquals(expected, store.read(List.of(range)).getFirst(), range::toString);
                } else {
                    assertThrows(EOFException.class, () -> store.read(List.of(range)), range::toString);
                }
            }
            assertArrayEquals(content, store.readAtMost(new ObjectRange(key, 0, Integer.MAX_VALUE)));
        }

        assertEquals(plain.list(""), store.list(""));
        assertEquals(plain.listAfter("", "a"), store.listAfter("", "a"));
        assertEquals(plain.listDirectories(""), store.listDirectories(""));
        assertEquals(lengths(plain), lengths(store));
        assertEquals(plain.size(""), store.size(""));
        assertThrows(FileNotFoundException.class, () -> store.open("timelines/none"));
        assertThrows(FileNotFoundException.class, () -> store.read("timelines/none", 0, 1));
    }

    private int nearABorder(int length) {
        return random.nextBoolean()
                ? random.nextInt(length + 2)
                : Math.max(0, random.nextInt(length / SEGMENT + 3) * SEGMENT + random.nextInt(3) - 1);
    }

    private static List<Long> lengths(ObjectStore of) throws IOException {
        return of.describe("").stream().map(ListedObject::bytes).toList();
    }

    @Test
    void givenARange_thenItTakesOneRequestForItsSegmentsAlone() throws IOException {
        store.putIfAbsent(KEY, bytes(10 * SEGMENT));
        List<ObjectRange> requests = new ArrayList<>();
        ObjectStore watched = new ForwardingObjectStore(raw) {
            @Override
            public byte[] readAtMost(ObjectRange range) throws IOException {
                requests.add(range);
                return super.readAtMost(range);
            }
        };

        new EncryptedStore(watched, KeySource.of(keys, "the test")).read(KEY, 2 * SEGMENT + 1, 2 * SEGMENT);

        assertEquals(
                List.of(new ObjectRange(KEY, 2 * EncryptedSegments.STORED, 3 * EncryptedSegments.STORED)), requests);
    }

    @Test
    void givenAReplacedObject_thenItIsEncryptedAndNoScratchFileStays() throws IOException {
        byte[] content = "a row of a customer ".repeat(1000).getBytes(StandardCharsets.US_ASCII);
        Path scratch = Files.createDirectory(directory.resolve("scratch"));
        Path file = Files.write(scratch.resolve("layer"), content);
        store.putIfAbsent(KEY, bytes(1));

        store.replace(KEY, file);

        assertArrayEquals(content, all(store, KEY));
        assertFalse(new String(all(raw, KEY), StandardCharsets.ISO_8859_1).contains("customer"));
        try (Stream<Path> files = Files.list(scratch)) {
            assertEquals(List.of(file), files.toList());
        }
    }

    @Test
    void givenAWrongBit_thenOnlyItsSegmentIsLost_andTwoReadsOfThatDiffer() throws IOException {
        byte[] content = bytes(3 * SEGMENT);
        store.putIfAbsent(KEY, content);
        byte[] stored = all(raw, KEY);
        // The first byte, the key's ID, the nonce, the ciphertext and the tag.
        for (int offset : new int[] {0, 2, 10, 2000, EncryptedSegments.STORED - 1}) {
            byte[] changed = stored.clone();
            changed[EncryptedSegments.STORED + offset] ^= 1;
            setStored(changed);

            assertIntactOnly(content, 0, 2);
            assertFalse(Arrays.equals(store.read(KEY, SEGMENT, SEGMENT), store.read(KEY, SEGMENT, SEGMENT)));
        }
    }

    @Test
    void givenReorderedSegments_thenNoneOfThemIsServed() throws IOException {
        byte[] content = bytes(3 * SEGMENT);
        store.putIfAbsent(KEY, content);
        byte[] stored = all(raw, KEY);
        byte[] reordered = stored.clone();
        System.arraycopy(stored, 0, reordered, EncryptedSegments.STORED, EncryptedSegments.STORED);
        System.arraycopy(stored, EncryptedSegments.STORED, reordered, 0, EncryptedSegments.STORED);
        setStored(reordered);

        assertIntactOnly(content, 2);
        assertFalse(Arrays.equals(segment(content, 1), store.read(KEY, 0, SEGMENT)));
    }

    @Test
    void givenAnotherObjectOrAPlainOneInItsPlace_thenThatIsNotServed() throws IOException {
        byte[] other = bytes(3 * SEGMENT);
        store.putIfAbsent(KEY, bytes(1));
        store.putIfAbsent("timelines/b/layer", other);

        setStored(all(raw, "timelines/b/layer"));
        assertIntactOnly(other);

        setStored(Arrays.copyOf(other, other.length + 4 * EncryptedSegments.OVERHEAD));
        assertIntactOnly(other);
    }

    /** Reads an object of three segments in all ways. */
    private void assertIntactOnly(byte[] content, Integer... intact) throws IOException {
        byte[] whole = all(store, KEY);
        for (int number = 0; number < 3; number++) {
            boolean expected = List.of(intact).contains(number);
            byte[] right = segment(content, number);
            assertEquals(expected, Arrays.equals(right, segment(whole, number)), "segment " + number);
            assertEquals(expected, Arrays.equals(right, store.read(KEY, (long) number * SEGMENT, SEGMENT)));
        }
        assertStrictReadFails();
    }

    private static byte[] segment(byte[] content, int number) {
        return Arrays.copyOfRange(content, number * SEGMENT, (number + 1) * SEGMENT);
    }

    private void assertStrictReadFails() throws IOException {
        try (InputStream in = store.openStrictly(KEY)) {
            String message = assertThrows(IOException.class, in::readAllBytes).toString();
            assertTrue(message.contains("the object is damaged"), message);
        }
    }

    @Test
    void givenAnObjectThatIsCutShort_thenItNeverReadsAsAShorterIntactOne() throws IOException {
        byte[] content = bytes(2 * SEGMENT + 100);
        store.putIfAbsent(KEY, content);
        byte[] stored = all(raw, KEY);
        int full = EncryptedSegments.STORED;
        for (int length :
                new int[] {0, 1, EncryptedSegments.OVERHEAD, full - 1, full, full + 1, 2 * full, stored.length - 1}) {
            setStored(Arrays.copyOf(stored, length));
            int intact = length / full * SEGMENT;

            for (byte[] read : List.of(all(store, KEY), store.readAtMost(new ObjectRange(KEY, 0, 10 * SEGMENT)))) {
                assertArrayEquals(Arrays.copyOf(content, intact), Arrays.copyOf(read, intact));
                assertTrue(read.length > intact && read.length < content.length, "cut at " + length);
            }
            assertStrictReadFails();
        }
    }

    @Test
    void givenADownloadThatFails_thenEachLaterReadFailsToo_andNoneLooksLikeDamage() throws IOException {
        store.putIfAbsent(KEY, bytes(3 * SEGMENT));
        ObjectStore failing = new ForwardingObjectStore(raw) {
            @Override
            public InputStream open(String key) {
                return new InputStream() {
                    private int calls;

                    @Override
                    public int read() throws IOException {
                        if (++calls == 1) {
                            throw new IOException("connection reset");
                        }
                        return -1;
                    }

                    @Override
                    public int read(byte[] into, int offset, int length) throws IOException {
                        return read();
                    }
                };
            }
        };

        try (InputStream in = new EncryptedStore(failing, KeySource.of(keys, "the test")).open(KEY)) {
            assertThrows(IOException.class, in::read);
            assertThrows(IOException.class, in::read);
        }
    }

    /** A node calls it on a thread that nobody watches. */
    @Test
    void theWarmUpDecryptsWhatItEncrypts() {
        assertDoesNotThrow(EncryptedStore::warmUp);
    }

    @Test
    void noMethodIsInheritedThatCouldPassContentOnUnencrypted() {
        assertEquals(Object.class, EncryptedStore.class.getSuperclass());
    }

    @Test
    void theGoldenKeysOpenTheGoldenObject() throws IOException {
        BucketKeys golden = BucketKeys.parse(golden("bucket-keys-1.json")).orElseThrow();
        assertEquals(List.of("0acc6926a25d88b3", "bf7eaad98d6fa107"), golden.fingerprints());
        raw.putIfAbsent("encryption/0acc6926a25d88b3", new byte[0]);
        raw.putIfAbsent(KEY, Base64.getMimeDecoder().decode(golden("encrypted-object-1.base64")));

        assertEquals(
                "0123456789".repeat(420),
                new String(
                        all(new EncryptedStore(raw, KeySource.of(golden, "the test")), KEY),
                        StandardCharsets.US_ASCII));
    }

    private static String golden(String name) throws IOException {
        return Files.readString(Path.of("src/test/resources/golden", name));
    }
}
