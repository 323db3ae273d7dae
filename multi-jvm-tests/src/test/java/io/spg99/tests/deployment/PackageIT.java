package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.InstalledPackage;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The packages, as their users have them: on machines where nothing can be built. */
@Slow.Deployment
public class PackageIT {

    private static final Pattern BUILDERS = Pattern.compile("mvn|java|javac|cc|c99|c89|.*gcc.*|.*clang.*");
    private static final Pattern NOT_FOR_NODES =
            Pattern.compile("^(io/spg99/(benchmarks|harness|simulation|tests|testrules|testsupport)|org/junit)/");

    private Path directory;
    private Path programs;
    private Path elsewhere;

    @BeforeEach
    void makeMachine() throws IOException {
        directory = DevProcess.temporaryDirectory();
        elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        programs = Files.createDirectory(directory.resolve("bin"));
        for (String place : List.of("/usr/local/bin", "/usr/bin", "/bin", "/usr/sbin", "/sbin")) {
            for (Path program : children(Path.of(place))) {
                String name = program.getFileName().toString();
                if (!BUILDERS.matcher(name).matches() && Files.notExists(programs.resolve(name))) {
                    Files.createSymbolicLink(programs.resolve(name), program);
                }
            }
        }
        Files.createSymbolicLink(programs.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));
    }

    @AfterEach
    void removeMachine() throws IOException {
        FileTree.delete(directory);
    }

    private static List<Path> children(Path place) throws IOException {
        if (!Files.isDirectory(place)) {
            return List.of();
        }
        try (Stream<Path> children = Files.list(place)) {
            return children.sorted().toList();
        }
    }

    private static Path made(String ending) throws IOException {
        Optional<Path> made = InstalledPackage.made(ending);
        assumeTrue(made.isPresent(), "no packages were made: they need GNU tar");
        return made.orElseThrow();
    }

    private ProcessBuilder command(String... words) {
        ProcessBuilder builder =
                new ProcessBuilder(words).directory(elsewhere.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("SPG99_") || name.equals("JAVA_HOME"));
        builder.environment().put("PATH", programs.toString());
        builder.environment().put("XDG_CACHE_HOME", directory.resolve("cache").toString());
        // What a first start records for later ones takes longer than this test.
        builder.environment().put("SPG99_TRAINING", "off");
        builder.environment().put("SPG99_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:CompilerThreadPriority=-1");
        return builder;
    }

    private String run(String... words) throws Exception {
        Process process = command(words).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS), output);
        assertEquals(0, process.exitValue(), output);
        return output;
    }

    private static List<Path> files(Path home) throws IOException {
        try (Stream<Path> files = Files.walk(home)) {
            return files.sorted().toList();
        }
    }

    @Test
    void givenNothingButJava_whenTheArchiveIsUnpackedAnywhere_thenThePlatformRunsAndLeavesItAsItIs() throws Exception {
        Path place = Files.createDirectory(directory.resolve("a place"));
        run("tar", "-xzf", made(".tar.gz").toString(), "-C", place.toString());
        Path home = children(place).getFirst();
        List<Path> unpacked = files(home);
        Files.createSymbolicLink(programs.resolve("spg99"), home.resolve("spg99"));

        String launcher = programs.resolve("spg99").toString();
        assertRunsTheMainJob(launcher);
        assertHasTheTools(launcher, home);
        assertEquals(unpacked, files(home));
    }

    @Test
    void givenNothingButJava_whenDebiansPackageIsUnpacked_thenThePlatformRuns() throws Exception {
        Path root = extractDebiansPackage();
        String launcher = root.resolve("usr/bin/spg99").toString();
        assertRunsTheMainJob(launcher);
        assertHasTheTools(launcher, root.resolve("usr/lib/spg99"));
    }

    @Test
    @LongRunning
    void givenTheFullPackages_whenThePlatformRuns_thenNewDatabasesHavePgvector() throws Exception {
        Path out = directory.resolve("full");
        Path script = Path.of("../distribution/build.sh").toAbsolutePath();
        Exit built = Exit.of(
                new ProcessBuilder("sh", script.toString(), version(), "2026-01-01T00:00:00Z", out.toString(), "full")
                        .redirectErrorStream(true)
                        .start());
        assertEquals(0, built.code(), built.output());
        assertFalse(children(out).stream().anyMatch(file -> file.toString().endsWith("_all.deb")));
        run("tar", "-xzf", out.resolve("spg99-" + version() + ".tar.gz").toString(), "-C", directory.toString());
        Path home = directory.resolve("spg99-" + version());
        String licences = Files.readString(home.resolve("postgres/conda-forge-17/licenses/PACKAGES.txt"));
        assertTrue(licences.contains("pgvector"), licences);

        assertRunsTheMainJob(home.resolve("spg99").toString(), "CREATE EXTENSION vector");
    }

    private static String version() throws IOException {
        return String.valueOf(made(".tar.gz").getFileName()).replaceFirst("spg99-(.*?)(-image-.*)?\\.tar\\.gz", "$1");
    }

    private Path extractDebiansPackage() throws Exception {
        assumeTrue(Program.succeeds("dpkg-deb", "--version"), "dpkg-deb is not installed");
        Path root = directory.resolve("root");
        run("dpkg-deb", "--extract", made(".deb").toString(), root.toString());
        return root;
    }

    /** The commands {@code bench} and {@code verify} work, although a node's class path has none of their classes. */
    private void assertHasTheTools(String launcher, Path home) throws Exception {
        assertTrue(run(launcher, "verify", "wal", "--seeds", "1", "--trace")
                        .lines()
                        .count()
                > 100);
        assertTrue(run(launcher, "bench", "--help").contains("cold-start"));
        for (Path file : children(home.resolve("lib"))) {
            try (ZipFile jar = new ZipFile(file.toFile())) {
                assertEquals(
                        List.of(),
                        jar.stream()
                                .map(ZipEntry::getName)
                                .filter(NOT_FOR_NODES.asPredicate())
                                .toList(),
                        file.toString());
            }
        }
    }

    /** A database is created, written, put to sleep, and woken by a connection. */
    private void assertRunsTheMainJob(String launcher, String... moreStatements) throws Exception {
        Process launched = command(
                        launcher,
                        "dev",
                        "--http-port",
                        String.valueOf(ReservedPorts.next()),
                        "--gateway-port",
                        String.valueOf(ReservedPorts.next()))
                .start();
        try (DevProcess dev = DevProcess.ready(launched, elsewhere.resolve(".spg99"))) {
            run(launcher, "db", "create", "demo/shop");
            assertEquals(
                    Optional.of("spg99 " + version()),
                    run(launcher, "--version").lines().findFirst());
            String nodes = run(launcher, "nodes");
            assertTrue(nodes.contains(version()), nodes);
            // The guard is built with the package.
            String libraries = query(dev, "SHOW shared_preload_libraries");
            assertTrue(libraries.contains("spg99_guard"), libraries);
            try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("shop"), dev.user(), dev.password());
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE item AS SELECT generate_series(1, 1000) AS id");
                for (String sql : moreStatements) {
                    statement.execute(sql);
                }
            }
            dev.api().stop("demo", "shop");
            assertEquals("500500", query(dev, "SELECT sum(id) FROM item"));
            dev.stop();
        }
        assertEquals(128 + 15, launched.exitValue());
    }

    private static String query(DevProcess dev, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("shop"), dev.user(), dev.password());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }

    @Test
    void givenDebiansPackage_whenTheFilesOfNodesInItAreChecked_thenTheyAreRight() throws Exception {
        Path root = extractDebiansPackage();
        String launcher = root.resolve("usr/bin/spg99").toString();
        String machine = run(
                launcher,
                "config",
                "check",
                "--offline",
                root.resolve("etc/spg99/node.conf").toString());
        assertTrue(machine.contains("control"), machine);
        for (String name : List.of("alerts.yml", "prometheus.yml", "dashboard.json")) {
            Path packaged = root.resolve("usr/share/spg99/monitoring").resolve(name);
            assertEquals(-1, Files.mismatch(Path.of("..", "monitoring", name), packaged), name);
        }

        Path kubernetes = root.resolve("usr/share/doc/spg99/kubernetes");
        assertTrue(Files.isExecutable(kubernetes.resolve("create-tokens.sh")));
        Path chart = Path.of("..", "distribution", "kubernetes", "spg99");
        for (Path file : files(chart).stream().filter(Files::isRegularFile).toList()) {
            Path packaged = kubernetes.resolve("spg99").resolve(chart.relativize(file));
            assertFalse(Files.isSymbolicLink(packaged), packaged::toString);
            String expected = Files.readString(file);
            if (file.endsWith("Chart.yaml")) {
                expected = expected.replaceAll("(?m)^(version|appVersion): .*", "$1: " + version());
            }
            assertEquals(expected, Files.readString(packaged), packaged::toString);
        }
    }

    @Test
    void theManualInThePackageHasTheChangelog_andItsLinksWork() throws Exception {
        Path manual = extractDebiansPackage().resolve("usr/share/doc/spg99");
        List<String> pages = Pattern.compile("]\\(([^)#:]+\\.md)")
                .matcher(Files.readString(manual.resolve("CHANGELOG.md")))
                .results()
                .map(link -> link.group(1))
                .toList();

        assertTrue(pages.contains("operations/upgrades.md"), pages::toString);
        for (String page : pages) {
            assertTrue(Files.exists(manual.resolve(page)), page);
        }
    }

    @Test
    void debiansPackageNamesItsCommit_andSortsBetweenEarlierAndLaterBuilds() throws Exception {
        assumeTrue(Program.succeeds("dpkg-deb", "--version"), "dpkg-deb is not installed");
        String debian =
                run("dpkg-deb", "--field", made(".deb").toString(), "Version").strip();

        assertTrue(debian.matches("[0-9.]+~\\d{14}\\.([0-9a-f]{8}(\\.modified)?|unknown)"), debian);
        assertEquals(version().replaceFirst("-", "~").replace('-', '.'), debian);
        run("dpkg", "--compare-versions", debian, "gt", "0.1.0~SNAPSHOT");
        run("dpkg", "--compare-versions", debian, "lt", debian.replaceFirst("~.*", "~29990101000000.00000000"));
    }
}
