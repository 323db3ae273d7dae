package io.spg99.tests.sql;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.base.socket.SocketSecret;
import io.spg99.harness.DevProcess;
import io.spg99.harness.OrdinaryUser;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.PreparedBranches;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * A platform without root, where one system user owns the servers, the keys and the settings. A superuser's session
 * stands for a flaw in PostgreSQL. It gets the same tasks with and without confinement.
 */
@Slow.Sql
@Ci
class ConfinementIT {
    private static final String DENIED = "42501";

    private Path directory;
    private OrdinaryUser user;
    private Path data;
    private Path settings;

    @BeforeEach
    void makeDirectory() throws Exception {
        directory = DevProcess.temporaryDirectory();
        assumeTrue(Confinement.DEFAULT.abi(directory.resolve("probe")) > 0, "the kernel has no Landlock");
        Optional<OrdinaryUser> other = OrdinaryUser.in(directory);
        assumeTrue(other.isPresent(), "needs root and setpriv");
        user = other.orElseThrow();
        Path home = Files.createDirectory(directory.resolve("home"));
        user.own(home);
        data = home.resolve("data");
        settings = home.resolve("node.conf");
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @Test
    void givenASuperusersSession_whenItsServerIsConfined_thenItReachesNothingOfTheOthers() throws Exception {
        Path extra = Files.writeString(directory.resolve("dictionary"), "words");
        try (DevProcess dev =
                start("spg99.confinement { min-landlock-abi = 1, readable-paths = [\"%s\"] }".formatted(extra))) {
            PreparedBranches databases = new PreparedBranches(dev);
            databases.createEmpty("neighbour");
            Path neighbour = socketOf(databases, "neighbour");
            Path writer = socketOf(databases, "app");

            for (Path socket : List.of(writer, socketOfReplica(databases), socketOfSeal(databases))) {
                try (Connection superuser = AgentSession.open(socket, HANG)) {
                    assertEquals(StockBuilds.TESTED + "\n", read(superuser, Path.of("PG_VERSION")));
                    assertEquals("words", read(superuser, extra));
                    for (Path file : foreignFiles(dev, neighbour)) {
                        assertDenied(() -> read(superuser, file), file);
                    }
                    Path note = neighbour.resolveSibling("note");
                    assertDenied(() -> AgentStatements.execute(superuser, "COPY (SELECT 1) TO '" + note + "'"), note);
                    assertDenied(() -> list(superuser, data.resolve("objects")), data.resolve("objects"));
                    assertEquals("1", logIn(superuser, socket, secretOf(socket)));
                    String refusal = logIn(superuser, neighbour, secretOf(neighbour));
                    assertTrue(refusal.contains("Permission denied") && refusal.contains("psql: error"), refusal);
                }
            }
            databases.release("masked");
            databases.settled("masked");
            assertRunsParallelQueries(databases);
            assertTrue(landlockAbi(dev) > 0);
            List<Long> servers = PostgresProcesses.workingBelow(data);
            assertFalse(servers.isEmpty());
            for (long pid : servers) {
                assertTrue(hasEndedOrIsOrdinary(pid), () -> "process " + pid);
            }
        }
        assertEquals(List.of(), PostgresProcesses.workingBelow(data));

        try (DevProcess dev = start("spg99.confinement.enabled = false")) {
            PreparedBranches databases = new PreparedBranches(dev);
            Path neighbour = socketOf(databases, "neighbour");
            try (Connection superuser = AgentSession.open(socketOf(databases, "app"), HANG)) {
                for (Path file : foreignFiles(dev, neighbour)) {
                    assertFalse(read(superuser, file).isEmpty(), file::toString);
                }
                assertFalse(list(superuser, data.resolve("objects")).isEmpty());
                assertEquals("1", logIn(superuser, neighbour, secretOf(neighbour)));
                // This is all that keeps a confined server out where the kernel lets it connect.
                for (String guess : List.of("short", "0".repeat(32))) {
                    assertTrue(logIn(superuser, neighbour, guess).contains("needs the socket's secret"), guess);
                }
            }
            assertEquals(0, landlockAbi(dev));
        }
    }

    private DevProcess start(String configuration) throws IOException {
        user.own(Files.writeString(settings, configuration));
        return DevProcess.ready(DevProcess.launch(user, data, "--config", settings.toString()), data);
    }

    private List<Path> foreignFiles(DevProcess dev, Path neighbour) throws SQLException {
        return List.of(
                Path.of(new PreparedBranches(dev).text("neighbour", "SHOW data_directory"), "global/pg_control"),
                neighbour.resolveSibling(SocketSecret.FILE),
                WriterAgent.ofSystem(dev).directory().resolve("global/pg_control"),
                data.resolve("safekeepers/sk1").resolve(SocketSecret.FILE),
                data.resolve("secrets/master.key"),
                data.resolve("pki/ca.key"),
                data.resolve("pki/spg99-gateway.key"),
                data.resolve("pki/spg99-member.key"),
                data.resolve("dev.json"),
                settings,
                Path.of("/proc/" + dev.process().pid() + "/environ"));
    }

    private static Path socketOf(PreparedBranches databases, String name) throws SQLException {
        return Path.of(
                databases.text(
                        name,
                        "SELECT trim(current_setting('unix_socket_directories'), '\"') || '/.s.PGSQL.' || current_setting('port')"));
    }

    /** The writer answers at the read address until the replica has started. */
    private static Path socketOfReplica(PreparedBranches databases) throws SQLException {
        assertEquals(
                200,
                databases
                        .api()
                        .call("PATCH", databases.path("app"), "{\"replicas\":1}")
                        .status());
        Path writer = socketOf(databases, "app");
        return Awaitility.await("a replica")
                .atMost(WaitLimits.HANG)
                .ignoreExceptions()
                .until(() -> socketOf(databases, "app.read"), socket -> !socket.equals(writer));
    }

    private static Path socketOfSeal(PreparedBranches databases) throws IOException {
        PreparedBranches.inBackground(
                () -> databases.request("masked", Map.of("database", "app", "prepare", PreparedBranches.PAUSE)));
        databases.awaitPaused("masked");
        return databases.socketsOfSeals().getFirst();
    }

    private static String read(Connection superuser, Path file) throws SQLException {
        return FirstColumn.text(superuser, "SELECT encode(pg_read_binary_file('" + file + "'), 'escape')");
    }

    private static List<String> list(Connection superuser, Path directory) throws SQLException {
        return FirstColumn.strings(superuser, "SELECT pg_ls_dir('" + directory + "')");
    }

    private static void assertDenied(Executable attempt, Path path) {
        SQLException refused = assertThrows(SQLException.class, attempt, path::toString);
        assertEquals(DENIED, refused.getSQLState(), refused::getMessage);
    }

    private static String secretOf(Path socket) {
        return "$(cat " + socket.resolveSibling(SocketSecret.FILE) + ")";
    }

    /** Lets the server run psql, and returns what that has printed. The shell expands {@code password}. */
    private static String logIn(Connection superuser, Path socket, String password) throws Exception {
        String command =
                "exec >login.txt 2>&1; unset PGSERVICE; PGPASSWORD=%s %s -wXAt -h %s -p %s -U %s -d %s -c \"SELECT 1\"; exit 0"
                        .formatted(
                                password,
                                psql(),
                                socket.getParent(),
                                socket.toString().replaceAll(".*\\.", ""),
                                AgentSession.SUPERUSER,
                                AgentSession.DATABASE);
        AgentStatements.execute(superuser, "COPY (SELECT WHERE false) TO PROGRAM '" + command + "'");
        return read(superuser, Path.of("login.txt")).strip();
    }

    /** Debian's psql in /usr/bin is a script that reads files in /etc. */
    private static Path psql() throws IOException {
        try (Stream<Path> versions = Files.list(Path.of("/usr/lib/postgresql"))) {
            return versions.map(version -> version.resolve("bin/psql"))
                    .filter(Files::exists)
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void assertRunsParallelQueries(PreparedBranches databases) throws SQLException {
        try (Connection owner = databases.connect("app")) {
            AgentStatements.execute(
                    owner, "CREATE TABLE t AS SELECT generate_series(1, 1000) i; SET debug_parallel_query = on");
            String plan = FirstColumn.strings(
                            owner, "EXPLAIN ANALYZE SELECT i FROM t ORDER BY i::text COLLATE \"en-x-icu\"")
                    .toString();
            assertTrue(plan.contains("Workers Launched: 1"), plan);
        }
    }

    private static int landlockAbi(DevProcess dev) {
        return Awaitility.await("the node's report")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get("/v2/cluster").body().findPath("landlock_abi"), JsonNode::isInt)
                .asInt();
    }

    private boolean hasEndedOrIsOrdinary(long pid) throws IOException {
        try {
            return user.runs(pid);
        } catch (NoSuchFileException e) {
            return true;
        }
    }
}
