package io.spg99.tests.faults.combined;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.EncryptedBucket;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A {@code dev} with two added PostgreSQL builds and its own Safekeepers, and a second group in three more processes. */
final class TwoGroups implements AutoCloseable {

    static final String BUILDS = "builds";

    private static final SafekeeperGroup SECOND = new SafekeeperGroup(2);

    /** No step ends a node. The steps change sizes in quick succession, and try passwords that must fail. */
    private static final String SETTINGS = """
            pekko.cluster.failure-detector { heartbeat-interval = 2s, acceptable-heartbeat-pause = 1m }
            spg99.lifecycle.handoff { cooldown = 1s, retry-max = 2s, takeover-stall = 14s }
            spg99.gateway.login-backoff.free-failures = 1000000
            spg99.lineage.chunk = 2
            """;

    private final Path directory = DevProcess.temporaryDirectory();
    private final Path data = directory.resolve("data");
    private final String settings =
            Files.writeString(directory.resolve("settings.conf"), SETTINGS).toString();
    private final int port = ReservedPorts.next();
    private final Map<String, Path> nodes = new LinkedHashMap<>();
    private final List<SafekeeperProcess> safekeepers = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private @Nullable DevProcess dev;

    private final Map<String, String> bucketKeys;

    TwoGroups(boolean encrypted) throws IOException {
        bucketKeys = encrypted ? EncryptedBucket.environment(directory) : Map.of();
    }

    void start() throws IOException, InterruptedException {
        environment.putAll(InstalledTools.withBothVersions(directory.resolve(BUILDS)));
        environment.putAll(bucketKeys);
        nodes.put("dev", data);
        startDev();
        for (String id : List.of("sk1", "sk2", "sk3")) {
            nodes.put(SECOND.qualify(id), SafekeeperProcess.directory(data, SECOND.qualify(id)));
            safekeepers.add(SafekeeperProcess.startInGroup(data, id, port, SECOND, "--config", settings));
        }
        safekeepers.forEach(SafekeeperProcess::awaitReady);
        Awaitility.await("the second group serves")
                .atMost(WaitLimits.HANG)
                .until(() -> dev().api()
                                .get("/v2/safekeeper-groups")
                                .body()
                                .at("/items/1/reachable")
                                .asInt()
                        == safekeepers.size());
        if (!bucketKeys.isEmpty()) {
            saveKeys();
        }
    }

    /** Health warns until then. */
    private void saveKeys() throws IOException, InterruptedException {
        new BucketRecovery(data, environment).backUpKeys();
        Awaitility.await("health knows that the keys are saved")
                .atMost(WaitLimits.HANG)
                .until(() -> !dev().api().get("/v2/health").toString().contains("bucket_key"));
    }

    void startDev() throws IOException {
        dev = DevProcess.start(
                data,
                environment,
                "--config",
                settings,
                "--cluster-port",
                String.valueOf(port),
                "--idle-timeout",
                "never");
    }

    /** Destroys all nodes when the bucket has this database, and returns the report of their recovery. */
    String recoverFromBucket(String database) throws IOException, InterruptedException {
        BucketRecovery recovery = new BucketRecovery(data, environment);
        Files.deleteIfExists(directory.resolve("platform.keys"));
        recovery.backUpKeys();
        recovery.awaitCheck(database);
        killNodes();
        recovery.destroy(dev());
        nodes.clear();
        nodes.put("recovered", data);
        return recovery.recover("--yes", "--force");
    }

    DevProcess dev() {
        return Objects.requireNonNull(dev, "dev");
    }

    /** Returns the bucket, for reading. */
    ObjectStore objects() {
        ObjectStore stored = LocalObjectStore.forReading(data.resolve("objects"));
        String keys = bucketKeys.get(EncryptedBucket.VARIABLE);
        return keys == null ? stored : EncryptedStore.forReading(stored, new BucketKeyFile(Path.of(keys)));
    }

    List<Path> logs() {
        return nodes.values().stream()
                .map(data -> data.resolve("logs").resolve("spg99.log"))
                .toList();
    }

    private void killNodes() throws IOException {
        if (dev != null) {
            dev.kill();
        }
        safekeepers.forEach(SafekeeperProcess::close);
        for (Map.Entry<String, Path> node : nodes.entrySet()) {
            NodeLogs.keep(directory, node.getKey(), node.getValue());
        }
    }

    @Override
    public void close() throws IOException {
        killNodes();
        FileTree.delete(directory);
    }
}
