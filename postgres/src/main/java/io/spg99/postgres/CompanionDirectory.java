package io.spg99.postgres;

import io.spg99.base.socket.UnixSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A private directory that belongs to a data directory but lies elsewhere, because the path of a socket must be short.
 * A file in the data directory records its path, so that it is found after a rename or a crash.
 *
 * <p>The server can change that file, and the platform deletes the directory. So a record counts only if it names a
 * directory in the expected place whose name begins with a hash of the data directory's inode.
 *
 * @param record the name of the file
 * @param socket the longest name of a socket in the directory
 * @param place  the preferred parent; {@link #TEMPORARY} is used if the socket's path would be too long there
 */
public record CompanionDirectory(String record, String socket, Path place) {
    /** A directory with a short path. A container with a read-only root can write only to the last of these. */
    public static final Path TEMPORARY = Stream.of("/tmp", "/var/tmp", "/dev/shm")
            .map(Path::of)
            .filter(Files::isWritable)
            .findFirst()
            .orElse(Path.of("/tmp"));

    private static final SecureRandom RANDOM = new SecureRandom();

    public Path create(Path pgdata, OsUser user) throws IOException {
        String name = owner(pgdata) + HexFormat.of().toHexDigits(RANDOM.nextInt());
        Path directory =
                place.equals(TEMPORARY) || !UnixSocket.fits(place.resolve(name).resolve(socket))
                        ? temporary(name)
                        : place.resolve(name);
        user.createPrivateDirectory(directory);
        user.record(pgdata.resolve(record), directory);
        return directory;
    }

    public Optional<Path> find(Path pgdata) throws IOException {
        Optional<Path> recorded = OsUser.recorded(pgdata.resolve(record));
        if (recorded.isEmpty()) {
            return recorded;
        }
        String name = String.valueOf(recorded.get().getFileName()).replace("spg99-", "");
        return name.startsWith(owner(pgdata))
                ? recorded.filter(List.of(place.resolve(name), temporary(name))::contains)
                : Optional.empty();
    }

    private static Path temporary(String name) {
        return TEMPORARY.resolve("spg99-" + name);
    }

    private static String owner(Path pgdata) throws IOException {
        Object inode = Files.readAttributes(pgdata, BasicFileAttributes.class).fileKey();
        return HexFormat.of().toHexDigits(inode.hashCode());
    }
}
