package io.spg99.storage.safekeeper;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.spg99.base.thread.Parallel;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.ArchivedWal.Kind;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists, reads and writes single objects of a timeline's archive. All methods block.
 *
 * @param parallelism the most requests at once
 */
record ArchiveObjects(ObjectStore store, ArchiveLayout layout, int parallelism) {

    /** The fastest regular level. On WAL, levels 3 and 6 are several times slower and save next to nothing. */
    private static final int LEVEL = 1;

    /**
     * Lists the archive, and misses no WAL that was stored before the call.
     *
     * <p>A listing is not atomic, so the order matters. A tail is deleted after its segment was stored, and a segment
     * after a begin marker was stored; each is therefore listed before its successor. Tails are listed twice, because
     * a listing that runs during a merge can miss both the old tails and the new one.
     *
     * @param after leaves out the segments and history files whose keys do not sort after it
     */
    ArchiveListing list(String after) throws IOException {
        List<String> keys = new ArrayList<>(store.list(layout.tailPrefix()));
        keys.addAll(listWal(after));
        keys.addAll(store.list(layout.beginPrefix()));
        return new ArchiveListing(layout, keys);
    }

    ArchiveListing list() throws IOException {
        return list(layout.walPrefix());
    }

    /** Lists in one round trip. It has no begin markers, and may miss tails that are being replaced. */
    ArchiveListing listQuickly(String after) throws IOException {
        return new ArchiveListing(layout, listWal(after));
    }

    /** Like {@link #listQuickly}, with the begin markers. It may also miss a marker that is being replaced. */
    ArchiveListing listAtOnce(String after) throws IOException {
        return new ArchiveListing(
                layout, list(List.of(layout.walPrefix(), layout.tailPrefix(), layout.beginPrefix()), after));
    }

    private List<String> listWal(String after) throws IOException {
        return list(List.of(layout.walPrefix(), layout.tailPrefix()), after);
    }

    private List<String> list(List<String> prefixes, String after) throws IOException {
        return Parallel.map(
                        prefixes,
                        parallelism,
                        prefix ->
                                prefix.equals(layout.walPrefix()) ? store.listAfter(prefix, after) : store.list(prefix))
                .stream()
                .flatMap(List::stream)
                .toList();
    }

    /** A key that sorts shortly before those of the segment of {@code position} and of all later ones. */
    String keyBefore(WalHistory history, Lsn position) {
        if (history.lacks(position)) {
            return layout.walPrefix();
        }
        String key = layout.rawKey(history.upTo(position), position.segment(layout.segmentSize()));
        return key.substring(0, key.length() - 1);
    }

    /** Returns the object's size, or zero if it was there already. */
    long put(ArchivedWal wal, WalSupplier supplier) throws IOException {
        byte[] content = encode(wal, supplier);
        return store.putIfAbsent(wal.key(), content) ? content.length : 0;
    }

    static byte[] encode(ArchivedWal wal, WalSupplier supplier) throws IOException {
        boolean raw = wal.kind() == Kind.RAW_SEGMENT;
        ByteArrayOutputStream content = new ByteArrayOutputStream(raw ? wal.length() : wal.length() / 4);
        Lsn[] next = {wal.from()};
        try (WritableByteChannel channel = Channels.newChannel(raw ? content : compress(content))) {
            supplier.read(wal.from(), wal.to(), (at, bytes) -> {
                requireAt(wal, next[0], at);
                next[0] = at.plus(channel.write(bytes));
            });
        }
        requireAt(wal, wal.to(), next[0]);
        return content.toByteArray();
    }

    static OutputStream compress(OutputStream to) throws IOException {
        return new ZstdOutputStreamNoFinalizer(to, RecyclingBufferPool.INSTANCE, LEVEL).setChecksum(true);
    }

    private static void requireAt(ArchivedWal wal, Lsn expected, Lsn actual) throws IOException {
        if (!actual.equals(expected)) {
            throw new IOException("the WAL to archive is incomplete: object=" + wal.key() + " expected=" + expected
                    + " actual=" + actual);
        }
    }

    /** Returns the part {@code [from, to)} of an object. The checksum of a compressed one has been verified. */
    byte[] read(ArchivedWal wal, Lsn from, Lsn to) throws IOException {
        byte[] part;
        try {
            if (wal.kind() == Kind.RAW_SEGMENT) {
                return store.read(wal.key(), from.minus(wal.from()), (int) to.minus(from));
            }
            try (InputStream object = store.open(wal.key());
                    InputStream content = new ZstdInputStreamNoFinalizer(object, RecyclingBufferPool.INSTANCE)) {
                content.skipNBytes(from.minus(wal.from()));
                part = new byte[(int) to.minus(from)];
                int length = content.readNBytes(part, 0, part.length);
                content.skipNBytes(wal.to().minus(to));
                // The checksum follows the last byte.
                if (length < part.length || content.read() >= 0) {
                    throw new EOFException("its length is not " + wal.length());
                }
            }
        } catch (ZstdIOException | EOFException e) {
            throw new DamagedWalException(
                    "archived WAL is damaged: object=" + wal.key() + " reason=" + e.getMessage(), e);
        }
        return part;
    }

    /** Stores the history file of the last generation. Returns its size, or zero if it was there already. */
    long putHistory(WalHistory history) throws IOException {
        byte[] content = WalFiles.history(history).getBytes(StandardCharsets.US_ASCII);
        return store.putIfAbsent(layout.historyKey(history.last().generation()), content) ? content.length : 0;
    }

    /**
     * Returns the lineage up to {@code generation}, which may be cut.
     *
     * @param start where the timeline begins
     */
    WalHistory readHistory(Lsn start, int generation) throws IOException {
        if (generation == TimelineBase.CREATION) {
            return WalHistory.of(generation, start);
        }
        String key = layout.historyKey(generation);
        try (InputStream in = store.open(key)) {
            String content = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
            return WalFiles.parseHistory(content, start, generation);
        } catch (IllegalArgumentException e) {
            throw new DamagedWalException("an archived history file is damaged: object=" + key, e);
        }
    }

    void delete(List<String> keys) throws IOException {
        Parallel.map(keys, parallelism, key -> {
            store.delete(key);
            return key;
        });
    }
}
