package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.InstalledPackage;
import io.spg99.harness.JavaProcess;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A shell on one machine. Its {@code spg99} is the package's launcher, or the checkout's if there is no package. */
final class Terminal {

    /** The launcher lowers the compilers' priority because of the second one, and the first must not wait. */
    private static final String JAVA_OPTIONS =
            "-Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompilerThreadPriority=-15";

    private final List<String> wrapper;
    private final Path home;
    private final Path data;
    private final Optional<InstalledPackage> installed;

    /**
     * @param wrapper runs a program on the machine
     * @param home    the directory in which commands are typed
     */
    Terminal(List<String> wrapper, Path home, Path data, Optional<InstalledPackage> installed) {
        this.wrapper = wrapper;
        this.home = home;
        this.data = data;
        this.installed = installed;
    }

    /** The directory with the launcher. */
    Path installation() {
        return installed.map(InstalledPackage::home).orElse(Path.of("..").toAbsolutePath());
    }

    /**
     * Makes the launcher run other jars than its own. The other tests have recorded the classes of these jars, which
     * halves the time of a start.
     *
     * @param otherBuild a class path, or empty for this build
     */
    void install(Optional<String> otherBuild) throws IOException {
        useOptions(JavaProcess.options(otherBuild));
    }

    /** Does the same without recording the classes. */
    void installForOneStart(String classPath) throws IOException {
        useOptions(JavaProcess.optionsForOneStart(classPath));
    }

    private void useOptions(List<String> ofBuild) throws IOException {
        List<String> options = FormerMain.addTo(ofBuild, home.resolve("former-main"));
        Files.write(
                javaOptions(), options.stream().map(word -> '"' + word + '"').toList());
    }

    /** The directory in which this machine remembers its PostgreSQL builds. */
    Path builds() {
        return home.resolve("builds");
    }

    private Path javaOptions() {
        return home.resolve("java.options");
    }

    /** @param output the name of the file that gets all output */
    Process begin(String command, String output) throws IOException {
        List<String> words = new ArrayList<>(wrapper);
        words.addAll(List.of("sh", "-c", "exec " + command));
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve(output).toFile());
        List<String> options = Stream.concat(
                        Stream.of(javaOptions()).filter(Files::exists).map(file -> "@" + file), Stream.of(JAVA_OPTIONS))
                .toList();
        Map<String, String> environment = builder.environment();
        if (installed.isPresent()) {
            installed.get().configure(environment, options);
        } else {
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put("SPG99_JAVA_OPTS", String.join(" ", options));
        }
        environment.merge("PATH", installation().toString(), (path, first) -> first + ":" + path);
        environment.put("SPG99_PASSPHRASE", "correct horse battery staple");
        environment.put("HOME", home.toString());
        environment.put("SPG99_NODE_DATA", data.toString());
        // A run on another major version has its build in the inherited directory.
        environment.merge("SPG99_POSTGRES_BUILDS", builds().toString(), (inherited, own) -> own + ":" + inherited);
        // The machines reach only each other.
        environment.put("no_proxy", "*");
        return builder.start();
    }

    String said(String output) throws IOException {
        return Files.readString(home.resolve(output));
    }

    /** Runs a command, which must end with this exit code, and returns its output. */
    String type(String command, int exitCode) throws IOException, InterruptedException {
        Process process = begin(command, "command.out");
        boolean ended = process.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
        process.destroyForcibly();
        String said = said("command.out");
        assertTrue(ended, command + " does not end: " + said);
        assertEquals(exitCode, process.exitValue(), command + ": " + said);
        return said;
    }
}
