package io.spg99.postgres;

import io.spg99.base.thread.IoSupplier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The PostgreSQL builds of a node, by name: the bundled one, the standard one, and those that were added to its
 * {@link BuildDirectories}, also while it runs. The standard build runs the timelines that record no build. It is the
 * bundled one, unless the operator has named an installation that takes its place. Thread-safe.
 */
public final class PostgresBuilds implements AutoCloseable {

    public static final String BUNDLED = "bundled";

    private static final Logger LOG = LoggerFactory.getLogger(PostgresBuilds.class);

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** A build counts as missing for this long after it was last needed, because its database may be gone by then. */
    private static final Duration MISSED_FOR = Duration.ofMinutes(10);

    /** One message between nodes lists all builds of a node with their extensions. */
    private static final int MOST_ADDED = 16;

    /** @param changedAt of the installation's directories when it was opened */
    private record Opened(String name, PostgresBinaries binaries, Path home, List<FileTime> changedAt) {}

    private final PostgresBinaries standard;
    private final String standardName;
    private final IoSupplier<PostgresBinaries> bundled;
    private final BuildDirectories directories;
    private final Path copies;
    private final OsUser user;
    private final Map<String, Instant> missedAt = new ConcurrentHashMap<>();

    private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("postgres-builds").factory());

    /** Guarded by this, like {@link #tidied}. */
    private final Map<BuildDirectories.Entry, Opened> opened = new HashMap<>();

    private final Set<Path> tidied = new HashSet<>();

    /** The preferred build comes first. */
    private volatile Map<String, PostgresBinaries> added = Map.of();

    private volatile Map<Path, String> unusable = Map.of();

    /**
     * Finds no added build before {@link #refresh}, or before one is needed.
     *
     * @param bundled unpacks the bundled build, if that is not the standard one and a timeline needs it
     * @param copies  the directory for the platform's own copies of added builds
     * @param user    runs the servers
     */
    public PostgresBuilds(
            PostgresBinaries standard,
            IoSupplier<PostgresBinaries> bundled,
            BuildDirectories directories,
            Path copies,
            OsUser user)
            throws IOException {
        this.standard = standard;
        this.standardName = standard.isInstalled()
                ? Installation.buildName(standard.major(), standard.program("postgres"))
                : BUNDLED;
        this.bundled = bundled;
        this.directories = directories;
        this.copies = copies.toAbsolutePath();
        this.user = user;
    }

    /** Looks for added and removed builds every few seconds from now on. */
    @SuppressWarnings("FutureReturnValueIgnored") // refresh logs its failures, and the task ends with the thread.
    public void watch() {
        watcher.scheduleWithFixedDelay(this::refresh, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    public PostgresBinaries standard() {
        return standard;
    }

    public String standardName() {
        return standardName;
    }

    /** Returns the directory that has the files of all added builds. */
    public Path copies() {
        return copies;
    }

    /** Returns the names of the builds that were there at the last {@link #refresh}. Does not block. */
    public Set<String> names() {
        Set<String> names = new TreeSet<>(added.keySet());
        names.add(BUNDLED);
        names.add(standardName);
        return names;
    }

    /** Returns the added builds. Blocks. */
    public List<PostgresBinaries> added() {
        refresh();
        return List.copyOf(added.values());
    }

    /**
     * Returns the added build that new databases of the bundled major version get, or empty for the standard one. Only
     * builds that {@code allowed} accepts count. Blocks.
     */
    public Optional<String> forNewDatabases(Predicate<String> allowed) {
        return standard.isInstalled() ? Optional.empty() : preferred(PostgresMajor.BUNDLED, allowed);
    }

    /** Returns the build of this major version that was added last, among those that {@code allowed} accepts. Blocks. */
    public Optional<String> preferred(PostgresMajor major, Predicate<String> allowed) {
        refresh();
        return added.entrySet().stream()
                .filter(build -> build.getValue().major() == major)
                .map(Map.Entry::getKey)
                .filter(allowed)
                .findFirst();
    }

    /**
     * Blocks only if the build is not known yet.
     *
     * @throws MissingBuildException if this node lacks it
     */
    public PostgresBinaries named(String name) throws IOException {
        if (name.equals(BUNDLED)) {
            return standard.isInstalled() ? bundled.get() : standard;
        }
        if (!added.containsKey(name)) {
            refresh();
        }
        PostgresBinaries binaries = added.getOrDefault(name, name.equals(standardName) ? standard : null);
        if (binaries == null) {
            missedAt.put(name, Instant.now());
            throw new MissingBuildException(name);
        }
        return binaries;
    }

    /** Returns the builds that were needed lately and are still not there. Does not block. */
    public Set<String> missing() {
        Instant since = Instant.now().minus(MISSED_FOR);
        missedAt.entrySet()
                .removeIf(miss ->
                        added.containsKey(miss.getKey()) || miss.getValue().isBefore(since));
        return new TreeSet<>(missedAt.keySet());
    }

    /** Returns the entries that cannot be used, each with the reason. Does not block. */
    public Map<Path, String> unusable() {
        return unusable;
    }

    /** Reads the directories again. Blocks, for a fraction of a second if a build is new. */
    public synchronized void refresh() {
        List<BuildDirectories.Entry> entries;
        try {
            entries = directories.entries();
        } catch (IOException | RuntimeException e) {
            noteUnusable(Map.of(directories.directories().getFirst(), e.toString()));
            return;
        }
        opened.keySet().retainAll(entries);
        Map<String, PostgresBinaries> usable = new LinkedHashMap<>();
        Map<Path, String> failures = new TreeMap<>();
        for (BuildDirectories.Entry entry : entries) {
            try {
                if (!entry.hasOnlyClients()) {
                    Opened build = open(entry);
                    if (usable.size() == MOST_ADDED && !usable.containsKey(build.name())) {
                        throw new IOException("a node can have at most " + MOST_ADDED + " added builds");
                    }
                    usable.putIfAbsent(build.name(), build.binaries());
                }
            } catch (IOException | RuntimeException e) {
                failures.put(entry.path(), String.valueOf(e.getMessage()));
            }
        }
        added = usable;
        noteUnusable(failures);
    }

    private void noteUnusable(Map<Path, String> failures) {
        if (!failures.keySet().equals(unusable.keySet())) {
            failures.forEach((path, why) -> LOG.warn("cannot use the PostgreSQL build in {}: {}", path, why));
        }
        unusable = failures;
    }

    private Opened open(BuildDirectories.Entry entry) throws IOException {
        Opened known = opened.get(entry);
        if (known != null
                && Files.isDirectory(entry.path())
                && known.changedAt().equals(changedAt(known.home(), known.binaries()))) {
            return known;
        }
        Installation installation = Installation.find(entry.path(), user);
        String name = installation.buildName();
        Path parent =
                copies.resolve(name + "-" + Integer.toHexString(entry.path().hashCode()));
        PostgresBinaries binaries = InstalledPostgres.copy(installation, entry.path(), parent, user);
        // Servers may still run in an older copy that this process has made.
        if (tidied.add(parent)) {
            InstalledPostgres.deleteOthers(binaries);
        }
        Opened build = new Opened(name, binaries, installation.root(), changedAt(installation.root(), binaries));
        opened.put(entry, build);
        LOG.info("PostgreSQL build {} is available: version={} home={}", name, binaries.version(), entry.path());
        return build;
    }

    /** A package manager changes one of these directories when it upgrades the server or adds an extension. */
    private static List<FileTime> changedAt(Path root, PostgresBinaries binaries) throws IOException {
        return List.of(
                Files.getLastModifiedTime(root.resolve(binaries.layout().programs())),
                Files.getLastModifiedTime(
                        root.resolve(binaries.layout().shared()).resolve("extension")));
    }

    @Override
    public void close() {
        watcher.shutdown();
    }
}
