package io.spg99.snapshot.build;

import io.spg99.postgres.OsUser;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Takes a snapshot through pg_upgrade without reading its tables. pg_upgrade copies the files of tables and indexes
 * unchanged and under the same names. So it gets a placeholder for each, and the new snapshot gets the old one's entry.
 *
 * <p>A placeholder contains its own path. It is shorter than a block, so PostgreSQL can read nothing from it, and any
 * write changes its size. All methods block.
 */
public final class UpgradeFiles {

    /**
     * The relations of the tenant's database, by the path of their first file. Its other files are left out, because
     * they belong to invalid indexes or to transactions that a crash has ended.
     *
     * @param read those that pg_upgrade reads: catalogs and sequences
     * @param kept those that it copies
     */
    public record Relations(int database, Set<String> read, Set<String> kept) {}

    private final SnapshotReader old;
    private final List<SnapshotFile> whole = new ArrayList<>();
    private final Map<String, SnapshotFile> placeholders = new TreeMap<>();

    public UpgradeFiles(SnapshotReader old, Relations relations) {
        this.old = old;
        old.manifest().dataFiles().forEach(file -> add(file, relations));
    }

    private void add(SnapshotFile file, Relations relations) {
        Optional<String> relation = RelationFile.parse(file.path())
                .filter(parsed -> parsed.database() == relations.database())
                .map(parsed ->
                        new RelationFile(parsed.database(), parsed.relation(), RelationFile.Fork.MAIN, 0).path());
        // The new snapshot has another base image, so it must store what this file has of the old one.
        boolean usesImage = file.inlineRuns().stream().anyMatch(run -> run.isIn(SnapshotFile.IMAGE));
        if (relation.isEmpty() || relations.read().contains(relation.get()) || usesImage) {
            whole.add(file);
        } else if (relations.kept().contains(relation.get()) && SoftBasebackup.isReadThrough(file.path())) {
            placeholders.put(file.path(), file);
        }
    }

    /** Creates the data directory that pg_upgrade reads. */
    public void layOut(Path pgdata, OsUser user) throws IOException {
        PostgresDirectory directory = new PostgresDirectory(user.createPrivateDirectory(pgdata));
        directory.makeSameNames(old.manifest(), directory.content(), user);
        directory.write(old, whole, user);
        for (String path : placeholders.keySet()) {
            user.writePrivate(pgdata.resolve(path), placeholder(path));
        }
    }

    private static byte[] placeholder(String path) {
        return path.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the path of a placeholder that is missing or changed in this data directory, if there is one. */
    public Optional<String> findChanged(Path pgdata) throws IOException {
        for (String path : placeholders.keySet()) {
            Path file = pgdata.resolve(path);
            if (!Files.isRegularFile(file)
                    || Files.size(file) != path.length()
                    || !Arrays.equals(Files.readAllBytes(file), placeholder(path))) {
                return Optional.of(path);
            }
        }
        return Optional.empty();
    }

    /**
     * Stores the data directory that pg_upgrade has made. The manifest refers to no block of any base image. The other
     * arguments are those of {@link SnapshotBuilder#build}.
     */
    public Manifest store(SnapshotStore store, Path pgdata, SnapshotBuilder.Target target, Path scratch)
            throws IOException {
        PostgresDirectory.Content content = new PostgresDirectory(pgdata).content();
        SortedMap<String, FileChange> files = new TreeMap<>();
        content.files().forEach((path, stamp) -> files.put(path, FileChange.whole(path, stamp.size())));
        placeholders.forEach((path, file) -> files.put(path, FileChange.none(file)));
        DirectoryChanges changes = new DirectoryChanges(
                pgdata, content.directories(), List.copyOf(files.values()), BlockObserver.NONE, BaseCache.NONE);
        return new SnapshotBuilder(store, old, changes, target, scratch, SnapshotLimits.DEFAULT).build();
    }
}
