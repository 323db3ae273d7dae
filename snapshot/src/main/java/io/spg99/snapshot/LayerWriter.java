package io.spg99.snapshot;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdException;
import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Writes one layer to a stream, block by block. For one thread. */
public final class LayerWriter implements Closeable {

    /** The level favours speed over size, because somebody may be waiting for the redo worker's result. */
    public static final int LEVEL = 1;

    /** One thread compresses this many groups at a time, which share the cost of a new zstd context. */
    private static final int GROUPS_OF_A_PART = 16;

    private final OutputStream out;
    private final byte[] header;
    private final byte[] group = new byte[LayerFormat.GROUP * Blocks.SIZE];
    private final ByteArrayOutputStream index = new ByteArrayOutputStream();
    private int blocks;
    private long written;
    private int checksum;

    public LayerWriter(TimelineId timeline, OutputStream out) throws IOException {
        this.out = out;
        this.header = LayerFormat.header(timeline.uuid());
        out.write(header);
        written = header.length;
    }

    /** @return the block's number in this layer */
    public int add(byte[] from, int offset) throws IOException {
        requireRoom(1);
        int at = blocks % LayerFormat.GROUP;
        System.arraycopy(from, offset, group, at * Blocks.SIZE, Blocks.SIZE);
        blocks++;
        if (at == LayerFormat.GROUP - 1) {
            write(new Part(group, 0, LayerFormat.GROUP).compress());
        }
        return blocks - 1;
    }

    /** Adds consecutive blocks with the same result as {@link #add}, but compresses on up to {@code threads} threads. */
    public void addAll(byte[] from, int offset, int count, int threads) throws IOException {
        requireRoom(count);
        int end = offset + count * Blocks.SIZE;
        int at = offset;
        for (; at < end && blocks % LayerFormat.GROUP != 0; at += Blocks.SIZE) {
            add(from, at);
        }
        List<Part> parts = new ArrayList<>();
        while (end - at >= group.length) {
            int whole = Math.min(GROUPS_OF_A_PART, (end - at) / group.length) * LayerFormat.GROUP;
            parts.add(new Part(from, at, whole));
            blocks += whole;
            at += whole * Blocks.SIZE;
        }
        for (List<byte[]> frames : Parallel.map(parts, threads, Part::compress)) {
            write(frames);
        }
        for (; at < end; at += Blocks.SIZE) {
            add(from, at);
        }
    }

    private void requireRoom(int count) throws IOException {
        if (count > LayerFormat.MOST_BLOCKS - blocks) {
            throw new IOException("layer is full: blocks=" + blocks);
        }
    }

    public int blocks() {
        return blocks;
    }

    /** Writes the last group, the index and the footer. Nothing can be added afterwards. The stream stays open. */
    public void finish() throws IOException {
        int rest = blocks % LayerFormat.GROUP;
        if (rest > 0) {
            write(new Part(group, 0, rest).compress());
        }
        byte[] entries = index.toByteArray();
        out.write(entries);
        byte[] footer = LayerFormat.footer(header, entries, blocks);
        out.write(footer);
        checksum = ByteBuffer.wrap(footer).order(ByteOrder.LITTLE_ENDIAN).getInt(2 * Integer.BYTES);
        written += entries.length + LayerFormat.FOOTER;
    }

    /** Returns the checksum in the footer, which depends on every byte of the finished layer. */
    public int checksum() {
        return checksum;
    }

    /** Bytes written. */
    public long length() {
        return written;
    }

    /** Consecutive blocks, the first of which begins a group. */
    @SuppressWarnings("ArrayRecordComponent") // parts are never compared
    private record Part(byte[] bytes, int offset, int blocks) {

        /** Returns one frame for each group. */
        List<byte[]> compress() throws IOException {
            List<byte[]> frames = new ArrayList<>();
            byte[] frame = new byte[LayerFormat.LONGEST_GROUP];
            try (ZstdCompressCtx context = new ZstdCompressCtx().setLevel(LEVEL)) {
                for (int i = 0; i < LayerFormat.groups(blocks); i++) {
                    int from = offset + i * LayerFormat.GROUP * Blocks.SIZE;
                    int size = LayerFormat.blocksIn(i, blocks) * Blocks.SIZE;
                    frames.add(
                            Arrays.copyOf(frame, context.compressByteArray(frame, 0, frame.length, bytes, from, size)));
                }
            } catch (ZstdException e) {
                throw new IOException("block group cannot be compressed: " + e.getMessage(), e);
            }
            return frames;
        }
    }

    private void write(List<byte[]> frames) throws IOException {
        for (byte[] frame : frames) {
            byte[] stored = LayerFormat.stored(index.size() / LayerFormat.INDEX_ENTRY, frame, LayerFormat.TRAILER);
            out.write(stored);
            ByteBuffer entry = ByteBuffer.allocate(LayerFormat.INDEX_ENTRY).order(ByteOrder.LITTLE_ENDIAN);
            entry.putInt(stored.length).putInt(SnapshotBytes.crc(stored, 0, stored.length));
            index.write(entry.array());
            written += stored.length;
        }
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
