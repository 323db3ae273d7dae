package io.spg99.tests.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.base.text.Quoting;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.Programs;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/** A stock PostgreSQL server to import from. Its superuser is {@code postgres}, and logins need a password. */
public final class SourceServer implements AutoCloseable {

    /** No other text of a test contains it, so a test can search for it. */
    public static final String PASSWORD = "source-Secret-7f3a9c";

    private static final Map<Integer, SourceServer> SHARED = new HashMap<>();

    private final OsUser user = OsUser.forPostgres();
    private final Path root = DevProcess.temporaryDirectory();
    private final Path home = user.createPrivateDirectory(root.resolve("server"));
    private final Path data = home.resolve("data");
    private final int port = ReservedPorts.next();
    private final Path programs;

    private SourceServer(int major, String... settings) throws IOException {
        programs = StockBuilds.programs(major);
        Path password = home.resolve("password");
        user.writePrivate(password, PASSWORD.getBytes(StandardCharsets.UTF_8));
        run(
                "initdb",
                "--username=postgres",
                "--pwfile=" + password,
                "--auth=scram-sha-256",
                "--encoding=UTF8",
                "--locale=C.UTF-8",
                "--no-sync");
        List<String> lines = new ArrayList<>(List.of(
                "port=" + port, "listen_addresses='127.0.0.1'", "unix_socket_directories=''", "fsync=off", "jit=off"));
        lines.addAll(List.of(settings));
        Files.write(data.resolve("postgresql.conf"), lines, StandardOpenOption.APPEND);
        control("start");
    }

    /**
     * @param major 15, 17 or 18
     * @param settings lines of postgresql.conf
     */
    public static SourceServer start(int major, String... settings) throws IOException {
        return new SourceServer(major, settings);
    }

    /** All tests of this JVM share this server, so they must not restart it, and need names of their own. */
    public static synchronized SourceServer shared(int major) throws IOException {
        SourceServer server = SHARED.get(major);
        if (server == null) {
            server = start(major, "wal_level=logical");
            SHARED.put(major, server);
            Runtime.getRuntime().addShutdownHook(new Thread(server::close));
        }
        return server;
    }

    private void run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(program(program).toString(), "--pgdata=" + data));
        command.addAll(List.of(arguments));
        Programs.run(
                user,
                command,
                Map.of("LC_ALL", "C.UTF-8", "PATH", "/usr/bin:/bin", "LOCPATH", home + ":/usr/lib/locale"),
                "",
                WaitLimits.HANG);
    }

    private void control(String action) throws IOException {
        run("pg_ctl", "--log=" + home.resolve("log"), "--mode=fast", action);
    }

    /** Gives this server, and no other program, a locale of the C library in the encoding LATIN1. */
    public void installLocale(String name) throws IOException {
        assumeTrue(Files.exists(Path.of("/usr/share/i18n/locales", name)), "Debian's package locales is not installed");
        Programs.run(
                user,
                List.of(
                        "/usr/bin/localedef",
                        "-i",
                        name,
                        "-f",
                        "ISO-8859-1",
                        home.resolve(name).toString()),
                Map.of("PATH", "/usr/bin:/bin"),
                "",
                WaitLimits.HANG);
    }

    public void restart() throws IOException {
        control("restart");
    }

    public Path program(String name) {
        return programs.resolve(name);
    }

    /** Returns a value for SPG99_POSTGRES_BUILDS, with which the client finds this server's pg_dump. */
    public synchronized String builds() throws IOException {
        Path builds = root.resolve("builds");
        if (!Files.exists(builds)) {
            Files.createSymbolicLink(Files.createDirectory(builds).resolve("source"), programs.resolve(".."));
        }
        return builds.toString();
    }

    /** Returns a new directory that the server can write to. */
    public Path directory(String name) throws IOException {
        return user.createPrivateDirectory(home.resolve(name));
    }

    public int port() {
        return port;
    }

    /** Returns the superuser's URI, with the password. */
    public String dsn(String database) {
        return "postgres://postgres:%s@127.0.0.1:%d/%s".formatted(PASSWORD, port, encoded(database));
    }

    private static String encoded(String name) {
        return Quoting.url(name);
    }

    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:%d/%s".formatted(port, encoded(database)), "postgres", PASSWORD);
    }

    public void execute(String database, String sql) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** @param options of CREATE DATABASE, or the empty string */
    public void createDatabase(String name, String options) throws SQLException {
        execute("postgres", "CREATE DATABASE \"%s\" TEMPLATE template0 %s".formatted(name, options));
    }

    /** It runs no program of the server, because a shutdown hook may have deleted those. */
    @Override
    public void close() {
        try {
            Path pidFile = data.resolve("postmaster.pid");
            if (Files.exists(pidFile)) {
                ProcessHandle.of(Long.parseLong(Files.readAllLines(pidFile).getFirst()))
                        .ifPresent(SourceServer::kill);
            }
            FileTree.delete(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** An immediate shutdown, which removes the shared memory. */
    private static void kill(ProcessHandle postmaster) {
        if (Program.succeeds("sh", "-c", "kill -QUIT " + postmaster.pid())) {
            // An orphan stays a zombie where no init process collects it, and a zombie has no command.
            Awaitility.await("the source has ended")
                    .atMost(WaitLimits.HANG)
                    .pollInSameThread()
                    .until(() -> postmaster.info().command().isEmpty());
        }
    }
}
