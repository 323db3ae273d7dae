package io.spg99.testsupport;

import static io.spg99.testrules.WaitLimits.HANG;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.postgres.InstalledPostgres;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stock PostgreSQL for all tests of this JVM. The binaries are linked from the prepared directory, so a build unpacks
 * them once. Servers and directories that tests leave behind are removed when the JVM ends. {@code -Dspg99.test.postgres=18}
 * selects another major version.
 */
public final class TestServers {

    private static final int PORT_ATTEMPTS = 5;
    private static final TestServers SHARED = new TestServers();

    private final Path root;
    private final OsUser user;
    private final PostgresBinaries binaries;
    private final Set<RunningPostgres> running = ConcurrentHashMap.newKeySet();

    private TestServers() {
        try {
            root = reachableDirectory("spg99-test-");
            Runtime.getRuntime().addShutdownHook(new Thread(this::removeAll));
            user = OsUser.forPostgres();
            binaries = binaries(
                    PostgresMajor.numbered(Integer.getInteger("spg99.test.postgres", PostgresMajor.BUNDLED.number()))
                            .orElseThrow());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the bundled build, whichever version the tests run on. */
    public PostgresBinaries bundled() throws IOException {
        return PostgresBinaries.unpack(root.resolve("binaries"));
    }

    /** Returns the bundled build, or conda-forge's of another major version from {@code .ci/install}. */
    public PostgresBinaries binaries(PostgresMajor major) throws IOException {
        if (major == PostgresMajor.BUNDLED) {
            return bundled();
        }
        Path installed = root.resolve("postgres-" + major);
        link("postgres-" + major, installed);
        return InstalledPostgres.open(installed, major, root.resolve("binaries"), user);
    }

    /**
     * Makes an installation of {@code .ci/install} available in a directory, because PostgreSQL's user cannot enter root's
     * home. Returns false if it is not installed.
     */
    public static boolean link(String tool, Path directory) throws IOException {
        Path installed = Path.of(System.getProperty("spg99.tools"), tool);
        if (Files.isDirectory(installed) && !Files.exists(directory)) {
            FileTree.link(installed, directory);
        }
        return Files.exists(directory);
    }

    public static TestServers shared() {
        return SHARED;
    }

    /** A fresh directory under /tmp that every user may enter. */
    public static Path reachableDirectory(String prefix) throws IOException {
        Path directory = Files.createTempDirectory(Path.of("/tmp"), prefix);
        return Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private void removeAll() {
        try {
            for (RunningPostgres server : running) {
                server.stop(PostgresProcess.Stop.IMMEDIATE);
            }
            FileTree.delete(root);
        } catch (IOException e) {
            System.err.println("test directory could not be removed: " + e);
        }
    }

    /** A fresh directory for one test. */
    public Path directory(String name) throws IOException {
        Path directory = Files.createTempDirectory(root, name + "-");
        return Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    public OsUser user() {
        return user;
    }

    public PostgresBinaries binaries() {
        return binaries;
    }

    /** Makes a data directory that trusts all local connections, inside a fresh directory of its own. */
    public Path initdb(String superuser, String... options) throws IOException {
        Path pgdata = user.createPrivateDirectory(directory("postgres").resolve("pgdata"));
        List<String> arguments = new ArrayList<>(
                List.of("-D", pgdata.toString(), "-U", superuser, "--auth=trust", "--no-sync", "--no-instructions"));
        arguments.addAll(binaries.major().initdbOptions());
        arguments.addAll(List.of(options));
        run("initdb", arguments, "");
        Files.writeString(pgdata.resolve("postgresql.conf"), binaries.major().settings(), StandardOpenOption.APPEND);
        return pgdata;
    }

    /** Runs one of PostgreSQL's programs to its end, as PostgreSQL's user. */
    public void run(String program, List<String> arguments, String input) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(binaries.program(program).toString());
        command.addAll(arguments);
        Programs.run(user, command, PostgresProcess.environment(), input, HANG);
    }

    /** Starts a server and waits until it accepts connections. The settings override postgresql.conf. */
    public RunningPostgres start(Path pgdata, Map<String, String> environment, Map<String, String> settings)
            throws IOException {
        RunningPostgres server = launch(pgdata, environment, settings);
        server.awaitReady(false);
        return server;
    }

    /** Does the same for a directory with {@code standby.signal}, and waits until the server accepts readers. */
    public RunningPostgres startStandby(Path pgdata, Map<String, String> environment, Map<String, String> settings)
            throws IOException {
        RunningPostgres server = launch(pgdata, environment, settings);
        server.awaitReady(true);
        return server;
    }

    /** Starts a server that listens only on a free port of 127.0.0.1, and waits until it accepts connections. */
    public RunningPostgres startOnFreePort(Path pgdata, Map<String, String> settings) throws IOException {
        return listen(pgdata, settings, false);
    }

    /** Starts a stopped server again on a free port, as a hot standby that receives no WAL. */
    public RunningPostgres startAsStandby(Path pgdata) throws IOException {
        user.writePrivate(pgdata.resolve("standby.signal"), new byte[0]);
        return listen(pgdata, Map.of(), true);
    }

    private RunningPostgres listen(Path pgdata, Map<String, String> settings, boolean standby) throws IOException {
        Map<String, String> all = new HashMap<>(settings);
        all.put("listen_addresses", "127.0.0.1");
        all.put("unix_socket_directories", "");
        for (int attempt = 1; ; attempt++) {
            all.put("port", Integer.toString(FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT)));
            RunningPostgres server = launch(pgdata, Map.of(), all);
            try {
                server.awaitReady(standby);
                return server;
            } catch (IOException e) {
                // Another process may take the port before the server binds it.
                if (!server.portWasTaken() || attempt == PORT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private RunningPostgres launch(Path pgdata, Map<String, String> environment, Map<String, String> settings)
            throws IOException {
        running.removeIf(server -> !server.isAlive());
        RunningPostgres server = new RunningPostgres(binaries, user, pgdata, environment, settings);
        running.add(server);
        return server;
    }
}
