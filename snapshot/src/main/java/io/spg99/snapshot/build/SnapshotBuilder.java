package io.spg99.snapshot.build;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotFile.Run;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.ReadThrough;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the next snapshot of a data directory. It counts what the changes leave of each old layer, lets
 * {@link Compaction} choose blocks to copy, and writes changed and copied blocks to new layers in the order of the
 * files. Patches get layers of their own, because they are replaced much sooner. It neither loads nor writes the run
 * table of a file that it leaves as it is. For one caller and one snapshot; blocks.
 */
public final class SnapshotBuilder {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotBuilder.class);

    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
    private static final int MOST_THREADS = 8;

    private final SnapshotStore store;
    private final SnapshotReader before;
    private final DirectoryChanges changes;
    private final Target target;
    private final Path scratch;
    private final SnapshotLimits limits;
    private final Supplier<String> names;

    /**
     * The state that the directory is in, and how its snapshot is made.
     *
     * @param redo as in its {@code pg_control}
     * @param clock asked for each new object, so that nothing looks old while it is being made
     * @param random makes the names of the new objects unique
     * @param compacts false if a client waits: the snapshot then stores only what has changed
     * @param threads how many make patches and compress at once; the result is the same for any number
     */
    public record Target(
            int generation,
            Lsn redo,
            Lsn end,
            Clock clock,
            long random,
            ManifestFormat format,
            boolean compacts,
            int threads) {

        public Target(
                int generation, Lsn redo, Lsn end, Clock clock, long random, ManifestFormat format, boolean compacts) {
            this(generation, redo, end, clock, random, format, compacts, SnapshotBuilder.threads(!compacts));
        }

        public Target(int generation, Lsn redo, Lsn end, Clock clock, long random, ManifestFormat format) {
            this(generation, redo, end, clock, random, format, true);
        }

        /** A target that keeps the version of the previous manifest. */
        public Target(int generation, Lsn redo, Lsn end, Clock clock, long random) {
            this(generation, redo, end, clock, random, ManifestFormat.UNCHANGED);
        }

        boolean makesPatches() {
            return compacts && format == ManifestFormat.WITH_PATCHES;
        }

        /**
         * Returns a target for a second attempt, without compaction. It has other random names, because the first
         * attempt may have stored objects.
         */
        Target withoutCompaction() {
            return new Target(generation, redo, end, clock, random + Integer.MAX_VALUE, format, false, threads);
        }

        /** Names for the new objects. */
        Supplier<String> names() {
            AtomicLong next = new AtomicLong(random);
            return () -> Layer.name(clock.millis(), next.getAndIncrement());
        }
    }

    SnapshotBuilder(
            SnapshotStore store,
            SnapshotReader before,
            DirectoryChanges changes,
            Target target,
            Path scratch,
            SnapshotLimits limits) {
        this.store = store;
        this.before = before;
        this.changes = changes;
        this.target = target;
        this.scratch = scratch;
        this.limits = limits;
        this.names = target.names();
    }

    /** A snapshot for which somebody waits gets all processors. Others leave half of them to the commits. */
    public static int threads(boolean awaited) {
        return Math.clamp(awaited ? PROCESSORS : PROCESSORS / 2, 1, MOST_THREADS);
    }

    /**
     * Stores the next snapshot's objects, and returns its manifest. The cache has the bases of the previous snapshot
     * before the call, and those of the new one afterwards.
     *
     * @param before the snapshot that the directory was made from, see {@link PostgresDirectory#hydrate} and
     *     {@link io.spg99.snapshot.SoftBasebackup#lay}
     * @param untouched the directory's content at that time
     * @param through its agent, if it is read through; no server runs there any more
     * @param scratch name for a temporary file of at most one layer, removed again. Patches get another beside it
     */
    public static Manifest build(
            SnapshotStore store,
            SnapshotReader before,
            PostgresDirectory directory,
            PostgresDirectory.Content untouched,
            Optional<ReadThrough> through,
            Target target,
            Path scratch,
            BlockObserver observer,
            BaseCache bases)
            throws IOException {
        DirectoryChanges changes =
                DirectoryChanges.find(before, directory, untouched, through).with(observer, bases);
        return new SnapshotBuilder(store, before, changes, target, scratch, SnapshotLimits.DEFAULT).build();
    }

    Manifest build() throws IOException {
        try (NewPatches patches = new NewPatches(
                before, changes, scratch.resolveSibling(scratch.getFileName() + ".patches"), target.threads())) {
            return store(patches.split(changes.files(), target.makesPatches()), patches);
        } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
            if (!target.compacts()) {
                throw e;
            }
            // Commits would soon wait if damage in blocks that nobody changes stopped all snapshots.
            LOG.error(
                    "trying the snapshot without compaction and new patches: timeline={} reason={}",
                    store.timeline(),
                    e.getMessage());
            return new SnapshotBuilder(store, before, changes, target.withoutCompaction(), scratch, limits).build();
        }
    }

    private Manifest store(List<FileChange> files, NewPatches patches) throws IOException {
        NewManifest manifest = new NewManifest(store, before.manifest(), usesTables(files), limits, names);
        int[] used = before.manifest().blocksInUse();
        long changed = subtractReplaced(files, used, manifest);
        Compaction compaction = new Compaction(before.manifest(), used, limits);
        if (target.compacts()) {
            compaction.plan(changed);
        }
        Set<String> moved = target.compacts() ? tablesToMove(files) : Set.of();
        List<FileChange> data = new ArrayList<>();
        List<FileChange> patchFiles = new ArrayList<>();
        for (FileChange file : files) {
            SnapshotFile known = file.known();
            if (file.isNone()
                    && manifest.canKeep(known)
                    && !compaction.concerns(known)
                    && !moved.contains(known.path())) {
                manifest.keep(known);
            } else {
                (PatchFiles.isOne(known) ? patchFiles : data).add(file);
            }
        }
        try (NewLayers layers = new NewLayers(store, before, limits.layerBlocks(), names, scratch, target.threads())) {
            before.tables().forEach(known(data), (i, old) -> {
                FileChange file = data.get(i);
                manifest.release(file.known(), old);
                manifest.add(
                        file.known().path(),
                        file.size(),
                        new FileRewrite(old, compaction, layers).apply(file, changes));
            });
            layers.endLayer();
            before.tables().forEach(known(patchFiles), (i, old) -> {
                FileChange file = patchFiles.get(i);
                manifest.release(file.known(), old);
                List<Run> runs = new FileRewrite(old, compaction, layers).apply(file, patches);
                if (runs.stream().anyMatch(run -> run.layer() >= 0)) {
                    manifest.add(file.known().path(), file.size(), runs);
                }
            });
            return manifest.finish(target, changes.directories(), layers.finish());
        }
    }

    private boolean usesTables(List<FileChange> files) {
        if (!files.isEmpty() && PatchFiles.isOne(files.getLast().known())) {
            return true;
        }
        return switch (target.format()) {
            case UNCHANGED -> before.manifest().hasTables();
            case VERSION_2_IF_LARGE, WITH_PATCHES ->
                before.manifest().hasTables() || runsOfFragmentedFiles() > limits.version2Runs();
        };
    }

    private long runsOfFragmentedFiles() {
        return changes.files().stream()
                .mapToLong(FileChange::mostRuns)
                .filter(runs -> runs > limits.inlineRuns())
                .sum();
    }

    private static List<SnapshotFile> known(List<FileChange> files) {
        return files.stream().map(FileChange::known).toList();
    }

    /**
     * Subtracts the blocks that are overwritten, truncated or dropped from those in use in each layer.
     *
     * @return the size of the change: the blocks that it writes or frees, whichever are more
     */
    private long subtractReplaced(List<FileChange> files, int[] used, NewManifest manifest) throws IOException {
        long usedBefore = Arrays.stream(used).asLongStream().sum();
        subtractDropped(files, used, manifest);
        List<FileChange> changed = files.stream().filter(file -> !file.isNone()).toList();
        before.tables().forEach(known(changed), (i, runs) -> {
            FileChange file = changed.get(i);
            int blocks = file.known().blocks();
            BitSet replaced = file.written().get(0, blocks);
            replaced.set(Math.min(file.blocks(), blocks), blocks);
            for (int at = replaced.nextSetBit(0); at >= 0; at = replaced.nextSetBit(replaced.nextClearBit(at))) {
                subtract(runs.of(at, replaced.nextClearBit(at) - at), used);
            }
        });
        long freed = usedBefore - Arrays.stream(used).asLongStream().sum();
        long written =
                changed.stream().mapToLong(file -> file.written().cardinality()).sum();
        return Math.max(freed, written);
    }

    /** Dropping a relation is the remedy for its damaged run table, so that damage must not stop the snapshot. */
    private void subtractDropped(List<FileChange> files, int[] used, NewManifest manifest) throws IOException {
        Set<String> continued = new HashSet<>();
        files.stream()
                .filter(file -> file.known().size() > 0)
                .forEach(file -> continued.add(file.known().path()));
        List<SnapshotFile> dropped = before.manifest().files().stream()
                .filter(file -> !continued.contains(file.path()))
                .toList();
        try {
            before.tables().forEach(dropped, (i, runs) -> {
                subtract(runs.all(), used);
                manifest.release(dropped.get(i), runs);
            });
        } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
            LOG.warn("compaction still counts the blocks of dropped files as used: {}", e.getMessage());
        }
    }

    private static void subtract(List<Run> runs, int[] used) {
        for (Run run : runs) {
            if (run.layer() >= 0) {
                used[run.layer()] -= run.count();
            }
        }
    }

    /** The unchanged files whose run tables are in objects that are less than half in use, within a budget. */
    private Set<String> tablesToMove(List<FileChange> files) {
        Map<TableObject, Long> used = new HashMap<>();
        List<SnapshotFile> unchanged = new ArrayList<>();
        long budget = limits.leastTableBudget();
        for (FileChange file : files) {
            Optional<StoredTable> table = file.known().table();
            if (table.isPresent() && file.isNone()) {
                used.merge(table.get().object(), (long) table.get().length(), Long::sum);
                unchanged.add(file.known());
            } else if (table.isPresent()) {
                budget += table.get().length();
            }
        }
        Set<String> moved = new HashSet<>();
        for (SnapshotFile file : unchanged) {
            StoredTable table = file.table().orElseThrow();
            if (budget > 0
                    && 2 * used.getOrDefault(table.object(), 0L)
                            < table.object().bytes() - TableObject.HEADER) {
                moved.add(file.path());
                budget -= table.length();
            }
        }
        return moved;
    }
}
