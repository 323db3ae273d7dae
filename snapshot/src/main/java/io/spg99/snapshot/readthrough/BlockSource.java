package io.spg99.snapshot.readthrough;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The port to the source of the blocks that are not on the local disk. */
@FunctionalInterface
public interface BlockSource {

    /**
     * Fetches blocks of one file. The agent's only thread calls this, so it must return at once, or it delays all other
     * requests of this data directory. The thread that completes the result may block while it writes the blocks to a
     * local file. The agent retries every failure except {@link UnreadableBlocksException}, until the waiting read
     * gives up.
     *
     * @param count at most {@link ReadThrough#MOST_BLOCKS}
     * @return a buffer with {@code count * RelationFile.BLOCK} bytes remaining, which the agent reads and does not keep
     */
    CompletionStage<ByteBuffer> read(RelationFile file, int first, int count);

    /**
     * Fetches several pieces at once, in the same way as {@link #read(RelationFile, int, int)}. The pieces are a result
     * of {@link #together}, or a part of one.
     *
     * @return a buffer with the bytes of all pieces, in their order
     */
    default CompletionStage<ByteBuffer> read(List<BlockRange> pieces) {
        CompletionStage<ByteBuffer> all = CompletableFuture.completedFuture(ByteBuffer.allocate(0));
        for (BlockRange piece : pieces) {
            all = all.thenCombine(read(piece.file(), piece.first(), piece.count()), BlockSource::join);
        }
        return all;
    }

    private static ByteBuffer join(ByteBuffer one, ByteBuffer other) {
        return ByteBuffer.allocate(one.remaining() + other.remaining())
                .put(one)
                .put(other)
                .flip();
    }

    /**
     * Returns {@code block} and the blocks that can be fetched with it at almost no cost. They may be in any file, and
     * are at most {@link ReadThrough#MOST_BLOCKS}. The agent's only thread calls this.
     */
    default List<BlockRange> together(RelationFile file, int block) {
        return List.of(new BlockRange(file, block, 1));
    }
}
