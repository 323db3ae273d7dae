package io.spg99.compute.image;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.base.file.Prepared;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base images with which timelines begin. There is one for each PostgreSQL version, build and locale. It is made
 * once and stored once in object storage, and timelines refer to it.
 *
 * <pre>
 * object storage   images/&lt;key&gt;.tar.zst   the image, complete in itself, see StoredImages
 *                  images/&lt;key&gt;.json      the same information as inside, for people and tools
 * local cache      &lt;key&gt;/image.json, &lt;key&gt;/files/           unpacked once
 *                  &lt;key&gt;/spare-upgrade/                      what pg_upgrade fills, made at its first use
 * </pre>
 */
public final class BaseImages implements StartFiles {

    /** PostgreSQL's superuser; local connections only. */
    public static final String SUPERUSER = AgentSession.SUPERUSER;

    /** The name of the user's database before its first start. */
    public static final String USER_DATABASE = AgentSession.UNNAMED_DATABASE;

    /** The superuser's own database. No user's database can have this name. */
    public static final String AGENT_DATABASE = AgentSession.DATABASE;

    /**
     * The file in PGDATA through which the agent informs the extension spg99. An image has an empty one, so that no
     * start has to create it.
     */
    public static final String STATUS_FILE = "spg99_status";

    private static final Logger LOG = LoggerFactory.getLogger(BaseImages.class);

    /** Rises when the making of the image changes, or when new databases get a default that older ones must not get. */
    private static final int RECIPE = 8;

    /** The file in an image's directory that names the machine boot during which it was written. */
    private static final String BOOT = "boot";

    private final PostgresBinaries binaries;
    private final Optional<PostgresBuilds> builds;
    private final OsUser user;
    private final ObjectStore objects;
    private final StoredImages stored;
    private final Path cache;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Cached> loaded = new ConcurrentHashMap<>();

    /** An image in the local cache. */
    private record Cached(ImageInfo info, Path directory, ThinImage thin) {
        Path files() {
            return directory.resolve("files");
        }
    }

    public BaseImages(PostgresBinaries binaries, OsUser user, ObjectStore objects, Path localCache) {
        this(binaries, Optional.empty(), user, objects, localCache);
    }

    /** For a node with several builds. */
    public BaseImages(PostgresBuilds builds, OsUser user, ObjectStore objects, Path localCache) {
        this(builds.standard(), Optional.of(builds), user, objects, localCache);
    }

    private BaseImages(
            PostgresBinaries binaries,
            Optional<PostgresBuilds> builds,
            OsUser user,
            ObjectStore objects,
            Path localCache) {
        this.binaries = binaries;
        this.builds = builds;
        this.user = user;
        this.objects = objects;
        this.stored = new StoredImages(objects);
        this.cache = localCache.toAbsolutePath();
    }

    /**
     * Makes sure that the image of the standard build exists and is in the local cache. Blocks; the very first call
     * runs initdb (about a second).
     *
     * @return its key
     */
    public String ensure() throws IOException {
        String key = key();
        load(key);
        return key;
    }

    /**
     * Like {@link #ensure}, for the build that the tenants' new databases get. That is an added build only if {@code
     * allowed} accepts its name.
     */
    public String ensureForNewDatabases(Predicate<String> allowed) throws IOException {
        Optional<String> added = builds.flatMap(all -> all.forNewDatabases(allowed));
        return added.isEmpty() ? ensure() : ensureFor(added.get());
    }

    /**
     * Like {@link #ensure}, for the build of this name.
     *
     * @throws MissingBuildException if the node lacks it
     */
    public String ensureFor(String build) throws IOException {
        PostgresBinaries programs = named(build);
        if (programs.equals(binaries)) {
            return ensure();
        }
        String key = ImageKeys.createdBy(key(programs), build);
        if (!loaded.containsKey(key)) {
            loadFirst(key, Optional.of(programs));
        }
        return key;
    }

    /**
     * Returns the key of the image for the timelines that move to this build, and stores that image. It is a copy of
     * {@code source}, or the build's own image if the major version changes. Blocks.
     */
    public String copyFor(String source, String build) throws IOException {
        // This fails if the node lacks the build, before anything is stored.
        boolean upgrades = named(build).major() != ImageKeys.majorOf(source);
        String image = upgrades ? ensureFor(build) : source;
        String key = upgrades ? ImageKeys.upgradedTo(source, image, build) : ImageKeys.movedTo(image, build);
        if (!stored.exists(key)) {
            Path aside = user.createPrivateDirectory(
                    FileTree.makeOpen(cache).resolve(".new-" + Long.toHexString(random.nextLong())));
            try {
                publish(key, stored.fetch(image, aside));
            } finally {
                FileTree.delete(aside);
            }
        }
        // Loading it also stores its second copy.
        load(key);
        return key;
    }

    private PostgresBinaries named(String build) throws IOException {
        return builds.orElseThrow(() -> new MissingBuildException(build)).named(build);
    }

    /** Makes {@code pgdata}, which must not exist, the data directory that pg_upgrade fills for this image. Blocks. */
    public void layOutUpgradeTarget(String image, Path pgdata) throws IOException {
        Cached cached = load(image);
        // It is removed at the next start, because it is not synced.
        Path kept = cached.directory().resolve("spare-upgrade");
        if (!Files.isDirectory(kept)) {
            Path aside = cached.directory().resolve("spare-" + Long.toHexString(random.nextLong()));
            try {
                new ImageBuilder(programs(image).orElse(binaries), user).buildUpgradeTarget(aside);
                FileTree.moveUnlessExists(aside, kept);
            } finally {
                FileTree.delete(aside);
            }
        }
        FileTree.copy(kept, pgdata);
    }

    @Override
    public Optional<PostgresBuilds> builds() {
        return builds;
    }

    /** Returns the key of the standard build's image. */
    public String key() {
        return key(binaries);
    }

    private static String key(PostgresBinaries binaries) {
        String build = binaries.isInstalled() ? "-" + binaries.build() : "";
        return "pg" + binaries.version() + build + "-builtin-C.UTF-8-" + RECIPE;
    }

    /** Returns the beginning of a new timeline on {@link #key}. Blocks only before {@link #ensure}. */
    public TimelineBase newBase(TimelineId timeline) throws IOException {
        return newBase(key(), timeline);
    }

    /** Returns the beginning of a new timeline on this image, with a system identifier of its own. */
    public TimelineBase newBase(String image, TimelineId timeline) throws IOException {
        return base(image, timeline, random.nextLong(1, Long.MAX_VALUE));
    }

    /** Returns the keys of the images that timelines were created on, with {@link #key} first if it is there. Blocks. */
    public List<String> keys() throws IOException {
        return stored.keys().stream()
                .filter(image -> !ImageKeys.isCopy(image))
                .sorted(Comparator.comparing(other -> !other.equals(key())))
                .toList();
    }

    /** Returns the beginning of a timeline on this image. Blocks if the image is not in the local cache yet. */
    public TimelineBase base(String image, TimelineId timeline, long systemIdentifier) throws IOException {
        ImageInfo info = load(image).info();
        byte[] firstWal = info.firstWal().clone();
        // Only the page header has the system identifier, and the record's checksum does not cover that header.
        ByteBuffer.wrap(firstWal)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(WalFiles.SYSTEM_IDENTIFIER_OFFSET, systemIdentifier);
        return new TimelineBase(timeline, systemIdentifier, info.segmentSize(), info.start(), firstWal);
    }

    /** Makes a whole copy, for a server that runs without read-through. */
    @Override
    public void layOut(String image, Path directory) throws IOException {
        FileTree.copy(files(image), directory);
    }

    /** Makes {@code directory}, which must not exist, a {@link ThinImage}. Blocks. */
    public void layOutThin(String image, Path directory) throws IOException {
        layOutThinWithout(name -> false, image, directory);
    }

    /** @param omitted tests a path relative to {@code directory} */
    void layOutThinWithout(Predicate<String> omitted, String image, Path directory) throws IOException {
        load(image).thin().layOut(directory, omitted, user);
    }

    /** Returns what {@link #layOutThin} writes. */
    PostgresDirectory.Content thinContent(String image) throws IOException {
        return load(image).thin().content();
    }

    @Override
    public Map<String, String> environment(Path directory) {
        return Map.of();
    }

    @Override
    public Chosen choose(String image, TimelineBase base, int generation, int previous, long cacheLimit) {
        return new Chosen() {
            @Override
            public Lsn end() {
                return base.end();
            }

            @Override
            public void begin(Path pgdata) throws IOException {
                PostgresDirectory.requireBeginningWith(files(image), base);
                materialize(image, base, pgdata);
            }

            @Override
            public void lay(Path pgdata) {}
        };
    }

    @Override
    public Optional<ReadThroughFigures> cache(Path pgdata) {
        return Optional.empty();
    }

    /**
     * Gives {@code pgdata}, a {@linkplain #layOut fresh copy} of the image, the timeline's identity. That is the start
     * of the timeline, unless a seal has made it: such a timeline needs a snapshot on top. Blocks.
     */
    public void materialize(String image, TimelineBase base, Path pgdata) throws IOException {
        Cached cached = load(image);
        if (base.start().isBefore(cached.info().start()) || cached.info().segmentSize() != base.segmentSize()) {
            throw new IOException("timeline does not begin with this image: timeline=" + base.timeline() + " image="
                    + image + " expected=" + cached.info().start() + " actual=" + base.start());
        }
        byte[] nonce = new byte[PgControl.NONCE_LENGTH];
        random.nextBytes(nonce);
        PgControl.read(pgdata).writeAs(pgdata, base.systemIdentifier(), nonce);
    }

    /** An image knows nothing of a timeline's writers. */
    @Override
    public Estate estate(TimelineBase base, int parent, Lsn end) {
        return Estate.NONE;
    }

    @Override
    public void inherit(Estate estate, Path pgdata) {}

    /** An image knows nothing of a timeline's writers. */
    @Override
    public void bequeath(TimelineBase base, Path pgdata) {}

    @Override
    public void foresee(PgWalDirectory wal, Lsn redo, Path pgdata) {}

    @Override
    public void serving(Path pgdata) {}

    @Override
    public void advance(Path pgdata, Lsn published, RunningTransactions running) {}

    @Override
    public void share(Path pgdata) {}

    @Override
    public void following(Path pgdata) {}

    @Override
    public void remove(Path directory) throws IOException {
        FileTree.delete(directory);
    }

    /** Returns the directory with an image's files. The caller must not change them. */
    public Path files(String image) throws IOException {
        return load(image).files();
    }

    private Cached load(String key) throws IOException {
        Cached cached = loaded.get(key);
        return cached != null ? cached : loadFirst(key, Optional.of(binaries).filter(standard -> key.equals(key())));
    }

    /** @param maker creates the image if object storage lacks it */
    private synchronized Cached loadFirst(String key, Optional<PostgresBinaries> maker) throws IOException {
        Cached cached = loaded.get(key);
        if (cached == null) {
            Path directory = cache.resolve(key);
            if (!isOfThisBoot(directory)) {
                FileTree.delete(directory);
                obtain(key, maker, directory);
            }
            removeSpares(directory);
            ImageInfo info = ImageInfo.fromJson(Files.readAllBytes(directory.resolve("image.json")));
            cached = new Cached(info, directory, ThinImage.of(directory.resolve("files")));
            loaded.put(key, cached);
        }
        return cached;
    }

    /** Brings an image from object storage to the local cache. */
    private void obtain(String key, Optional<PostgresBinaries> maker, Path directory) throws IOException {
        FileTree.makeOpen(cache);
        Path aside = user.createPrivateDirectory(cache.resolve(".new-" + Long.toHexString(random.nextLong())));
        try {
            if (maker.isPresent() && !stored.exists(key)) {
                make(key, maker.get(), aside);
            }
            Path fetched = user.createPrivateDirectory(aside.resolve("fetched"));
            ImageInfo info;
            try (InputStream in = Files.newInputStream(stored.fetch(key, fetched))) {
                info = ImageArchive.unpack(in, aside.resolve("files"));
            }
            FileTree.delete(fetched);
            objects.putIfAbsent("images/" + key + ".json", info.toJson());
            Files.write(aside.resolve("image.json"), info.toJson());
            Files.writeString(aside.resolve(BOOT), boot());
            user.ownTree(aside);
            FileTree.moveUnlessExists(aside, directory);
        } finally {
            FileTree.delete(aside);
        }
    }

    /** The cache is never synced, so after a reboot an image is fetched from object storage again. */
    private static boolean isOfThisBoot(Path directory) throws IOException {
        Path mark = directory.resolve(BOOT);
        return Files.exists(mark) && Files.readString(mark).equals(boot());
    }

    private static String boot() throws IOException {
        return Files.readString(Path.of("/proc/sys/kernel/random/boot_id"));
    }

    private void make(String key, PostgresBinaries maker, Path aside) throws IOException {
        String name = key + "-" + ImageBuilder.fingerprint() + ".tar.zst";
        Optional<Path> prepared = Prepared.directory("images").map(images -> images.resolve(name));
        if (prepared.isPresent() && isSound(prepared.get())) {
            publish(key, prepared.get());
            return;
        }
        LOG.info("creating the base image: key={}", key);
        Path pgdata = aside.resolve("initdb");
        Path archive = aside.resolve("image.tar.zst");
        ImageInfo info = new ImageBuilder(maker, user).build(key, pgdata);
        ImageArchive.pack(info, pgdata, archive);
        publish(key, archive);
        if (prepared.isPresent()) {
            keep(archive, prepared.get());
        }
        FileTree.delete(pgdata);
        Files.delete(archive);
    }

    private void publish(String key, Path archive) throws IOException {
        if (!stored.publish(key, archive)) {
            LOG.info("another node has created the base image first, using that one: key={}", key);
        }
    }

    private static void keep(Path archive, Path prepared) {
        Path directory = Objects.requireNonNull(prepared.getParent());
        try {
            Files.createDirectories(directory);
            DurableFiles.writeShared(prepared, Files.readAllBytes(archive), "rw-r--r--");
        } catch (IOException e) {
            LOG.debug("the next platform makes the image for itself: file={}", prepared, e);
        }
    }

    /** A damaged image is created again and replaced. */
    private static boolean isSound(Path prepared) {
        try {
            return Files.exists(prepared) && ImageArchive.verify(prepared);
        } catch (IOException e) {
            LOG.warn(
                    "the prepared base image is damaged, creating it again: file={} reason={}", prepared, e.toString());
            return false;
        }
    }

    /** Removes what an earlier run has prepared beside the image, because it may be incomplete. */
    private static void removeSpares(Path directory) throws IOException {
        for (Path spare : FileTree.children(directory).stream()
                .filter(f -> f.getFileName().toString().startsWith("spare-"))
                .toList()) {
            FileTree.delete(spare);
        }
    }
}
