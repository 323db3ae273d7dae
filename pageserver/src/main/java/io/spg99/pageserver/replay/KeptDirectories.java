package io.spg99.pageserver.replay;

import io.spg99.base.file.DiskSize;
import io.spg99.base.thread.Delay;
import io.spg99.pageserver.cache.DiskRoom;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link KeptDirectory} of each busy timeline, within one limit for all. A replay takes its timeline's directory out,
 * and only a published snapshot puts it back, so every failure discards it. Thread-safe; methods block on the disk.
 */
public final class KeptDirectories {

    private static final Logger LOG = LoggerFactory.getLogger(KeptDirectories.class);

    /** A timeline without a snapshot for this long is no longer busy, or another Pageserver has taken it over. */
    public static final Duration IDLE_LIMIT = Duration.ofMinutes(2);

    private final RedoDirectories directories;
    private final long limit;
    private final Duration idleLimit;
    private final Delay expiry;

    /** Guarded by this. */
    private final Map<TimelineId, Lease> leases = new HashMap<>();

    /** A value of {@link System#nanoTime}. Guarded by this. */
    private long noBasesUntil = System.nanoTime();

    /**
     * @param limit in bytes, for all timelines together
     * @param blocking deletes the directories that have expired
     */
    public KeptDirectories(RedoDirectories directories, long limit, Duration idleLimit, Executor blocking) {
        this.directories = directories;
        this.limit = limit;
        this.idleLimit = idleLimit;
        this.expiry = Delay.of(idleLimit).on(blocking);
    }

    /** One replay's use of a directory, and then the time until the next replay. */
    public final class Lease implements AutoCloseable {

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

        public KeptDirectory directory() {
            return directory;
        }

        /** Returns the room that the limit and the disk leave at present. */
        public KeptDirectory.Room room() {
            File disk = directories.root().toFile();
            return new Share(
                    this, Math.min(limit, DiskRoom.forCache(bytes() + disk.getUsableSpace(), DiskSize.of(disk))));
        }

        /** Fills the directory with as many files as there is room for, and keeps it for the next replay. */
        public void keep(Filler filler) throws IOException {
            KeptDirectory.Room room = room();
            synchronized (KeptDirectories.this) {
                charged = 0;
            }
            filler.fill(room);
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
    public interface Filler {
        void fill(KeptDirectory.Room room) throws IOException;
    }

    /** Files come before bases. After a file has found no room, all timelines give their bases up for a while. */
    private final class Share implements KeptDirectory.Room {

        private final Lease lease;
        private final long most;

        Share(Lease lease, long most) {
            this.lease = lease;
            this.most = most;
        }

        @Override
        public boolean forFile(long bytes) {
            synchronized (KeptDirectories.this) {
                boolean granted = charge(lease, bytes, most);
                if (!granted && isCurrent(lease)) {
                    noBasesUntil = System.nanoTime() + idleLimit.toNanos();
                }
                return granted;
            }
        }

        @Override
        public boolean forBases(long bytes) {
            synchronized (KeptDirectories.this) {
                return System.nanoTime() - noBasesUntil >= 0 && charge(lease, bytes, most);
            }
        }
    }

    /** Returns the directory of that snapshot, or an empty one. A timeline has one replay at a time. */
    public Lease take(Manifest snapshot) {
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
    public void discard(TimelineId timeline) {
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
