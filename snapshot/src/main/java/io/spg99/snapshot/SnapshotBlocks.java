package io.spg99.snapshot;

import io.spg99.base.thread.Blocking;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.BlockSource;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.UnreadableBlocksException;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Reads the missing blocks of a data directory directly from a snapshot. */
public final class SnapshotBlocks implements BlockSource {

    private final SnapshotReader snapshot;
    private final Executor blocking;
    private final boolean isOnlySource;
    private final BaseCache bases;

    /**
     * This is computed at the first use. Until it is ready, only blocks of the same file are known to share a group.
     */
    private final AtomicReference<@Nullable CompletableFuture<LayerContents>> contents = new AtomicReference<>();

    /**
     * @param blocking runs reads of object storage and writes of local files
     * @param isOnlySource no newer snapshot takes over, so a read of a missing object is not worth repeating
     * @param bases is offered the base of each block that is read
     */
    public SnapshotBlocks(SnapshotReader snapshot, Executor blocking, boolean isOnlySource, BaseCache bases) {
        this.bases = bases;
        this.snapshot = snapshot;
        this.blocking = blocking;
        this.isOnlySource = isOnlySource;
    }

    @Override
    public CompletionStage<ByteBuffer> read(RelationFile file, int first, int count) {
        return read(List.of(new BlockRange(file, first, count)));
    }

    @Override
    public CompletionStage<ByteBuffer> read(List<BlockRange> pieces) {
        return Blocking.run(blocking, () -> readNow(pieces));
    }

    /**
     * Returns the blocks that are compressed together with this one. They changed at the same time, and may be in any
     * file.
     */
    @Override
    public List<BlockRange> together(RelationFile relation, int block) {
        return snapshot.manifest()
                .file(relation.path())
                .filter(file -> block < file.blocks())
                // A run table that is not in memory is loaded by the read that follows.
                .flatMap(file -> snapshot.tables().peek(file).map(runs -> together(relation, file, runs, block)))
                .orElseGet(() -> List.of(new BlockRange(relation, block, 1)));
    }

    private List<BlockRange> together(RelationFile relation, SnapshotFile file, FileRuns runs, int block) {
        SnapshotFile.Run run = runs.groupAround(block);
        boolean shared = run.layer() >= 0 && run.count() < LayerFormat.GROUP;
        if (shared && file.table().isPresent()) {
            return runs.inGroupOf(block).stream()
                    .map(near -> new BlockRange(relation, near.first(), near.count()))
                    .toList();
        }
        LayerContents known = shared ? contents() : null;
        return known == null
                ? List.of(new BlockRange(relation, run.first(), run.count()))
                : known.group(run.layer(), run.position() / LayerFormat.GROUP);
    }

    private @Nullable LayerContents contents() {
        CompletableFuture<LayerContents> made = contents.get();
        if (made == null) {
            made = new CompletableFuture<>();
            if (contents.compareAndSet(null, made)) {
                made.completeAsync(() -> new LayerContents(snapshot.manifest()), blocking);
            }
        }
        return made.isCompletedExceptionally() ? null : made.getNow(null);
    }

    private ByteBuffer readNow(List<BlockRange> pieces) throws IOException {
        try {
            return ByteBuffer.wrap(snapshot.read(pieces, bases));
        } catch (CorruptSnapshotException | EOFException e) {
            throw new UnreadableBlocksException("blocks are damaged: first of them=" + pieces.getFirst(), e);
        } catch (FileNotFoundException e) {
            throw isOnlySource
                    ? new UnreadableBlocksException("blocks are missing: first of them=" + pieces.getFirst(), e)
                    : e;
        }
    }
}
