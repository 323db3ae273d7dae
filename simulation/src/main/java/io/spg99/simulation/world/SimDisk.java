package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.safekeeper.log.SegmentId;
import io.spg99.safekeeper.log.WalDisk;
import io.spg99.simulation.world.Coverage.Visited;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one Safekeeper's timeline. Its machine or its process can be killed before or after any step. After the
 * loss of the machine, the seed decides for each sector whether its unsynced writes are there.
 */
final class SimDisk implements WalDisk {

    private static final int SECTOR = 512;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Write(SegmentId segment, int offset, byte[] bytes) {}

    private final SimScheduler scheduler;
    private final Coverage coverage;
    private final int segmentSize;

    /** Runs before and after each change, and may kill the process. */
    private final Runnable step;

    /** Called before every write of WAL. */
    private final Runnable writing;

    /** Called with the first segment that stays, before others are removed. */
    private final LongConsumer removing;

    private final Map<SegmentId, byte[]> durable = new HashMap<>();
    private final Map<SegmentId, byte[]> cached = new HashMap<>();
    private final List<Write> unsynced = new ArrayList<>();

    /** The removed files whose names may still be in the directory on the disk. */
    private final Map<SegmentId, byte[]> removed = new LinkedHashMap<>();

    private byte @Nullable [] control;

    /** Lowest position whose durable bytes have changed since this was last asked. */
    private Lsn changed = WalChecker.NOWHERE;

    private boolean failSync;
    private boolean full;

    SimDisk(
            SimScheduler scheduler,
            Coverage coverage,
            int segmentSize,
            Runnable step,
            Runnable writing,
            LongConsumer removing) {
        this.scheduler = scheduler;
        this.coverage = coverage;
        this.segmentSize = segmentSize;
        this.step = step;
        this.writing = writing;
        this.removing = removing;
    }

    void failNextSync() {
        failSync = true;
    }

    void full(boolean isFull) {
        full = isFull;
    }

    boolean isBegun() {
        return control != null;
    }

    /** Lowest position whose durable bytes have changed since the last call. */
    Lsn takeChanged() {
        Lsn lowest = changed;
        changed = WalChecker.NOWHERE;
        return lowest;
    }

    byte @Nullable [] durable(SegmentId segment) {
        return durable.get(segment);
    }

    /** Simulates a power loss, after which any part of the unsynced writes may be on the disk. */
    void powerCut() {
        if (!unsynced.isEmpty()) {
            coverage.count(Visited.CRASHES_BETWEEN_WRITE_AND_SYNC);
        }
        // All sectors share one probability, so that keeping all and keeping none are as likely as keeping some.
        double kept = scheduler.random().nextInt(3) / 2.0;
        boolean some = false;
        boolean all = true;
        for (Write write : unsynced) {
            for (int i = 0; i < write.bytes().length; i += SECTOR) {
                if (scheduler.chance(kept)) {
                    store(write, i, Math.min(SECTOR, write.bytes().length - i));
                    some = true;
                } else {
                    all = false;
                }
            }
        }
        if (some && !all) {
            coverage.count(Visited.TORN_TAILS);
        }
        removed.forEach((segment, file) -> {
            if (scheduler.chance(kept)) {
                durable.putIfAbsent(segment, file);
                coverage.count(Visited.REMOVED_SEGMENTS_BACK);
            }
        });
        removed.clear();
        unsynced.clear();
        cached.clear();
        durable.forEach((segment, file) -> cached.put(segment, file.clone()));
        failSync = false;
    }

    private void store(Write write, int from, int length) {
        byte[] file = durable.computeIfAbsent(write.segment(), segment -> new byte[segmentSize]);
        System.arraycopy(write.bytes(), from, file, write.offset() + from, length);
        changed = Lsn.min(changed, new Lsn(write.segment().number() * segmentSize + write.offset() + from));
    }

    /** Returns a read-only view of the disk after a power loss that drops all unsynced writes. */
    WalDisk afterPowerCut() {
        return new WalDisk() {
            @Override
            public byte @Nullable [] readControl() {
                return SimDisk.this.readControl();
            }

            @Override
            public void writeControl(byte[] content) {}

            @Override
            public int read(SegmentId segment, int offset, ByteBuffer into) {
                return SimDisk.read(durable.get(segment), offset, into);
            }

            @Override
            public void write(SegmentId segment, int offset, ByteBuffer bytes) {
                bytes.position(bytes.limit());
            }

            @Override
            public void removeBefore(long number) {}

            @Override
            public void keepOnly(SegmentId segment, int from, int to) {}

            @Override
            public void sync() {}

            @Override
            public void close() {}
        };
    }

    @Override
    public byte @Nullable [] readControl() {
        return control == null ? null : control.clone();
    }

    @Override
    public void writeControl(byte[] content) throws IOException {
        step.run();
        if (full) {
            throw new IOException("No space left on device");
        }
        control = content.clone();
        step.run();
    }

    @Override
    public int read(SegmentId segment, int offset, ByteBuffer into) {
        return read(cached.get(segment), offset, into);
    }

    private static int read(byte @Nullable [] file, int offset, ByteBuffer into) {
        if (file == null) {
            return 0;
        }
        int length = Math.min(into.remaining(), file.length - offset);
        into.put(file, offset, length);
        return length;
    }

    @Override
    public void write(SegmentId segment, int offset, ByteBuffer bytes) throws IOException {
        step.run();
        writing.run();
        if (full) {
            throw new IOException("No space left on device");
        }
        byte[] content = new byte[bytes.remaining()];
        bytes.get(content);
        byte[] file = cached.computeIfAbsent(segment, any -> new byte[segmentSize]);
        System.arraycopy(content, 0, file, offset, content.length);
        unsynced.add(new Write(segment, offset, content));
    }

    @Override
    public void removeBefore(long number) {
        step.run();
        List<SegmentId> old = new ArrayList<>(cached.keySet().stream()
                .filter(segment -> segment.number() < number)
                .sorted(Comparator.comparingLong(SegmentId::number).thenComparingInt(SegmentId::generation))
                .toList());
        if (!old.isEmpty()) {
            removing.accept(number);
        }
        // The order is random, as that of a directory is.
        while (!old.isEmpty()) {
            SegmentId segment = old.remove(scheduler.random().nextInt(old.size()));
            cached.remove(segment);
            byte[] file = durable.remove(segment);
            if (file != null) {
                removed.put(segment, file);
            }
            unsynced.removeIf(write -> write.segment().equals(segment));
            step.run();
        }
    }

    /** Drops the other bytes at once, so that the simulation finds any code that still needs them. */
    @Override
    public void keepOnly(SegmentId segment, int from, int to) {
        step.run();
        byte[] file = cached.get(segment);
        if (file == null) {
            return;
        }
        byte[] kept = new byte[file.length];
        System.arraycopy(file, from, kept, from, to - from);
        unsynced.removeIf(write -> write.segment().equals(segment));
        cached.put(segment, kept);
        durable.put(segment, kept.clone());
        coverage.count(Visited.ROOM_GIVEN_BACK);
        step.run();
    }

    @Override
    public void sync() throws IOException {
        step.run();
        if (failSync) {
            failSync = false;
            coverage.count(Visited.FAILED_SYNCS);
            // The kernel forgets what it could not write; the page cache goes on showing it.
            unsynced.clear();
            throw new IOException("Input/output error");
        }
        for (Write write : unsynced) {
            store(write, 0, write.bytes().length);
        }
        unsynced.clear();
        step.run();
    }

    @Override
    public void close() {}
}
