package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.process.Program;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ./spg99} itself, a copy of it in a clone without sources, on a machine whose JDKs and Maven are shell scripts. */
class LauncherTest {

    /** A node of 0.6.0 looks for this name in the command lines of its machine. */
    private static final String NODE_MARK = "-Dspg99.former.main=io.spg99.cluster.cli.Main";

    /** Where it looks for JDKs by itself: here they are looked for below {@link #machine}. */
    private static final List<String> PLACES =
            List.of("/usr/lib/jvm", "/usr/java", "/opt/java", "/opt/jdk", "/opt/homebrew", "/Library/Java");

    private static final List<String> TOOLS = List.of(
            "cat",
            "chmod",
            "date",
            "dirname",
            "env",
            "find",
            "flock",
            "grep",
            "head",
            "mkdir",
            "mkfifo",
            "mktemp",
            "mv",
            "readlink",
            "rm",
            "sed",
            "setpriv",
            "sh",
            "sleep",
            "tee",
            "true");

    @TempDir
    Path machine;

    private final Map<String, String> environment = new HashMap<>();
    private Path launcher;
    private Path path;

    @BeforeEach
    void makeMachine() throws IOException {
        Path clone = Files.createDirectories(machine.resolve("clone"));
        String script = Files.readString(Path.of("..", "spg99"));
        for (String place : PLACES) {
            assertTrue(script.contains(" " + place), place);
            script = script.replace(" " + place, " " + machine + place);
        }
        launcher = program(clone.resolve("spg99"), script);
        Files.createFile(clone.resolve("pom.xml"));
        path = Files.createDirectories(machine.resolve("bin"));
        for (String tool : TOOLS) {
            for (String place : List.of("/usr/bin", "/bin")) {
                Path program = Path.of(place, tool);
                if (Files.exists(program)) {
                    program(path.resolve(tool), "#!/bin/sh\nexec %s \"$@\"\n".formatted(program));
                }
            }
        }
        environment.put("PATH", path.toString());
        environment.put("HOME", machine.resolve("home").toString());
        environment.put("TMPDIR", machine.toString());
        maven("mkdir -p distribution/target/dist/lib && : >distribution/target/dist/lib/a.jar");
    }

    private static Path program(Path file, String text) throws IOException {
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.writeString(file, text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private void maven(String work) throws IOException {
        program(path.resolve("mvn"), "#!/bin/sh\necho \"$@\" >>" + log("mvn") + "\n" + work + "\n");
    }

    /** Of what was called. */
    private Path log(String program) {
        return machine.resolve(program + ".log");
    }

    private Path jre(String home, int version) throws IOException {
        Path directory = machine.resolve(home);
        program(
                directory.resolve("bin/java"),
                "#!/bin/sh\necho \"%d $*\" >>%s\ncase \"$*\" in *--train*) ;; *) echo \"run by %d\"; exit 7 ;; esac\n"
                        .formatted(version, log("java"), version));
        Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"" + version + ".0.1\"\n");
        return directory;
    }

    private Path jdk(String home, int version) throws IOException {
        Path directory = jre(home, version);
        program(directory.resolve("bin/javac"), "#!/bin/sh\n");
        return directory;
    }

    private record Outcome(int exitCode, List<String> output) {}

    private Outcome run(String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(launcher.toString()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(30, TimeUnit.SECONDS), output);
        return new Outcome(process.exitValue(), output.lines().toList());
    }

    private void assertRefused(String... hints) throws Exception {
        Outcome outcome = run("dev");
        assertEquals(1, outcome.exitCode(), outcome.toString());
        String last = outcome.output().getLast();
        assertTrue(last.startsWith("spg99: "), outcome.toString());
        for (String hint : hints) {
            assertTrue(last.contains(hint), outcome.toString());
        }
    }

    private void assertRunBy(int version, Outcome outcome) {
        assertEquals(7, outcome.exitCode(), outcome.toString());
        assertEquals("run by " + version, outcome.output().getLast(), outcome.toString());
    }

    @Test
    void givenJava17AsTheDefault_whenANewerJdkLiesBesideIt_thenThatOneRunsAndOneBuildIsEnough() throws Exception {
        environment.put("JAVA_HOME", jdk("usr/lib/jvm/java-17", 17).toString());
        Files.createSymbolicLink(path.resolve("java"), machine.resolve("usr/lib/jvm/java-17/bin/java"));
        Files.createSymbolicLink(path.resolve("javac"), machine.resolve("usr/lib/jvm/java-17/bin/javac"));
        jdk("usr/lib/jvm/java-21", 21);
        jdk("home/.jdks/jdk-25", 25);
        jre("opt/jdk-26", 26);

        assertRunBy(25, run("dev", "--data", "two words"));
        assertRunBy(25, run("dev"));

        List<String> calls = Files.readAllLines(log("java"));
        assertEquals(3, calls.size(), calls.toString());
        assertTrue(calls.get(0).contains(" --train "), calls.toString());
        assertTrue(calls.get(1).endsWith(" io.spg99.server.cli.ServerMain dev --data two words"), calls.toString());
        assertEquals(1, Files.readAllLines(log("mvn")).size());
    }

    @Test
    void givenANewClone_whenCommandsRun_thenTheToolsAreBuiltOnlyWhenNeededAndNothingIsChecked() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        for (String command : List.of("dev", "bench", "verify", "dev")) {
            assertRunBy(25, run(command));
        }

        List<String> builds = Files.readAllLines(log("mvn"));
        assertEquals(
                List.of(true, false),
                builds.stream().map(build -> build.contains(" -Dnode.only ")).toList());
        assertTrue(builds.stream().noneMatch(build -> build.contains("-Dchecked")), builds::toString);
    }

    @Test
    void givenACloneThatWasBuiltWithTheChecks_whenItIsBuiltAgain_thenItKeepsThem() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        Files.createFile(Files.createDirectories(machine.resolve("clone/test-rules/target"))
                .resolve("spotless-index"));

        assertRunBy(25, run("dev"));

        assertTrue(Files.readString(log("mvn")).contains(" -Dchecked "));
    }

    @Test
    void givenAJdkThatIsNamed_whenItIsNewEnough_thenItRunsWhateverLiesBeside() throws Exception {
        jdk("usr/lib/jvm/java-27", 27);
        environment.put("JAVA_HOME", jdk("somewhere/java-26", 26).toString());
        assertRunBy(26, run("dev"));
        environment.put("SPG99_JAVA_HOME", jdk("somewhere/java-25", 25).toString());
        assertRunBy(25, run("dev"));
        environment.put("SPG99_JAVA_HOME", jdk("somewhere/java-24", 24).toString());
        assertRunBy(26, run("dev"));
    }

    @Test
    void givenABuiltClone_whenOnlyTheLauncherIsNew_thenItsOptionsAreUsedWithoutABuild() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        assertRunBy(25, run("dev"));
        Path dist = machine.resolve("clone/distribution/target/dist");
        changeLauncherAfter(dist.resolve("built"), "-Xmx1g", "-Xmx2g");

        assertRunBy(25, run("dev"));

        assertTrue(Files.readAllLines(dist.resolve("jvm.options")).contains("-Xmx2g"));
        assertEquals(1, Files.readAllLines(log("mvn")).size());
    }

    @Test
    void givenABuiltClient_whenOnlyTheLauncherIsNew_thenItsOptionsAreUsedWithoutABuild() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        maven("mkdir -p client/target/dist/lib && : >client/target/dist/lib/client-1.jar");
        assertRunBy(25, run("db", "list"));
        Path dist = machine.resolve("clone/client/target/dist");
        changeLauncherAfter(dist.resolve("built"), "-Xmx512m", "-Xmx600m");

        assertRunBy(25, run("db", "list"));

        assertTrue(Files.readAllLines(dist.resolve("jvm.options")).contains("-Xmx600m"));
        // Without this, Java prints a warning when an import reads zstd.
        assertTrue(Files.readAllLines(dist.resolve("jvm.options")).contains("--enable-native-access=ALL-UNNAMED"));
        assertEquals(1, Files.readAllLines(log("mvn")).size());
    }

    private void changeLauncherAfter(Path built, String text, String replacement) throws IOException {
        program(launcher, Files.readString(launcher).replace(text, replacement));
        // The clock of files may not have ticked since.
        Instant time = Files.getLastModifiedTime(built).toInstant();
        Files.setLastModifiedTime(launcher, FileTime.from(time.plusMillis(1)));
    }

    @Test
    void givenAPackage_whenACommandRuns_thenOnlyBenchAndVerifyHaveTheToolsOnTheirClassPath() throws Exception {
        Path home = unpack();
        jre("usr/lib/jvm/jre-25", 25);
        environment.put("SPG99_TRAINING", "off");
        String withTools = " -cp %s/lib/a.jar:%s/tools/c.jar io.spg99.server.cli.ServerMain ".formatted(home, home);
        for (String command : List.of("bench read", "verify wal", "bench")) {
            assertRunBy(25, run(command.split(" ", -1)));
            assertTrue(calls().getLast().endsWith(withTools + command), calls().getLast());
        }
        for (String command : List.of("dev", "node", "join", "config", "postgres", "doctor")) {
            assertRunBy(25, run(command));
            assertFalse(calls().getLast().contains(" -cp "), calls().getLast());
        }
        List<String> options =
                Files.readAllLines(machine.resolve("home/.cache/spg99" + home + "/platform/jvm.options"));
        assertEquals('"' + home.resolve("lib/a.jar").toString() + '"', options.get(options.indexOf("-cp") + 1));
    }

    @Test
    void givenAPackage_whenHelpOrCompletionIsAskedFor_thenTheProgramOfThatCommandAnswers_andTheVersionNeedsNone()
            throws Exception {
        unpack();
        Path java = jre("usr/lib/jvm/jre-25", 25);
        Files.writeString(java.resolve("release"), "JAVA_RUNTIME_VERSION=\"25.0.1+8\"\n", StandardOpenOption.APPEND);

        assertEquals(new Outcome(0, List.of("spg99 1.0", "Java 25.0.1+8")), run("--version"));
        assertFalse(Files.exists(log("java")));
        for (String command : List.of(
                "dev --help",
                "help bench",
                "bench read -h",
                "node --config x --help",
                "-h doctor",
                "complete-words -- dev --gate",
                "complete-words -- help bench cold")) {
            assertRunBy(25, run(command.split(" ", -1)));
            assertTrue(calls().getLast().endsWith(" io.spg99.server.cli.ServerMain " + command), calls().getLast());
        }
        for (String command : List.of("help", "help db", "complete-words -- dev", "complete-words -- db dev x")) {
            assertRunBy(25, run(command.split(" ", -1)));
            assertTrue(calls().getLast().endsWith(" io.spg99.client.Main " + command), calls().getLast());
        }
        assertFalse(calls().stream().anyMatch(call -> call.contains("--train")), "help starts no platform");
        launcher = program(machine.resolve("full"), "#!/bin/sh\nexec '%s' --version >/dev/full\n".formatted(launcher));
        assertEquals(new Outcome(1, List.of("spg99: cannot write the output")), run());
    }

    @Test
    void givenACloneThatIsNotBuilt_whenATabFollowsACommandOfTheServer_thenNoBuildBegins() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);

        assertEquals(new Outcome(0, List.of()), run("complete-words", "--", "dev", "--gate"));
        assertFalse(Files.exists(log("mvn")));
    }

    /** Each archive is recorded with the options of its file. */
    @Test
    void givenJdk25_whenItRecordsClasses_thenBothArchivesLeaveOutTheCodeForThisProcessor() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        assertRunBy(25, run("dev"));
        maven("mkdir -p client/target/dist/lib && : >client/target/dist/lib/client-1.jar");
        assertRunBy(25, run("db", "list"));

        for (String module : List.of("distribution", "client")) {
            String options = Files.readString(machine.resolve("clone/" + module + "/target/dist/jvm.options"));
            assertTrue(options.contains("-XX:+UnlockDiagnosticVMOptions\n-XX:-AOTAdapterCaching\n"), options);
        }
    }

    @Test
    void givenNoJdkThatIsNewEnough_whenStarted_thenOneLineSaysWhatToInstall() throws Exception {
        assertRefused("JDK 25 or newer", "found none", "SPG99_JAVA_HOME");
        jdk("usr/lib/jvm/java-24", 24);
        jre("usr/lib/jvm/jre-25", 25);
        assertRefused("JDK 25 or newer", "found 24.");
        assertEquals(1, run("dev").output().size());
    }

    @Test
    void givenNoMaven_whenThereIsSomethingToBuild_thenOneLineSaysWhatToInstall() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        Files.delete(path.resolve("mvn"));
        assertRefused("needs Maven");
        assertEquals(1, run("dev").output().size());
    }

    @Test
    void givenABuildThatFails_whenStarted_thenItsErrorsAreShownAndTheNextStartBuildsAgain() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        maven("echo '[INFO] Building all 1/7'; echo '[ERROR] no such symbol'; exit 1");
        Outcome outcome = run("dev");
        assertTrue(outcome.output().contains("[ERROR] no such symbol"), outcome.toString());
        assertRefused("the build failed", "build.log");
        assertEquals(2, Files.readAllLines(log("mvn")).size());
    }

    @Test
    void givenAService_whenItHasNothingButAPath_thenItStarts() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        environment.keySet().retainAll(List.of("PATH"));
        assertRunBy(25, run("dev"));
        assertRunBy(25, run("dev"));
    }

    @Test
    void givenNoDirectoryForTemporaryFiles_whenItIsBuilt_thenAnotherOneIsTaken() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        environment.put("TMPDIR", machine.resolve("nothing").toString());
        assertRunBy(25, run("dev"));
        assertTrue(Files.readAllLines(log("java")).getFirst().contains(" --train "));
    }

    @Test
    void givenACloneWhosePathHasASpace_whenItIsCalledThroughALinkFromElsewhere_thenItFindsItself() throws Exception {
        jdk("usr/lib/jvm/java-25", 25);
        Path clone = Files.move(machine.resolve("clone"), machine.resolve("a clone"));
        Path first = Files.createSymbolicLink(machine.resolve("first"), clone.resolve("spg99"));
        launcher =
                Files.createSymbolicLink(path.resolve("second"), Path.of("..").resolve(first.getFileName()));
        assertRunBy(25, run("dev"));
        String archive =
                clone.resolve("distribution/target/dist/classes.archive").toString();
        String options = Files.readString(clone.resolve("distribution/target/dist/jvm.options"));
        assertTrue(options.contains("\"-XX:AOTCache=" + archive + "\""), options);
    }

    /** Makes the clone a package, which nobody may write to. */
    private Path unpack() throws IOException {
        Path home = machine.resolve("clone");
        Files.delete(home.resolve("pom.xml"));
        Files.createFile(Files.createDirectory(home.resolve("lib")).resolve("a.jar"));
        Files.createFile(Files.createDirectory(home.resolve("client")).resolve("b.jar"));
        Files.createFile(Files.createDirectory(home.resolve("tools")).resolve("c.jar"));
        Files.writeString(home.resolve("RELEASE"), "1.0 abc\n");
        Files.delete(path.resolve("mvn"));
        return Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("r-xr-xr-x"));
    }

    private void awaitTrainings(Path cache, int number, String release) {
        Awaitility.await("what the first start leaves for later ones")
                .atMost(Duration.ofSeconds(20))
                .until(() -> Files.exists(cache.resolve("built"))
                        && Files.readString(cache.resolve("built")).contains(release));
        assertEquals(
                number,
                calls().stream().filter(call -> call.contains(" --train ")).count());
    }

    private List<String> calls() {
        try {
            return Files.readAllLines(log("java"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void givenAPackage_whenThereIsNothingButAJavaRuntime_thenItLearnsOnceAndKeepsThatInTheUsersCache()
            throws Exception {
        Path home = unpack();
        Path cache = machine.resolve("home/.cache/spg99" + home + "/platform");
        jre("usr/lib/jvm/jre-25", 25);
        assertRunBy(25, run("config", "check", "node.conf"));
        assertFalse(Files.exists(cache.resolve("built")));
        assertRunBy(25, run("dev"));
        awaitTrainings(cache, 1, "1.0 abc");
        assertRunBy(25, run("dev"));
        assertTrue(calls().getLast().startsWith("25 @" + cache.resolve("trained.options")), calls().toString());
        String options = Files.readString(cache.resolve("trained.options"));
        assertTrue(options.contains(home + "/lib/a.jar"), options);
        assertTrue(options.contains("-XX:AOTCache=" + cache), options);

        Files.writeString(home.resolve("RELEASE"), "1.1 abd\n");
        assertRunBy(25, run("dev"));
        awaitTrainings(cache, 2, "1.1 abd");
        try (Stream<Path> files = Files.list(home)) {
            assertEquals(5, files.count());
        }
    }

    @Test
    void givenAPackage_whenThereIsNoPlaceForItsCache_thenOneLineSaysWhatToDo() throws Exception {
        unpack();
        jre("usr/lib/jvm/jre-25", 25);
        environment.put("SPG99_CACHE", "/proc/cache");
        assertRefused("/proc/cache", "SPG99_CACHE");
        environment.put("SPG99_CACHE", machine.resolve("cache").toString());
        environment.put("SPG99_TRAINING", "off");
        assertRunBy(25, run("dev"));
    }

    @Test
    void givenTwoSourcesWithPasswords_thenNeitherIsTakenOrPrinted() throws Exception {
        assertEquals(
                new Outcome(2, List.of("spg99: --from is given twice; give it once")),
                run(
                        "db",
                        "import",
                        "a/b",
                        "--from",
                        "postgres://u:one@localhost/a",
                        "--from=postgres://u:two@localhost/b"));
    }

    /** Returns the options that follow the file of options, in the command's call of Java. */
    private String addedOptions(String... arguments) throws Exception {
        assertEquals(7, run(arguments).exitCode());
        return calls().getLast()
                .replaceFirst("^\\S+ @\\S+ ?(.*?) ?" + NODE_MARK + " io.spg99.server.cli.ServerMain .*", "$1");
    }

    @Test
    void givenANodesFile_whenItStarts_thenItGetsTheChosenHeapAndCollectorUnlessTheOperatorNamesOthers()
            throws Exception {
        Path java = jdk("usr/lib/jvm/java-25", 25).resolve("bin/java");
        program(
                java,
                Files.readString(java)
                        .replace(
                                "*--train*) ;;",
                                "*--train*) ;; *JvmChoice*) printf '[warning] -Xshare\\n-Xmx4096m\\n-XX:+UseG1GC\\n' ;;"));
        String file = Files.createFile(machine.resolve("a node.conf")).toString();
        String chosen = "-Xmx4096m -XX:-UseSerialGC -XX:+UseG1GC";
        assertEquals(chosen, addedOptions("node", "--config", file));
        assertEquals(chosen, addedOptions("doctor", "--config=" + file));
        assertEquals("", addedOptions("dev", "--config", file));

        environment.put("SPG99_JAVA_OPTS", "-Xmx2g");
        assertEquals(chosen + " -Xmx2g", addedOptions("node", "--config", file));
        environment.put("SPG99_JAVA_OPTS", "-XX:+UseZGC");
        assertEquals("-Xmx4096m -XX:-UseSerialGC -XX:+UseZGC", addedOptions("node", "--config", file));
        assertEquals("-XX:-UseSerialGC -XX:+UseZGC", addedOptions("dev"));
        Path own = Files.writeString(machine.resolve("options"), "-Xmx2g\n\"-XX:+UseParallelGC\"\n");
        environment.put("SPG99_JAVA_OPTS", "@" + own);
        assertEquals("-XX:-UseSerialGC @" + own, addedOptions("node", "--config", file));
    }

    @Test
    void givenARealJava_whenANodeStarts_thenTheChoiceIsMadeFromItsFile() throws Exception {
        Path java = jdk("usr/lib/jvm/java-25", 25).resolve("bin/java");
        String real = "*JvmChoice*) shift; exec '%s/bin/java' -cp '%s' \"$@\" ;;"
                .formatted(System.getProperty("java.home"), System.getProperty("java.class.path"));
        program(java, Files.readString(java).replace("*--train*) ;;", "*--train*) ;; " + real));
        environment.put("ROLES", "gateway");
        Path file = Files.writeString(
                machine.resolve("node.conf"), "spg99.node.roles = ${ROLES}\nspg99.cluster.seeds = [\"db1:17355\"]");

        String options = addedOptions("node", "--config", file.toString());

        assertTrue(options.matches("-Xmx[0-9]+m -XX:-UseSerialGC -XX:\\+Use(G1|Serial)GC"), options);
    }

    private void node(String work) throws IOException {
        Path home = jdk("usr/lib/jvm/java-25", 25);
        program(home.resolve("bin/java"), """
                #!/bin/sh
                case "$*" in *--train*) exit ;; esac
                echo "$*" >>%s
                %s""".formatted(log("node"), work));
    }

    @Test
    void givenAClone_whenANodeStarts_thenTheModuleOfPostgresIsNoPlaceOfBuilds() throws Exception {
        node("echo \"$SPG99_POSTGRES_BUILDS\" >" + log("builds"));

        assertEquals(0, run("node", "--config", "a file").exitCode());

        String places = Files.readString(log("builds")).strip();
        assertTrue(places.endsWith("/opt/spg99-postgres"), places);
    }

    @Test
    void givenANodeThatWantsToStartAgain_whenItHasEnded_thenItIsStartedUntilItEndsOtherwise() throws Exception {
        node("""
                [ $(grep -c . %s) -gt 1 ] || exit 75
                exit 3
                """.formatted(log("node")));
        assertEquals(3, run("node", "--config", "a file").exitCode());
        List<String> calls = Files.readAllLines(log("node"));
        assertEquals(2, calls.size(), calls.toString());
        assertEquals(calls.getFirst(), calls.getLast());
        assertTrue(calls.getLast().endsWith(" node --config a file"), calls.toString());
    }

    @Test
    void givenANode_whenItsLauncherIsToldToEnd_thenTheNodeIsToldAndItsEndIsAwaited() throws Exception {
        node("""
                trap 'kill $!; echo told; exit 143' TERM
                echo up
                sleep 20 >/dev/null 2>&1 &
                wait
                """);
        assertEquals(143, endNode("TERM"));
        assertEquals(130, endNode("INT"));
    }

    private int endNode(String signal) throws Exception {
        // What runs in the background of a script ignores SIGINT, and so would the launcher if the tests did.
        ProcessBuilder builder = new ProcessBuilder("env", "--default-signal=INT", launcher.toString(), "node");
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        try (BufferedReader lines = process.inputReader()) {
            assertEquals("up", lines.readLine());
            assertTrue(Program.succeeds("kill", "-" + signal, String.valueOf(process.pid())));
            assertEquals("told", lines.readLine());
        }
        assertTrue(process.waitFor(30, TimeUnit.SECONDS));
        return process.exitValue();
    }

    /** Makes the client answer as it does for {@code spg99 psql}, with a program that does this work. */
    private void connectedProgram(String work) throws IOException {
        unpack();
        Path program = program(machine.resolve("connected"), "#!/bin/sh\n" + work);
        program(jre("usr/lib/jvm/jre-25", 25).resolve("bin/java"), """
                #!/bin/sh
                echo '# spg99 runs this'
                echo 'exec ${spg99_wrappers-} %s'
                """.formatted(program));
    }

    private Outcome runInShell(String line) throws Exception {
        Path spg99 = launcher;
        launcher = program(machine.resolve("line"), "#!/bin/sh\ncd '%s'\n%s\n".formatted(machine, line));
        try {
            return run(spg99.toString());
        } finally {
            launcher = spg99;
        }
    }

    @Test
    void givenAProgramThatIgnoresAFullOutput_whenItHasDoneAllItsWork_thenTheCommandFails() throws Exception {
        connectedProgram("""
                /usr/bin/head -c 200000 /dev/zero 2>/dev/null
                [ $? != 141 ] || exit 141
                exit "$CODE"
                """);
        for (String command : List.of("psql a/b", "pgbench a/b", "pg_dump a/b --version")) {
            Outcome outcome = runInShell("CODE=0 \"$1\" %s >/dev/full".formatted(command));

            assertEquals(1, outcome.exitCode(), command + outcome);
            assertEquals("spg99: cannot write the output", outcome.output().getLast());
        }
        assertEquals(3, runInShell("CODE=3 \"$1\" psql a/b >/dev/full").exitCode());
    }

    @Test
    void givenAFileForOutputAndErrors_thenTheProgramKeepsItsInputItsOrderAndItsExitCode() throws Exception {
        connectedProgram("read -r line 2>/dev/null; echo $line; echo two >&2; echo three; exit 3");

        assertEquals(new Outcome(3, List.of()), runInShell("echo one | \"$1\" psql a/b >out 2>&1"));
        assertEquals("one\ntwo\nthree\n", Files.readString(machine.resolve("out")));
        assertEquals(new Outcome(3, List.of("two")), runInShell("\"$1\" psql a/b >out <&-"));
    }

    @Test
    void givenAPipeOrTheFileOfADump_thenTheProgramReplacesTheLauncher() throws Exception {
        connectedProgram("echo $$ >&2");
        for (String command : List.of("psql a/b", "psql a/b >/dev/null", "pg_dump a/b -Fc >out")) {
            List<String> ids = runInShell("echo $$; exec \"$1\" " + command).output();

            assertEquals(List.of(ids.getFirst(), ids.getFirst()), ids, command);
        }
    }

    @Test
    void givenAFileForTheOutput_whenTheLauncherGetsASignal_thenTheProgramGetsIt() throws Exception {
        connectedProgram("""
                trap 'kill $!; echo cancelled; exit 3' INT
                sleep 60 >/dev/null 2>&1 &
                echo $! $$ >&2
                wait
                """);
        assertEquals(3, signalProgram("INT"));
        assertEquals("cancelled\n", Files.readString(machine.resolve("out")));
        assertEquals(143, signalProgram("TERM"));
        assertEquals(137, signalProgram("KILL"));
    }

    private int signalProgram(String signal) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("env", "--default-signal=INT", launcher.toString(), "psql", "a/b")
                .redirectOutput(machine.resolve("out").toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        try (BufferedReader errors = process.errorReader()) {
            List<ProcessHandle> sleepAndProgram = Stream.of(errors.readLine().split(" ", -1))
                    .map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
                    .toList();
            assertTrue(Program.succeeds("kill", "-" + signal, String.valueOf(process.pid())));
            sleepAndProgram.getLast().onExit().get(30, TimeUnit.SECONDS);
            sleepAndProgram.getFirst().destroy();
        }
        assertTrue(process.waitFor(30, TimeUnit.SECONDS));
        return process.exitValue();
    }
}
