package io.spg99.compute.image;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.SharedDisk;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Starts generations on the newest snapshot of their timeline, or on its base image while there is none. A data
 * directory is a {@link ThinImage}, with the files that PostgreSQL needs to start. Everything else is read through.
 */
public final class SnapshotFiles implements StartFiles {

    private final BaseImages images;
    private final PageSource pages;
    private final OsUser user;
    private final ReadThroughCaches caches;
    private final PlatformArchitecture architecture;
    private final IndexCache indexes = new IndexCache();

    /** The contents of base images, which never change. */
    private final Map<String, PostgresDirectory.Content> contents = new ConcurrentHashMap<>();

    public SnapshotFiles(
            BaseImages images,
            PageSource pages,
            OsUser user,
            ReadThroughCaches caches,
            PlatformArchitecture architecture) {
        this.architecture = architecture;
        this.images = images;
        this.caches = caches;
        this.pages = pages;
        this.user = user;
    }

    @Override
    public Optional<PostgresBuilds> builds() {
        return images.builds();
    }

    @Override
    public boolean canMakeSnapshots(TimelineId timeline) {
        return pages.canMakeSnapshots(timeline);
    }

    @Override
    public void layOut(String image, Path directory) throws IOException {
        images.layOutThin(image, directory);
        caches.layOut(directory);
    }

    @Override
    public void layOutForWarmFiles(String image, Path directory) throws IOException {
        images.layOutThinWithout(WarmFiles::replaces, image, directory);
        caches.layOut(directory);
    }

    @Override
    public Map<String, String> environment(Path directory) throws IOException {
        return caches.environment(directory);
    }

    @Override
    public AllowedPaths access(String image, Path directory) throws IOException {
        return AllowedPaths.NONE.reading(images.files(image)).writing(caches.requireShared(directory));
    }

    @Override
    public Chosen choose(String image, TimelineBase base, int generation, int previous, long cacheLimit)
            throws IOException {
        PageSource.Start start = pages.start(base.timeline(), previous, indexes);
        return chosen(start, manifest(start, image, base), base, generation, cacheLimit, false);
    }

    @Override
    public ReplicaSnapshot chooseForReplica(
            String image, TimelineBase base, int generation, long cacheLimit, InstantSource clock) throws IOException {
        PageSource.Start start = pages.start(base.timeline(), generation, indexes);
        Manifest manifest = manifest(start, image, base);
        // The start's own store has a copy of the manifest, so it cannot tell whether that still exists.
        SnapshotStore store = new SnapshotStore(pages.objects(base.timeline()), base.timeline(), indexes);
        return new ReplicaSnapshot(
                chosen(start, manifest, base, generation, cacheLimit, true), store, manifest, caches::switchTo, clock);
    }

    private Manifest manifest(PageSource.Start start, String image, TimelineBase base) throws IOException {
        architecture.require();
        Optional<Manifest> newest = start.snapshot();
        if (newest.isPresent() && !isOf(newest.get(), image, base)) {
            throw new IOException("snapshot is not one of this timeline: timeline=" + base.timeline() + " snapshot="
                    + newest.get().end() + " image=" + newest.get().image());
        }
        Path files = images.files(image);
        if (newest.isEmpty()) {
            PostgresDirectory.requireBeginningWith(files, base);
        }
        PostgresDirectory.Content content = content(image, files);
        // A timeline without a snapshot begins with its image, which counts as a snapshot that needs no layer.
        return newest.orElseGet(() -> content.imageManifest(image, base));
    }

    private Chosen chosen(
            PageSource.Start start,
            Manifest manifest,
            TimelineBase base,
            int generation,
            long cacheLimit,
            boolean replica)
            throws IOException {
        String image = manifest.image();
        Path files = images.files(image);
        SnapshotStore store = start.store();
        SnapshotReader reader = new SnapshotReader(store, manifest, files);
        return new Chosen() {
            @Override
            public Lsn end() {
                return manifest.end();
            }

            @Override
            public void begin(Path pgdata) throws IOException {
                images.materialize(image, base, pgdata);
                if (start.snapshot().isPresent()) {
                    new PostgresDirectory(pgdata).writeControl(reader, user);
                }
            }

            @Override
            public void lay(Path pgdata) throws IOException {
                caches.start(start, pages, reader, generation, cacheLimit, images.thinContent(image), pgdata);
                if (!replica) {
                    caches.assignToGeneration(pgdata);
                }
            }
        };
    }

    private static boolean isOf(Manifest manifest, String image, TimelineBase base) {
        return manifest.systemIdentifier() == base.systemIdentifier()
                && manifest.segmentSize() == base.segmentSize()
                && manifest.image().equals(image);
    }

    /** Caches the result, so that the image's thousand files are not examined at every start. */
    private PostgresDirectory.Content content(String image, Path files) throws IOException {
        PostgresDirectory.Content known = contents.get(image);
        if (known == null) {
            known = new PostgresDirectory(files).content();
            contents.put(image, known);
        }
        return known;
    }

    private ShutdownStateStore shutdownStates(TimelineBase base) {
        return new ShutdownStateStore(pages.objects(base.timeline()), base.timeline());
    }

    @Override
    public Estate estate(TimelineBase base, int parent, Lsn end) throws IOException {
        return shutdownStates(base).read(parent, end);
    }

    @Override
    public void inherit(Estate estate, Path pgdata) throws IOException {
        ShutdownStateStore.restore(estate.files(), pgdata, user, caches);
    }

    @Override
    public void foresee(PgWalDirectory wal, Lsn redo, Path pgdata) {
        caches.foresee(wal, redo, pgdata);
    }

    @Override
    public void serving(Path pgdata) {
        caches.serving(pgdata);
    }

    @Override
    public void advance(Path pgdata, Lsn published, RunningTransactions running) throws IOException {
        caches.advance(pgdata, published, running);
    }

    @Override
    public void share(Path pgdata) {
        caches.share(pgdata);
    }

    @Override
    public void following(Path pgdata) {
        caches.following(pgdata);
    }

    @Override
    public void shareWorkingSet(Path pgdata) {
        caches.shareWorkingSet(pgdata);
    }

    @Override
    public void fetchWorkingSet(Path pgdata) {
        caches.fetchWorkingSet(pgdata);
    }

    @Override
    public void promoted(Path pgdata) {
        caches.assignToGeneration(pgdata);
    }

    @Override
    public Optional<ReadThroughFigures> cache(Path pgdata) {
        return caches.figures(pgdata);
    }

    @Override
    public void allowBorrowing(Path pgdata, String profile) {
        caches.allowBorrowing(pgdata, profile);
    }

    @Override
    public Optional<CacheLimit> cacheLimit(Path pgdata) {
        return caches.limit(pgdata);
    }

    @Override
    public Map<RelationFile, Integer> absentFiles(Path pgdata) {
        return caches.absentFiles(pgdata);
    }

    @Override
    public boolean needsSnapshotAfter(Path pgdata, Lsn newest) {
        return caches.needsSnapshotAfter(pgdata, newest);
    }

    @Override
    public boolean waitsForBlocks(Path pgdata) {
        return caches.waitsForBlocks(pgdata);
    }

    @Override
    public void bequeath(TimelineBase base, Path pgdata) throws IOException {
        PgControl control = PgControl.read(pgdata);
        if (control.systemIdentifier() == base.systemIdentifier()
                && control.checkpoint().isAfter(base.end())) {
            byte[] checkpoint = PgWalDirectory.shutdownCheckpoint(pgdata, control);
            shutdownStates(base).save(control.timeline(), control.shutdownEnd(), checkpoint, pgdata, caches);
        }
    }

    @Override
    public Optional<WarmFiles> keep(TimelineBase base, Path pgdata, Path directory) throws IOException {
        PgControl control = PgControl.read(pgdata);
        if (!control.isShutDown() || control.systemIdentifier() != base.systemIdentifier()) {
            return Optional.empty();
        }
        user.createPrivateDirectory(directory);
        Optional<ReadThroughCaches.KeptCache> cache = caches.keep(pgdata, directory);
        if (cache.isEmpty()) {
            return Optional.empty();
        }
        Lsn end = control.shutdownEnd();
        byte[] wal = PgWalDirectory.shutdownCheckpoint(pgdata, control);
        ShutdownStateStore.setRelationCacheAside(pgdata);
        WarmFiles.moveOut(pgdata, directory);
        return Optional.of(new WarmFiles(
                directory,
                control.timeline(),
                end,
                new Estate(Map.of(), new Lsn(end.value() - wal.length), wal),
                cache.get().source(),
                ShutdownStateStore.laidAt(pgdata),
                cache.get().bytes()));
    }

    @Override
    public Chosen resume(WarmFiles kept, String image, TimelineBase base, int generation, long cacheLimit) {
        return new Chosen() {
            private volatile Lsn source = kept.source();

            @Override
            public Lsn end() {
                return source;
            }

            @Override
            public void begin(Path pgdata) throws IOException {
                kept.moveInto(pgdata);
                caches.moveMap(kept.directory(), pgdata);
                ShutdownStateStore.setLaidAt(pgdata, kept.laidAt());
            }

            @Override
            public void lay(Path pgdata) throws IOException {
                // Nothing holds the snapshot that the files were read from, so it may be gone.
                PageSource.Start start = pages.start(base.timeline(), kept.generation(), indexes);
                Manifest newest = manifest(start, image, base);
                if (newest.end().isBefore(kept.source()) || newest.end().isAfter(kept.end())) {
                    throw new IOException("the newest snapshot does not fit the kept files: snapshot=" + newest.end()
                            + " source=" + kept.source() + " end=" + kept.end());
                }
                SnapshotReader reader = new SnapshotReader(start.store(), newest, images.files(image));
                caches.resume(start, pages, reader, generation, cacheLimit, pgdata);
                caches.assignToGeneration(pgdata);
                source = newest.end();
            }
        };
    }

    @Override
    public void limit(SharedDisk.IdleFiles kept) {
        caches.disk().limit(kept);
    }

    @Override
    public void release(Path directory) throws IOException {
        caches.end(directory);
    }

    @Override
    public void remove(Path directory) throws IOException {
        release(directory);
        images.remove(directory);
    }
}
