package io.spg99.tests.deployment.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.yaml.snakeyaml.Yaml;

/**
 * Runs helm and kubectl. Each call names a kubeconfig with a reserved port on the loopback interface, and has no other
 * home or environment, so it cannot reach a cluster of the developer.
 */
final class Workstation {

    static final Path FILES =
            Path.of("..", "distribution", "kubernetes").toAbsolutePath().normalize();
    static final Path CHART = FILES.resolve("spg99");
    static final ObjectMapper JSON = new ObjectMapper();

    private final Path home;
    private final int port = ReservedPorts.next();
    private final String token = UUID.randomUUID().toString();

    record Result(int code, String output, String errors) {

        String success() {
            assertEquals(0, code, output + errors);
            return output;
        }

        void assertRefusal(String cause) {
            assertNotEquals(0, code, cause);
            assertTrue(errors.contains(cause), errors);
        }
    }

    Workstation(Path home) throws IOException {
        this.home = home;
        Files.writeString(kubeconfig(), """
                apiVersion: v1
                kind: Config
                clusters: [{name: test, cluster: {server: "%s", certificate-authority: "%s"}}]
                users: [{name: test, user: {token: "%s"}}]
                contexts: [{name: test, context: {cluster: test, user: test}}]
                current-context: test
                """.formatted(url(), certificate(), token));
        Files.setPosixFilePermissions(kubeconfig(), PosixFilePermissions.fromString("rw-------"));
    }

    Path home() {
        return home;
    }

    Path kubeconfig() {
        return home.resolve("kubeconfig");
    }

    /** The API server writes this file when it starts. */
    Path certificate() {
        return home.resolve("apiserver.crt");
    }

    int port() {
        return port;
    }

    String url() {
        return "https://127.0.0.1:" + port;
    }

    String token() {
        return token;
    }

    /** Skips the test if the program is missing. */
    static String program(String name) {
        Optional<Path> found = Program.find(name);
        assumeTrue(found.isPresent(), name + " is not installed: run .ci/install");
        return found.orElseThrow().toString();
    }

    ProcessBuilder command(List<String> words) {
        ProcessBuilder builder = new ProcessBuilder(words).directory(home.toFile());
        builder.environment().clear();
        builder.environment().put("HOME", home.toString());
        builder.environment().put("PATH", home.resolve("bin") + ":/usr/bin:/bin");
        return builder;
    }

    Result run(List<String> words) throws IOException, InterruptedException {
        Path output = Files.createTempFile(home, "command", ".out");
        Path errors = Files.createTempFile(home, "command", ".err");
        Process process = command(words)
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        process.getOutputStream().close();
        boolean ended = process.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        assertTrue(ended, words + " does not end: " + Files.readString(errors));
        return new Result(process.exitValue(), Files.readString(output), Files.readString(errors));
    }

    /** Runs helm, kubectl or a script that takes their options. */
    Result client(String path, String namespace, String... arguments) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(path, "--kubeconfig=" + kubeconfig(), "--namespace=" + namespace));
        words.addAll(List.of(arguments));
        return run(words);
    }

    Result kubectl(String namespace, String... arguments) throws IOException, InterruptedException {
        return client(program("kubectl"), namespace, arguments);
    }

    /**
     * @param command such as {@code template} or {@code upgrade --install}
     * @param values each as for {@code --set}
     */
    Result helm(String namespace, String command, String... values) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(List.of("spg99", CHART.toString()));
        for (String value : values) {
            words.add("--set=" + value);
        }
        return client(program("helm"), namespace, words.toArray(String[]::new));
    }

    /** Returns the objects that the chart renders, by keys such as {@code StatefulSet/spg99-control}. */
    Map<String, JsonNode> render(String... values) throws IOException, InterruptedException {
        return objects(helm("db", "template", values).success());
    }

    static Map<String, JsonNode> objects(String rendered) {
        Map<String, JsonNode> objects = new TreeMap<>();
        for (Object document : new Yaml().loadAll(rendered)) {
            if (document != null) {
                JsonNode object = JSON.valueToTree(document);
                objects.put(object.path("kind").asText() + "/" + name(object), object);
            }
        }
        return objects;
    }

    static JsonNode part(Map<String, JsonNode> objects, String key, String pointer) {
        return Objects.requireNonNull(objects.get(key), key).requiredAt(pointer);
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asText();
    }
}
