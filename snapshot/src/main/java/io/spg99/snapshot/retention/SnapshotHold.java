package io.spg99.snapshot.retention;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Keeps a manifest, its layers and all WAL from its redo point on, for a replica. It expires unless it is renewed,
 * because no later generation shows that a replica has ended. Thread-safe.
 */
public final class SnapshotHold {

    public static final Duration RENEW_EVERY = Duration.ofMinutes(1);

    /** Collectors wait for their grace period in addition, which covers the difference of the clocks. */
    static final Duration LIFETIME = Duration.ofMinutes(10);

    /** A renewal does not replace the one before at once, because a listing could then miss both. */
    private static final int RENEWALS_KEPT = 10;

    private final SnapshotStore store;
    private final Manifest manifest;
    private final InstantSource clock;
    private final long reader;
    private final Deque<String> keys = new ArrayDeque<>();
    private volatile Instant until;

    private SnapshotHold(SnapshotStore store, Manifest manifest, InstantSource clock, long reader) {
        this.store = store;
        this.manifest = manifest;
        this.clock = clock;
        this.reader = reader;
        this.until = clock.instant().plus(LIFETIME);
    }

    /**
     * Takes a hold. Returns empty if the snapshot has been deleted, and the caller must then choose another. Blocks.
     *
     * @param reader a random number, which is new for each call
     */
    public static Optional<SnapshotHold> take(SnapshotStore store, Manifest manifest, InstantSource clock, long reader)
            throws IOException {
        SnapshotHold hold = new SnapshotHold(store, manifest, clock, reader);
        if (hold.renew()
                && (!manifest.layers().isEmpty() || ReaderHolds.isKeptWithoutHold(store, manifest.walStart()))) {
            return Optional.of(hold);
        }
        hold.release();
        return Optional.empty();
    }

    /** Renews the hold. Returns false if it is lost, and the caller must then stop reading. Blocks. */
    public synchronized boolean renew() throws IOException {
        if (isExpired()) {
            return false;
        }
        Instant next = clock.instant().plus(LIFETIME);
        String key = ReaderHolds.snapshotKey(store, manifest, reader, next);
        store.objects().putIfAbsent(key, new byte[0]);
        if (!keys.contains(key)) {
            keys.addLast(key);
        }
        if (!stillExists() || isExpired()) {
            return false;
        }
        until = next;
        deleteAllBut(RENEWALS_KEPT);
        return true;
    }

    private boolean stillExists() throws IOException {
        return manifest.layers().isEmpty()
                ? !new Pins(store.objects()).isDeleted(store.timeline())
                : store.has(manifest);
    }

    /** Returns true if the hold was released, or not renewed in time. It does not block. */
    public boolean isExpired() {
        return !clock.instant().isBefore(until);
    }

    /** Releases the hold. If this fails, the hold expires later. Blocks. */
    public synchronized void release() throws IOException {
        until = Instant.MIN;
        deleteAllBut(0);
    }

    private void deleteAllBut(int newest) throws IOException {
        while (keys.size() > newest) {
            store.objects().delete(keys.removeFirst());
        }
    }
}
