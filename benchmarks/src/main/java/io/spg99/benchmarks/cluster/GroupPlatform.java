package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.LimitedLink;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.harness.Socks;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** {@code spg99 dev}, which has the first group of Safekeepers inside, and further groups of three processes each. */
public final class GroupPlatform implements AutoCloseable {

    public static final List<String> MEMBERS = List.of("sk1", "sk2", "sk3");

    /** Up to seven JVMs start on the same processors, and the cluster must not remove one because it is late. */
    private static final String PAUSE = "-Dpekko.cluster.failure-detector.acceptable-heartbeat-pause=30s";

    private static final String HEARTBEAT = "-Dpekko.cluster.failure-detector.heartbeat-interval=1s";

    private static final String GROUPS = "/v2/safekeeper-groups";
    private static final Duration JOIN_LIMIT = Duration.ofMinutes(1);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(100);

    private final int clusterPort;
    private final DevProcess dev;
    private final List<SafekeeperProcess> safekeepers = new ArrayList<>();
    private final List<LimitedLink> links = new ArrayList<>();

    GroupPlatform(Path data) throws IOException {
        clusterPort = ReservedPorts.next();
        dev = DevProcess.start(
                data, "--cluster-port", String.valueOf(clusterPort), "--idle-timeout", "never", HEARTBEAT, PAUSE);
    }

    DevProcess dev() {
        return dev;
    }

    /** Starts a group without waiting for it. */
    void addGroup(int group) throws IOException {
        for (String id : MEMBERS) {
            start(group, id, SafekeeperProcess.Special.NOTHING);
        }
    }

    /** Like {@link #addGroup}, and each member receives WAL at this rate at most. */
    void addLimitedGroup(int group, long bytesPerSecond) throws IOException {
        for (String id : MEMBERS) {
            LimitedLink link = new LimitedLink(bytesPerSecond);
            links.add(link);
            start(group, id, Socks.through(link.address()));
        }
    }

    private void start(int group, String id, SafekeeperProcess.Special special) throws IOException {
        List<String> jvm = new ArrayList<>(List.of(HEARTBEAT, PAUSE));
        jvm.addAll(special.jvm());
        safekeepers.add(SafekeeperProcess.startInGroup(
                dev.data(),
                id,
                clusterPort,
                new SafekeeperGroup(group),
                new SafekeeperProcess.Special(special.wrapper(), special.environment(), jvm, special.node())));
    }

    /** Returns when the API sees all members of all groups, because it gives no database to a group before that. */
    void awaitGroups() throws InterruptedException {
        safekeepers.forEach(SafekeeperProcess::awaitReady);
        ApiClient api = dev.api();
        Instant end = Instant.now().plus(JOIN_LIMIT);
        while (reachable(api) < MEMBERS.size() + safekeepers.size()) {
            if (Instant.now().isAfter(end)) {
                throw new IllegalStateException(
                        "a group is not complete: " + api.get(GROUPS).body());
            }
            Thread.sleep(LOOK_AGAIN);
        }
    }

    private static int reachable(ApiClient api) {
        return api.get(GROUPS)
                .body()
                .path("items")
                .valueStream()
                .mapToInt(group -> group.path("reachable").asInt())
                .sum();
    }

    @Override
    public void close() throws IOException {
        try {
            dev.close();
        } finally {
            safekeepers.forEach(SafekeeperProcess::close);
            for (LimitedLink link : links) {
                link.close();
            }
        }
    }
}
