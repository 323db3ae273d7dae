package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.GenerationNodeProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.PatientNodes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A platform whose parts can be killed one by one: {@code dev} with everything but the Safekeepers, and three Safekeepers,
 * each a process of its own behind a {@link FaultyLink}. Its ports stay the same for as long as it exists.
 */
public final class FaultPlatform implements AutoCloseable {

    public static final List<String> SAFEKEEPERS = List.of("sk1", "sk2", "sk3");
    public static final List<String> SECOND_GROUP = List.of("g2-sk1", "g2-sk2", "g2-sk3");

    private final Path directory;
    private final Path data;
    private final int clusterPort;
    private final String httpPort;
    private final String gatewayPort;
    private final Map<String, FaultyLink> links = new HashMap<>();
    private final Map<String, SafekeeperProcess> safekeepers = new HashMap<>();
    private final List<FaultDatabase> databases = new ArrayList<>();

    private @Nullable DevProcess dev;
    private int tenants;

    private FaultPlatform(Path directory) throws IOException {
        this.directory = directory;
        this.data = directory.resolve("data");
        this.clusterPort = ReservedPorts.next();
        this.httpPort = String.valueOf(ReservedPorts.next());
        this.gatewayPort = String.valueOf(ReservedPorts.next());
        for (String id : SAFEKEEPERS) {
            links.put(id, FaultyLink.open());
        }
    }

    /** Starts everything, and returns when all of it is there. */
    static FaultPlatform start() throws Exception {
        return startWith(PatientNodes.FAILURE_DETECTOR);
    }

    /** @param settings the settings file of every process */
    public static FaultPlatform startWith(String settings) throws Exception {
        FaultPlatform platform = new FaultPlatform(DevProcess.temporaryDirectory());
        try {
            Files.writeString(platform.settingsFile(), settings);
            Process launched = platform.launchDev();
            Awaitility.await("certificate authority")
                    .atMost(WaitLimits.HANG)
                    .until(() -> Files.exists(platform.data.resolve("pki").resolve("ca.crt")));
            platform.startSafekeepers();
            platform.dev = DevProcess.ready(launched, platform.data);
            platform.awaitHealth();
            return platform;
        } catch (Exception | Error e) {
            platform.close();
            throw e;
        }
    }

    /** It is deleted with the platform. */
    Path directory() {
        return directory;
    }

    Path settingsFile() {
        return directory.resolve("settings.conf");
    }

    private Process launchDev() throws IOException {
        return DevProcess.launch(
                data,
                "--config",
                settingsFile().toString(),
                "--safekeepers",
                "external",
                "--cluster-port",
                String.valueOf(clusterPort),
                "--http-port",
                httpPort,
                "--gateway-port",
                gatewayPort,
                "--idle-timeout",
                "never",
                "-Dspg99.lifecycle.handoff.cooldown=1s",
                "-Dspg99.lifecycle.handoff.answer-limit=2s",
                "-Dspg99.lifecycle.handoff.takeover-stall=10s",
                "-Dspg99.lifecycle.handoff.retry-max=2s");
    }

    /** SIGKILL to everything but the Safekeepers; their PostgreSQL servers are told by the kernel. */
    public void killDev() {
        dev().kill();
    }

    /** Starts {@code dev} again and waits until it is ready. */
    public void startDev() throws IOException {
        dev = DevProcess.ready(launchDev(), data);
    }

    public DevProcess dev() {
        return Objects.requireNonNull(dev, "dev");
    }

    public int clusterPort() {
        return clusterPort;
    }

    public Path data() {
        return data;
    }

    /** Where the PostgreSQL servers keep what they touch. */
    public Path postgresDirectory() throws IOException {
        return data.resolve("postgres").toRealPath();
    }

    public Path safekeeperDirectory(String id) {
        return SafekeeperProcess.directory(data, id);
    }

    /** Another node, to which writers move when their profile changes. */
    public GenerationNodeProcess startGenerationNode(Path own, List<String> wrapper) throws IOException {
        int from = log().length();
        GenerationNodeProcess node = GenerationNodeProcess.start(
                data,
                clusterPort,
                own,
                wrapper,
                List.of("--config", settingsFile().toString()));
        awaitGenerationNode(from);
        return node;
    }

    /** Waits until {@code dev} has said, after the first {@code from} characters of its log, that it knows of another node. */
    public void awaitGenerationNode(int from) {
        Awaitility.await("another node")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> log().indexOf("nodes that can run generations, including this one: 2", from) >= 0);
    }

    /** Starts those that are not running, and waits until they have joined. */
    public void startSafekeepers() throws IOException {
        for (String id : SAFEKEEPERS) {
            SafekeeperProcess running = safekeepers.get(id);
            if (running == null || !running.isAlive()) {
                start(id);
            }
        }
        safekeepers.values().forEach(SafekeeperProcess::awaitReady);
    }

    /** Starts a Safekeeper without waiting. */
    public SafekeeperProcess start(String id) throws IOException {
        return start(id, List.of(), Map.of());
    }

    /**
     * @param wrapper     program, with its arguments, that becomes the Safekeeper
     * @param environment beside this process's
     */
    public SafekeeperProcess start(String id, List<String> wrapper, Map<String, String> environment)
            throws IOException {
        return start(id, link(id).address(), wrapper, environment);
    }

    /** @param link where the Safekeeper finds its link */
    public SafekeeperProcess start(
            String id, InetSocketAddress link, List<String> wrapper, Map<String, String> environment)
            throws IOException {
        SafekeeperProcess.Special special = new SafekeeperProcess.Special(
                wrapper,
                environment,
                List.of(
                        "-DsocksProxyHost=" + link.getHostString(),
                        "-DsocksProxyPort=" + link.getPort(),
                        // Java would leave out the loopback interface.
                        "-DsocksNonProxyHosts="),
                List.of("--tcp-only", "--config", settingsFile().toString()));
        SafekeeperProcess started = SafekeeperProcess.start(data, id, clusterPort, special);
        safekeepers.put(id, started);
        return started;
    }

    /** Starts the Safekeepers of the second group that do not run, and waits until all three serve. */
    public void startSecondGroup() throws IOException {
        for (String name : SECOND_GROUP) {
            SafekeeperProcess running = safekeepers.get(name);
            if (running == null || !running.isAlive()) {
                safekeepers.put(
                        name,
                        SafekeeperProcess.startInGroup(
                                data,
                                name.substring("g2-".length()),
                                clusterPort,
                                new SafekeeperGroup(2),
                                "--config",
                                settingsFile().toString()));
            }
        }
        Awaitility.await("the second group serves")
                .atMost(WaitLimits.HANG)
                .until(() -> group(2).path("reachable").asInt() == SECOND_GROUP.size());
    }

    /** Returns a missing node if the API does not list the group. */
    public JsonNode group(int number) {
        return dev().api()
                .get("/v2/safekeeper-groups")
                .body()
                .path("items")
                .valueStream()
                .filter(group -> group.path("group").asInt() == number)
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    public SafekeeperProcess safekeeper(String id) {
        return Objects.requireNonNull(safekeepers.get(id), id);
    }

    /** The way by which a Safekeeper reaches the writers and the other Safekeepers. */
    public FaultyLink link(String id) {
        return Objects.requireNonNull(links.get(id), id);
    }

    public void kill(String id) {
        safekeeper(id).kill();
    }

    /** Whatever a test left behind: links healed, Safekeepers thawed and started again, its databases deleted. */
    public void restore() throws IOException {
        links.values().forEach(FaultyLink::heal);
        for (SafekeeperProcess safekeeper : safekeepers.values()) {
            safekeeper.thaw();
        }
        startSafekeepers();
        awaitHealth();
        databases.forEach(FaultDatabase::delete);
        databases.clear();
    }

    /** A process is ready before {@code dev} has seen it, and {@code dev} is ready as soon as two Safekeepers are. */
    public void awaitHealth() {
        Awaitility.await("the platform is healthy")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .untilAsserted(() -> {
                    String seen = dev().api().safekeepers();
                    assertTrue(seen.startsWith("3 of 3 Safekeepers reachable"), seen);
                    ApiClient.Answer tenants = dev().api().get("/v2/tenants");
                    assertEquals(200, tenants.status(), tenants::toString);
                });
    }

    /** Before that, one whose disk is lost would wait for what may have been on it. */
    public void awaitWholeSafekeepers() {
        Awaitility.await("all Safekeepers have everything")
                .atMost(WaitLimits.HANG)
                .until(() -> dev().api().safekeepers().equals("3 of 3 Safekeepers reachable"));
    }

    /** The directory of a timeline on a Safekeeper. */
    public Path timelineDirectory(String id, FaultDatabase database) {
        return safekeeperDirectory(id).resolve("timelines").resolve(database.timeline());
    }

    /** Fails unless the three Safekeepers hold the same WAL, byte for byte. The writer must have stopped in order. */
    public void assertSameWal(FaultDatabase database) throws IOException {
        Map<String, byte[]> first = segments(timelineDirectory("sk1", database));
        assertFalse(first.isEmpty(), "no WAL");
        for (String id : List.of("sk2", "sk3")) {
            Map<String, byte[]> other = segments(timelineDirectory(id, database));
            assertEquals(first.keySet(), other.keySet(), "segments of " + id);
            first.forEach((name, bytes) -> {
                byte[] its = Objects.requireNonNull(other.get(name));
                int difference = Arrays.mismatch(bytes, its);
                assertEquals(
                        -1,
                        difference,
                        () -> "WAL of sk1 and " + id + " differs in " + name + " at byte " + difference
                                + ", lengths " + bytes.length + " and " + its.length + "; log of " + id + ":\n"
                                + tail(id));
            });
        }
    }

    private String tail(String id) {
        try {
            List<String> lines = log(id).lines().toList();
            return String.join("\n", lines.subList(Math.max(0, lines.size() - 40), lines.size()));
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** A segment that was torn once ends with the WAL, others with zeros: without those. */
    private static Map<String, byte[]> segments(Path directory) throws IOException {
        Map<String, byte[]> segments = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(path -> path.getFileName().toString().matches("[0-9A-F]{24}"))
                    .toList()) {
                byte[] bytes = Files.readAllBytes(file);
                int end = bytes.length;
                while (end > 0 && bytes[end - 1] == 0) {
                    end--;
                }
                segments.put(file.getFileName().toString(), Arrays.copyOf(bytes, end));
            }
        }
        return segments;
    }

    /** The log of {@code dev}. */
    public String log() throws IOException {
        return NodeLogs.read(data);
    }

    public String log(String id) throws IOException {
        return NodeLogs.read(safekeeperDirectory(id));
    }

    /** A new tenant with one database, awake. */
    public FaultDatabase createDatabase() throws Exception {
        return createDatabase("");
    }

    /** @param fields further fields of the request, each after a comma */
    public FaultDatabase createDatabase(String fields) throws Exception {
        tenants++;
        String tenant = "fault_" + tenants;
        JsonNode made =
                dev().api().post("/v2/tenants", "{\"name\":\"" + tenant + "\"}").body();
        JsonNode database = dev().api()
                .post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"app\",\"idle_timeout\":\"never\"" + fields + "}")
                .body();
        FaultDatabase created = new FaultDatabase(
                this,
                tenant,
                "app",
                database.path("id").asText(),
                database.path("timeline_id").asText(),
                made.path("pg_user").asText(),
                made.path("pg_password").asText());
        databases.add(created);
        created.number("SELECT 1");
        return created;
    }

    @Override
    public void close() throws IOException {
        DevProcess running = dev;
        if (running != null && running.process().isAlive()) {
            running.kill();
        }
        safekeepers.values().forEach(SafekeeperProcess::close);
        for (FaultyLink link : links.values()) {
            link.close();
        }
        NodeLogs.keep(directory, "dev", data);
        for (String name : safekeepers.keySet()) {
            NodeLogs.keep(directory, name, safekeeperDirectory(name));
        }
        FileTree.delete(directory);
    }

    /** Time since {@code begin}, a reading of {@link System#nanoTime}. */
    public static long millisSince(long begin) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }
}
