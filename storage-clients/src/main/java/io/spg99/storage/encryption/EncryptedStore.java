package io.spg99.storage.encryption;

import io.spg99.base.thread.Parallel;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.S3ObjectStore;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Encrypts the contents of another store's objects as {@link EncryptedSegments}. Callers see plain bytes, offsets and lengths,
 * and no {@link KeyMarkers}. A read of a range stays one request.
 *
 * <p>It does not extend {@code ForwardingObjectStore}, which would pass the content of a new method on unencrypted.
 */
public final class EncryptedStore implements CheckedStore {

    private static final int FILE_BUFFER = 1 << 16;

    /** One array holds the segments of a range. */
    private static final int MOST_SEGMENTS = Integer.MAX_VALUE / EncryptedSegments.STORED;

    /** After this many calls with full segments, the JVM has compiled the cipher with the CPU's instructions for AES. */
    private static final int WARM_UP_SEGMENTS = 20_000;

    private static final Duration WARM_UP_LIMIT = Duration.ofSeconds(2);

    private final ObjectStore next;
    private final KeyMarkers markers;

    public EncryptedStore(ObjectStore next, KeySource keys) {
        this(next, new KeyMarkers(next, keys, true));
    }

    private EncryptedStore(ObjectStore next, KeyMarkers markers) {
        this.next = next;
        this.markers = markers;
    }

    /** Its reads restore no lost marker, so they write nothing. */
    public static EncryptedStore forReading(ObjectStore next, KeySource keys) {
        return new EncryptedStore(next, new KeyMarkers(next, keys, false));
    }

    /** Blocks for up to two seconds. Without it, the first wakes of a JVM would each take about 100 ms longer. */
    public static void warmUp() {
        BucketKeys keys = BucketKeys.generate();
        byte[] plain = new byte[EncryptedSegments.PLAIN];
        long began = System.nanoTime();
        for (int i = 0; i < WARM_UP_SEGMENTS && System.nanoTime() - began < WARM_UP_LIMIT.toNanos(); i++) {
            byte[] associatedData = EncryptedSegments.associatedData("warm-up", i);
            plain = keys.decrypt(keys.encrypt(plain, associatedData), associatedData)
                    .orElseThrow();
        }
    }

    @Override
    public List<String> check() throws IOException {
        return markers.check().marked();
    }

    @Override
    public Optional<String> encryptingKey() throws IOException {
        return Optional.of(markers.keys().primary());
    }

    @Override
    public Optional<BucketKeyException> refusal() {
        return markers.refusal();
    }

    @Override
    public List<String> heldKeys() {
        return markers.held();
    }

    /** Even calls that need no key fail if the keys do not fit, so that such a process deletes nothing. */
    private ObjectStore checked() throws IOException {
        markers.keys();
        return next;
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        ByteArrayOutputStream stored =
                new ByteArrayOutputStream(Math.toIntExact(EncryptedSegments.storedLength(content.length)));
        EncryptedSegments.encrypt(markers.keysForWriting(), key, new ByteArrayInputStream(content), stored);
        return next.putIfAbsent(key, stored.toByteArray());
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return withEncryptedFile(key, content, file -> next.putIfAbsent(key, file));
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        withEncryptedFile(key, content, file -> {
            next.replace(key, file);
            return true;
        });
    }

    /** Each attempt of an upload reads its body again, and must find the same bytes. */
    private boolean withEncryptedFile(String key, Path content, Parallel.Call<Path, Boolean> upload)
            throws IOException {
        BucketKeys keys = markers.keysForWriting();
        Path file = scratchFileFor(content);
        try {
            try (InputStream in = new BufferedInputStream(Files.newInputStream(content), FILE_BUFFER);
                    OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), FILE_BUFFER)) {
                EncryptedSegments.encrypt(keys, key, in, out);
            }
            return upload.apply(file);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /** The content's directory is on a disk for such sizes, and its owner removes what a killed process leaves there. */
    private static Path scratchFileFor(Path content) throws IOException {
        Path directory = Objects.requireNonNull(content.toAbsolutePath().getParent());
        try {
            return Files.createTempFile(directory, ".encrypted", "");
        } catch (FileSystemException e) {
            // The base image of a package is in a directory that is read-only.
            return Files.createTempFile("spg99-encrypted", "");
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        return open(key, false);
    }

    @Override
    public InputStream openStrictly(String key) throws IOException {
        return open(key, true);
    }

    private InputStream open(String key, boolean strict) throws IOException {
        Decryption decryption = new Decryption(markers, key, strict);
        return new DecryptingStream(next.open(key), decryption);
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        if (range.length() == 0) {
            return checked().readAtMost(range);
        }
        Decryption decryption = new Decryption(markers, range.key(), false);
        long first = range.offset() / EncryptedSegments.PLAIN;
        int wanted = (int) Math.min(MOST_SEGMENTS, Math.ceilDiv(range.end(), EncryptedSegments.PLAIN) - first);
        byte[] stored = next.readAtMost(new ObjectRange(
                range.key(), Math.multiplyExact(first, EncryptedSegments.STORED), wanted * EncryptedSegments.STORED));
        if (stored.length == 0 && first > 0) {
            return stored;
        }
        // A result that is shorter than requested includes the last segment, unless the object is damaged.
        int segments = Math.min(wanted, stored.length / EncryptedSegments.STORED + 1);
        byte[] result = new byte[Math.min(range.length(), segments * EncryptedSegments.PLAIN)];
        int skipped = (int) (range.offset() % EncryptedSegments.PLAIN);
        int length = 0;
        for (int i = 0; i < segments; i++) {
            int begin = i * EncryptedSegments.STORED;
            byte[] plain = decryption.segment(
                    first + i,
                    Arrays.copyOfRange(stored, begin, Math.min(stored.length, begin + EncryptedSegments.STORED)));
            int from = i == 0 ? Math.min(skipped, plain.length) : 0;
            int count = Math.min(plain.length - from, result.length - length);
            System.arraycopy(plain, from, result, length, count);
            length += count;
        }
        return length == result.length ? result : Arrays.copyOf(result, length);
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        byte[] bytes = readAtMost(new ObjectRange(key, offset, length));
        if (bytes.length < length) {
            throw new EOFException("object is too short: key=" + key + " expectedBytes=" + (offset + length));
        }
        return bytes;
    }

    /** The other store's method would fail for the last segment of an object, which is shorter than asked for. */
    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        int requests = next instanceof S3ObjectStore ? S3ObjectStore.PARALLEL_REQUESTS : 1;
        return Parallel.map(ranges, requests, range -> read(range.key(), range.offset(), range.length()));
    }

    @Override
    public boolean exists(String key) throws IOException {
        return checked().exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return withoutMarkers(checked().list(prefix));
    }

    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        return withoutMarkers(checked().listAfter(prefix, after));
    }

    private static List<String> withoutMarkers(List<String> keys) {
        return keys.stream().filter(key -> !key.startsWith(KeyMarkers.PREFIX)).toList();
    }

    @Override
    public List<String> listDirectories(String prefix) throws IOException {
        return checked().listDirectories(prefix).stream()
                .filter(name -> !(prefix + name).equals(KeyMarkers.DIRECTORY))
                .toList();
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        return checked().describe(prefix).stream()
                .filter(object -> !object.key().startsWith(KeyMarkers.PREFIX))
                .map(object -> new ListedObject(
                        object.key(), EncryptedSegments.plainLength(object.bytes()), object.modifiedAt()))
                .toList();
    }

    @Override
    public long size(String prefix) throws IOException {
        return describe(prefix).stream().mapToLong(ListedObject::bytes).sum();
    }

    @Override
    public void delete(String key) throws IOException {
        checked().delete(key);
    }

    @Override
    public void deleteAll(String prefix) throws IOException {
        checked().deleteAll(prefix);
    }

    @Override
    public void close() {
        if (next instanceof S3ObjectStore bucket) {
            bucket.close();
        }
    }
}
