package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.UnixSocket;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.TimelineId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * The directories in which redo workers run. A timeline has one run at a time, and only its
 * {@link KeptDirectories kept files} outlast it.
 */
public record RedoDirectories(Path root) {

    /** Removes what an earlier run of the program left in {@code root}: processes and files. Blocks. */
    static RedoDirectories open(Path root, OsUser user) throws IOException {
        Path directory = root.toAbsolutePath();
        if (Files.isDirectory(directory)) {
            for (Path path : FileTree.children(directory)) {
                PostgresProcess.removeRemains(path);
                FileTree.delete(path);
            }
        } else {
            user.createPrivateDirectory(directory);
        }
        if (!user.canReach(directory)) {
            throw new IOException("PostgreSQL's user cannot reach the Pageserver's directory: user=" + user.name()
                    + " directory=" + directory);
        }
        return new RedoDirectories(directory.toRealPath());
    }

    public Path pgdata(TimelineId timeline) {
        return root.resolve(timeline.value());
    }

    /** Returns the directory that holds the timeline's WAL until it is certain that a replay will run. */
    public Path wal(TimelineId timeline) {
        return root.resolve(timeline.value() + ".wal");
    }

    /** Returns a new name for a directory of kept files. */
    Path kept(TimelineId timeline) {
        return root.resolve(timeline.value() + ".kept-" + UUID.randomUUID());
    }

    /** Returns a new name for a data directory of pg_upgrade, whose processes may outlive their attempt. */
    public Path forUpgrade(TimelineId timeline) {
        return root.resolve(timeline.value() + ".upgrade-" + UUID.randomUUID());
    }

    /** Name for a temporary file of that timeline's run. */
    public Path scratch(TimelineId timeline) {
        return root.resolve(timeline.value() + ".layer");
    }

    /**
     * Makes a directory for the presence map and the socket. It is in /tmp if the usual path is too long for a socket.
     */
    Path makeShared(TimelineId timeline, OsUser user) throws IOException {
        return makeForSocket(root.resolve(timeline.value() + ".through"), "socket", user);
    }

    /** Like {@link #makeShared}, for the socket of a server that accepts connections. */
    public Path makeSockets(TimelineId timeline, String socket, OsUser user) throws IOException {
        return makeForSocket(root.resolve(timeline.value() + ".socket"), socket, user);
    }

    private static Path makeForSocket(Path directory, String socket, OsUser user) throws IOException {
        return UnixSocket.fits(directory.resolve(socket))
                ? user.createPrivateDirectory(directory)
                : user.createShortPrivateDirectory();
    }
}
