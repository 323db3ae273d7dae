package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.UnixSocket;
import io.spg99.compute.limit.LimitCounters;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.CompanionDirectory;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.confinement.AllowedPaths;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The layout of a node's run directory. The node owns everything in it.
 *
 * <pre>
 * &lt;run&gt;/&lt;databaseId&gt;/&lt;generation&gt;   PGDATA
 * &lt;run&gt;/.tls                        the node's identity, for PostgreSQL to read
 * &lt;run&gt;/.spare                      data directories of spare servers
 * &lt;run&gt;/.kept                       data files of sleeping databases, see {@link WarmDirectories}
 * &lt;run&gt;/.trash                      data directories that are being deleted
 * &lt;run&gt;/.commit-latency             see {@link CommitLatency}; servers find it relative to their data directory
 * &lt;run&gt;/.limit-counters             see {@code LimitCounters}; servers find it in the same way
 * &lt;run&gt;/.sources                    the socket of the {@code SourceService}; servers find it in the same way
 * </pre>
 *
 * A database id cannot begin with a dot, so these names never collide.
 */
public final class RunDirectory {

    private static final String TLS_DIRECTORY = ".tls";
    private static final String SPARE_DIRECTORY = ".spare";
    private static final String TRASH_DIRECTORY = ".trash";
    private static final String COMMIT_LATENCY = ".commit-latency";

    private static final String LONGEST_SOCKET = ".s.PGSQL.65535";

    /** The socket directory of a server whose data directory has too long a path. */
    private static final CompanionDirectory SOCKETS =
            new CompanionDirectory("spg99_socket_directory", LONGEST_SOCKET, CompanionDirectory.TEMPORARY);

    /** As long as the path of any generation of a database whose ID is a UUID. */
    private static final String LONGEST_GENERATION = new UUID(0, 0) + "/" + Integer.MAX_VALUE;

    /** The number of lines before the port in postmaster.pid. */
    private static final int LINES_BEFORE_PORT = 3;

    private final Path root;
    private final OsUser user;

    /** Creates the directory if it is missing. */
    RunDirectory(Path path, OsUser user) throws IOException {
        this.root = FileTree.makeOpen(path.toAbsolutePath()).toRealPath();
        this.user = user;
    }

    Path root() {
        return root;
    }

    Path tls() {
        return root.resolve(TLS_DIRECTORY);
    }

    Path spares() {
        return root.resolve(SPARE_DIRECTORY);
    }

    Path kept() {
        return root.resolve(".kept");
    }

    /** Returns a path that no directory has had. */
    Path newKept(GenerationSpec spec) {
        return kept().resolve(fileName(spec.databaseId()) + "-" + UUID.randomUUID());
    }

    Path trash() {
        return root.resolve(TRASH_DIRECTORY);
    }

    Path commitLatency() {
        return root.resolve(COMMIT_LATENCY);
    }

    Path sources() {
        return root.resolve(".sources");
    }

    /** Returns whether one of the node's servers has this port. Blocks. */
    boolean hasServerAt(int port) {
        return dataDirectories().stream().anyMatch(pgdata -> portOf(pgdata).equals(Integer.toString(port)));
    }

    /** Returns the data directories of all generations. Blocks. */
    List<Path> dataDirectories() {
        return children(root).stream()
                .filter(database -> !String.valueOf(database.getFileName()).startsWith("."))
                .flatMap(database -> children(database).stream())
                .toList();
    }

    /** Returns nothing for a file, or for a directory that was just removed. */
    static List<Path> children(Path directory) {
        File[] children = directory.toFile().listFiles();
        return children == null
                ? List.of()
                : Stream.of(children).map(File::toPath).toList();
    }

    /** Returns an empty text if no server runs there. */
    private static String portOf(Path pgdata) {
        try {
            return Files.readAllLines(pgdata.resolve("postmaster.pid")).stream()
                    .skip(LINES_BEFORE_PORT)
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            return "";
        }
    }

    /** The parent of the data directories of all generations of this database. */
    Path database(GenerationSpec spec) {
        return root.resolve(fileName(spec.databaseId()));
    }

    public Path pgdata(GenerationSpec spec) {
        return database(spec).resolve(Integer.toString(spec.generation()));
    }

    Path pgWal(GenerationSpec spec) {
        return pgdata(spec).resolve("pg_wal");
    }

    /** Returns PGDATA if its path is short enough for a socket's name, or else a private directory elsewhere. */
    Path ensureSocketDirectory(GenerationSpec spec) throws IOException {
        Path pgdata = pgdata(spec);
        if (fitsSocket(pgdata)) {
            return pgdata;
        }
        Optional<Path> recorded = externalSocketDirectory(pgdata);
        return recorded.isPresent() ? recorded.get() : SOCKETS.create(pgdata, user);
    }

    /** Gives a spare server a socket directory if it may need one, because a confined server can get none later. */
    void reserveSocketDirectory(Path spare) throws IOException {
        if (sparesNeedSocketDirectory()) {
            SOCKETS.create(spare, user);
        }
    }

    /** Returns true if a spare server would have a place for the socket of this generation. */
    boolean spareHasSocketDirectory(GenerationSpec spec) {
        return fitsSocket(pgdata(spec)) || sparesNeedSocketDirectory();
    }

    private boolean sparesNeedSocketDirectory() {
        return !fitsSocket(root.resolve(LONGEST_GENERATION));
    }

    private static boolean fitsSocket(Path directory) {
        return UnixSocket.fits(directory.resolve(LONGEST_SOCKET));
    }

    /** Returns what the server in {@code pgdata} may use of the run directory. */
    AllowedPaths access(Path pgdata) throws IOException {
        return AllowedPaths.NONE
                .reading(tls())
                .writing(
                        commitLatency(),
                        root.resolve(LimitCounters.FILE),
                        externalSocketDirectory(pgdata).orElse(pgdata))
                .connectingTo(sources());
    }

    /** The socket directory that was created outside {@code pgdata}, if there is one. */
    static Optional<Path> externalSocketDirectory(Path pgdata) throws IOException {
        return SOCKETS.find(pgdata);
    }

    /** Returns the id after checking that it is safe as a file name. */
    static String fileName(String databaseId) {
        if (!databaseId.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,99}")) {
            throw new IllegalArgumentException("database id is no file name: databaseId=" + databaseId);
        }
        return databaseId;
    }
}
