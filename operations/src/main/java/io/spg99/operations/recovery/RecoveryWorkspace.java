package io.spg99.operations.recovery;

import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.compute.image.BaseImages;
import io.spg99.lifecycle.model.Base;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.seal.Sealer;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.OverlayStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A temporary directory with PostgreSQL and the base images, in which timelines are sealed. It shares nothing with a
 * data directory, so no cache can hide what the bucket lacks. All methods block. Thread-safe.
 */
final class RecoveryWorkspace implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryWorkspace.class);

    private final Path root;
    private final OsUser user;
    private final PostgresBuilds builds;
    private final PostgresBinaries binaries;
    private final ReadThroughLibrary library;
    private final PageserverSettings settings;
    private final ObjectStore bucket;
    private final BaseImages images;
    private final BaseFiles baseFiles;
    private final Thread hook;
    private final Set<String> verifiedImages = ConcurrentHashMap.newKeySet();

    private RecoveryWorkspace(Path root, OsUser user, PlatformSite site, ObjectStore bucket) throws IOException {
        this.root = root;
        this.user = user;
        this.bucket = bucket;
        this.builds = site.builds(root.resolve("binaries"), user);
        this.binaries = builds.standard();
        this.library = ReadThroughLibrary.install(binaries.platformLibraries());
        this.settings = PageserverSettings.defaults()
                .withRedoDeadline(site.settings().getDuration("spg99.pageserver.redo-deadline"))
                .withConfinement(Confinement.of(site.settings()));
        // Reading an image of an earlier release stores a copy of it.
        this.images = new BaseImages(builds, user, rehearse().objects(), root.resolve("images"));
        this.baseFiles = site.baseFiles(images);
        // Ctrl-C must not leave copies of databases behind.
        this.hook = TemporaryDirectory.atExit(this::close);
    }

    /** @param bucket is only read */
    static RecoveryWorkspace open(PlatformSite site, ObjectStore bucket) throws IOException {
        OsUser user = OsUser.forPostgres();
        Path parent = TemporaryDirectory.parent();
        if (!Files.isWritable(parent) || !user.canReach(parent.toAbsolutePath())) {
            throw new UserError("%s must be writable, and the user %s must be able to enter it: set TMPDIR to another"
                            .formatted(parent, user.name())
                    + " directory");
        }
        Path root = Files.createTempDirectory(parent.toAbsolutePath(), "spg99-");
        try {
            // PostgreSQL's user passes through. All data is in private directories below it.
            Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx--x--x"));
            return new RecoveryWorkspace(root, user, site, bucket);
        } catch (IOException | RuntimeException e) {
            FileTree.delete(root);
            throw e;
        }
    }

    /** A view of the bucket whose changes stay in a directory, which is deleted at the end. */
    record Rehearsal(ObjectStore objects, Path directory) implements AutoCloseable {

        @Override
        public void close() throws IOException {
            FileTree.delete(directory);
        }
    }

    Rehearsal rehearse() throws IOException {
        Path directory = newName();
        return new Rehearsal(new OverlayStore(bucket, new LocalObjectStore(directory)), directory);
    }

    /** Returns a path in the workspace that nothing else uses. */
    Path newName() {
        return root.resolve(UUID.randomUUID().toString().substring(0, 13));
    }

    /** Makes a new timeline with everything that the source has up to {@code end}. */
    Sealed seal(ObjectStore objects, TimelineId timeline, Base source, Lsn end, TimelineOwner owner)
            throws IOException {
        requireImage(source.image());
        Path directory = newName();
        try {
            return Sealer.open(binaries, user, baseFiles, objects, library, directory, settings, Clock.systemUTC())
                    .seal(new SealRequest(
                            timeline,
                            source.image(),
                            source.timeline(),
                            new SealRequest.Cut(end, Optional.of(end), Optional.empty()),
                            Lsn.ZERO,
                            SealRequest.Contents.UNCHANGED,
                            owner));
        } finally {
            FileTree.delete(directory);
        }
    }

    /** Fetches and verifies an image once. A missing image must not be built again, because it would differ. */
    void requireImage(String image) throws IOException {
        if (verifiedImages.contains(image)) {
            return;
        }
        String key = "images/" + image + ".tar.zst";
        if (!bucket.exists(key) && !bucket.exists(key + ".copy")) {
            throw new FileNotFoundException("the base image is missing: object=" + key);
        }
        images.files(image);
        verifiedImages.add(image);
    }

    /** Returns the names of this machine's PostgreSQL builds. */
    Set<String> buildNames() {
        builds.refresh();
        return builds.names();
    }

    BaseImages images() {
        return images;
    }

    PostgresBinaries binaries() {
        return binaries;
    }

    Confinement confinement() {
        return settings.confinement();
    }

    OsUser user() {
        return user;
    }

    @Override
    public synchronized void close() {
        if (!Files.exists(root)) {
            return;
        }
        try {
            // A seal that is still running must lose all its files at once, and not store a part of them.
            FileTree.delete(Files.move(root, root.resolveSibling(root.getFileName() + "-deleted")));
        } catch (IOException e) {
            LOG.warn("cannot delete a temporary directory: directory={}", root, e);
        }
        TemporaryDirectory.cancel(hook);
    }
}
