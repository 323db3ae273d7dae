package io.spg99.storage.snapshot;

import com.github.luben.zstd.Zstd;
import io.spg99.storage.readthrough.RelationFile;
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
import org.jspecify.annotations.Nullable;

/**
 * Writes a damaged layer again with the same length, and with each block at its old position. Every manifest, branch
 * and running server that names the layer can then use it. For one thread; methods block.
 *
 * <p>A group comes from a copy that has it, or else from a replay. A block that no manifest needs becomes zeros. A group
 * that is lost gets a wrong checksum, so that reading it still fails.
 */
public final class LayerRebuild {

    /** The first level usually gives the old length. The others make room if a replay has written other bytes. */
    private static final List<Integer> LEVELS = List.of(LayerWriter.LEVEL, 9, 19);

    private static final byte[] LOST = new byte[LayerFormat.SKIPPABLE_HEADER];

    /**
     * @param lost the groups that are still unreadable
     * @param unchecked how many groups were kept although their checksums are lost
     */
    public record Result(int lost, int unchecked) {}

    private final StoredLayer layer;
    private final LayerIndex.Source source;
    private final int groups;
    private final List<LayerCopy> copies = new ArrayList<>();
    /** The positions of the blocks that some manifest needs. */
    private final BitSet needed = new BitSet();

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
        for (Manifest user : users) {
            for (StoredLayer.Use use : layer.uses(user)) {
                if (use.run().first() < 0 || !mayBeZeros(use.file())) {
                    needed.set(
                            use.run().position(),
                            use.run().position() + use.run().count());
                }
            }
        }
    }

    /** PostgreSQL takes zeros in these maps for "not known", and VACUUM fills them again. */
    private static boolean mayBeZeros(SnapshotFile file) {
        return RelationFile.parse(file.path())
                .filter(relation -> relation.fork() == RelationFile.Fork.FREE_SPACE_MAP
                        || relation.fork() == RelationFile.Fork.VISIBILITY_MAP)
                .isPresent();
    }

    /** Returns whether no copy has one of the needed blocks. */
    public boolean needsReplay() {
        return !neededAndLost().isEmpty();
    }

    private BitSet neededAndLost() {
        BitSet lost = new BitSet();
        needed.stream()
                .filter(position -> copies.stream().noneMatch(copy -> copy.isVerified(position / LayerFormat.GROUP)))
                .forEach(lost::set);
        return lost;
    }

    /**
     * Returns the blocks that {@link #useReplay} cannot give. The layer gets those that the caller finds.
     *
     * @param scratch a temporary file, which the caller deletes after {@link #write}
     */
    public LostBases lostBases(Manifest original, Path scratch) throws IOException {
        SnapshotStore store = new SnapshotStore(layer.objects(), original.timeline());
        // Only patches are read, and they are never in the base image.
        bases = new LostBases(layer, neededAndLost(), new SnapshotReader(store, original, scratch), scratch);
        return bases;
    }

    /** @param again a snapshot with the same end as {@code original}, which was made without this layer */
    public void useReplay(Manifest original, SnapshotReader again) throws IOException {
        replayed = new ReplayedBlocks(layer, original, again);
    }

    /** Writes the layer to a file. The result is empty if that layer would be no better than the stored one. */
    public Optional<Result> write(Path file) throws IOException {
        Path frames = file.resolveSibling(file.getFileName() + ".frames");
        try {
            for (int level : LEVELS) {
                BitSet lost = new BitSet();
                BitSet unchecked = new BitSet();
                int[] lengths = compress(level, frames, lost, unchecked);
                if (!lost.isEmpty()
                        && lost.cardinality() >= copies.getFirst().unreadable().cardinality()) {
                    return Optional.empty();
                }
                Optional<int[]> padding = padding(lengths);
                if (padding.isPresent()) {
                    assemble(frames, lengths, padding.get(), lost, file);
                    return Optional.of(new Result(lost.cardinality(), unchecked.cardinality()));
                }
            }
            throw new IOException("the rebuilt blocks do not fit into the layer: object=" + source.key());
        } finally {
            Files.deleteIfExists(frames);
        }
    }

    /** Returns the length of each group's frame. */
    private int[] compress(int level, Path frames, BitSet lost, BitSet unchecked) throws IOException {
        int[] lengths = new int[groups];
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(frames))) {
            for (int group = 0; group < groups; group++) {
                Optional<byte[]> blocks = blocks(group, unchecked);
                lost.set(group, blocks.isEmpty());
                byte[] frame = blocks.isPresent() ? Zstd.compress(blocks.get(), level) : LOST;
                lengths[group] = frame.length;
                out.write(frame);
            }
        }
        return lengths;
    }

    private Optional<byte[]> blocks(int group, BitSet unchecked) throws IOException {
        for (LayerCopy copy : copies) {
            if (copy.isVerified(group)) {
                return Optional.of(copy.blocks(group));
            }
        }
        Optional<byte[]> fromReplay = fromReplay(group);
        for (LayerCopy copy : copies) {
            if (fromReplay.isEmpty() && copy.isPlausible(group)) {
                unchecked.set(group);
                return Optional.of(copy.blocks(group));
            }
        }
        return fromReplay;
    }

    private Optional<byte[]> fromReplay(int group) throws IOException {
        byte[] blocks = new byte[LayerFormat.blocksIn(group, source.blocks()) * Blocks.SIZE];
        for (int at = 0; at < blocks.length; at += Blocks.SIZE) {
            int position = group * LayerFormat.GROUP + at / Blocks.SIZE;
            Optional<byte[]> block = bases == null ? Optional.empty() : bases.at(position);
            if (block.isEmpty() && replayed != null) {
                block = replayed.at(position);
            }
            if (block.isPresent()) {
                System.arraycopy(block.get(), 0, blocks, at, Blocks.SIZE);
            } else if (needed.get(position)) {
                return Optional.empty();
            }
        }
        return Optional.of(blocks);
    }

    /** Returns how many bytes each group needs in addition, so that the layer gets its old length. */
    private Optional<int[]> padding(int[] lengths) {
        long left = source.range().offset()
                - LayerFormat.HEADER
                - Arrays.stream(lengths).asLongStream().sum();
        int[] padding = new int[groups];
        // Padding at the end leaves the earlier groups where the caches expect them.
        for (int group = groups - 1; group >= 0 && left > 0; group--) {
            long bytes = Math.min(left, LayerFormat.LONGEST_GROUP - lengths[group]);
            if (bytes < left) {
                bytes = Math.min(bytes, left - LayerFormat.SKIPPABLE_HEADER);
            }
            padding[group] = bytes < LayerFormat.SKIPPABLE_HEADER ? 0 : (int) bytes;
            left -= padding[group];
        }
        return left == 0 ? Optional.of(padding) : Optional.empty();
    }

    private void assemble(Path frames, int[] lengths, int[] padding, BitSet lost, Path file) throws IOException {
        byte[] header = LayerFormat.header(source.owner().uuid());
        ByteBuffer index = ByteBuffer.allocate(groups * LayerFormat.INDEX_ENTRY).order(ByteOrder.LITTLE_ENDIAN);
        try (InputStream in = new BufferedInputStream(Files.newInputStream(frames));
                OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            out.write(header);
            for (int group = 0; group < groups; group++) {
                ByteBuffer stored =
                        ByteBuffer.allocate(lengths[group] + padding[group]).order(ByteOrder.LITTLE_ENDIAN);
                stored.put(in.readNBytes(lengths[group]));
                if (padding[group] > 0) {
                    stored.putInt(LayerFormat.SKIPPABLE_MAGIC).putInt(padding[group] - LayerFormat.SKIPPABLE_HEADER);
                }
                int checksum = LayerFormat.crc(stored.array(), 0, stored.capacity());
                index.putInt(stored.capacity()).putInt(lost.get(group) ? ~checksum : checksum);
                out.write(stored.array());
            }
            out.write(index.array());
            out.write(LayerFormat.footer(header, index.array(), source.blocks()));
        }
    }
}
