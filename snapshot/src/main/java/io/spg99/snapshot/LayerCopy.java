package io.spg99.snapshot;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.stream.IntStream;

/** One copy of a layer, and which of its groups are intact. For one thread; methods block. */
public final class LayerCopy {

    private static final int READ_AHEAD = 4 << 20;

    private final LayerIndex.Source layer;
    private final ObjectBytes place;
    private final int groups;
    /** Where each group begins, and where the last one ends. Without an index, only a prefix is known. */
    private final long[] offsets;
    /** The checksums of the bytes that were found. */
    private final int[] checksums;
    /** The groups that match a stored checksum. */
    private final BitSet verified = new BitSet();
    /** The groups that can be decompressed, but whose checksum was lost with the index. */
    private final BitSet plausible = new BitSet();

    /** The groups after a damaged one that may exist, but cannot be found without the index. */
    private final BitSet unreached = new BitSet();

    private final BitSet absent = new BitSet();
    private final boolean decompresses;
    private final boolean hasHeader;
    private final Optional<LayerIndex> index;

    private byte[] window = new byte[0];
    private long windowStart;

    /** Reads the whole copy. */
    public LayerCopy(LayerIndex.Source layer, ObjectBytes place) throws IOException {
        this(layer, place, true);
    }

    /** @param decompresses false to compare only the checksums, which is faster but finds no absent block */
    public LayerCopy(LayerIndex.Source layer, ObjectBytes place, boolean decompresses) throws IOException {
        this.decompresses = decompresses;
        this.layer = layer;
        this.place = place;
        this.groups = LayerFormat.groups(layer.blocks());
        this.offsets = new long[groups + 1];
        this.checksums = new int[groups];
        this.hasHeader = Arrays.equals(
                read(0, LayerFormat.HEADER), LayerFormat.header(layer.owner().uuid()));
        byte[] tail = layer.bytes() <= window.length
                ? read(layer.range().offset(), layer.range().length())
                : place.read(layer.range());
        this.index = decode(tail);
        if (index.isPresent()) {
            compareWith(index.get());
        } else {
            findFrames(ByteBuffer.wrap(tail).order(ByteOrder.LITTLE_ENDIAN));
            verifyByFooter(tail);
        }
    }

    private Optional<LayerIndex> decode(byte[] tail) {
        try {
            return tail.length == layer.range().length() ? Optional.of(layer.decode(tail)) : Optional.empty();
        } catch (CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    private void compareWith(LayerIndex index) throws IOException {
        for (int group = 0; group < groups; group++) {
            ObjectRange range = index.range(group, group);
            offsets[group] = range.offset();
            offsets[group + 1] = range.end();
            byte[] stored = stored(group);
            checksums[group] = SnapshotBytes.crc(stored, 0, stored.length);
            verified.set(group, index.matches(group, stored));
            if (decompresses && verified.get(group)) {
                findAbsent(group, stored);
            }
        }
    }

    /** A zstd frame tells its own length, and the rest of the index may tell that of a damaged one. */
    private void findFrames(ByteBuffer entries) throws IOException {
        offsets[0] = LayerFormat.HEADER;
        BitSet withTrailer = new BitSet();
        long afterGroups = offsets[0];
        for (int group = 0; group < groups; group++) {
            int entryEnd = (group + 1) * LayerFormat.INDEX_ENTRY;
            Optional<byte[]> found = groupAt(group);
            if (found.isEmpty()) {
                int length = entryEnd <= entries.limit() ? entries.getInt(entryEnd - LayerFormat.INDEX_ENTRY) : 0;
                offsets[group + 1] = offsets[group] + Math.clamp(length, 0, LayerFormat.LONGEST_GROUP);
                if (length > 0 && group + 1 < groups && groupAt(group + 1).isPresent()) {
                    continue;
                }
                unreached.set(group + 1, groups, hasFrameAfter(offsets[group]));
                break;
            }
            byte[] stored = found.get();
            offsets[group + 1] = offsets[group] + stored.length;
            checksums[group] = SnapshotBytes.crc(stored, 0, stored.length);
            afterGroups = offsets[group + 1];
            boolean matches = entryEnd <= entries.limit()
                    && LayerFormat.agree(checksums[group], entries.getInt(entryEnd - Integer.BYTES));
            (matches ? verified : plausible).set(group);
            withTrailer.set(group, hasTrailer(group, stored));
            findAbsent(group, stored);
        }
        if (!withTrailer.isEmpty() && !isAnotherLayer(afterGroups)) {
            verified.or(withTrailer);
        }
    }

    /** Returns false if the copy ends within the group at this offset. */
    private boolean hasFrameAfter(long offset) throws IOException {
        ByteBuffer rest =
                ByteBuffer.wrap(read(offset + 1, LayerFormat.LONGEST_GROUP)).order(ByteOrder.LITTLE_ENDIAN);
        return rest.limit() == LayerFormat.LONGEST_GROUP
                || IntStream.rangeClosed(0, rest.limit() - Integer.BYTES)
                        .anyMatch(at -> rest.getInt(at) == Zstd.magicNumber());
    }

    private Optional<byte[]> groupAt(int group) throws IOException {
        byte[] bytes = read(offsets[group], LayerFormat.LONGEST_GROUP);
        try {
            return Optional.of(bytes)
                    .filter(some -> some.length > 0)
                    .map(some -> Arrays.copyOf(some, groupLength(some)))
                    .filter(stored -> decompress(group, stored).length
                            == LayerFormat.blocksIn(group, layer.blocks()) * Blocks.SIZE);
        } catch (ZstdException e) {
            return Optional.empty();
        }
    }

    private static boolean hasTrailer(int group, byte[] stored) {
        int extra = extra(stored);
        return extra >= LayerFormat.TRAILER
                && Arrays.equals(
                        stored, LayerFormat.stored(group, Arrays.copyOf(stored, stored.length - extra), extra));
    }

    /** Returns the number of bytes after a group's blocks. */
    private static int extra(byte[] stored) {
        return stored.length - (int) Zstd.findFrameCompressedSize(stored);
    }

    /** Somebody may have put the wrong file under this key. Its trailers are right, but it ends elsewhere. */
    private boolean isAnotherLayer(long afterGroups) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(read(afterGroups, 2 * LayerFormat.LONGEST_GROUP))
                .order(ByteOrder.LITTLE_ENDIAN);
        boolean endsEarly = rest.limit() >= LayerFormat.FOOTER
                && afterGroups + rest.limit() < layer.bytes()
                && rest.getInt(rest.limit() - Integer.BYTES) == LayerFormat.MAGIC;
        return endsEarly || !hasHeader || place.read(new ObjectRange(layer.key(), layer.bytes() - 1, 2)).length == 2;
    }

    /** If only entries of the index are damaged, the checksum in the footer proves the groups that were found. */
    private void verifyByFooter(byte[] tail) {
        if (tail.length == layer.range().length()
                && offsets[groups] == layer.range().offset()) {
            ByteBuffer mended = ByteBuffer.wrap(tail.clone()).order(ByteOrder.LITTLE_ENDIAN);
            for (int group = 0; group < groups; group++) {
                mended.putInt((int) (offsets[group + 1] - offsets[group])).putInt(checksums[group]);
            }
            decode(mended.array()).ifPresent(proof -> verified.or(plausible));
        }
    }

    /** Lets the index of another copy prove the groups whose checksums this one has lost. */
    public void verifyWith(LayerCopy other) throws IOException {
        for (int group = 0; group < groups && other.index.isPresent(); group++) {
            if (plausible.get(group) && other.index.get().matches(group, stored(group))) {
                verified.set(group);
            }
        }
    }

    /** Returns the length of the first frame and its trailer. */
    private static int groupLength(byte[] bytes) {
        int length = (int) Zstd.findFrameCompressedSize(bytes);
        ByteBuffer rest = ByteBuffer.wrap(bytes, length, bytes.length - length).order(ByteOrder.LITTLE_ENDIAN);
        return rest.remaining() >= LayerFormat.SKIPPABLE_HEADER && rest.getInt() == LayerFormat.SKIPPABLE_MAGIC
                ? length + (int) Zstd.findFrameCompressedSize(bytes, length)
                : length;
    }

    private byte[] decompress(int group, byte[] stored) {
        return Zstd.decompress(stored, LayerFormat.blocksIn(group, layer.blocks()) * Blocks.SIZE);
    }

    private byte[] read(long offset, int length) throws IOException {
        if (offset >= layer.bytes()) {
            return new byte[0];
        }
        long end = Math.min(offset + length, layer.bytes());
        if (offset < windowStart || end > windowStart + window.length) {
            windowStart = offset;
            window = place.read(new ObjectRange(
                    layer.key(), offset, Math.clamp(layer.bytes() - offset, 0, Math.max(length, READ_AHEAD))));
        }
        int from = (int) (offset - windowStart);
        return Arrays.copyOfRange(window, from, Math.clamp(end - windowStart, from, window.length));
    }

    private byte[] stored(int group) throws IOException {
        return read(offsets[group], (int) (offsets[group + 1] - offsets[group]));
    }

    /** Returns the blocks of a verified group. The absent ones are zeros. */
    public byte[] blocks(int group) throws IOException {
        byte[] stored = stored(group);
        // A cache may have dropped or replaced a chunk since the group was checked.
        if (stored.length == 0 || SnapshotBytes.crc(stored, 0, stored.length) != checksums[group]) {
            throw new IOException("a copy of a layer has changed while it was read: object=" + layer.key());
        }
        return decompress(group, stored);
    }

    public boolean isVerified(int group) {
        return verified.get(group);
    }

    /** Returns true for a group that may be intact, but that no checksum proves. */
    public boolean isUnproven(int group) {
        return unreached.get(group) || (plausible.get(group) && !verified.get(group));
    }

    /**
     * Returns false if the layer is exactly as a snapshot has stored it. A repair that leaves blocks out pads the last
     * group.
     */
    public boolean mayBeRebuilt() throws IOException {
        if (!verified.get(groups - 1)) {
            return true;
        }
        int extra = extra(stored(groups - 1));
        return extra != 0 && extra != LayerFormat.TRAILER;
    }

    /** Returns true if the index proves that a group had other blocks than these. */
    public boolean contradicts(int group, byte[] blocks) {
        byte[] frame = Zstd.compress(blocks, LayerWriter.LEVEL);
        return index.isPresent()
                && !index.get().matches(group, frame)
                && !index.get().matches(group, LayerFormat.stored(group, frame, LayerFormat.TRAILER));
    }

    /** Returns the positions of the absent blocks in the groups that were found. */
    public BitSet absent() {
        return absent;
    }

    private void findAbsent(int group, byte[] stored) {
        try (GroupDecompressor decompressor = GroupDecompressor.take()) {
            byte[] blocks = decompressor.group;
            int size = decompressor.context.decompressByteArray(blocks, 0, blocks.length, stored, 0, stored.length);
            for (int at = 0; at < size; at += Blocks.SIZE) {
                absent.set(group * LayerFormat.GROUP + at / Blocks.SIZE, LayerFormat.isZeros(blocks, at));
            }
        }
    }

    /** Returns the groups that a reader cannot use. */
    public BitSet unreadable() {
        BitSet unreadable = new BitSet();
        unreadable.set(0, groups);
        if (index.isPresent()) {
            unreadable.andNot(verified);
        }
        return unreadable;
    }

    public Optional<String> problem() {
        if (index.isEmpty()) {
            return Optional.of("its index is damaged");
        }
        int damaged = unreadable().cardinality();
        if (damaged > 0) {
            return Optional.of("the checksum is wrong in %d of its %d groups of blocks".formatted(damaged, groups));
        }
        return hasHeader ? Optional.empty() : Optional.of("its header is damaged");
    }
}
