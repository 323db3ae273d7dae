package io.spg99.operations.health;

import io.spg99.base.message.MessageBounds;
import io.spg99.base.time.ClusterClock;
import io.spg99.control.cluster.ClusterFigures.CertificateFigures;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link SelfCheck}. Nodes of different versions exchange it, so fields can only be added.
 *
 * @param member      Pekko's UID of the node, which changes at each start
 * @param safekeepers the names of the Safekeepers that run on the node, such as {@code sk1} or {@code g2-sk1}
 * @param faults      what is wrong by the node's own thresholds
 * @param builds      the names of its PostgreSQL builds; empty if it runs no PostgreSQL
 * @param landlockAbi 0 if its servers are not confined; null where {@code builds} is empty
 * @param backupCopyAt when the last good copy of the bucket began that was made on this node; null if there is none
 * @param backupCopyKeepDeletedSeconds how long that copy keeps what the platform has deleted; null if that is unknown
 * @param clockAheadSeconds see {@link ClusterClock#confirmedError}
 * @param bucketKeys has no keys on a plain platform
 */
public record NodeReport(
        String name,
        long member,
        Load load,
        int databases,
        Storage objectStorage,
        List<Disk> disks,
        List<CertificateFigures> certificates,
        List<String> safekeepers,
        Lag lag,
        List<Fault> faults,
        Set<String> builds,
        @Nullable Integer landlockAbi,
        @Nullable Instant backupCopyAt,
        @Nullable Long backupCopyKeepDeletedSeconds,
        long clockAheadSeconds,
        Keys bucketKeys) {

    /** A report has at most this many faults. Further ones appear when the first ones are gone. */
    private static final int MOST_FAULTS = 40;

    public NodeReport {
        builds = Set.copyOf(builds);
        faults = MessageBounds.first(faults, MOST_FAULTS);
    }

    /** Stands in for the result of a check that has not ended. It has 0 CPUs, unlike any measured report. */
    static NodeReport unmeasured(String name, long member, Fault fault) {
        return new NodeReport(
                name,
                member,
                new Load(0, 0, 0, 0),
                0,
                Storage.UNKNOWN,
                List.of(),
                List.of(),
                List.of(),
                new Lag(Map.of(), 0, 0),
                List.of(fault),
                Set.of(),
                null,
                null,
                null,
                0,
                Keys.NONE);
    }

    /** A wrong clock travels as a number, as it does in the reports of release 0.6.0. */
    public List<Fault> allFaults() {
        return clockAheadSeconds == 0
                ? faults
                : Stream.concat(faults.stream(), Stream.of(NodeFaults.wrongClock(name, clockAheadSeconds)))
                        .toList();
    }

    /** The Safekeepers' directory is on the data disk unless it has one of its own. */
    String safekeeperDisk() {
        return disks.stream().anyMatch(disk -> disk.name().equals("safekeepers")) ? "safekeepers" : "data";
    }

    public boolean canWriteWal() {
        String name = safekeeperDisk();
        return safekeepers.isEmpty()
                || disks.stream().noneMatch(disk -> disk.name().equals(name) && !disk.isWritable());
    }

    boolean hasFigures() {
        return load.cpus() > 0;
    }

    /** @param cpu from 0 to 1 */
    public record Load(int cpus, double cpu, long memoryBytes, long memoryUsedBytes) {}

    /** @param hasPostgres whether the node's PostgreSQL servers keep their files on it */
    public record Disk(String name, long totalBytes, long freeBytes, boolean isWritable, boolean hasPostgres) {

        Disk unwritable() {
            return new Disk(name, totalBytes, freeBytes, false, hasPostgres);
        }
    }

    /** The largest values among the databases that are awake on the node. */
    public record Lag(Map<String, Long> safekeeperBytes, long snapshotBytes, double archiveSeconds) {}

    /**
     * Fingerprints of bucket keys.
     *
     * @param held those with which the node uses object storage
     * @param saved see {@code SavedKeysFile}
     * @param ofCopy see {@code CopyKeysFile}
     * @param isPlain the node has used object storage without keys; false also if it does not know yet
     */
    public record Keys(List<String> held, List<String> saved, List<String> ofCopy, boolean isPlain) {
        public static final Keys NONE = new Keys(List.of(), List.of(), List.of(), false);
    }

    /** How object storage works for the node. */
    public enum Storage {
        /** The node does not use it, or has not tried it yet. */
        UNKNOWN,
        OK,
        /** Only writes fail. A compute can still run databases, because commits go to the Safekeepers. */
        UNWRITABLE,
        UNREADABLE
    }
}
