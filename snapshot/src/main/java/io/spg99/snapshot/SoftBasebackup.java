package io.spg99.snapshot;

import io.spg99.postgres.OsUser;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.Slru;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The thin startup image of a snapshot: what PostgreSQL must find on its disk, and a table of everything else, which is read
 * through.
 *
 * @param sizes the sizes in blocks of the files that are read through
 * @param there those of the files that are on the disk already, with the right size
 * @param present their blocks that are on the disk as the snapshot has them
 * @param inImage the blocks of the other files that the base image has as the snapshot does
 * @param image the base image's files
 */
public record SoftBasebackup(
        SortedMap<RelationFile, Integer> sizes,
        Set<RelationFile> there,
        List<BlockRange> present,
        List<BlockRange> inImage,
        Path image) {

    /**
     * Writes the directories, the files that are not read through, and the parts that {@link SlruSegments} chooses. It
     * also writes the init forks of unlogged relations, and leaves out their other forks, which recovery creates from
     * the init forks. Files that are unchanged in the base image stay, and are not in the table. Blocks.
     *
     * @param pgdata an unused copy of the base image, a part of one, or an empty directory; it belongs to {@code user}
     * @param image what {@code pgdata} holds
     */
    public static SoftBasebackup lay(SnapshotReader snapshot, Path pgdata, PostgresDirectory.Content image, OsUser user)
            throws IOException {
        Manifest manifest = snapshot.manifest();
        Set<RelationFile> unlogged = unlogged(manifest);
        PostgresDirectory directory = new PostgresDirectory(pgdata);
        directory.makeSameNames(manifest, image, user);
        SoftBasebackup made = new SoftBasebackup(
                new TreeMap<>(), new HashSet<>(), new ArrayList<>(), new ArrayList<>(), snapshot.image());
        List<SnapshotFile> whole = new ArrayList<>();
        for (SnapshotFile file : manifest.dataFiles()) {
            PostgresDirectory.Stamp stamp = image.files().get(file.path());
            if (file.isInImage(stamp)) {
                continue;
            }
            Optional<RelationFile> relation = SlruSegments.readThrough(file).or(() -> RelationFile.parse(file.path()));
            if (relation.isEmpty() || relation.get().fork() == RelationFile.Fork.INIT) {
                whole.add(file);
            } else if (!unlogged.contains(relation.get().initFork())) {
                made.sizes.put(relation.get(), file.blocks());
                if (stamp != null) {
                    made.keep(pgdata, file, stamp, relation.get());
                } else if (relation.get().fork() != RelationFile.Fork.FREE_SPACE_MAP) {
                    // Free space maps are replaced by those of a shutdown state, and fetched whole for the next one.
                    addImageBlocks(file, relation.get(), made.inImage);
                }
            }
        }
        List<FilePart> parts = new ArrayList<>();
        for (FilePart part : SlruSegments.startParts(manifest)) {
            RelationFile segment = Slru.parse(part.file().path()).orElseThrow();
            if (made.sizes.containsKey(segment)) {
                parts.add(part);
                made.present.add(new BlockRange(segment, part.first(), part.count()));
            }
        }
        directory.write(snapshot, whole, parts, user);
        return made;
    }

    /**
     * Makes the reads of object storage that a start on this snapshot makes before PostgreSQL runs, and discards
     * their results. It does not need the base image.
     */
    public static void readStart(SnapshotReader snapshot) throws IOException {
        readAhead(snapshot);
        snapshot.touch(storedStartFiles(snapshot.manifest()));
    }

    /** Reads and discards those of the blocks that are in layers. */
    public static void readBlocks(SnapshotReader snapshot, List<BlockRange> blocks) throws IOException {
        List<FilePart> parts = new ArrayList<>();
        for (BlockRange range : blocks) {
            snapshot.manifest()
                    .file(range.file().path())
                    .filter(file -> range.first() < file.blocks())
                    .map(file ->
                            new FilePart(file, range.first(), Math.min(range.count(), file.blocks() - range.first())))
                    .ifPresent(parts::add);
        }
        snapshot.touch(parts);
    }

    /**
     * Fetches the control file together with as many other files of a start as the reader keeps in memory. Usually
     * these are all, and {@link #lay} then needs no round trip of its own.
     */
    static void readAhead(SnapshotReader snapshot) throws IOException {
        List<FilePart> first = new ArrayList<>();
        int room = SnapshotReader.KEPT_OF_FILES - 1;
        for (FilePart part : storedStartFiles(snapshot.manifest())) {
            int stored = (int) Math.min(part.count(), part.file().storedBlocks());
            if (part.file().path().equals(PostgresDirectory.CONTROL)) {
                first.add(part);
            } else if (stored <= room) {
                first.add(part);
                room -= stored;
            }
        }
        snapshot.touch(first);
    }

    /** What {@link #lay} writes of the files that have blocks in layers. */
    private static List<FilePart> storedStartFiles(Manifest manifest) {
        Stream<FilePart> whole = manifest.dataFiles().stream()
                .filter(file -> file.storedBlocks() > 0
                        && SlruSegments.readThrough(file).isEmpty()
                        && !isReadThrough(file.path()))
                .map(file -> new FilePart(file, 0, file.blocks()));
        return Stream.concat(whole, SlruSegments.startParts(manifest).stream()).toList();
    }

    /** Whether this is a file of a relation that a start leaves to read-through. */
    public static boolean isReadThrough(String path) {
        return RelationFile.parse(path)
                .filter(relation -> relation.fork() != RelationFile.Fork.INIT)
                .isPresent();
    }

    /** Uses what the image has of a file. */
    private void keep(Path pgdata, SnapshotFile file, PostgresDirectory.Stamp stamp, RelationFile relation)
            throws IOException {
        there.add(relation);
        if (stamp.size() != file.size()) {
            try (RandomAccessFile resized =
                    new RandomAccessFile(pgdata.resolve(file.path()).toFile(), "rw")) {
                resized.setLength(file.size());
            }
        }
        addImageBlocks(file, relation, present);
    }

    private static void addImageBlocks(SnapshotFile file, RelationFile relation, List<BlockRange> ranges) {
        for (SnapshotFile.Run run : file.inlineRuns()) {
            if (run.isIn(SnapshotFile.IMAGE)) {
                ranges.add(new BlockRange(relation, run.first(), run.count()));
            }
        }
    }

    /**
     * Tells the agent which files and blocks are on the disk. The agent must have been made with {@link #sizes}. Call
     * it before PostgreSQL starts.
     */
    public void tell(ReadThrough agent) throws IOException {
        there.forEach(agent::present);
        present.forEach(agent::present);
        if (!inImage.isEmpty()) {
            agent.readInImage(image, inImage);
        }
    }

    /** All init forks. */
    private static Set<RelationFile> unlogged(Manifest manifest) {
        Set<RelationFile> found = new HashSet<>();
        for (SnapshotFile file : manifest.files()) {
            if (file.path().contains("_init")) {
                RelationFile.parse(file.path())
                        .filter(relation -> relation.fork() == RelationFile.Fork.INIT)
                        .ifPresent(found::add);
            }
        }
        return found;
    }
}
