package io.spg99.compute.image;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the state of a cleanly stopped writer in object storage, and restores it for the next generation. It has:
 *
 * <ul>
 *   <li>the statistics file, which PostgreSQL writes when it shuts down;
 *   <li>the relation cache files, which the first connection would otherwise have to rebuild;
 *   <li>the free space maps that changed, which are not in the WAL;
 *   <li>the end of the WAL, so that the next start need not ask a Safekeeper.
 * </ul>
 *
 * The state is one object, {@code timelines/<id>/estate/<end>-<generation>}. Only a generation that begins at exactly
 * that end of the WAL can use it.
 */
record ShutdownStateStore(ObjectStore objects, TimelineId timeline) {

    private static final Logger LOG = LoggerFactory.getLogger(ShutdownStateStore.class);

    private static final String STATISTICS = "pg_stat/pgstat.stat";

    /** The agent writes this file before the data files, and nothing changes it later. */
    private static final String FIRST_FILE = "pg_hba.conf";

    private static final String RELATION_CACHE_NAME = "pg_internal.init";
    private static final Pattern RELATION_CACHE = Pattern.compile("(base/[0-9]+|global)/pg_internal\\.init");

    /**
     * This suffix keeps PostgreSQL from deleting a file at its start. The guard removes the suffix when recovery has
     * ended.
     */
    private static final String LEFT = ".left";

    /** The last bytes of the WAL. */
    private static final String WAL = "pg_wal/end";

    private static final Pattern FREE_SPACE_MAP = Pattern.compile("(base/[0-9]+|global)/[0-9]+_fsm(\\.[0-9]+)?");

    /**
     * The limit for all saved relation cache files and free space maps, because they delay the stop. It is enough for
     * the maps of about 50 GB of changed tables.
     */
    private static final long MOST_BYTES = 16 << 20;

    /** The limit for the statistics file. It is enough for about 300,000 tables and indexes. */
    private static final long MOST_STATISTICS_BYTES = 128 << 20;

    private String key(int generation, Lsn end) {
        return PageKeys.shutdownState(timeline, generation, end);
    }

    /**
     * @param end the end of the WAL of {@code generation}, the writer that has shut down in {@code pgdata}
     * @param wal the last bytes of that WAL
     */
    void save(int generation, Lsn end, byte[] wal, Path pgdata, ReadThroughCaches caches) throws IOException {
        String key = key(generation, end);
        List<String> before = objects.list(PageKeys.shutdownStates(timeline));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(CheckedZstd.compress(bytes))) {
            Path statistics = pgdata.resolve(STATISTICS);
            if (Files.exists(statistics)) {
                add(statistics, MOST_STATISTICS_BYTES, pgdata, tar);
            }
            add(WAL, wal, tar);
            long left = MOST_BYTES;
            for (Path file : changed(pgdata, caches)) {
                left -= add(file, left, pgdata, tar);
            }
        }
        objects.putIfAbsent(key, bytes.toByteArray());
        for (String old : before) {
            if (!old.equals(key)) {
                objects.delete(old);
            }
        }
    }

    private static void add(String name, byte[] content, TarArchiveOutputStream tar) throws IOException {
        TarArchiveEntry entry = new TarArchiveEntry(name);
        entry.setSize(content.length);
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
    }

    /**
     * @return the bytes added; 0 if the file is larger than {@code most} and so is not saved
     */
    private static long add(Path file, long most, Path pgdata, TarArchiveOutputStream tar) throws IOException {
        String name = pgdata.relativize(file).toString();
        long size = Files.size(file);
        if (size > most) {
            LOG.warn("the next generation does without it: file={} bytes={} most={}", name, size, most);
            return 0;
        }
        TarArchiveEntry entry = new TarArchiveEntry(name);
        entry.setSize(size);
        tar.putArchiveEntry(entry);
        Files.copy(file, tar);
        tar.closeArchiveEntry();
        return size;
    }

    /** Returns when the directory's files were taken from a snapshot. */
    static FileTime laidAt(Path pgdata) throws IOException {
        return Files.getLastModifiedTime(pgdata.resolve(FIRST_FILE));
    }

    /** Lets the free space maps that earlier generations have changed in kept files count as changed too. */
    static void setLaidAt(Path pgdata, FileTime time) throws IOException {
        Files.setLastModifiedTime(pgdata.resolve(FIRST_FILE), time);
    }

    /** Gives the relation cache files of a stopped server the names under which they survive its next start. */
    static void setRelationCacheAside(Path pgdata) throws IOException {
        for (Path directory : relationDirectories(pgdata)) {
            Path file = directory.resolve(RELATION_CACHE_NAME);
            if (Files.exists(file)) {
                Files.move(file, directory.resolve(RELATION_CACHE_NAME + LEFT), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /** Follows no links, because the server can make them. */
    private static List<Path> relationDirectories(Path pgdata) throws IOException {
        List<Path> directories = new ArrayList<>();
        if (Files.isDirectory(pgdata.resolve("base"), LinkOption.NOFOLLOW_LINKS)) {
            directories.addAll(FileTree.children(pgdata.resolve("base")));
        }
        directories.add(pgdata.resolve("global"));
        directories.removeIf(directory -> !Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS));
        return directories;
    }

    /**
     * Returns the relation cache files, and then the free space maps that were written since {@link #laidAt}. It goes by
     * the names, because a walk would read the attributes of every table's files.
     */
    private static List<Path> changed(Path pgdata, ReadThroughCaches caches) throws IOException {
        FileTime since = laidAt(pgdata);
        List<Path> found = new ArrayList<>();
        List<Path> maps = new ArrayList<>();
        for (Path directory : relationDirectories(pgdata)) {
            String above = pgdata.relativize(directory) + "/";
            for (Path file : FileTree.children(directory)) {
                String name = above + file.getFileName();
                if (RELATION_CACHE.matcher(name).matches()) {
                    found.add(file);
                } else if (FREE_SPACE_MAP.matcher(name).matches() && isChanged(pgdata, file, since, caches)) {
                    maps.add(file);
                }
            }
        }
        found.addAll(maps);
        return found;
    }

    /**
     * Asks the cache first. A file that was only read through has a new time too, and a changed one may lack blocks.
     */
    private static boolean isChanged(Path pgdata, Path map, FileTime since, ReadThroughCaches caches)
            throws IOException {
        Optional<RelationFile> file = RelationFile.parse(pgdata.relativize(map).toString());
        if (file.isPresent()) {
            Optional<Boolean> changed = caches.changed(pgdata, file.get());
            if (changed.isPresent()) {
                return changed.get();
            }
        }
        return Files.getLastModifiedTime(map).compareTo(since) >= 0;
    }

    /**
     * Returns the state that {@code generation} saved at {@code end}, if there is one. All of it is either in the WAL
     * or optional, so an unreadable or damaged state is logged and ignored.
     */
    Estate read(int generation, Lsn end) {
        String key = key(generation, end);
        try (CheckedZstd.Content content = CheckedZstd.open(objects.open(key))) {
            return parse(content, end);
        } catch (FileNotFoundException e) {
            LOG.debug("the last generation left nothing: object={}", key, e);
        } catch (IOException | RuntimeException e) {
            // The parser meets damaged bytes before the checksum is verified, and may throw any exception.
            LOG.warn(
                    "starting without what the last generation left, which is damaged or cannot be read: object={} reason={}",
                    key,
                    e.toString());
        }
        return Estate.NONE;
    }

    private static Estate parse(CheckedZstd.Content content, Lsn end) throws IOException {
        Map<String, byte[]> files = new LinkedHashMap<>();
        byte[] wal = new byte[0];
        TarArchiveInputStream tar = new TarArchiveInputStream(content);
        for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
            String name = entry.getName();
            if (name.equals(WAL)) {
                wal = tar.readAllBytes();
            } else if (name.equals(STATISTICS)
                    || RELATION_CACHE.matcher(name).matches()
                    || FREE_SPACE_MAP.matcher(name).matches()) {
                files.put(name, tar.readAllBytes());
            } else {
                // A newer release may have written this entry. The known entries are useful without it.
                LOG.info("not known, left alone: entry={}", name);
            }
        }
        content.finish();
        if (!content.isChecked()) {
            // Format 1 has no checksum. A wrong bit in these files would go unnoticed, or keep the server from
            // starting.
            files.keySet().removeIf(name -> RELATION_CACHE.matcher(name).matches());
            wal = new byte[0];
        }
        return new Estate(files, new Lsn(end.value() - wal.length), wal);
    }

    static void restore(Map<String, byte[]> files, Path pgdata, OsUser user, ReadThroughCaches caches)
            throws IOException {
        for (Map.Entry<String, byte[]> entry : files.entrySet()) {
            String name = entry.getKey();
            Path file = pgdata.resolve(RELATION_CACHE.matcher(name).matches() ? name + LEFT : name);
            // A database that was created since the snapshot has no directory until its WAL is replayed.
            Path parent = file.getParent();
            if (parent != null && Files.isDirectory(parent, LinkOption.NOFOLLOW_LINKS)) {
                user.writePrivate(file, entry.getValue());
                caches.adopt(pgdata, file);
            }
        }
    }
}
