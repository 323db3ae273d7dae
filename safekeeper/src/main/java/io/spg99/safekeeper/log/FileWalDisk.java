package io.spg99.safekeeper.log;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.storage.safekeeper.WalSegmentName;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A timeline's directory: the file {@code control}, and segment files with PostgreSQL's names. A new segment is a
 * preallocated spare, or a sparse file if there is no spare or the WAL arrives in bulk. When its generation has ended, it shrinks to the bytes
 * written, because each start begins a segment file and must not cost a whole segment permanently.
 */
public final class FileWalDisk implements WalDisk {

    private static final Logger LOG = LoggerFactory.getLogger(FileWalDisk.class);

    private static final String CONTROL = "control";

    /** The suffix of a shrunken file that is about to replace a segment's file. */
    private static final String SMALLER = ".smaller";

    private static final int BLOCK = 4096;

    /** Two open files are enough: the last segment, and one whose head is being filled. */
    private static final int OPEN_SEGMENTS = 2;

    /**
     * WAL arrives in bulk if a sync covers this many bytes on average. A spare would then save little at each sync, and
     * its zeros would double what the disk must write.
     */
    static final int BULK_BYTES = 32 << 10;

    private final Path directory;
    private final int segmentSize;
    private final SpareSegments spares;

    /** Files written to, in the order of use. */
    private final Map<SegmentId, FileChannel> channels = new LinkedHashMap<>(4, 0.75f, true);

    /** The files written since the last sync. Syncing an unchanged file would also flush the disk. */
    private final Set<FileChannel> changed = new LinkedHashSet<>();

    /** A file's name is not durable yet. */
    private boolean namesChanged;

    /** The bytes written and the syncs made since the newest file was begun. */
    private long recentBytes;

    private long recentSyncs;

    /** The newest file, if it was left sparse for bulk WAL. Nothing was ever written from {@link #sparseFrom} on. */
    private @Nullable SegmentId sparse;

    private int sparseFrom;

    private FileWalDisk(Path directory, int segmentSize, SpareSegments spares) {
        this.directory = directory;
        this.segmentSize = segmentSize;
        this.spares = spares;
    }

    /** Makes the directory if it is missing. */
    public static FileWalDisk of(Path directory, int segmentSize, SpareSegments spares) throws IOException {
        DurableFiles.createDirectories(directory);
        return new FileWalDisk(directory, segmentSize, spares);
    }

    /**
     * The disk of a timeline that was begun before; null if there is none.
     *
     * @throws LogFailedException if its control file is damaged
     */
    public static @Nullable FileWalDisk existing(Path directory, SpareSegments spares) throws IOException {
        byte[] control = readFile(directory.resolve(CONTROL));
        return control == null
                ? null
                : new FileWalDisk(directory, ControlState.decode(control).base().segmentSize(), spares);
    }

    /** Removes a timeline. Once the control file is gone, the other files are garbage. */
    public static void delete(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        if (Files.deleteIfExists(directory.resolve(CONTROL))) {
            DurableFiles.sync(directory);
        }
        for (Path file : FileTree.children(directory)) {
            Files.deleteIfExists(file);
        }
        Files.deleteIfExists(directory);
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            DurableFiles.sync(parent);
        }
    }

    @Override
    public byte @Nullable [] readControl() throws IOException {
        return readFile(directory.resolve(CONTROL));
    }

    private static byte @Nullable [] readFile(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    @Override
    public void writeControl(byte[] content) throws IOException {
        DurableFiles.write(directory.resolve(CONTROL), content);
    }

    @Override
    public int read(SegmentId segment, int offset, ByteBuffer into) throws IOException {
        // Opened for each read, which costs little compared with sending the data.
        try (FileChannel channel = FileChannel.open(path(segment), StandardOpenOption.READ)) {
            int total = 0;
            while (into.hasRemaining()) {
                int read = channel.read(into, offset + (long) total);
                if (read < 0) {
                    break;
                }
                total += read;
            }
            return total;
        } catch (NoSuchFileException e) {
            return 0;
        }
    }

    @Override
    public void write(SegmentId segment, int offset, ByteBuffer bytes) throws IOException {
        FileChannel channel = writable(segment, offset);
        changed.add(channel);
        recentBytes += bytes.remaining();
        if (segment.equals(sparse)) {
            sparseFrom = Math.max(sparseFrom, offset + bytes.remaining());
        }
        long next = offset;
        while (bytes.hasRemaining()) {
            next += channel.write(bytes, next);
        }
    }

    @Override
    public void removeBefore(long number) throws IOException {
        for (Iterator<Map.Entry<SegmentId, FileChannel>> open =
                        channels.entrySet().iterator();
                open.hasNext(); ) {
            Map.Entry<SegmentId, FileChannel> entry = open.next();
            if (entry.getKey().number() < number) {
                changed.remove(entry.getValue());
                entry.getValue().close();
                open.remove();
            }
        }
        for (Path file : FileTree.children(directory)) {
            Optional<SegmentId> segment = WalSegmentName.parse(
                            file.getFileName().toString().replace(SMALLER, ""), segmentSize)
                    .map(parsed -> new SegmentId(parsed.generation(), parsed.number()));
            if (segment.filter(old -> old.number() < number).isPresent()) {
                Files.deleteIfExists(file);
            }
        }
    }

    @Override
    public void keepOnly(SegmentId segment, int from, int to) throws IOException {
        Path file = path(segment);
        boolean small = from < BLOCK && to > segmentSize - BLOCK;
        if (small || !Files.exists(file) || (to < segmentSize && Files.size(file) <= to)) {
            return;
        }
        FileChannel open = channels.remove(segment);
        if (open != null) {
            try (open) {
                syncIfChanged(open);
            }
        }
        Path smaller = directory.resolve(file.getFileName() + SMALLER);
        try {
            copy(file, smaller, from, to);
        } catch (IOException e) {
            // The disk may be full. The only loss is the space that is not freed.
            LOG.info("cannot shrink a WAL segment: file={} reason={}", file, e.toString());
            Files.deleteIfExists(smaller);
            return;
        }
        Files.move(smaller, file, StandardCopyOption.ATOMIC_MOVE);
        // Later writes go to the new file, so its name must be durable.
        DurableFiles.sync(directory);
    }

    /** The rest of the new file is a hole. */
    private static void copy(Path from, Path to, long position, long end) throws IOException {
        try (FileChannel source = FileChannel.open(from, StandardOpenOption.READ);
                FileChannel target = FileChannel.open(
                        to,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            long next = position;
            target.position(next);
            while (next < end) {
                long copied = source.transferTo(next, end - next, target);
                if (copied <= 0) {
                    throw new EOFException("segment is shorter than its WAL: file=" + from + " at=" + next);
                }
                next += copied;
            }
            target.force(true);
        }
    }

    private FileChannel writable(SegmentId segment, int offset) throws IOException {
        FileChannel open = channels.get(segment);
        if (open != null) {
            return open;
        }
        closeEldest();
        Path file = path(segment);
        if (!Files.exists(file)) {
            namesChanged = true;
            // A timeline's first file gets only the few bytes of its base, and never grows.
            boolean first = !Files.exists(directory.resolve(CONTROL));
            boolean bulk = offset == 0 && recentBytes >= segmentSize && recentBytes >= recentSyncs * BULK_BYTES;
            recentBytes = 0;
            recentSyncs = 0;
            sparse = bulk ? segment : null;
            sparseFrom = 0;
            if (first) {
                Files.createFile(file);
            } else if (bulk || !spares.take(segmentSize, file, offset == 0)) {
                try (FileChannel empty =
                        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                    empty.write(ByteBuffer.allocate(1), segmentSize - 1L);
                }
            }
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        channels.put(segment, channel);
        return channel;
    }

    private void closeEldest() throws IOException {
        if (channels.size() >= OPEN_SEGMENTS) {
            Iterator<FileChannel> eldest = channels.values().iterator();
            try (FileChannel channel = eldest.next()) {
                syncIfChanged(channel);
            }
            eldest.remove();
        }
    }

    @Override
    public void sync() throws IOException {
        if (!changed.isEmpty() && ++recentSyncs > segmentSize / BULK_BYTES) {
            fillSparse();
        }
        for (FileChannel channel : channels.values()) {
            syncIfChanged(channel);
        }
        if (namesChanged) {
            DurableFiles.sync(directory);
            namesChanged = false;
        }
    }

    /** Small commits have followed the bulk. Each of their syncs would also write metadata while the file has a hole. */
    private void fillSparse() throws IOException {
        SegmentId segment = sparse;
        sparse = null;
        if (segment != null && channels.containsKey(segment) && freeSpace() == FreeSpace.Level.ENOUGH) {
            FileChannel channel = writable(segment, sparseFrom);
            changed.add(channel);
            SpareSegments.writeZeros(channel, sparseFrom, segmentSize);
        }
    }

    private void syncIfChanged(FileChannel channel) throws IOException {
        if (changed.contains(channel)) {
            channel.force(false);
            changed.remove(channel);
        }
    }

    @Override
    public FreeSpace.Level freeSpace() {
        return spares.space().level();
    }

    @Override
    public long mostWalWhenLow() {
        return spares.space().mostWalWhenLow();
    }

    @Override
    public boolean hasRoomForSystem() {
        return spares.space().hasRoomForSystem();
    }

    @Override
    public boolean isTight() {
        return spares.space().isTight();
    }

    private Path path(SegmentId segment) {
        return directory.resolve(WalSegmentName.of(segment.generation(), segment.number(), segmentSize));
    }

    /** Closes the files, because thousands of timelines sleep on one Safekeeper. */
    @Override
    public void rest() throws IOException {
        sync();
        close();
    }

    @Override
    public void close() throws IOException {
        IOException trouble = null;
        for (FileChannel channel : channels.values()) {
            try {
                channel.close();
            } catch (IOException e) {
                trouble = e;
            }
        }
        channels.clear();
        if (trouble != null) {
            throw trouble;
        }
    }
}
