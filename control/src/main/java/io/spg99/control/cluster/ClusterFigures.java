package io.spg99.control.cluster;

import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The measurements that {@code GET /v2/cluster} shows. Each lag is the largest among the awake databases.
 *
 * @param nodes the members that send reports, by name
 * @param backupCopyAgeSeconds the time since the last good pass of {@code spg99 backup copy} began; null if there was
 *     none, or if its age is unknown
 * @param backupCopyKeepDeletedSeconds how long the copy keeps what the platform has deleted; null if no node knows
 * @param room null if no compute node reports its size
 * @param encrypted whether object storage is encrypted; null while no node has opened it
 */
public record ClusterFigures(
        List<NodeFigures> nodes,
        List<SafekeeperFigures> safekeepers,
        long snapshotLagBytes,
        double archiveLagSeconds,
        @Nullable Long backupCopyAgeSeconds,
        @Nullable Long backupCopyKeepDeletedSeconds,
        @Nullable ClusterRoom room,
        @Nullable Boolean encrypted) {

    public static final ClusterFigures NONE = new ClusterFigures(List.of(), List.of(), 0, 0, null, null, null, null);

    public ClusterFigures {
        nodes = List.copyOf(nodes);
        safekeepers = List.copyOf(safekeepers);
    }

    /**
     * @param cpuLoad       from 0 to 1, over all CPUs of the machine
     * @param databases     how many are awake on the node
     * @param objectStorage {@code ok} or {@code failing}; null if the node does not use it, or has not tried it yet
     * @param landlockAbi   0 if its PostgreSQL servers are not confined; null if it runs none
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record NodeFigures(
            String name,
            Instant reportedAt,
            int cpus,
            double cpuLoad,
            long memoryBytes,
            long memoryUsedBytes,
            int databases,
            @Nullable String objectStorage,
            List<DiskFigures> disks,
            List<CertificateFigures> certificates,
            @Nullable Integer landlockAbi) {}

    @JsonNaming(SnakeCaseStrategy.class)
    public record DiskFigures(String name, long totalBytes, long freeBytes) {}

    @JsonNaming(SnakeCaseStrategy.class)
    public record CertificateFigures(String name, Instant expiresAt) {}

    /**
     * @param node     where it runs or last ran; null if that is not known
     * @param lagBytes null while it is unreachable
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record SafekeeperFigures(
            String id,
            @Nullable String node,
            boolean reachable,
            @Nullable Long lagBytes,
            int group) {}
}
