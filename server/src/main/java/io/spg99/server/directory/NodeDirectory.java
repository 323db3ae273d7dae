package io.spg99.server.directory;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.health.Disks;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.server.registry.NodeRecordsFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The directory that holds all files of one node or {@code dev} platform. It is locked while a program runs on it.
 *
 * <pre>
 * spg99.json          what this directory is: format and instance id, and whether the demo database was made
 * lock                held by the running program
 * dev.json            how to reach it (mode 0600)
 * secrets/  pki/      keys (mode 0700)
 * objects/            object storage
 * safekeepers/sk1..3  WAL
 * logs/
 * postgres/           what the PostgreSQL servers touch: binaries, images, computes
 * </pre>
 */
public final class NodeDirectory implements AutoCloseable {

    /** The first database of {@code dev} has this name, unless the marker has another. */
    public static final String DEFAULT_DEMO_NAME = "app";

    /** The secret that encrypts tenants' passwords. */
    public static final String MASTER_KEY = MasterKeyFiles.CURRENT;

    public static final String API_KEY = KeyPaths.API_KEY;

    private static final String MARKER = KeyPaths.MARKER;
    private static final String DEMO = "demo";
    private static final String DEMO_NAME = "demo_database";
    private static final String INCOMPLETE = "incomplete";
    private static final String API_KEY_PREFIX = "spg99_";
    private static final int FORMAT = 1;

    /**
     * The format of a platform that was recovered from its bucket. The files are the same, but programs without
     * recoveries refuse it.
     */
    private static final int FORMAT_RECOVERED = 2;

    private static final ObjectMapper JSON = new ObjectMapper();

    /** The entries allowed in a directory that has our keys but no marker file. */
    private static final Set<String> OURS =
            Set.of("secrets", "pki", "objects", "safekeepers", "postgres", "logs", "dev.json");

    /** Parts that may get a disk of their own before the first start. */
    private static final List<String> MOUNTED = List.of("postgres", "safekeepers", "logs");

    /** PostgreSQL's files go here if its user cannot enter root's directory. */
    private static final Path SYSTEM_STATE = Path.of("/var/lib/spg99");

    private final Path root;
    private final String instance;
    private final Locked locked;

    private NodeDirectory(Path root, String instance, Locked locked) {
        this.root = root;
        this.instance = instance;
        this.locked = locked;
    }

    /** A directory that this process has locked. Only the lock file has been written. */
    public record Locked(Path root, FileChannel file) implements AutoCloseable {
        @Override
        public void close() {
            closeQuietly(file);
        }
    }

    /**
     * Locks a data directory, and creates it if it is missing.
     *
     * @throws UserError if it is in use, belongs to another program, or is not writable
     */
    public static Locked lock(Path directory) {
        return lock(directory, false);
    }

    /** Like {@link #lock(Path)}, but any of a platform's parts may be all that is left of the directory. */
    public static Locked lockRemains(Path directory) {
        return lock(directory, true);
    }

    private static Locked lock(Path directory, boolean remains) {
        Path root = directory.toAbsolutePath().normalize();
        try {
            refuseForeign(root, remains);
            DurableFiles.createPrivateDirectory(root);
            return new Locked(root, lockFile(root));
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    /**
     * Makes a locked directory ready for use. It stays locked after any failure.
     *
     * @param reset whether to delete its content first
     * @throws UserError if it is of another version, or not writable
     */
    public static NodeDirectory open(Locked locked, boolean reset) {
        Path root = locked.root();
        try {
            if (reset) {
                deleteAllBut(root, "lock");
            }
            String instance = marker(root);
            for (String part : List.of("objects", "safekeepers", "logs")) {
                DurableFiles.createPrivateDirectory(root.resolve(part));
            }
            NodeDirectory opened = new NodeDirectory(root, instance, locked);
            // Scripts wait for this file, and must not find the one of an earlier run.
            Files.deleteIfExists(opened.devFile());
            return opened;
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    private static UserError unusable(Path root, IOException e) {
        return e instanceof AccessDeniedException denied
                ? new UserError("cannot write to %s: give this user access, or choose another directory with --data DIR"
                        .formatted(denied.getFile()))
                : new UserError("cannot use the data directory %s (%s): choose another with --data DIR"
                        .formatted(root, e.getMessage() == null ? e : e.getMessage()));
    }

    public Path root() {
        return root;
    }

    public String instance() {
        return instance;
    }

    public Path pki() {
        return pki(root);
    }

    public static Path pki(Path root) {
        return KeyPaths.pki(root);
    }

    public Path objects() {
        return objects(root);
    }

    public static Path objects(Path root) {
        return root.resolve("objects");
    }

    public static Path secretFile(Path root, String name) {
        return KeyPaths.secrets(root).resolve(name);
    }

    public Path safekeeper(String id) {
        return safekeeper(root, id);
    }

    public static Path safekeeper(Path root, String id) {
        return root.resolve("safekeepers").resolve(id);
    }

    public Path logs() {
        return root.resolve("logs");
    }

    public Path devFile() {
        return root.resolve("dev.json");
    }

    /** A secret of {@code bytes} random bytes that is the same at every start. */
    public byte[] secret(String name, int bytes) throws IOException {
        Path secrets = KeyPaths.secrets(root);
        DurableFiles.createPrivateDirectory(secrets);
        Path file = secrets.resolve(name);
        if (!Files.exists(file)) {
            byte[] fresh = new byte[bytes];
            new SecureRandom().nextBytes(fresh);
            keep(name, fresh);
        }
        return Base64.getDecoder().decode(Files.readString(file).strip());
    }

    /** Stores a secret from another node. {@link #secret} returns it from then on. */
    public void keep(String name, byte[] secret) throws IOException {
        Path secrets = KeyPaths.secrets(root);
        DurableFiles.createPrivateDirectory(secrets);
        DurableFiles.writePrivate(secrets.resolve(name), Base64.getEncoder().encode(secret));
    }

    /** The platform's first API key, which may do everything. */
    public String apiKey() throws IOException {
        return API_KEY_PREFIX
                + Base64.getUrlEncoder().withoutPadding().encodeToString(secret(API_KEY, KeyPaths.API_KEY_BYTES));
    }

    /** Replaces the secret that {@link #apiKey} returns, and returns the new one. */
    public String replaceApiKey() throws IOException {
        Files.delete(KeyPaths.secrets(root).resolve(API_KEY));
        return apiKey();
    }

    public void keepApiKey(String apiKey) throws IOException {
        keep(API_KEY, Base64.getUrlDecoder().decode(apiKey.substring(API_KEY_PREFIX.length())));
    }

    @Override
    public void close() {
        locked.close();
    }

    /**
     * Changes nothing.
     *
     * @throws UserError if a start would refuse the directory for its contents
     */
    public static void requireOurs(Path root) throws IOException {
        refuseForeign(root, false);
    }

    /** Whether object storage that all nodes share was put there before the first start. */
    public static boolean hasSharedObjects(Path root) throws IOException {
        Path objects = root.resolve("objects");
        return Files.exists(objects) && (Files.isSymbolicLink(objects) || isOnAnotherDisk(root, objects));
    }

    private static boolean isOnAnotherDisk(Path root, Path part) throws IOException {
        return !Files.getFileStore(part).equals(Files.getFileStore(root));
    }

    /** Lists a directory without the entries that a new file system has. */
    private static List<Path> contentOf(Path directory) throws IOException {
        return FileTree.children(directory).stream()
                .filter(path -> !path.endsWith("lost+found"))
                .filter(path -> !String.valueOf(path.getFileName()).startsWith(Disks.CHECK_FILE))
                .toList();
    }

    /** Returns true for an empty directory that {@link #MOUNTED} names. */
    private static boolean isEmptyPart(Path path) throws IOException {
        return MOUNTED.contains(path.getFileName().toString())
                && Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                && contentOf(path).isEmpty();
    }

    private static void refuseForeign(Path root, boolean remains) throws IOException {
        if (Files.exists(root) && !Files.isDirectory(root)) {
            throw new UserError("%s is not a directory: choose another with --data DIR".formatted(root));
        }
        if (!Files.isDirectory(root) || Files.exists(root.resolve(MARKER))) {
            return;
        }
        boolean restored = remains || isRestored(root);
        boolean shared = hasSharedObjects(root);
        for (Path path : contentOf(root)) {
            // The launcher's cache is here if this is the user's home.
            if (!path.endsWith("lock")
                    && !path.endsWith(".cache")
                    && !(shared && path.endsWith("objects"))
                    && !(restored && OURS.contains(path.getFileName().toString()))
                    && !isEmptyPart(path)) {
                if (!restored && Files.isDirectory(objects(root).resolve("system"))) {
                    throw new UserError(("%s has the object storage of a platform, but not its keys:"
                                    + " rebuild the platform with 'spg99 recover'")
                            .formatted(root));
                }
                throw new UserError(("%s contains files that do not belong to SPG99:"
                                + " choose an empty or new directory with --data DIR")
                        .formatted(root));
            }
        }
    }

    /** Returns true if the directory has exactly the parts of a backup. */
    private static boolean isRestored(Path root) {
        return !Files.exists(root.resolve(MARKER)) && Files.exists(secretFile(root, MASTER_KEY));
    }

    private static FileChannel lockFile(Path root) throws IOException {
        FileChannel channel =
                FileChannel.open(root.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            FileLock lock = channel.tryLock();
            if (lock != null) {
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            // This process holds the lock itself, which gets the same error.
        }
        channel.close();
        throw new UserError("another spg99 is running on %s: stop it first, or choose another directory with --data DIR"
                .formatted(root));
    }

    private static String marker(Path root) throws IOException {
        Path file = root.resolve(MARKER);
        if (Files.exists(file)) {
            JsonNode json = JSON.readTree(file.toFile());
            int format = json.path("format").asInt();
            if (format != FORMAT && format != FORMAT_RECOVERED) {
                throw new UserError(("%s was created by another version of SPG99 (format %d, this one is %d):"
                                + " use that version, or delete all data with --reset")
                        .formatted(root, format, FORMAT));
            }
            return json.path("instance").asText();
        }
        byte[] random = new byte[8];
        new SecureRandom().nextBytes(random);
        String instance = HexFormat.of().formatHex(random);
        DurableFiles.writePrivate(
                file,
                JSON.writeValueAsBytes(JSON.createObjectNode()
                        .put("format", FORMAT)
                        .put("instance", instance)
                        .put(DEMO, isRestored(root))));
        return instance;
    }

    /** Returns true if {@link #demoMade} was ever called for this directory. */
    public boolean hasDemo() throws IOException {
        return JSON.readTree(root.resolve(MARKER).toFile()).path(DEMO).asBoolean();
    }

    /** Records that the demo database was created. From now on it belongs to the user, who may delete it. */
    public void demoMade() throws IOException {
        changeMarker(marker -> marker.put(DEMO, true).without(INCOMPLETE));
    }

    public String demoName() throws IOException {
        return JSON.readTree(root.resolve(MARKER).toFile()).path(DEMO_NAME).asText(DEFAULT_DEMO_NAME);
    }

    /** @param disposable whether the directory has nothing of value until {@link #demoMade} */
    public void beginDemo(String name, boolean disposable) throws IOException {
        changeMarker(marker -> marker.put(DEMO_NAME, name).put(INCOMPLETE, disposable));
    }

    /** Returns true if the first start has ended before any client could connect. */
    public boolean isIncomplete() throws IOException {
        return JSON.readTree(root.resolve(MARKER).toFile()).path(INCOMPLETE).asBoolean();
    }

    /**
     * Makes this directory belong to a recovery of its platform, unless it does already. What it remembers of the
     * cluster and the bucket from before is deleted.
     */
    public void enterRecovery(int number) throws IOException {
        if (number == RecoveryNumber.read(pki())) {
            return;
        }
        deletePart(root, root.resolve("page-cache"));
        Files.deleteIfExists(root.resolve("controls"));
        Files.deleteIfExists(root.resolve(NodeRecordsFile.NAME));
        changeMarker(marker -> marker.put("format", FORMAT_RECOVERED));
        RecoveryNumber.write(pki(), number);
    }

    private void changeMarker(UnaryOperator<ObjectNode> change) throws IOException {
        Path file = root.resolve(MARKER);
        ObjectNode marker = (ObjectNode) JSON.readTree(file.toFile());
        DurableFiles.writePrivate(file, JSON.writeValueAsBytes(change.apply(marker)));
    }

    /**
     * Returns the directory for the PostgreSQL servers' files. PostgreSQL refuses to run as root, so root's platform
     * runs it as another user. That user may be unable to enter the data directory, for example below a home with mode
     * 0700. The files then go to a directory of this instance in {@code /var/lib}, and a link points there. So do
     * those of a data directory that is mounted {@code noexec}.
     *
     * @param canReach whether the user that PostgreSQL runs as can enter a directory
     */
    public synchronized Path placeForPostgres(Predicate<Path> canReach) throws IOException {
        Path inside = root.resolve("postgres");
        if (Files.isSymbolicLink(inside)) {
            Path outside = Files.readSymbolicLink(inside);
            openDirectory(outside);
            return outside;
        }
        if (!Files.isDirectory(inside)) {
            openDirectory(inside);
        }
        if (!allowsPrograms(inside)) {
            try {
                return moveOutside(inside);
            } catch (IOException e) {
                throw new UserError(
                        "PostgreSQL cannot run from %s, which is mounted noexec: allow programs there, or choose another data directory"
                                .formatted(inside));
            }
        }
        if (canReach.test(inside)) {
            return inside;
        }
        // PostgreSQL only has to pass through this directory. Everything else in it has mode 0700.
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx--x--x"));
        // A disk that is mounted here may have another mode.
        openDirectory(inside);
        if (canReach.test(inside)) {
            return inside;
        }
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
        openDirectory(SYSTEM_STATE);
        return moveOutside(inside);
    }

    /**
     * Tests for {@code noexec}. A failed test counts as passed, because a full disk refuses even an empty file, and the
     * start may free some room.
     */
    private static boolean allowsPrograms(Path directory) throws IOException {
        Path probe = directory.resolve(".probe");
        try {
            Files.write(probe, new byte[0]);
            return Files.isExecutable(
                    Files.setPosixFilePermissions(probe, PosixFilePermissions.fromString("rwx------")));
        } catch (IOException e) {
            return true;
        } finally {
            Files.deleteIfExists(probe);
        }
    }

    private Path moveOutside(Path inside) throws IOException {
        Files.delete(inside);
        Path outside = FileTree.makeOpen(SYSTEM_STATE.resolve(instance));
        if (!allowsPrograms(outside)) {
            throw new IOException(SYSTEM_STATE + " is mounted noexec");
        }
        Files.createSymbolicLink(inside, outside);
        return outside;
    }

    private static void openDirectory(Path directory) throws IOException {
        Files.createDirectories(directory);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static void deleteAllBut(Path root, String kept) throws IOException {
        Path postgres = root.resolve("postgres");
        if (Files.isSymbolicLink(postgres) && Files.isDirectory(postgres)) {
            Path outside = Files.readSymbolicLink(postgres).normalize();
            // Only a directory that this program created is deleted, because the link could point anywhere.
            if (SYSTEM_STATE.equals(outside.getParent())) {
                FileTree.delete(outside);
            }
        }
        for (Path path : FileTree.children(root)) {
            // The marker is deleted last, so that the directory is recognized as ours until then.
            if (!path.endsWith(kept) && !path.endsWith(MARKER)) {
                deletePart(root, path);
            }
        }
        Files.deleteIfExists(root.resolve(MARKER));
    }

    /** A mount point can only be emptied, not deleted. */
    private static void deletePart(Path root, Path part) throws IOException {
        boolean mounted = Files.isDirectory(part, LinkOption.NOFOLLOW_LINKS) && isOnAnotherDisk(root, part);
        for (Path path : mounted ? contentOf(part) : List.of(part)) {
            FileTree.delete(path);
        }
    }

    private static void closeQuietly(FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes {@code dev.json}: how to reach the running platform. */
    public void writeDevFile(Object content) throws IOException {
        DurableFiles.writePrivate(
                devFile(),
                (JSON.writerWithDefaultPrettyPrinter().writeValueAsString(content) + "\n")
                        .getBytes(StandardCharsets.UTF_8));
    }
}
