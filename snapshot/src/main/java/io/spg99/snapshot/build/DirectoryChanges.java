package io.spg99.snapshot.build;

import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.FilePart;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.Slru;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How a data directory differs from the snapshot that it was made from. The agent knows which blocks of a read-through
 * file were written. Other files are compared block by block, unless their size and time are unchanged.
 *
 * @param root  the data directory, which has the content of the written blocks
 * @param files all files, in the order of their paths
 */
record DirectoryChanges(
        Path root, List<String> directories, List<FileChange> files, BlockObserver observer, BaseCache bases) {

    DirectoryChanges with(BlockObserver other, BaseCache cache) {
        return new DirectoryChanges(root, directories, files, other, cache);
    }

    /** The arguments are those of {@link SnapshotBuilder#build}. Blocks. */
    static DirectoryChanges find(
            SnapshotReader before,
            PostgresDirectory directory,
            PostgresDirectory.Content untouched,
            Optional<ReadThrough> through)
            throws IOException {
        Manifest old = before.manifest();
        SortedMap<String, FileChange> files = new TreeMap<>();
        // The agent is asked first: a file that is absent now is unchanged, even if it is being created.
        for (RelationFile absent : through.map(ReadThrough::absent).orElse(List.of())) {
            files.put(absent.path(), FileChange.none(old.file(absent.path()).orElseThrow()));
        }
        PostgresDirectory.Content content = directory.content();
        List<FilePart> compared = new ArrayList<>();
        for (Map.Entry<String, PostgresDirectory.Stamp> entry : content.files().entrySet()) {
            String path = entry.getKey();
            long size = entry.getValue().size();
            if (files.containsKey(path)) {
                continue;
            }
            Optional<SnapshotFile> known = old.file(path);
            if (known.isPresent() && entry.getValue().equals(untouched.files().get(path))) {
                files.put(path, FileChange.none(known.get()));
            } else if (known.isEmpty() || size == 0) {
                files.put(path, FileChange.whole(path, size));
            } else {
                Optional<BitSet> changed = through.flatMap(
                        agent -> RelationFile.parseWithSlru(path).flatMap(agent::changed));
                files.put(path, change(known.get(), before.image(), size, changed, compared));
            }
        }
        compare(before, directory.root(), compared, files);
        return new DirectoryChanges(
                directory.root(),
                content.directories(),
                List.copyOf(files.values()),
                BlockObserver.NONE,
                BaseCache.NONE);
    }

    /** Returns what is known to be written, and adds the blocks that may be to {@code compared}. */
    private static FileChange change(
            SnapshotFile known, Path image, long size, Optional<BitSet> changed, List<FilePart> compared) {
        int shared = Math.min(known.blocks(), Blocks.count(size));
        if (changed.isEmpty()) {
            compared.add(new FilePart(known, 0, shared));
        } else if (Slru.parse(known.path()).isPresent() || known.isSameAsIn(image)) {
            // PostgreSQL also writes unchanged pages. Earlier releases had these files whole and compared them, and a
            // repair must make the same layers as they did.
            changed.get().get(0, shared).stream().forEach(block -> compared.add(new FilePart(known, block, 1)));
        } else {
            return FileChange.of(known, size, changed.get());
        }
        return FileChange.of(known, size, new BitSet());
    }

    /** Marks the blocks as written that differ from the snapshot. */
    private static void compare(
            SnapshotReader before, Path root, List<FilePart> shared, SortedMap<String, FileChange> files)
            throws IOException {
        byte[] block = new byte[Blocks.SIZE];
        before.read(shared, (part, old, offset) -> {
            FileChange file = Objects.requireNonNull(files.get(part.file().path()));
            try (FileChannel channel = FileChannel.open(root.resolve(part.file().path()), StandardOpenOption.READ)) {
                for (int i = 0; i < part.count(); i++) {
                    read(channel, part.first() + i, 1, file.size(), block);
                    int from = offset + i * Blocks.SIZE;
                    if (!Arrays.equals(block, 0, Blocks.SIZE, old, from, from + Blocks.SIZE)) {
                        file.written().set(part.first() + i);
                    }
                }
            }
        });
    }

    /** Reads blocks of a file of {@code size} bytes. It fills the last block with zeros. */
    static void read(FileChannel channel, int block, int count, long size, byte[] into) throws IOException {
        long at = (long) block * Blocks.SIZE;
        int length = (int) Math.min((long) count * Blocks.SIZE, size - at);
        ByteBuffer buffer = ByteBuffer.wrap(into, 0, length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, at + buffer.position()) < 0) {
                throw new IOException("file became shorter while it was read");
            }
        }
        Arrays.fill(into, length, count * Blocks.SIZE, (byte) 0);
    }
}
