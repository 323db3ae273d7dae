package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.ClusterNodeProcess;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.Programs;
import io.spg99.server.machine.MachineJoin;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/** Twelve nodes of one role each, as in the Helm chart. They share two cores, and have the shipped failure detector. */
@Slow.Cluster
@LongRunning
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TwelveNodesIT {

    private static final List<String> NAMES = List.of(
            "control1",
            "control2",
            "control3",
            "safekeeper1",
            "safekeeper2",
            "safekeeper3",
            "compute1",
            "compute2",
            "gateway1",
            "gateway2",
            "pageserver1",
            "pageserver2");

    private static final String FIRST = NAMES.getFirst();

    /** Twelve starts share the processors. */
    private static final Duration START_LIMIT = WaitLimits.HANG.multipliedBy(3);

    private final Map<String, ClusterNodeProcess> nodes = new LinkedHashMap<>();

    private Path directory;
    private ApiClient api;

    @BeforeAll
    void start() throws Exception {
        assumeTrue(Programs.find("taskset").isPresent(), "taskset is not installed");
        directory = DevProcess.temporaryDirectory();
        for (String name : NAMES) {
            configure(name);
        }
        joinAll();
        List<String> onTwoCores = List.of("taskset", "--cpu-list", twoCores());
        for (String name : NAMES) {
            nodes.put(name, ClusterNodeProcess.start(onTwoCores, config(name), address(name)));
        }
        await("all nodes are ready", () -> nodes.values().stream().allMatch(ClusterNodeProcess::isReady));
    }

    private void configure(String name) throws IOException {
        Files.createDirectories(data(name));
        Files.setPosixFilePermissions(data(name), PosixFilePermissions.fromString("rwx--x--x"));
        String role = name.substring(0, name.length() - 1);
        String seeds = NAMES.stream()
                .limit(3)
                .map(seed -> '"' + address(seed) + ":17355\"")
                .collect(Collectors.joining(", "));
        String id = role.equals("safekeeper") ? "safekeeper.id = sk" + name.substring(role.length()) : "";
        Files.writeString(config(name), """
                spg99 {
                  node { roles = [%s], name = %s, data = "%s" }
                  address.advertise = "%s"
                  cluster { seeds = [%s], stop-turn-timeout = 1h }
                  %s
                }
                """.formatted(role, name, data(name), address(name), seeds, id));
    }

    /** The first node runs only to issue the certificates. All share its directory as their object storage. */
    private void joinAll() throws IOException {

        ClusterNodeProcess first = ClusterNodeProcess.start(List.of(), config(FIRST), address(FIRST));
        try {
            await("the first node's key", () -> Files.exists(data(FIRST).resolve("dev.json")));
            api = ApiClient.secured(
                    "https://" + address(FIRST) + ":8443",
                    new ObjectMapper()
                            .readTree(data(FIRST).resolve("dev.json").toFile())
                            .path("api_key")
                            .asText(),
                    data(FIRST).resolve("pki/ca.crt"));
            await("the API", () -> api.get("/v2/health").status() > 0);
            Path objects = Files.createDirectories(data(FIRST).resolve("objects"));
            for (String name : NAMES.subList(1, NAMES.size())) {
                MachineJoin.run(
                        config(name),
                        api.post("/v2/nodes/tokens", "{}").body().path("token").asText(),
                        said -> {});
                FileTree.delete(data(name).resolve("objects"));
                Files.createSymbolicLink(data(name).resolve("objects"), objects);
            }
        } finally {
            first.close();
        }
    }

    private static String twoCores() throws IOException {
        String field = "Cpus_allowed_list:";
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith(field))
                .flatMap(
                        line -> Stream.of(line.substring(field.length()).strip().split(",", -1)))
                .map(range -> range.split("-", -1))
                .flatMap(ends -> IntStream.rangeClosed(
                                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .mapToObj(String::valueOf))
                .limit(2)
                .collect(Collectors.joining(","));
    }

    @AfterAll
    void stop() throws IOException {
        nodes.values().forEach(ClusterNodeProcess::close);
        if (directory != null) {
            for (String name : nodes.keySet()) {
                NodeLogs.keep(directory, name, data(name));
            }
            FileTree.delete(directory);
        }
    }

    @Test
    @Order(1)
    void whenTheyStartTogether_thenTheyFormAClusterAndNoneIsRemoved() throws IOException {
        createDatabase("first");

        for (String name : NAMES) {
            String log = NodeLogs.read(data(name));
            for (String other : NAMES) {
                await(
                        name + " has seen " + other,
                        () -> NodeLogs.read(data(name)).contains("node " + other + " is up"));
            }
            assertFalse(log.contains("was removed from the cluster"), () -> "see the log of " + name);
        }
    }

    @Test
    @Order(2)
    void whenSeveralNodesAreToldToStop_thenEachServesUntilTheOneBeforeItIsReadyAgain() {
        List<String> all = List.of("safekeeper1", "safekeeper2", "compute1", "control2", "gateway1", "pageserver1");
        List<String> told = new ArrayList<>(all.subList(0, Rounds.of(3, all.size())));
        told.forEach(name -> ProcessHandle.of(node(name).pid()).orElseThrow().destroy());

        while (!told.isEmpty()) {
            await("one of " + told + " has ended", () -> told.stream().anyMatch(this::hasEnded));
            String ended = told.stream().filter(this::hasEnded).findFirst().orElseThrow();
            told.remove(ended);
            // A node that did not wait would end too, and nothing starts it again here.
            await(
                    "all but " + ended + " are ready",
                    () -> NAMES.stream()
                            .allMatch(name -> name.equals(ended) || node(name).isReady()));
            assertTrue(told.stream().noneMatch(this::hasEnded), told::toString);
            node(ended).startAgain();
        }

        await("all nodes are ready", () -> nodes.values().stream().allMatch(ClusterNodeProcess::isReady));
        createDatabase("second");
    }

    private ClusterNodeProcess node(String name) {
        return Objects.requireNonNull(nodes.get(name));
    }

    private boolean hasEnded(String name) {
        return ProcessHandle.of(node(name).pid()).isEmpty();
    }

    private void createDatabase(String tenant) {
        String name = "{\"name\": \"" + tenant + "\"}";
        for (String path : List.of("/v2/tenants", "/v2/tenants/" + tenant + "/dbs")) {
            ApiClient.Answer answer = api.post(path, name);
            assertEquals(201, answer.status(), answer::toString);
        }
    }

    private static String address(String name) {
        return "127.0.12." + (NAMES.indexOf(name) + 1);
    }

    private Path data(String name) {
        return directory.resolve(name);
    }

    private Path config(String name) {
        return directory.resolve(name + ".conf");
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(START_LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(condition);
    }
}
