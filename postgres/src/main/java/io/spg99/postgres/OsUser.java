package io.spg99.postgres;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The operating system user that runs PostgreSQL. PostgreSQL refuses to run as root, so a platform that runs as root
 * uses {@code postgres}, or {@code nobody} if that user does not exist.
 *
 * @param name the name in the system's user database
 * @param switched true if this JVM runs as root, and starts this user's programs through {@code setpriv}
 */
public record OsUser(String name, int uid, int gid, boolean switched) {

    private static final int ROOT = 0;
    private static final int LONGEST_PATH = 4096;
    private static final List<String> UNPRIVILEGED = List.of("postgres", "nobody");

    /**
     * @throws IOException if this JVM runs as root, and no other user or no {@code setpriv} is available
     */
    public static OsUser forPostgres() throws IOException {
        int uid = ownUid();
        if (uid != ROOT) {
            int gid = (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:gid");
            return new OsUser(System.getProperty("user.name", Integer.toString(uid)), uid, gid, false);
        }
        if (Programs.find("setpriv").isEmpty()) {
            throw new IOException("started as root, and PostgreSQL refuses to run as root: install setpriv (util-linux)"
                    + " or start as an ordinary user");
        }
        List<String> passwd = Files.readAllLines(Path.of("/etc/passwd"));
        for (String candidate : UNPRIVILEGED) {
            for (String line : passwd) {
                String[] fields = line.split(":", -1);
                if (fields.length > 3 && fields[0].equals(candidate)) {
                    return new OsUser(candidate, Integer.parseInt(fields[2]), Integer.parseInt(fields[3]), true);
                }
            }
        }
        throw new IOException("started as root, and there is no user PostgreSQL could run as: expected one of "
                + UNPRIVILEGED + " in /etc/passwd");
    }

    /** Name of the user this JVM runs as, as PostgreSQL's peer authentication sees it. */
    public static String own() throws IOException {
        return ownUid() == ROOT ? "root" : System.getProperty("user.name", "");
    }

    /** The command that runs {@code program} as this user, in the same process. */
    public List<String> command(List<String> program) throws IOException {
        if (!switched) {
            return program;
        }
        List<String> command = new ArrayList<>();
        command.add(Programs.find("setpriv")
                .orElseThrow(() -> new IOException("setpriv is no longer installed"))
                .toString());
        command.addAll(credentials());
        command.add("--");
        command.addAll(program);
        return command;
    }

    /** Options of {@code setpriv}; empty if nothing is to be changed. */
    List<String> credentials() {
        return switched ? List.of("--reuid=" + uid, "--regid=" + gid, "--clear-groups") : List.of();
    }

    /**
     * True if this user may enter {@code directory} through all of its parents. Looks at mode bits and owners only, as
     * the user has no supplementary groups.
     */
    public boolean canReach(Path directory) {
        if (!switched) {
            return Files.isExecutable(directory);
        }
        for (Path path = directory.toAbsolutePath().normalize(); path != null; path = path.getParent()) {
            if (!mayEnter(path)) {
                return false;
            }
        }
        return true;
    }

    private boolean mayEnter(Path directory) {
        try {
            Map<String, Object> attributes = Files.readAttributes(directory, "unix:uid,gid,mode");
            int mode = (Integer) attributes.getOrDefault("mode", 0);
            if (attributes.get("uid") instanceof Integer owner && owner == uid) {
                return (mode & 0100) != 0;
            }
            if (attributes.get("gid") instanceof Integer group && group == gid) {
                return (mode & 0010) != 0;
            }
            return (mode & 0001) != 0;
        } catch (IOException e) {
            return false;
        }
    }

    /** Creates a directory (with parents) that only this user and root may enter. */
    public Path createPrivateDirectory(Path directory) throws IOException {
        FileTree.makeParentOpen(directory.toAbsolutePath());
        Files.createDirectory(directory, DurableFiles.PRIVATE_DIRECTORY);
        own(directory);
        return directory;
    }

    /**
     * Creates a private directory in {@link CompanionDirectory#TEMPORARY}, with a path short enough to hold a socket.
     */
    public Path createShortPrivateDirectory() throws IOException {
        Path directory =
                Files.createTempDirectory(CompanionDirectory.TEMPORARY, "spg99-", DurableFiles.PRIVATE_DIRECTORY);
        own(directory);
        return directory;
    }

    /** Makes this user the owner of a file or directory. */
    public void own(Path path) throws IOException {
        if (switched) {
            Files.setAttribute(path, "unix:uid", uid, LinkOption.NOFOLLOW_LINKS);
            Files.setAttribute(path, "unix:gid", gid, LinkOption.NOFOLLOW_LINKS);
        }
    }

    /** Makes this user the owner of a directory and its contents. */
    public void ownTree(Path root) throws IOException {
        if (!switched) {
            return;
        }
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                    throws IOException {
                own(directory);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                own(file);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /**
     * Writes a file that only this user and root can read. An existing file is overwritten without truncation, because
     * ext4 allocates the blocks of a truncated file at close, which takes most of a millisecond.
     */
    public void writePrivate(Path file, byte[] content) throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(
                file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), DurableFiles.PRIVATE_FILE)) {
            channel.write(ByteBuffer.wrap(content));
            channel.truncate(content.length);
        }
        own(file);
    }

    /** Writes the path of {@code directory} into a file, for {@link #recorded}. */
    public void record(Path file, Path directory) throws IOException {
        writePrivate(file, (directory.toAbsolutePath() + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the directory that {@link #record} has written. An incomplete record is ignored: half a path names
     * another directory, and an empty one names the working directory, which must never be removed.
     *
     * @return empty if there is no complete record
     */
    public static Optional<Path> recorded(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        String line;
        try (InputStream in = Files.newInputStream(file)) {
            line = new String(in.readNBytes(LONGEST_PATH), StandardCharsets.UTF_8);
        }
        return line.startsWith("/") && line.indexOf(0) < 0 && line.indexOf('\n') == line.length() - 1
                ? Optional.of(Path.of(line.strip()))
                : Optional.empty();
    }

    private static int ownUid() throws IOException {
        return (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    }
}
