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
 * A timeline's directory: the file {@code control}, and segment files with PostgreSQL's names. Most generations write
 * little, so each begins in a short file, and moves into a preallocated spare when it outgrows that. A later segment is
 * a spare, or a sparse file if there is no spare or the WAL arrives in bulk. When its generation has ended, a file
 * shrinks to the bytes written, because each start begins a segment file and must not cost a whole segment permanently.
 */
public final class FileWalDisk implements WalDisk {

    private static final Logger LOG = LoggerFactory.getLogger(FileWalDisk.class);

    private static final String CONTROL = "control";

    /** The suffix of a copy that is about to replace a segment's file. */
    private static final String DRAFT = ".smaller";

    private static final int BLOCK = 4096;

    /** Two open files are enough: the last segment, and one whose head is being filled. */
    private static final int OPEN_SEGMENTS = 2;

    /**
     * WAL arrives in bulk if a sync covers this many bytes on average. A spare would then save little at each sync, and
     * its zeros would double what the disk must write.
     */
    static final int BULK_BYTES = 32 << 10;

    /**
     * A generation's first file begins with this many zeros, so that the syncs of its first commits write no metadata.
     * That is room for some hundred small commits.
     */
    static final int SHORT_BYTES = 128 << 10;

    /** A file that has a hole before {@code from}, and ends at {@code to}. */
    private record ShortFile(SegmentId segment, int from, int to) {}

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

    /** The newest file, if its generation has begun in it and has not outgrown it. */
    private @Nullable ShortFile begun;

    /** The newest file, if it was left sparse. Nothing was ever written from {@link #sparseFrom} on. */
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
        ShortFile file = begun;
        if (file != null
                && file.segment().equals(segment)
                && (offset < file.from() || offset + bytes.remaining() > file.to())) {
            channel = grow(file, channel);
        }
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
                            file.getFileName().toString().replace(DRAFT, ""), segmentSize)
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
        closeFile(segment);
        if (begun != null && begun.segment().equals(segment)) {
            begun = null;
        }
        Path draft = draft(segment);
        Files.deleteIfExists(draft);
        // Only a file of full length can have been a spare, which has zeros in place of a hole before its WAL.
        if (from < BLOCK || Files.size(file) < segmentSize) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(to);
            }
            return;
        }
        try {
            copy(file, draft, from, to);
        } catch (IOException e) {
            // The disk may be full. The only loss is the space that is not freed.
            LOG.info("cannot shrink a WAL segment: file={} reason={}", file, e.toString());
            Files.deleteIfExists(draft);
            return;
        }
        // Later writes go to the new file, so its name must be durable.
        DurableFiles.rename(draft, file);
    }

    /** Copies bytes to the same position in another file, and syncs that. The rest of a new file is a hole. */
    private static void copy(Path from, Path to, long position, long end) throws IOException {
        try (FileChannel source = FileChannel.open(from, StandardOpenOption.READ);
                FileChannel target = FileChannel.open(to, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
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
            create(segment, offset);
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        channels.put(segment, channel);
        return channel;
    }

    private void create(SegmentId segment, int offset) throws IOException {
        Path file = path(segment);
        namesChanged = true;
        boolean bulk = offset == 0 && recentBytes >= segmentSize && recentBytes >= recentSyncs * BULK_BYTES;
        recentBytes = 0;
        recentSyncs = 0;
        sparse = bulk ? segment : null;
        sparseFrom = 0;
        begun = null;
        if (!Files.exists(directory.resolve(CONTROL))) {
            // A timeline's first file gets only the few bytes of its base, and never grows.
            Files.createFile(file);
        } else if (offset > 0 && freeSpace() == FreeSpace.Level.ENOUGH) {
            // Only the beginning of a generation lies within a segment.
            int from = offset - offset % BLOCK;
            ShortFile next = new ShortFile(segment, from, Math.min(segmentSize, from + SHORT_BYTES));
            try (FileChannel empty = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                SpareSegments.writeZeros(empty, next.from(), next.to());
            }
            begun = next;
            spares.refillAfterStarts(segmentSize);
        } else if (bulk || !spares.take(segmentSize, file, offset == 0)) {
            try (FileChannel empty = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                extend(empty);
            }
        }
    }

    /**
     * Gives a short file its full length, in a spare if there is one. The spare is synced before it gets the name, so
     * after a crash the name leads to all synced WAL in either file.
     *
     * @return the channel for further writes
     */
    private FileChannel grow(ShortFile file, FileChannel channel) throws IOException {
        begun = null;
        SegmentId segment = file.segment();
        Path draft = draft(segment);
        if (!spares.take(segmentSize, draft, false)) {
            extend(channel);
            sparse = segment;
            sparseFrom = file.to();
            return channel;
        }
        copy(path(segment), draft, file.from(), file.to());
        changed.remove(channel);
        closeFile(segment);
        Files.move(draft, path(segment), StandardCopyOption.ATOMIC_MOVE);
        namesChanged = true;
        return writable(segment, file.from());
    }

    /** A sync need not store a new length then. */
    private void extend(FileChannel channel) throws IOException {
        if (channel.size() < segmentSize) {
            channel.write(ByteBuffer.allocate(1), segmentSize - 1L);
        }
    }

    private void closeFile(SegmentId segment) throws IOException {
        FileChannel open = channels.remove(segment);
        if (open != null) {
            try (open) {
                syncIfChanged(open);
            }
        }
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

    /** Small commits go into a sparse file. Each of their syncs would also write metadata while the file has a hole. */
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

    private Path draft(SegmentId segment) {
        Path file = path(segment);
        return file.resolveSibling(file.getFileName() + DRAFT);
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
