package io.spg99.snapshot.damage;

import com.github.luben.zstd.Zstd;
import io.spg99.snapshot.LayerCopy;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.LayerIndex;
import io.spg99.snapshot.LayerWriter;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a damaged layer again with the same length, and with each block at its old position. Every manifest, branch
 * and running server that names the layer can then use it. For one thread; methods block.
 *
 * <p>A block comes from a copy in which a checksum proves it, or else from a replay. Every other block is absent, so
 * the result is right for any manifest, also for one that the caller does not know.
 */
public final class LayerRebuild {

    /** The first level usually gives the old length. The others make room if a replay has written other bytes. */
    private static final List<Integer> LEVELS = List.of(LayerWriter.LEVEL, 9, 19);

    /** @param lost the groups that still lack a block which one of the users needs */
    public record Result(int lost) {}

    private final StoredLayer layer;
    private final LayerIndex.Source source;
    private final int groups;
    private final List<LayerCopy> copies = new ArrayList<>();
    /** The positions of the blocks that some manifest needs. */
    private final BitSet needed = new BitSet();

    /** The positions of the blocks that no copy has. */
    private final BitSet uncopied = new BitSet();

    /** The absent blocks of maps. An older program may have relied on their zeros, so their bits may be out of date. */
    private final BitSet emptied = new BitSet();

    private @Nullable ReplayedBlocks replayed;
    private @Nullable LostBases bases;

    /**
     * @param cache may have parts of the layer
     * @param users of each timeline that uses the layer, the oldest manifest that does. Later ones use fewer blocks
     */
    public LayerRebuild(StoredLayer layer, ObjectBytes cache, List<Manifest> users) throws IOException {
        this.layer = layer;
        this.source = layer.source();
        this.groups = LayerFormat.groups(source.blocks());
        copies.add(new LayerCopy(source, ObjectBytes.of(layer.objects())));
        copies.add(new LayerCopy(source, cache));
        copies.getFirst().verifyWith(copies.getLast());
        copies.getLast().verifyWith(copies.getFirst());
        for (int position = 0; position < source.blocks(); position++) {
            uncopied.set(position, !has(copies.getFirst(), position) && !has(copies.getLast(), position));
        }
        for (Manifest user : users) {
            for (StoredLayer.Use use : layer.uses(user)) {
                SnapshotFile.Run run = use.run();
                (run.first() >= 0 && use.file().isMap() ? emptied : needed)
                        .set(run.position(), run.position() + run.count());
            }
        }
        emptied.and(copies.getFirst().absent());
        uncopied.or(emptied);
    }

    private static boolean has(LayerCopy copy, int position) {
        return copy.isVerified(position / LayerFormat.GROUP) && !copy.absent().get(position);
    }

    /** Returns whether no copy has one of the needed blocks. */
    public boolean needsReplay() {
        return needed.intersects(uncopied);
    }

    /** Returns whether the copies have all blocks, also those that only another manifest may need. */
    public boolean hasAllBlocks() {
        return uncopied.isEmpty();
    }

    /** Returns whether the copies have a block that a reader cannot get from the stored layer. */
    public boolean gainsFromCopies() {
        return uncopied.cardinality() < unreadableBlocks();
    }

    private long unreadableBlocks() {
        LayerCopy stored = copies.getFirst();
        BitSet damaged = stored.unreadable();
        return IntStream.range(0, source.blocks())
                .filter(position -> damaged.get(position / LayerFormat.GROUP)
                        || stored.absent().get(position))
                .count();
    }

    /**
     * Returns the blocks that {@link #useReplay} cannot give. The layer gets those that the caller finds.
     *
     * @param scratch a temporary file, which the caller deletes after {@link #write}
     */
    public LostBases lostBases(Manifest original, Path scratch) throws IOException {
        SnapshotStore store = new SnapshotStore(layer.objects(), original.timeline());
        bases = new LostBases(layer, uncopied, SnapshotReader.withoutImage(store, original), scratch);
        return bases;
    }

    /**
     * @param again a snapshot with the same end as {@code original}, which was made without this layer
     * @throws IOException if the layer's checksums show that the replay has other bytes; it is then not used
     */
    public void useReplay(Manifest original, SnapshotReader again) throws IOException {
        ReplayedBlocks blocks = new ReplayedBlocks(layer, original, again);
        replayed = blocks;
        LayerCopy stored = copies.getFirst();
        BitSet checked = stored.mayBeRebuilt() ? new BitSet() : groupsOf(uncopied);
        for (int group : checked.stream().filter(blocks::isReproducible).toArray()) {
            BitSet absent = new BitSet();
            byte[] content = blocks(group, absent);
            if (absent.isEmpty() && !stored.isVerified(group) && stored.contradicts(group, content)) {
                replayed = null;
                bases = null;
                throw new IOException("a replay gives other bytes than the layer had");
            }
        }
    }

    /** Writes the layer to a file. The result is empty if that layer would be no better than the stored one. */
    public Optional<Result> write(Path file) throws IOException {
        Path frames = file.resolveSibling(file.getFileName() + ".frames");
        try {
            for (int level : LEVELS) {
                BitSet absent = new BitSet();
                int[] lengths = compress(level, frames, absent);
                BitSet lost =
                        groupsOf(absent.stream().filter(needed::get).collect(BitSet::new, BitSet::set, BitSet::or));
                if (!isBetter(absent, lost)) {
                    return Optional.empty();
                }
                Optional<int[]> padding = padding(lengths);
                if (padding.isPresent()) {
                    assemble(frames, lengths, padding.get(), groupsOf(absent), file);
                    return Optional.of(new Result(lost.cardinality()));
                }
            }
            throw new IOException("the rebuilt blocks do not fit into the layer: object=" + source.key());
        } finally {
            Files.deleteIfExists(frames);
        }
    }

    /** A running server may still have the lost index, so a needed group without a checksum is not overwritten. */
    private boolean isBetter(BitSet absent, BitSet lostGroups) {
        return lostGroups.isEmpty()
                || (absent.cardinality() < unreadableBlocks()
                        && lostGroups.stream().noneMatch(copies.getFirst()::isUnproven));
    }

    private static BitSet groupsOf(BitSet positions) {
        BitSet groups = new BitSet();
        positions.stream().forEach(position -> groups.set(position / LayerFormat.GROUP));
        return groups;
    }

    /** Returns the length of each group's frame. */
    private int[] compress(int level, Path frames, BitSet absent) throws IOException {
        int[] lengths = new int[groups];
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(frames))) {
            for (int group = 0; group < groups; group++) {
                byte[] frame = Zstd.compress(blocks(group, absent), level);
                lengths[group] = frame.length;
                out.write(frame);
            }
        }
        return lengths;
    }

    /** Takes each block of a group from the first source that has it, and adds the other positions to {@code absent}. */
    private byte[] blocks(int group, BitSet absent) throws IOException {
        byte[] blocks = new byte[LayerFormat.blocksIn(group, source.blocks()) * Blocks.SIZE];
        for (LayerCopy copy : copies) {
            byte[] copied = copy.isVerified(group) ? copy.blocks(group) : new byte[0];
            for (int at = 0; at < copied.length; at += Blocks.SIZE) {
                if (LayerFormat.isZeros(blocks, at) && !emptied.get(group * LayerFormat.GROUP + at / Blocks.SIZE)) {
                    System.arraycopy(copied, at, blocks, at, Blocks.SIZE);
                }
            }
        }
        for (int at = 0; at < blocks.length; at += Blocks.SIZE) {
            int position = group * LayerFormat.GROUP + at / Blocks.SIZE;
            Optional<byte[]> block =
                    uncopied.get(position) && !emptied.get(position) ? fromReplay(position) : Optional.empty();
            if (block.isPresent()) {
                System.arraycopy(block.get(), 0, blocks, at, Blocks.SIZE);
            }
            absent.set(position, LayerFormat.isZeros(blocks, at));
        }
        return blocks;
    }

    private Optional<byte[]> fromReplay(int position) throws IOException {
        Optional<byte[]> base = bases == null ? Optional.empty() : bases.at(position);
        return base.isPresent() || replayed == null ? base : replayed.at(position);
    }

    /** Returns the length of each group's trailer, so that the layer gets its old length. */
    private Optional<int[]> padding(int[] lengths) {
        long left = source.range().offset()
                - LayerFormat.HEADER
                - Arrays.stream(lengths).asLongStream().sum();
        int[] padding = new int[groups];
        int least = LayerFormat.SKIPPABLE_HEADER;
        if (left >= (long) groups * LayerFormat.TRAILER) {
            Arrays.fill(padding, LayerFormat.TRAILER);
            left -= (long) groups * LayerFormat.TRAILER;
            least = 0;
        }
        // Padding at the end leaves the earlier groups where the caches expect them.
        for (int group = groups - 1; group >= 0 && left > 0; group--) {
            long bytes = Math.min(left, LayerFormat.LONGEST_GROUP - lengths[group] - padding[group]);
            if (bytes < left) {
                bytes = Math.min(bytes, left - least);
            }
            if (bytes >= least) {
                padding[group] += (int) bytes;
                left -= bytes;
            }
        }
        return left == 0 ? Optional.of(padding) : Optional.empty();
    }

    private void assemble(Path frames, int[] lengths, int[] padding, BitSet incomplete, Path file) throws IOException {
        byte[] header = LayerFormat.header(source.owner().uuid());
        ByteBuffer index = ByteBuffer.allocate(groups * LayerFormat.INDEX_ENTRY).order(ByteOrder.LITTLE_ENDIAN);
        try (InputStream in = new BufferedInputStream(Files.newInputStream(frames));
                OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            out.write(header);
            for (int group = 0; group < groups; group++) {
                byte[] stored = LayerFormat.stored(group, in.readNBytes(lengths[group]), padding[group]);
                int checksum = SnapshotBytes.crc(stored, 0, stored.length);
                index.putInt(stored.length)
                        .putInt(incomplete.get(group) ? checksum ^ LayerFormat.INCOMPLETE : checksum);
                out.write(stored);
            }
            out.write(index.array());
            out.write(LayerFormat.footer(header, index.array(), source.blocks()));
        }
    }
}
