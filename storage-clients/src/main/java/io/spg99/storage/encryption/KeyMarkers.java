package io.spg99.storage.encryption;

import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a missing key from damage. Before a key encrypts its first object, the store gets the empty object
 * {@code encryption/<fingerprint>}. Keys fit a store if they include the key of each such marker. A marker also retires
 * all keys that were added before its key, whichever the source names as primary. Methods block, and hold no lock, so two
 * threads may make the same check. Thread-safe.
 */
final class KeyMarkers {

    static final String DIRECTORY = "encryption";
    static final String PREFIX = DIRECTORY + "/";

    /** A platform or a copy has objects in at least one of these. The small ones come first. */
    static final List<String> PLATFORM_DIRECTORIES = List.of("system", "images", "backup", "timelines");

    private static final Logger LOG = LoggerFactory.getLogger(KeyMarkers.class);

    /** A change of the keys takes effect after this time. */
    private static final Duration REREAD = Duration.ofSeconds(1);

    /** In a store without markers, this many objects of each directory are tried, because some may be damaged. */
    private static final int SAMPLES = 8;

    /**
     * Keys that fit the store.
     *
     * @param given as the source has them
     * @param keys the same ones, with a primary key that is not retired
     * @param marked the keys that had a marker
     * @param readAt when the source last had these keys, by {@link System#nanoTime}
     */
    record Fit(BucketKeys given, BucketKeys keys, List<String> marked, long readAt) {

        static Fit of(BucketKeys given, List<String> marked, long readAt) {
            return new Fit(given, given.withNewestOf(marked), marked, readAt);
        }
    }

    private final ObjectStore store;
    private final KeySource source;
    private final boolean mayWrite;

    /** Holds null before the first check, and after a refusal. */
    private final AtomicReference<@Nullable Fit> fit = new AtomicReference<>();

    private volatile Optional<BucketKeyException> refusal = Optional.empty();
    private volatile List<String> held = List.of();

    /** @param mayWrite lost markers are stored again */
    KeyMarkers(ObjectStore store, KeySource source, boolean mayWrite) {
        this.store = store;
        this.source = source;
        this.mayWrite = mayWrite;
    }

    /** Returns the fingerprints of a store's markers. */
    static List<String> in(ObjectStore store) throws IOException {
        return store.list(PREFIX).stream()
                .map(key -> key.substring(PREFIX.length()))
                .filter(name -> name.matches("[0-9a-f]{16}"))
                .toList();
    }

    Optional<BucketKeyException> refusal() {
        return refusal;
    }

    List<String> held() {
        return held;
    }

    /** Returns keys that fit. It makes a request only at first, after a refusal, and when the keys have changed. */
    BucketKeys keys() throws IOException {
        return current().keys();
    }

    private Fit current() throws IOException {
        Fit known = fit.get();
        if (known == null) {
            return check();
        }
        long now = System.nanoTime();
        if (now - known.readAt() >= REREAD.toNanos()) {
            if (!read().equals(known.given())) {
                return check();
            }
            fit.compareAndSet(known, new Fit(known.given(), known.keys(), known.marked(), now));
        }
        return known;
    }

    /** Returns keys whose primary one has its marker. */
    BucketKeys keysForWriting() throws IOException {
        Fit known = current();
        if (known.marked().contains(known.keys().primary())) {
            return known.keys();
        }
        // The marker of a wrong key would lock out the processes that have the right one, so a new check comes first.
        BucketKeys keys = check().keys();
        store.putIfAbsent(PREFIX + keys.primary(), new byte[0]);
        // Of two processes that begin at once with different keys, at least one now sees the other's marker.
        check();
        return keys;
    }

    /** Reads the keys and the markers now. */
    Fit check() throws IOException {
        // A key is in the source before it has a marker, so this order never misses a key that was just added.
        List<String> marked = in(store);
        BucketKeys keys = read();
        List<String> missing = keys.lackOf(marked);
        if (!missing.isEmpty()) {
            throw refuse(new BucketKeyException(
                    "the objects are encrypted with %s, which %s lacks"
                            .formatted(BucketKeys.inWords(missing), source.name()),
                    "use the newest file of the platform's or the copy's keys, or add the key with 'spg99 bucket-key"
                            + " add --from'",
                    missing));
        }
        Fit checked = Fit.of(keys, marked.isEmpty() ? findLostMarker(keys) : marked, System.nanoTime());
        if (!marked.isEmpty() && !marked.contains(checked.keys().primary())) {
            // An idle platform may write nothing before somebody puts the earlier file back.
            tryToMark(checked.keys().primary());
        }
        fit.set(checked);
        refusal = Optional.empty();
        return checked;
    }

    private BucketKeys read() throws BucketKeyException {
        try {
            BucketKeys keys = source.keys();
            held = keys.fingerprints();
            return keys;
        } catch (BucketKeyException e) {
            throw refuse(e);
        }
    }

    private BucketKeyException refuse(BucketKeyException reason) {
        fit.set(null);
        refusal = Optional.of(reason);
        return reason;
    }

    /** Returns the key that opens an object of a store without markers; nothing if the store is empty. */
    private List<String> findLostMarker(BucketKeys keys) throws IOException {
        boolean hasObjects = false;
        for (String directory : PLATFORM_DIRECTORIES) {
            List<ListedObject> objects = store.describe(directory + "/");
            for (ListedObject object : objects.subList(0, Math.min(SAMPLES, objects.size()))) {
                Optional<byte[]> first = firstSegment(object.key());
                hasObjects |= first.isPresent();
                Optional<String> key = first.filter(
                                segment -> keys.decrypt(segment, EncryptedSegments.associatedData(object.key(), 0))
                                        .isPresent())
                        .map(keys::keyOf);
                if (key.isPresent()) {
                    if (mayWrite) {
                        store.putIfAbsent(PREFIX + key.get(), new byte[0]);
                    }
                    return List.of(key.get());
                }
            }
        }
        if (hasObjects) {
            throw refuse(new BucketKeyException(
                    "the store has objects that are not encrypted with the keys of " + source.name(),
                    "a plain store stays plain, so remove the setting key-file, or name an empty bucket or prefix."
                            + " docs/operations/encryption.md converts a platform"));
        }
        return List.of();
    }

    private Optional<byte[]> firstSegment(String key) throws IOException {
        try {
            return Optional.of(store.readAtMost(new ObjectRange(key, 0, EncryptedSegments.STORED)));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
    }

    /** A key without a marker at the last check has either lost it, or has come into use since. */
    void onDecrypted(String key) {
        Fit known = fit.get();
        if (known != null && !known.marked().contains(key) && tryToMark(key)) {
            List<String> marked =
                    Stream.concat(known.marked().stream(), Stream.of(key)).toList();
            fit.compareAndSet(known, Fit.of(known.given(), marked, known.readAt()));
        }
    }

    /** Returns true if the key has a marker now. A read goes on without one. */
    private boolean tryToMark(String key) {
        if (!mayWrite) {
            return false;
        }
        try {
            store.putIfAbsent(PREFIX + key, new byte[0]);
            return true;
        } catch (IOException e) {
            LOG.debug("the marker of a bucket key cannot be stored: key={}", key, e);
            return false;
        }
    }
}
