package io.spg99.snapshot;

import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.RelationFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One file of a snapshot.
 *
 * @param path relative to the data directory, as in {@code base/16384/2619_vm}
 * @param size in bytes
 * @param runs where its blocks are; they cover exactly the blocks of the file, in order
 * @param table where the runs are stored instead, if they are too many for the manifest
 */
public record SnapshotFile(String path, long size, List<Run> runs, Optional<StoredTable> table) {

    private static final int MOST_SLASHES = 7;
    private static final int LONGEST_PATH = 255;

    /**
     * These two values stand in for a layer. {@code IMAGE} means the same block of the same file in the base image, and
     * {@code ZEROS} means a block of zeros.
     */
    public static final int IMAGE = -1;

    public static final int ZEROS = -2;

    /**
     * Blocks that follow each other both in the file and in a layer.
     *
     * @param first    block number in the file
     * @param count    number of blocks
     * @param layer    index in {@link Manifest#layers}, or {@link #IMAGE}, or {@link #ZEROS}
     * @param position block number in the layer; 0 without one
     */
    public record Run(int first, int count, int layer, int position) {

        public boolean isIn(int aLayer) {
            return layer == aLayer;
        }

        public int end() {
            return first + count;
        }

        /** Returns its blocks from number {@code from}, inclusive, to number {@code to}, exclusive. */
        public Run part(int from, int to) {
            return new Run(from, to - from, layer, position + from - first);
        }
    }

    public SnapshotFile {
        runs = List.copyOf(runs);
        requirePath(path);
        if (size < 0 || size > (long) LayerFormat.MOST_BLOCKS * Blocks.SIZE) {
            throw new IllegalArgumentException("size out of bounds: path=" + path + " size=" + size);
        }
        int next = 0;
        for (Run run : runs) {
            if (run.first() != next || run.count() < 1 || run.count() > LayerFormat.MOST_BLOCKS - next) {
                throw new IllegalArgumentException("runs are not in order: path=" + path + " run=" + run);
            }
            next = run.end();
        }
        int expected = table.isPresent() ? 0 : Blocks.count(size);
        if (next != expected) {
            throw new IllegalArgumentException(
                    "runs do not make up the file: path=" + path + " expectedBlocks=" + expected + " actual=" + next);
        }
        if (table.isPresent() && Math.max(table.get().runs(), table.get().storedBlocks()) > Blocks.count(size)) {
            throw new IllegalArgumentException("run table has more blocks than the file: path=" + path);
        }
    }

    /** A file whose runs are in the manifest. */
    public SnapshotFile(String path, long size, List<Run> runs) {
        this(path, size, runs, Optional.empty());
    }

    public SnapshotFile(String path, long size, StoredTable table) {
        this(path, size, List.of(), Optional.of(table));
    }

    /** @throws IllegalStateException if they are in a run table; {@link SnapshotReader#runs} works for every file */
    @Override
    public List<Run> runs() {
        if (table.isPresent()) {
            throw new IllegalStateException("runs are in a run table, ask the SnapshotReader for them: path=" + path);
        }
        return runs;
    }

    /** The runs that the manifest itself contains: all or none. They include every run in the base image. */
    public List<Run> inlineRuns() {
        return runs;
    }

    public int runCount() {
        return table.map(StoredTable::runs).orElse(runs.size());
    }

    static void requirePath(String path) {
        if (path.length() > LONGEST_PATH || !hasPlainNames(path)) {
            throw new IllegalArgumentException("not a path in a data directory: path=" + path);
        }
    }

    /** Each start checks all paths of its manifest, and a regular expression takes several times as long. */
    private static boolean hasPlainNames(String path) {
        int slashes = 0;
        char before = '/';
        for (int i = 0; i < path.length(); i++) {
            char next = path.charAt(i);
            boolean mayBeginName = next == '_' || (next < 128 && Character.isLetterOrDigit(next));
            if (!mayBeginName && (before == '/' || "./-".indexOf(next) < 0)) {
                return false;
            }
            slashes += next == '/' ? 1 : 0;
            before = next;
        }
        return before != '/' && slashes <= MOST_SLASHES;
    }

    /**
     * Whether the base image has this file as it is.
     *
     * @param stamp of the file in the image; null if it has none of that name
     */
    boolean isInImage(PostgresDirectory.@Nullable Stamp stamp) {
        return stamp != null && stamp.size() == size && hasOnlyImageBlocks();
    }

    /** Whether the base image with these files has this one, and the same content in it. Blocks. */
    public boolean isSameAsIn(Path image) {
        return hasOnlyImageBlocks() && image.resolve(path).toFile().length() == size;
    }

    private boolean hasOnlyImageBlocks() {
        return table.isEmpty() && runs.stream().allMatch(run -> run.isIn(IMAGE));
    }

    /** PostgreSQL takes an empty page of these maps for "not known", so an absent block of theirs is read as one. */
    public boolean isMap() {
        return RelationFile.parse(path)
                .filter(relation -> relation.fork() == RelationFile.Fork.FREE_SPACE_MAP
                        || relation.fork() == RelationFile.Fork.VISIBILITY_MAP)
                .isPresent();
    }

    public int blocks() {
        return Blocks.count(size);
    }

    /** Blocks that are in layers. */
    public long storedBlocks() {
        long blocks = table.map(StoredTable::storedBlocks).orElse(0);
        for (Run run : runs) {
            blocks += run.layer() >= 0 ? run.count() : 0;
        }
        return blocks;
    }
}
