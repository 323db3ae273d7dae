package io.spg99.snapshot;

import com.github.luben.zstd.Zstd;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectRange;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;

/**
 * The runs of one file, stored outside the manifest. In memory a run takes 12 bytes. Immutable.
 *
 * <p>Stored, it is one zstd frame of LEB128 numbers. Each run has:
 *
 * <pre>
 * its number of blocks
 * 0 for zeros, or 1 + the rank of its layer in {@link StoredTable#layers}
 * if it is in a layer: its position minus the end of the previous run in that layer, zigzag
 * </pre>
 *
 * A table has no runs in the base image, so that a start needs no table.
 */
public final class RunTable implements IndexCache.Entry {

    /** Bounds the memory for one table. PostgreSQL's files have an eighth as many blocks. */
    public static final int MOST_RUNS = 1 << 20;

    private static final int LONGEST_RUN = 15;
    private static final int LEVEL = 1;
    private static final int NO_LAYER = -1;

    /** The first block of each run, and the end of the last. */
    private final int[] firsts;

    private final int[] ranks;
    private final int[] positions;

    /** For each layer's rank, the position after the last block that the file has in that layer. */
    private final int[] ends;

    /** How to find and verify a table of a file with {@code blocks} blocks. */
    public record Source(ObjectRange range, int checksum, int runs, int blocks, int layers)
            implements IndexCache.Source<RunTable> {

        @Override
        public Class<RunTable> type() {
            return RunTable.class;
        }

        @Override
        public RunTable decode(byte[] stored) throws CorruptSnapshotException {
            if (SnapshotBytes.crc(stored, 0, stored.length) != checksum) {
                throw new CorruptSnapshotException(
                        range.key(), "the run table at offset=" + range.offset() + " has a wrong checksum");
            }
            return BodyReader.parse(range.key(), stored, 0, (long) runs * LONGEST_RUN, in -> new RunTable(this, in));
        }
    }

    private RunTable(Source table, BodyReader in) {
        if (table.runs() > in.remaining()) {
            throw new IllegalArgumentException("runs are missing: expected=" + table.runs());
        }
        firsts = new int[table.runs() + 1];
        ranks = new int[table.runs()];
        positions = new int[table.runs()];
        ends = new int[table.layers()];
        int[] previousEnds = new int[table.layers()];
        for (int i = 0; i < table.runs(); i++) {
            int count = in.upTo(table.blocks() - firsts[i]);
            if (count == 0) {
                throw new IllegalArgumentException("a run is empty: number=" + i);
            }
            firsts[i + 1] = firsts[i] + count;
            int rank = in.upTo(table.layers()) - 1;
            ranks[i] = rank;
            if (rank != NO_LAYER) {
                long position = previousEnds[rank] + in.signed();
                if (position < 0 || position > LayerFormat.MOST_BLOCKS) {
                    throw new IllegalArgumentException("position out of bounds: position=" + position);
                }
                positions[i] = (int) position;
                previousEnds[rank] = positions[i] + count;
                ends[rank] = Math.max(ends[rank], previousEnds[rank]);
            }
        }
        in.requireEnd();
        if (firsts[table.runs()] != table.blocks()) {
            throw new IllegalArgumentException("runs do not make up the file: expectedBlocks=" + table.blocks()
                    + " actual=" + firsts[table.runs()]);
        }
    }

    static long longestStored(int runs) {
        return Zstd.compressBound((long) runs * LONGEST_RUN);
    }

    /** @param layers the numbers of the layers that {@code runs} refer to, in ascending order */
    public static byte[] encode(List<SnapshotFile.Run> runs, int[] layers) {
        BodyWriter out = new BodyWriter();
        int[] previousEnds = new int[layers.length];
        for (SnapshotFile.Run run : runs) {
            out.number(run.count());
            if (run.isIn(SnapshotFile.ZEROS)) {
                out.number(0);
            } else {
                int rank = Arrays.binarySearch(layers, run.layer());
                out.number(rank + 1L);
                out.signed(run.position() - (long) previousEnds[rank]);
                previousEnds[rank] = run.position() + run.count();
            }
        }
        return Zstd.compress(out.toByteArray(), LEVEL);
    }

    @Override
    public long heapBytes() {
        return Integer.BYTES * (3L * ranks.length + ends.length);
    }

    /** Whether every run lies inside its layer. {@code numbers} has the layer's number for each rank. */
    boolean fits(int[] numbers, List<Layer> layers) {
        for (int rank = 0; rank < numbers.length; rank++) {
            if (ends[rank] > layers.get(numbers[rank]).blocks()) {
                return false;
            }
        }
        return true;
    }

    /** A view, which copies nothing. {@code numbers} has the layer's number for each rank. */
    public List<SnapshotFile.Run> runs(int[] numbers) {
        return new AbstractList<>() {
            @Override
            public SnapshotFile.Run get(int i) {
                int layer = ranks[i] == NO_LAYER ? SnapshotFile.ZEROS : numbers[ranks[i]];
                return new SnapshotFile.Run(firsts[i], firsts[i + 1] - firsts[i], layer, positions[i]);
            }

            @Override
            public int size() {
                return ranks.length;
            }
        };
    }
}
