package io.spg99.snapshot;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** A PostgreSQL data directory, from which snapshots are made and into which they are written. */
public record PostgresDirectory(Path root) {

    /** The top-level directories whose contents a snapshot keeps. Of the others, it keeps only the empty directory. */
    private static final Set<String> KEPT = Set.of(
            "base", "global", "pg_commit_ts", "pg_logical", "pg_multixact", "pg_replslot", "pg_twophase", "pg_xact");

    private static final String VERSION_FILE = "PG_VERSION";

    public static final String CONTROL = "global/pg_control";

    /**
     * Matches the files that PostgreSQL itself removes when it begins to recover, such as temporary relations and sort
     * files.
     */
    private static final Pattern TRANSIENT =
            Pattern.compile("(.*/)?(t[0-9]+_[0-9]+.*|pgsql_tmp.*|pg_internal\\.init.*|[^/]*\\.tmp)");

    /** A file's size and modification time, which show whether it was written to. */
    public record Stamp(long size, long modifiedNanos) {}

    /** The directories and files of a data directory that belong in a snapshot. */
    public record Content(List<String> directories, Map<String, Stamp> files) {

        /** Describes a base image as a snapshot without layers, which is the first state of a timeline. */
        public Manifest imageManifest(String key, TimelineBase base) {
            List<SnapshotFile> all = new ArrayList<>();
            files.forEach((path, stamp) -> all.add(new SnapshotFile(path, stamp.size(), inImage(stamp.size()))));
            return new Manifest(
                    base.timeline(),
                    base.systemIdentifier(),
                    base.segmentSize(),
                    key,
                    TimelineBase.CREATION,
                    base.start(),
                    base.end(),
                    0,
                    List.of(),
                    directories,
                    all);
        }
    }

    private static boolean isKept(String path) {
        int slash = path.indexOf('/');
        String top = slash < 0 ? path : path.substring(0, slash);
        return (slash < 0 ? path.equals(VERSION_FILE) : KEPT.contains(top))
                && !TRANSIENT.matcher(path).matches();
    }

    /** Lists the present content, so that a later comparison shows which files were written to. */
    public Content content() throws IOException {
        List<String> directories = new ArrayList<>();
        Map<String, Stamp> files = new TreeMap<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String path = relative(directory);
                if (path.isEmpty()) {
                    return FileVisitResult.CONTINUE;
                }
                boolean top = path.indexOf('/') < 0;
                if (!top && !isKept(path)) {
                    // PostgreSQL itself creates the empty subdirectories that it needs, such as pg_wal/archive_status.
                    return FileVisitResult.SKIP_SUBTREE;
                }
                directories.add(path);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String path = relative(file);
                if (attributes.isRegularFile() && isKept(path)) {
                    files.put(
                            path,
                            new Stamp(
                                    attributes.size(),
                                    attributes.lastModifiedTime().to(TimeUnit.NANOSECONDS)));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return new Content(directories, files);
    }

    private String relative(Path path) {
        return root.relativize(path).toString();
    }

    /** Whether the timeline's first state is this base image. A sealed timeline begins later in the WAL. */
    public static boolean beginsWith(Path image, TimelineBase base) throws IOException {
        return PgControl.read(image).shutdownEnd().equals(base.end());
    }

    /**
     * Refuses a sealed timeline without a snapshot, because the image and that timeline's WAL would make a wrong
     * database.
     */
    public static void requireBeginningWith(Path image, TimelineBase base) throws IOException {
        if (!beginsWith(image, base)) {
            throw new IOException("object storage has no readable snapshot of a timeline that a branch, a restore or a"
                    + " recovery has made, and the base image cannot replace one: timeline=" + base.timeline());
        }
    }

    /** See {@link Content#imageManifest}. */
    public static Manifest imageManifest(Path image, String key, TimelineBase base) throws IOException {
        return new PostgresDirectory(image).content().imageManifest(key, base);
    }

    private static List<SnapshotFile.Run> inImage(long size) {
        return size == 0 ? List.of() : List.of(new SnapshotFile.Run(0, Blocks.count(size), SnapshotFile.IMAGE, 0));
    }

    /**
     * Writes all files of a snapshot into this directory, which must be an unused copy of the base image. New files
     * belong to {@code user}. Blocks.
     *
     * @param present the image's content
     */
    public void hydrate(SnapshotReader snapshot, Content present, OsUser user) throws IOException {
        Manifest manifest = snapshot.manifest();
        makeSameNames(manifest, present, user);
        List<SnapshotFile> differing = manifest.dataFiles().stream()
                .filter(file -> !file.isInImage(present.files().get(file.path())))
                .toList();
        write(snapshot, differing, user);
    }

    /** Removes files and directories that the snapshot does not have, and makes the directories that it has. */
    public void makeSameNames(Manifest manifest, Content present, OsUser user) throws IOException {
        Set<String> wanted = new HashSet<>();
        manifest.files().forEach(file -> wanted.add(file.path()));
        for (String path : present.files().keySet()) {
            if (!wanted.contains(path)) {
                Files.delete(root.resolve(path));
            }
        }
        makeDirectories(manifest, present, user);
    }

    private void makeDirectories(Manifest manifest, Content present, OsUser user) throws IOException {
        Set<String> wanted = new HashSet<>(manifest.directories());
        for (String path : present.directories().reversed()) {
            if (path.indexOf('/') > 0 && !wanted.contains(path)) {
                FileTree.delete(root.resolve(path));
            }
        }
        Set<String> there = new HashSet<>(present.directories());
        for (String path : manifest.directories()) {
            if (!there.contains(path)) {
                Path directory = root.resolve(path);
                Files.createDirectory(directory, DurableFiles.PRIVATE_DIRECTORY);
                user.own(directory);
            }
        }
    }

    /** Writes a snapshot's control file, before everything else. */
    public void writeControl(SnapshotReader snapshot, OsUser user) throws IOException {
        SoftBasebackup.readAhead(snapshot);
        write(snapshot, snapshot.manifest().file(CONTROL).stream().toList(), user);
    }

    /** Writes files of a snapshot, whose blocks it fetches together. Their directories must exist. */
    public void write(SnapshotReader snapshot, List<SnapshotFile> files, OsUser user) throws IOException {
        write(snapshot, files, List.of(), user);
    }

    /** Also writes parts of other files, and gives those files their full size. */
    void write(SnapshotReader snapshot, List<SnapshotFile> files, List<FilePart> parts, OsUser user)
            throws IOException {
        List<FilePart> missing = new ArrayList<>(parts);
        for (FilePart part : parts) {
            allocate(part.file(), user);
        }
        for (SnapshotFile file : files) {
            // A new file is all zeros, and one that exists is the base image's.
            int there = allocate(file, user) ? SnapshotFile.ZEROS : SnapshotFile.IMAGE;
            int from = 0;
            for (SnapshotFile.Run run : file.inlineRuns()) {
                if (run.isIn(there)) {
                    missing.add(new FilePart(file, from, run.first() - from));
                    from = run.end();
                }
            }
            missing.add(new FilePart(file, from, file.blocks() - from));
        }
        snapshot.read(missing, this::write);
    }

    /** Gives a file its size, and returns whether it had to be created. */
    private boolean allocate(SnapshotFile file, OsUser user) throws IOException {
        Path path = root.resolve(file.path());
        boolean created = !Files.exists(path, LinkOption.NOFOLLOW_LINKS);
        try (FileChannel channel = created
                ? FileChannel.open(
                        path,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        DurableFiles.PRIVATE_FILE)
                : FileChannel.open(path, StandardOpenOption.WRITE)) {
            if (channel.size() > file.size()) {
                channel.truncate(file.size());
            } else if (channel.size() < file.size()) {
                channel.write(ByteBuffer.wrap(new byte[1]), file.size() - 1);
            }
        }
        if (created) {
            user.own(path);
        }
        return created;
    }

    private void write(FilePart part, byte[] bytes, int offset) throws IOException {
        long position = (long) part.first() * Blocks.SIZE;
        int length =
                (int) Math.min((long) part.count() * Blocks.SIZE, part.file().size() - position);
        ByteBuffer from = ByteBuffer.wrap(bytes, offset, length);
        try (FileChannel channel = FileChannel.open(root.resolve(part.file().path()), StandardOpenOption.WRITE)) {
            while (from.hasRemaining()) {
                position += channel.write(from, position);
            }
        }
    }
}
