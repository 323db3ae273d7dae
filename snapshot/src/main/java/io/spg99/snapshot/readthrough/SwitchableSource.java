package io.spg99.snapshot.readthrough;

import io.spg99.postgres.wal.Lsn;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The source of one data directory, which a newer snapshot can replace while other threads read from it. */
final class SwitchableSource implements BlockSource {

    private volatile BlockSource current;

    /** Written after {@link #current}, so a thread that has seen an LSN reads from a source that reaches it. */
    private volatile @Nullable Lsn end;

    SwitchableSource(BlockSource first) {
        this.current = first;
    }

    /** The caller must keep eviction out meanwhile: see {@link ClockSweep#switchSource}. */
    void switchTo(BlockSource newer, Lsn newerEnd) {
        current = newer;
        end = newerEnd;
    }

    void firstEndsAt(Lsn firstEnd) {
        end = firstEnd;
    }

    /** Returns where the source ends, or null if nobody has said so. */
    @Nullable
    Lsn end() {
        return end;
    }

    @Override
    public CompletionStage<ByteBuffer> read(RelationFile file, int first, int count) {
        return current.read(file, first, count);
    }

    @Override
    public CompletionStage<ByteBuffer> read(List<BlockRange> pieces) {
        return current.read(pieces);
    }

    @Override
    public List<BlockRange> together(RelationFile file, int block) {
        return current.together(file, block);
    }
}
