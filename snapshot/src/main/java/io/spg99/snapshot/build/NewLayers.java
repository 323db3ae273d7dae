package io.spg99.snapshot.build;

import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerWriter;
import io.spg99.snapshot.RunList;
import io.spg99.snapshot.ScatteredRead;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the layers of one snapshot, one after the other through one scratch file. A block gets its place at once, but
 * waits in a buffer, so that the blocks that compaction copies are fetched many at a time. For one thread.
 */
final class NewLayers implements Closeable {

    /** The buffer has 8 MB. */
    private static final int BUFFERED_BLOCKS = 1024;

    private final SnapshotStore store;
    private final SnapshotReader before;
    private final int layerBlocks;
    private final Supplier<String> names;
    private final Path scratch;
    private final int threads;
    private final byte[] buffer = new byte[BUFFERED_BLOCKS * Blocks.SIZE];
    private final List<Layer> stored = new ArrayList<>();

    private ScatteredRead copies;
    private int buffered;
    private long placed;
    private @Nullable LayerWriter writer;

    /**
     * The numbers of the new layers follow those of {@code before}.
     *
     * @param threads how many may compress at once
     */
    NewLayers(
            SnapshotStore store,
            SnapshotReader before,
            int layerBlocks,
            Supplier<String> names,
            Path scratch,
            int threads) {
        this.threads = threads;
        this.store = store;
        this.before = before;
        this.layerBlocks = layerBlocks;
        this.names = names;
        this.scratch = scratch;
        this.copies = before.scatteredRead(buffer);
    }

    /** Adds one block, and appends its place to {@code runs}. */
    void add(byte[] bytes, int offset, RunList runs) throws IOException {
        System.arraycopy(bytes, offset, buffer, buffered * Blocks.SIZE, Blocks.SIZE);
        place(runs);
    }

    /** Adds the blocks of a run in an old layer, and appends their places to {@code runs}. */
    void copy(SnapshotFile file, SnapshotFile.Run run, RunList runs) throws IOException {
        for (int block = run.first(); block < run.end(); block++) {
            copies.want(file, run.part(block, block + 1), buffered * Blocks.SIZE);
            place(runs);
        }
    }

    private void place(RunList runs) throws IOException {
        int layer = before.manifest().layers().size() + (int) (placed / layerBlocks);
        runs.add(1, layer, (int) (placed % layerBlocks));
        placed++;
        if (++buffered == BUFFERED_BLOCKS) {
            flush();
        }
    }

    private void flush() throws IOException {
        copies.read(0);
        copies = before.scatteredRead(buffer);
        int done = 0;
        while (done < buffered) {
            if (writer == null) {
                writer = new LayerWriter(
                        store.timeline(),
                        new BufferedOutputStream(Files.newOutputStream(scratch, StandardOpenOption.CREATE_NEW)));
            }
            int count = Math.min(buffered - done, layerBlocks - writer.blocks());
            writer.addAll(buffer, done * Blocks.SIZE, count, threads);
            done += count;
            if (writer.blocks() == layerBlocks) {
                upload(writer);
            }
        }
        buffered = 0;
    }

    private void upload(LayerWriter complete) throws IOException {
        complete.finish();
        complete.close();
        writer = null;
        Layer layer =
                new Layer(Layer.withChecksum(names.get(), complete.checksum()), complete.blocks(), complete.length());
        store.putLayer(layer, scratch);
        Files.delete(scratch);
        stored.add(layer);
    }

    /** Stores the layer that is being filled, so that the next block begins another. */
    void endLayer() throws IOException {
        flush();
        if (writer != null) {
            upload(writer);
        }
        placed = (long) stored.size() * layerBlocks;
    }

    /** Stores the last layer, and returns all of them. */
    List<Layer> finish() throws IOException {
        endLayer();
        return stored;
    }

    @Override
    public void close() throws IOException {
        try {
            if (writer != null) {
                writer.close();
            }
        } finally {
            Files.deleteIfExists(scratch);
        }
    }
}
