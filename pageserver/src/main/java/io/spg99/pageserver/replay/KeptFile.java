package io.spg99.pageserver.replay;

import io.spg99.base.thread.Parallel;
import io.spg99.snapshot.patch.BlockPatch;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What is known of a relation's file that a redo worker keeps for its next snapshot. The file is never synced and may
 * stay for days, so a block is used only if it still has the checksum with which it entered a snapshot. For one thread
 * at a time; methods block.
 */
final class KeptFile {

    /** Marks an unknown block. A block that has this checksum by chance is merely fetched again. */
    private static final int UNKNOWN = 0;

    /** One read takes up to this many consecutive blocks. */
    private static final int BLOCKS_AT_ONCE = 16;

    /** One thread reads a part of this many blocks. */
    private static final int PART_BLOCKS = 8192;

    private final RelationFile name;
    private int[] checksums = new int[0];

    /** The blocks that the last snapshot changed, plus half of this number before it. */
    private long use;

    KeptFile(RelationFile name) {
        this.name = name;
    }

    RelationFile name() {
        return name;
    }

    int blocks() {
        return checksums.length;
    }

    long bytes() {
        return (long) blocks() * RelationFile.BLOCK;
    }

    long use() {
        return use;
    }

    /** Gives the file its size in the next snapshot, which changes so many of the blocks that it had. */
    void advance(int blocks, int changed) {
        checksums = blocks == checksums.length ? checksums : Arrays.copyOf(checksums, blocks);
        use = changed + use / 2;
    }

    /** Call it for the blocks that a replay has changed, before {@link #observe} and {@link #remember}. */
    void forget(BitSet changed) {
        changed.get(0, blocks()).stream().forEach(block -> checksums[block] = UNKNOWN);
    }

    /** Notes the content of a block that the snapshot takes from the file. Threads may do so for different blocks. */
    void observe(int block, byte[] content) {
        if (block < blocks()) {
            checksums[block] = BlockPatch.checksum(content, 0);
        }
    }

    /** Notes the content of the other blocks that the snapshot has taken from the file. */
    void remember(Path file, BitSet written, int threads) throws IOException {
        var _ = read(file, select(written, false), threads, (block, checksum) -> {
            checksums[block] = checksum;
            return true;
        });
    }

    /** Returns those of the wanted blocks that the file has as the snapshot does. */
    BitSet verify(Path file, BitSet wanted, int threads) throws IOException {
        return read(file, select(wanted, true), threads, (block, checksum) -> checksums[block] == checksum);
    }

    private BitSet select(BitSet among, boolean known) {
        BitSet selected = new BitSet();
        among.get(0, blocks()).stream()
                .filter(block -> (checksums[block] != UNKNOWN) == known)
                .forEach(selected::set);
        return selected;
    }

    @FunctionalInterface
    private interface Check {
        boolean accepts(int block, int checksum);
    }

    private static BitSet read(Path file, BitSet blocks, int threads, Check check) throws IOException {
        List<Integer> parts = IntStream.range(0, Math.ceilDiv(blocks.length(), PART_BLOCKS))
                .mapToObj(part -> part * PART_BLOCKS)
                .toList();
        BitSet accepted = new BitSet();
        Parallel.map(parts, threads, first -> readPart(file, blocks, first, check))
                .forEach(accepted::or);
        return accepted;
    }

    private static BitSet readPart(Path file, BitSet blocks, int first, Check check) throws IOException {
        BitSet accepted = new BitSet();
        ByteBuffer buffer = ByteBuffer.allocate(BLOCKS_AT_ONCE * RelationFile.BLOCK);
        int limit = first + PART_BLOCKS;
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            for (int at = blocks.nextSetBit(first), end; at >= 0 && at < limit; at = blocks.nextSetBit(end)) {
                end = at + 1;
                while (end < Math.min(limit, at + BLOCKS_AT_ONCE) && blocks.get(end)) {
                    end++;
                }
                buffer.clear().limit((end - at) * RelationFile.BLOCK);
                while (buffer.hasRemaining()) {
                    if (channel.read(buffer, (long) at * RelationFile.BLOCK + buffer.position()) < 0) {
                        throw new IOException("a kept file is too short: file=" + file);
                    }
                }
                for (int block = at; block < end; block++) {
                    int checksum = BlockPatch.checksum(buffer.array(), (block - at) * RelationFile.BLOCK);
                    accepted.set(block, check.accepts(block, checksum));
                }
            }
        }
        return accepted;
    }
}
