package io.spg99.operations.health;

import com.typesafe.config.Config;
import java.time.Duration;

/** The thresholds of {@code spg99.health}, where each is described. */
public record HealthSettings(
        FreeSpace diskNearlyFull,
        FreeSpace diskFull,
        Duration certificateWarning,
        long safekeeperLagBytes,
        Duration probeInterval) {

    /** A threshold that suits small and large disks: the smaller of a size and a share of the disk. */
    public record FreeSpace(long bytes, double percent) {

        long on(NodeReport.Disk disk) {
            return onDiskOf(disk.totalBytes());
        }

        public long onDiskOf(long totalBytes) {
            return Math.min(bytes, (long) (totalBytes * percent / 100));
        }
    }

    public static HealthSettings from(Config root) {
        Config health = root.getConfig("spg99.health");
        return new HealthSettings(
                new FreeSpace(health.getBytes("disk-nearly-full"), health.getDouble("disk-nearly-full-percent")),
                new FreeSpace(health.getBytes("disk-full"), health.getDouble("disk-full-percent")),
                health.getDuration("certificate-warning"),
                health.getBytes("safekeeper-lag"),
                health.getDuration("object-storage-probe-interval"));
    }
}
