package io.spg99.postgres;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.testrules.Slow;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A server by itself, as the embedded journal uses it too. */
@Slow.Storage
class PostgresProcessTest {

    /** After SIGKILL of the program no PostgreSQL may be left for longer. */
    private static final Duration ORPHAN_LIMIT = Duration.ofSeconds(5);

    private final StartedServers platform = StartedServers.shared();

    private Path initdb() throws IOException {
        Path pgdata = platform.user()
                .createPrivateDirectory(platform.directory("server").resolve("pgdata"));
        Programs.run(
                platform.user()
                        .command(List.of(
                                platform.binaries().program("initdb").toString(),
                                "-D",
                                pgdata.toString(),
                                "--no-sync",
                                "--auth=reject")),
                PostgresProcess.environment(),
                "",
                HANG);
        return pgdata;
    }

    private PostgresProcess start(Path pgdata, Map<String, String> settings) throws IOException {
        return PostgresProcess.start(new PostgresProcess.Launch(
                platform.binaries(),
                platform.user(),
                pgdata,
                Map.of(),
                settings,
                false,
                PostgresLog.sink(Map.of("database", "test", "generation", "0"))));
    }

    private static final Map<String, String> QUIET =
            Map.of("listen_addresses", "", "unix_socket_directories", ".", "dynamic_shared_memory_type", "mmap");

    @Test
    void givenServer_whenStoppedAndStartedAndBroken_thenItSaysWhatHappened() throws Exception {
        Path pgdata = initdb();
        PostgresProcess server = start(pgdata, QUIET);
        server.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        assertTrue(server.isAlive());
        int status = server.stop(PostgresProcess.Stop.FAST, HANG)
                .toCompletableFuture()
                .get(HANG_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, status);
        assertTrue(PgControl.read(pgdata).isShutDown());
        assertFalse(Files.exists(pgdata.resolve("postmaster.pid")));

        PostgresProcess broken = start(pgdata, Map.of("shared_buffers", "none"));
        ExecutionException e = assertThrows(
                ExecutionException.class,
                () -> broken.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS));
        assertTrue(e.toString().contains("shared_buffers"), e.getMessage());

        PostgresProcess immediate = start(pgdata, QUIET);
        immediate.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        immediate
                .stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO)
                .toCompletableFuture()
                .get(HANG_SECONDS, TimeUnit.SECONDS);
        assertFalse(PgControl.read(pgdata).isShutDown());

        PostgresProcess killed = start(pgdata, QUIET);
        killed.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        String segment = Files.readAllLines(pgdata.resolve("postmaster.pid"))
                .get(6)
                .strip()
                .replaceFirst(".*\\s", "");
        killed.kill();
        assertEquals(137, killed.exit().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS));
        PostgresProcess.removeRemains(pgdata);
        assertFalse(
                Files.readAllLines(Path.of("/proc/sysvipc/shm")).stream()
                        .anyMatch(line -> line.contains(" " + segment + " ")),
                "the shared memory segment is gone");
    }

    @Test
    void givenTwoFrozenServers_whenTheirRemainsAreRemovedTogether_thenAllTheirProcessesHaveEnded() throws Exception {
        List<Path> directories = List.of(initdb(), initdb());
        List<ProcessHandle> frozen = new ArrayList<>();
        for (Path pgdata : directories) {
            PostgresProcess server = start(pgdata, QUIET);
            server.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
            Signals.send("STOP", server.pid());
            ProcessHandle postmaster = ProcessHandle.of(server.pid()).orElseThrow();
            frozen.add(postmaster);
            postmaster.children().forEach(frozen::add);
        }
        frozen.forEach(process -> Signals.send("STOP", process.pid()));

        PostgresProcess.removeRemains(directories);

        assertEquals(List.of(), frozen.stream().filter(ProcessHandle::isAlive).toList());
    }

    @Test
    void givenAStandbyThatWaitsForWal_whenItIsWoken_thenItLooksAgainAndIsNotPromoted() throws Exception {
        Path pgdata = initdb();
        Files.createFile(pgdata.resolve("standby.signal"));
        Map<String, String> settings = new HashMap<>(QUIET);
        settings.put("wal_retrieve_retry_interval", "1h");
        settings.put("log_line_prefix", "%p ");
        PostgresProcess server = start(pgdata, settings);
        Callable<List<String>> pauses = () -> server.lastLines().stream()
                .filter(line -> line.contains("waiting for WAL"))
                .toList();
        try {
            List<String> before = await("a pause").until(pauses, lines -> !lines.isEmpty());

            server.wakeRecovery(Long.parseLong(before.getFirst().split(" ", 2)[0]));

            await("another pause").until(pauses, lines -> lines.size() > before.size());
            assertFalse(server.ready().toCompletableFuture().isDone());
        } finally {
            server.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO)
                    .toCompletableFuture()
                    .get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** It would read through nothing, and take what is missing for zeros. */
    @Test
    void givenALibraryThatCannotBeLoaded_whenStarted_thenTheServerIsKilledAndNamesIt() throws Exception {
        PostgresProcess server = PostgresProcess.start(new PostgresProcess.Launch(
                platform.binaries(),
                platform.user(),
                initdb(),
                Map.of("LD_PRELOAD", "/nowhere/library.so"),
                QUIET,
                false,
                line -> {}));

        assertEquals(137, server.exit().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS));
        assertTrue(server.lastError().contains("/nowhere/library.so"), server.lastError());
    }

    @Test
    void givenAServer_whenItIsLaunched_thenItHasItsOwnSessionAndOnlyTheRightsOfItsUser() throws Exception {
        for (Confinement confinement : List.of(Confinement.DEFAULT, new Confinement(false, 0, List.of()))) {
            PostgresProcess.Launch launch = new PostgresProcess.Launch(
                    platform.binaries(), platform.user(), initdb(), Map.of(), QUIET, false, line -> {});
            PostgresProcess server = PostgresProcess.start(confinement.apply(launch, AllowedPaths.NONE));
            try {
                server.ready().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
                Map<String, String> status = status(Long.toString(server.pid()));
                OsUser user = platform.user();

                assertEquals(Long.toString(server.pid()), status.get("NSsid"));
                assertEquals((user.uid() + "\t").repeat(4).strip(), status.get("Uid"));
                assertEquals((user.gid() + "\t").repeat(4).strip(), status.get("Gid"));
                assertEquals(user.switched() ? "" : status("self").get("Groups"), status.get("Groups"));
                assertEquals("0".repeat(16), status.get("CapPrm"));
                if (confinement.abi(platform.binaries().platformLibraries()) > 0) {
                    assertEquals("1", status.get("NoNewPrivs"));
                }
            } finally {
                server.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO)
                        .toCompletableFuture()
                        .get(HANG_SECONDS, TimeUnit.SECONDS);
            }
        }
    }

    private static Map<String, String> status(String process) throws IOException {
        return Files.readAllLines(Path.of("/proc", process, "status")).stream()
                .map(line -> line.split(":", 2))
                .collect(Collectors.toMap(line -> line[0], line -> line[1].strip()));
    }

    /** No signal would ever end a server whose JVM was killed during the launch. */
    @Test
    void givenAParentThatHasEndedAlready_whenTheLauncherRuns_thenItStartsNothing() throws Exception {
        String launcher =
                ServerLauncher.install(platform.binaries().platformLibraries()).toString();
        String another = Long.toString(ProcessHandle.current().pid() + 1);
        List<String> command = List.of(launcher, "--server", another, "-", "/", "--unconfined", "--", "/bin/true");

        IOException refused = assertThrows(IOException.class, () -> Programs.run(command, Map.of(), "", HANG));

        assertTrue(refused.toString().contains("has ended"), refused.toString());
    }

    @Test
    void givenOwnerKilled_whenSignalled_thenServerIsGoneWithinTheLimit() throws Exception {
        killOwner(List.of(), System.getProperty("java.class.path"));
    }

    /** The same where we are no root: only possible here if we are, and can be somebody else for it. */
    @Test
    void givenOwnerIsAnOrdinaryUser_whenKilled_thenServerIsGoneWithinTheLimit() throws Exception {
        assumeTrue(platform.user().switched(), "not root: the tests above are this one already");
        Path classes = platform.directory("classes");
        List<String> reachable = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            // What the child needs is small; the rest of the class path may lie where others cannot read.
            if (entry.contains("xz")
                    || entry.contains("slf4j-api")
                    || entry.contains("commons-compress")
                    || entry.matches(".*/(base|postgres)(/.*|-[^/]*\\.jar)")) {
                Path copy = classes.resolve(Integer.toString(reachable.size()));
                copyTree(Path.of(entry), copy);
                reachable.add(copy.toString());
            }
        }
        List<String> asNobody = List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");
        killOwner(asNobody, String.join(File.pathSeparator, reachable));
    }

    private void killOwner(List<String> prefix, String classPath) throws Exception {
        // An ordinary owner cannot write beside root's binaries.
        ServerLauncher.install(platform.binaries().platformLibraries());
        Path directory = StartedServers.reachableDirectory("spg99-owner-");
        Files.setPosixFilePermissions(directory, java.nio.file.attribute.PosixFilePermissions.fromString("rwxrwxrwx"));
        List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPath,
                OwnerMain.class.getName(),
                platform.binaries().home().toString(),
                directory.toString()));
        Process owner = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader out = owner.inputReader(StandardCharsets.UTF_8)) {
            String line = out.readLine();
            assertTrue(line != null && line.matches("[0-9]+"), "the owner has started its server: line=" + line);
            ProcessHandle postmaster = ProcessHandle.of(Long.parseLong(line)).orElseThrow();
            List<ProcessHandle> processes = Stream.concat(Stream.of(postmaster), postmaster.descendants())
                    .toList();
            assertTrue(processes.size() > 3, "postmaster and its children");

            owner.destroyForcibly();

            // Own limit: the product guarantees it.
            await("postmaster and children are gone")
                    .atMost(ORPHAN_LIMIT)
                    .until(() -> processes.stream().noneMatch(ProcessHandle::isAlive));
        } finally {
            owner.destroyForcibly();
            FileTree.delete(directory);
        }
    }

    private static void copyTree(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }
}
