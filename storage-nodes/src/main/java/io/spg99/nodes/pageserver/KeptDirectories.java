package io.spg99.nodes.pageserver;

import io.spg99.nodes.pageserver.cache.DiskRoom;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.thread.Delay;
import io.spg99.storage.wal.TimelineId;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link KeptDirectory} of each busy timeline, within one limit for all. A replay takes its timeline's directory out,
 * and only a published snapshot puts it back, so every failure discards it. Thread-safe; methods block on the disk.
 */
final class KeptDirectories {

    private static final Logger LOG = LoggerFactory.getLogger(KeptDirectories.class);

    /** A timeline without a snapshot for this long is no longer busy, or another Pageserver has taken it over. */
    static final Duration IDLE_LIMIT = Duration.ofMinutes(2);

    private final RedoDirectories directories;
    private final long limit;
    private final Delay expiry;

    /** Guarded by this. */
    private final Map<TimelineId, Lease> leases = new HashMap<>();

    /**
     * @param limit in bytes, for all timelines together
     * @param blocking deletes the directories that have expired
     */
    KeptDirectories(RedoDirectories directories, long limit, Duration idleLimit, Executor blocking) {
        this.directories = directories;
        this.limit = limit;
        this.expiry = Delay.of(idleLimit).on(blocking);
    }

    /** One replay's use of a directory, and then the time until the next replay. */
    final class Lease implements AutoCloseable {

        private final TimelineId timeline;
        private final KeptDirectory directory;

        /** These are guarded by the enclosing object. */
        private long charged;

        private boolean inUse = true;

        private Lease(TimelineId timeline, KeptDirectory directory, long charged) {
            this.timeline = timeline;
            this.directory = directory;
            this.charged = charged;
        }

        KeptDirectory directory() {
            return directory;
        }

        /** Fills the directory with as many files as there is room for, and keeps it for the next replay. */
        void keep(Filler filler) throws IOException {
            long room = release(this);
            filler.fill(length -> charge(this, length, room));
            if (!directory.isEmpty()) {
                synchronized (KeptDirectories.this) {
                    inUse = !isCurrent(this);
                }
                expiry.run(() -> discard(this));
            }
        }

        /** Deletes the directory, unless it was kept. */
        @Override
        public void close() {
            synchronized (KeptDirectories.this) {
                if (!inUse) {
                    return;
                }
                remove(this);
            }
            delete(this);
        }
    }

    @FunctionalInterface
    interface Filler {
        /** @param room reserves so many bytes, and returns false if it cannot */
        void fill(LongPredicate room) throws IOException;
    }

    /** Returns the directory of that snapshot, or an empty one. A timeline has one replay at a time. */
    Lease take(Manifest snapshot) {
        TimelineId timeline = snapshot.timeline();
        Optional<Lease> last;
        Lease next;
        synchronized (this) {
            last = Optional.ofNullable(leases.get(timeline));
            next = last.filter(lease -> !lease.inUse && lease.directory.isOf(snapshot))
                    .map(lease -> new Lease(timeline, lease.directory, lease.charged))
                    .orElseGet(() -> new Lease(timeline, new KeptDirectory(directories.kept(timeline)), 0));
            last.ifPresent(this::remove);
            leases.put(timeline, next);
        }
        last.filter(lease -> lease.directory != next.directory).ifPresent(this::delete);
        return next;
    }

    /** Gives a timeline's disk space back. A running replay keeps nothing. */
    void discard(TimelineId timeline) {
        Optional<Lease> unused;
        synchronized (this) {
            Optional<Lease> lease = Optional.ofNullable(leases.get(timeline));
            lease.ifPresent(this::remove);
            unused = lease.filter(found -> !found.inUse);
        }
        unused.ifPresent(this::delete);
    }

    private void discard(Lease expired) {
        synchronized (this) {
            if (!isCurrent(expired)) {
                return;
            }
            remove(expired);
        }
        delete(expired);
    }

    /** Returns the length of all kept files, which may take less space. */
    synchronized long bytes() {
        return leases.values().stream().mapToLong(lease -> lease.charged).sum();
    }

    private boolean isCurrent(Lease lease) {
        return lease.equals(leases.get(lease.timeline));
    }

    private void remove(Lease lease) {
        leases.remove(lease.timeline, lease);
    }

    /** Takes a lease's bytes out of the sum, and returns how large the sum may become. */
    private long release(Lease lease) {
        File disk = directories.root().toFile();
        long free = disk.getUsableSpace();
        long total = disk.getTotalSpace();
        synchronized (this) {
            long room = Math.min(limit, DiskRoom.forCache(bytes() + free, total));
            lease.charged = 0;
            return room;
        }
    }

    private synchronized boolean charge(Lease lease, long length, long room) {
        if (!isCurrent(lease) || bytes() + length > room) {
            return false;
        }
        lease.charged += length;
        return true;
    }

    private void delete(Lease lease) {
        try {
            lease.directory.delete();
        } catch (IOException e) {
            LOG.warn("kept files stay until the next start: timeline={} reason={}", lease.timeline, e.toString());
        }
    }
}
