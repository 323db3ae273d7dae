package io.spg99.snapshot;

import com.github.luben.zstd.ZstdDecompressCtx;
import io.spg99.snapshot.codec.Blocks;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/**
 * A zstd context and room for one group, for one thread until it is closed. Some are kept for reuse, because every
 * read of one block needs both.
 */
final class GroupDecompressor implements AutoCloseable {

    private static final BlockingQueue<GroupDecompressor> UNUSED = new ArrayBlockingQueue<>(16);

    final ZstdDecompressCtx context = new ZstdDecompressCtx();

    /** The user may exchange it for another array of this size. */
    byte[] group = new byte[LayerFormat.GROUP * Blocks.SIZE];

    private GroupDecompressor() {}

    static GroupDecompressor take() {
        GroupDecompressor unused = UNUSED.poll();
        return unused == null ? new GroupDecompressor() : unused;
    }

    @Override
    public void close() {
        if (!UNUSED.offer(this)) {
            context.close();
        }
    }
}
