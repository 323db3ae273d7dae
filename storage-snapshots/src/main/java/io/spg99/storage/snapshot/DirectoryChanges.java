package io.spg99.storage.snapshot;

import io.spg99.storage.readthrough.ReadThrough;
import io.spg99.storage.readthrough.RelationFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
record DirectoryChanges(Path root, List<String> directories, List<FileChange> files, BlockObserver observer) {

    DirectoryChanges(Path root, List<String> directories, List<FileChange> files) {
        this(root, directories, files, BlockObserver.NONE);
    }

    DirectoryChanges observedBy(BlockObserver other) {
        return new DirectoryChanges(root, directories, files, other);
    }

    /** The arguments are those of {@link SnapshotBuilder#build}. Blocks. */
    static DirectoryChanges find(
            SnapshotReader before,
            DataDirectory directory,
            DataDirectory.Content untouched,
            Optional<ReadThrough> through)
            throws IOException {
        Manifest old = before.manifest();
        SortedMap<String, FileChange> files = new TreeMap<>();
        // The agent is asked first: a file that is absent now is unchanged, even if it is being created.
        for (RelationFile absent : through.map(ReadThrough::absent).orElse(List.of())) {
            files.put(absent.path(), FileChange.none(old.file(absent.path()).orElseThrow()));
        }
        DataDirectory.Content content = directory.content();
        SortedMap<String, FileChange> compared = new TreeMap<>();
        for (Map.Entry<String, DataDirectory.Stamp> entry : content.files().entrySet()) {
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
                Optional<BitSet> changed =
                        through.flatMap(agent -> RelationFile.parse(path).flatMap(agent::changed));
                FileChange change = FileChange.of(known.get(), size, changed.orElseGet(BitSet::new));
                (changed.isPresent() ? files : compared).put(path, change);
            }
        }
        compare(before, directory.root(), compared);
        files.putAll(compared);
        return new DirectoryChanges(directory.root(), content.directories(), List.copyOf(files.values()));
    }

    /** Marks the blocks as written that differ from the snapshot. */
    private static void compare(SnapshotReader before, Path root, SortedMap<String, FileChange> files)
            throws IOException {
        List<FilePart> shared = files.values().stream()
                .map(file -> new FilePart(file.known(), 0, Math.min(file.known().blocks(), file.blocks())))
                .toList();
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
