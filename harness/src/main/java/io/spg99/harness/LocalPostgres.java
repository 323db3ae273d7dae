package io.spg99.harness;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs stock PostgreSQL on a local directory, as one would without SPG99. It is the baseline of the benchmarks. */
public final class LocalPostgres implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final PostgresBinaries binaries;
    private final OsUser user;
    private final Path data;
    private final int port;
    private final Map<String, String> settings = new HashMap<>();
    private Map<String, String> environment = Map.of();
    private @Nullable PostgresProcess server;

    private LocalPostgres(PostgresBinaries binaries, OsUser user, Path data, int port) {
        this.binaries = binaries;
        this.user = user;
        this.data = data;
        this.port = port;
    }

    /** Makes a cluster in a new directory, with the {@link MeasuredBuild} and PostgreSQL's own settings. */
    public static LocalPostgres create(Path directory) throws IOException {
        for (Path path : List.of(directory.getParent() == null ? directory : directory.getParent(), directory)) {
            Files.createDirectories(path);
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return create(directory, MeasuredBuild.find(directory).binaries());
    }

    /** Does the same with another build, in a directory that PostgreSQL's user can reach. It has no page checksums. */
    public static LocalPostgres create(Path directory, PostgresBinaries binaries) throws IOException {
        OsUser user = OsUser.forPostgres();
        Path parent = user.createPrivateDirectory(directory.resolve("cluster"));
        Path data = parent.resolve("data");
        Programs.run(
                user,
                Stream.concat(
                                Stream.of(
                                        binaries.program("initdb").toString(),
                                        "--pgdata=" + data,
                                        "--username=local",
                                        "--auth=trust",
                                        "--locale=C",
                                        "--locale-provider=builtin",
                                        "--builtin-locale=C.UTF-8",
                                        "--encoding=UTF8"),
                                binaries.major().initdbOptions().stream())
                        .toList(),
                PostgresProcess.environment(),
                "",
                LIMIT);
        return new LocalPostgres(binaries, user, data, ReservedPorts.next());
    }

    /** Gives this new server the data of a stopped one with {@code pg_upgrade --link}. The other cannot start again. */
    public void upgradeFrom(LocalPostgres old) throws IOException {
        Programs.run(
                user,
                List.of(
                        "/usr/bin/env",
                        "--chdir=" + socketDirectory(),
                        binaries.program("pg_upgrade").toString(),
                        "--link",
                        "--username=local",
                        "--old-bindir=" + old.binaries.program(""),
                        "--new-bindir=" + binaries.program(""),
                        "--old-datadir=" + old.data,
                        "--new-datadir=" + data),
                PostgresProcess.environment(),
                "",
                LIMIT.multipliedBy(10));
    }

    /** Makes this many copies of this server, which must be stopped. The {@code directory} must be new. */
    public List<LocalPostgres> copies(Path directory, int count) throws IOException {
        user.createPrivateDirectory(directory);
        Set<Integer> ports = new HashSet<>();
        while (ports.size() < count) {
            ports.add(ReservedPorts.next());
        }
        List<LocalPostgres> copies = new ArrayList<>();
        for (int free : ports) {
            LocalPostgres copy = copy(directory.resolve(String.valueOf(free)), free);
            copy.settings.putAll(settings);
            copies.add(copy);
        }
        return copies;
    }

    private LocalPostgres copy(Path directory, int free) throws IOException {
        Path copy = user.createPrivateDirectory(directory).resolve("data");
        Programs.run(
                List.of("/bin/cp", "-a", data.toString(), copy.toString()), PostgresProcess.environment(), "", LIMIT);
        return new LocalPostgres(binaries, user, copy, free);
    }

    /**
     * Copies this server, which must be stopped, as its hot standby. The standby streams from it once both run.
     *
     * @param directory a new directory for the standby
     * @param name its {@code application_name} at the primary
     */
    public LocalPostgres standby(Path directory, String name) throws IOException {
        LocalPostgres standby = copy(directory, ReservedPorts.next());
        user.writePrivate(standby.data.resolve("standby.signal"), new byte[0]);
        standby.settings.put(
                "primary_conninfo", "host=127.0.0.1 port=%d user=local application_name=%s".formatted(port, name));
        return standby;
    }

    /**
     * Copies this server, which must be running, with the machine's {@code pg_basebackup}. The copy is not started.
     *
     * @param directory a new directory for the copy
     */
    public LocalPostgres baseBackup(Path directory, Duration limit) throws IOException {
        Path program = MeasuredBuild.client("pg_basebackup");
        Path copy = user.createPrivateDirectory(directory).resolve("data");
        Programs.run(
                List.of(
                        program.toString(),
                        "--host=127.0.0.1",
                        "--port=" + port,
                        "--username=local",
                        "--checkpoint=fast",
                        "--no-manifest",
                        "--pgdata=" + copy),
                Map.of(),
                "",
                limit);
        user.ownTree(copy);
        return new LocalPostgres(binaries, user, copy, ReservedPorts.next());
    }

    /**
     * Copies this server, which must be stopped, without its relation files.
     *
     * @param directory a new directory for the copy
     * @param environment the variables of its processes
     * @param sizes is given the files that are missing, and their sizes in blocks
     */
    public LocalPostgres withoutRelations(
            Path directory, Map<String, String> environment, Map<RelationFile, Integer> sizes) throws IOException {
        Path copy = user.createPrivateDirectory(directory).resolve("data");
        user.createPrivateDirectory(copy);
        try (Stream<Path> paths = Files.walk(data)) {
            for (Path path : paths.skip(1).toList()) {
                String name = data.relativize(path).toString();
                Optional<RelationFile> file = RelationFile.parse(name);
                if (Files.isDirectory(path)) {
                    user.createPrivateDirectory(copy.resolve(name));
                } else if (file.isPresent()) {
                    sizes.put(file.get(), Math.toIntExact(Files.size(path) / RelationFile.BLOCK));
                } else {
                    Files.copy(path, copy.resolve(name));
                    user.own(copy.resolve(name));
                }
            }
        }
        LocalPostgres server = new LocalPostgres(binaries, user, copy, ReservedPorts.next());
        server.environment = Map.copyOf(environment);
        return server;
    }

    public Path data() {
        return data;
    }

    public OsUser user() {
        return user;
    }

    /** Starts a primary and returns when it accepts connections. */
    public void start() throws IOException {
        PostgresProcess started = launch();
        await(started, started.ready().toCompletableFuture());
    }

    /** Starts a hot standby and returns when it accepts connections. */
    public void startStandby() throws IOException {
        CompletableFuture<Void> readable = new CompletableFuture<>();
        PostgresProcess started = launch(line -> {
            if (line.endsWith("ready to accept read-only connections")) {
                readable.complete(null);
            }
        });
        await(started, readable);
    }

    private static void await(PostgresProcess started, CompletableFuture<Void> ready) throws IOException {
        try {
            ready.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            throw new IOException("the local PostgreSQL did not start: " + started.lastError(), e);
        }
    }

    /** Starts the server and returns at once. */
    public PostgresProcess launch() throws IOException {
        return launch(line -> {});
    }

    private PostgresProcess launch(Consumer<String> log) throws IOException {
        Map<String, String> all = new HashMap<>(settings);
        all.put("listen_addresses", "127.0.0.1");
        all.put("port", String.valueOf(port));
        all.put("unix_socket_directories", socketDirectory().toString());
        PostgresProcess started =
                PostgresProcess.start(new PostgresProcess.Launch(binaries, user, data, environment, all, false, log));
        server = started;
        return started;
    }

    /** Changes a setting for the next {@link #start}. */
    public void set(String name, String value) {
        settings.put(name, value);
    }

    /** Offers TLS from the next {@link #start} on. The server's user can read the certificate's files. */
    public void useTls(TlsIdentity identity) throws IOException {
        user.writePrivate(certificate(), Files.readAllBytes(identity.certificate()));
        user.writePrivate(key(), Files.readAllBytes(identity.key()));
        set("ssl", "on");
        set("ssl_cert_file", certificate().toString());
        set("ssl_key_file", key().toString());
    }

    public Path certificate() {
        return socketDirectory().resolve("server.pem");
    }

    public Path key() {
        return socketDirectory().resolve("server.key");
    }

    /** Returns the directory of its Unix socket. */
    public Path socketDirectory() {
        return Objects.requireNonNull(data.getParent());
    }

    public int port() {
        return port;
    }

    public Connection connect() throws SQLException {
        return connect("postgres");
    }

    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(jdbcUrl(database), "local", "");
    }

    public String jdbcUrl() {
        return jdbcUrl("postgres");
    }

    private String jdbcUrl(String database) {
        return "jdbc:postgresql://127.0.0.1:%d/%s?sslmode=disable".formatted(port, database);
    }

    /** Returns libpq's variables for a login without a password. */
    public Map<String, String> login() {
        return Map.of(
                "PGHOST", "127.0.0.1",
                "PGPORT", String.valueOf(port),
                "PGUSER", "local",
                "PGDATABASE", "postgres");
    }

    /** Performs a fast shutdown, and waits for it. */
    public void stop() throws IOException {
        stop(PostgresProcess.Stop.FAST);
    }

    /** Performs an immediate shutdown, and waits for it. The next start replays the WAL since the last checkpoint. */
    public void crash() throws IOException {
        stop(PostgresProcess.Stop.IMMEDIATE);
    }

    private void stop(PostgresProcess.Stop how) throws IOException {
        PostgresProcess running = server;
        if (running == null) {
            return;
        }
        server = null;
        try {
            running.stop(how, LIMIT).toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            throw new IOException("the local PostgreSQL did not stop", e);
        }
    }

    /** Ends all its processes at once. */
    public void kill() {
        if (server != null) {
            server.kill();
            server = null;
        }
    }

    @Override
    public void close() throws IOException {
        stop();
    }
}
