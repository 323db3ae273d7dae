package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.SsoLogin;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Follows the guide to sign-in with a real Keycloak. It types the page's own commands, with other ports. */
@Slow.Control
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class KeycloakIT {

    private static final Path GUIDE = Path.of("..", "docs", "guide", "sign-in.md");

    private static final Pattern BLOCK =
            Pattern.compile("(?s)(?:<!-- not run: KeycloakIT runs it -->\n```sh|```hocon)\n(.*?)```");

    /** Keycloak builds itself at its first start. */
    private static final Duration START_LIMIT = Duration.ofMinutes(10);

    private final Deque<AutoCloseable> started = new ArrayDeque<>();

    // The test sets it first, after it has found its tools.
    @SuppressWarnings("NullAway.Init")
    private Path home;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : started) {
            resource.close();
        }
    }

    @Test
    @LongRunning
    void theGuideLeadsFromAnEmptyKeycloakToADevelopersDeparture() throws Exception {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        Path archive = archive();
        home = DevProcess.temporaryDirectory();
        started.push(() -> FileTree.delete(home));
        Path keycloak = Files.createDirectory(home.resolve("keycloak"));
        Path operator = Files.createDirectory(home.resolve("operator"));
        Path developer = Files.createDirectory(home.resolve("developer"));
        run(keycloak, "tar -xzf '%s' --strip-components=1".formatted(archive));
        installLauncher(operator);
        String port = String.valueOf(ReservedPorts.next());
        Deque<String> blocks = blocks(port, String.valueOf(ReservedPorts.next()));

        startKeycloak(keycloak, blocks.pop());
        run(keycloak, blocks.pop());
        Path settings = Files.writeString(operator.resolve("sign-in.conf"), blocks.pop());
        DevProcess dev = DevProcess.start(
                operator.resolve(".spg99"),
                Map.of("HOME", home.toString()),
                "--config",
                settings.toString(),
                "--http-port",
                port);
        started.push(dev);
        run(operator, blocks.pop());

        Browser browser = Browser.start();
        started.push(browser);
        browser.open(dev.get("api_url") + "/#/databases/shop/main/tables");
        signIn(browser);
        browser.click("dialog label", "production");
        browser.click("dialog button[type=submit]", "");
        browser.see("nav .person", "developer@example.com");
        browser.see(".grid td", "lamp");

        for (String command : blocks.pop().lines().toList()) {
            SsoLogin login = new SsoLogin(start(developer, command));
            browser.open("about:blank");
            browser.open(login.awaitLink());
            login.confirmIn(browser);
        }
        assertTrue(run(developer, blocks.pop()).contains("lamp"));
        String psql = "psql \"$(cat production.dsn)\" -v VERBOSITY=verbose -c ";
        assertTrue(run(developer, psql + "'SELECT name FROM item'").contains("lamp"));
        assertFails(developer, psql + "'DELETE FROM item'", "25006");

        run(keycloak, blocks.pop());
        String audit = run(operator, blocks.pop());
        assertTrue(audit.contains("signIn"), audit);
        assertEquals(List.of(), List.copyOf(blocks), "blocks that have not run");

        Awaitility.await("the end of the login")
                .untilAsserted(() -> assertFails(developer, psql + "'SELECT 1'", "password authentication failed"));
        assertFails(developer, "spg99 --profile branches psql shop/trial -c 'SELECT 1'", "sign");
        browser.open("about:blank");
        browser.open(dev.get("api_url"));
        signIn(browser);
        browser.see("body", "Account is disabled");
        assertFalse(browser.shows("nav .person", ""));
    }

    private static Path archive() throws IOException {
        Path directory = InstalledTools.directory("clients/keycloak/lib");
        assumeTrue(Files.isDirectory(directory), "Keycloak is not installed: run .ci/install");
        try (Stream<Path> files = Files.list(directory)) {
            return files.findFirst().orElseThrow();
        }
    }

    private static Deque<String> blocks(String consolePort, String keycloakPort) throws IOException {
        return BLOCK.matcher(Files.readString(GUIDE))
                .results()
                .map(block -> Pattern.compile("\\b8[01]80\\b")
                        .matcher(block.group(1))
                        .replaceAll(port -> port.group().equals("8080") ? consolePort : keycloakPort))
                .collect(Collectors.toCollection(ArrayDeque::new));
    }

    /** The operator's directory is also on everybody's PATH. */
    private static void installLauncher(Path directory) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("spg99"), "#!/bin/sh\nexec '%s' \"$@\"\n".formatted(Cli.LAUNCHER)),
                PosixFilePermissions.fromString("rwx------"));
    }

    private void startKeycloak(Path directory, String commands) throws IOException {
        Cli.Running keycloak = start(directory, commands);
        started.push(() -> {
            List<ProcessHandle> children = keycloak.process().descendants().toList();
            children.forEach(ProcessHandle::destroyForcibly);
            Program.end(keycloak.process(), WaitLimits.HANG);
            children.forEach(child -> child.onExit().join());
        });
        Awaitility.await("Keycloak").atMost(START_LIMIT).until(() -> {
            String printed = Files.readString(keycloak.out());
            assertTrue(keycloak.process().isAlive(), printed + Files.readString(keycloak.err()));
            return printed.contains("Listening on");
        });
    }

    private static void signIn(Browser browser) {
        browser.click("button", "Sign in with company");
        browser.write("#username", "developer");
        browser.write("#password", "first-password");
        browser.click("#kc-login", "");
    }

    private Cli.Running start(Path directory, String commands) throws IOException {
        Path out = Files.createTempFile(home, "out", "");
        Path err = Files.createTempFile(home, "err", "");
        ProcessBuilder builder = new ProcessBuilder("bash", "-eu", "-o", "pipefail", "-c", commands)
                .directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment()
                .keySet()
                .removeAll(List.of("SPG99_URL", "SPG99_TOKEN", "SPG99_PROFILE", "XDG_CONFIG_HOME"));
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        home.toString(),
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        // Java takes its home directory from the system, and kcadm.sh stores its login there.
                        "KC_OPTS",
                        "-XX:TieredStopAtLevel=1 -Duser.home=" + home,
                        "JAVA_OPTS_APPEND",
                        "-XX:TieredStopAtLevel=1",
                        "PATH",
                        home.resolve("operator") + File.pathSeparator + System.getenv("PATH")));
        return new Cli.Running(builder.start(), out, err);
    }

    private String run(Path directory, String commands) throws IOException, InterruptedException {
        return start(directory, commands).await().good().out();
    }

    private void assertFails(Path directory, String commands, String cause) throws IOException, InterruptedException {
        Cli.Outcome outcome = start(directory, commands).await();
        assertNotEquals(0, outcome.exitCode(), outcome::toString);
        assertTrue(outcome.err().contains(cause), outcome::toString);
    }
}
