package io.spg99.compute.spec;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.compute.capacity.MemoryNeed;
import java.time.Duration;

/**
 * The size of a PostgreSQL server.
 *
 * @param name as users see it
 * @param cpus processors it may use on average
 * @param memoryMb memory of all its processes, in MB
 * @param sharedBuffersMb PostgreSQL's shared_buffers, in MB
 * @param workMemMb work_mem, in MB
 * @param maxConnections max_connections
 * @param serverConnections the limit of all Gateways together; the rest of {@code maxConnections} is for the agent and
 *     the Safekeepers
 * @param maxWalSizeMb max_wal_size, in MB: how much WAL between two checkpoints
 * @param checkpointTimeout checkpoint_timeout
 * @param cacheLimitMb local disk for the read-through cache, in MB
 * @param tempFileLimitMb temp_file_limit, in MB; 0 for no limit
 */
public record ServerProfile(
        String name,
        double cpus,
        int memoryMb,
        int sharedBuffersMb,
        int workMemMb,
        int maxConnections,
        int serverConnections,
        int maxWalSizeMb,
        Duration checkpointTimeout,
        int cacheLimitMb,
        int tempFileLimitMb) {

    /** The smallest profile, with its default settings. */
    public static final ServerProfile L1 = named("L1", ConfigFactory.defaultReference());

    public ServerProfile {
        if (cpus <= 0 || memoryMb < 1 || serverConnections < 1 || serverConnections >= maxConnections) {
            throw new IllegalArgumentException("profile is impossible: name=" + name + " cpus=" + cpus + " memoryMb="
                    + memoryMb + " serverConnections=" + serverConnections + " maxConnections=" + maxConnections);
        }
    }

    /** Reads {@code spg99.compute.profiles.<name>}. */
    public static ServerProfile named(String name, Config root) {
        Config config = root.getConfig("spg99.compute.profiles." + name);
        return new ServerProfile(
                name,
                config.getDouble("cpus"),
                megabytes(config, "memory"),
                megabytes(config, "shared-buffers"),
                megabytes(config, "work-mem"),
                config.getInt("max-connections"),
                config.getInt("server-connections"),
                megabytes(config, "max-wal-size"),
                config.getDuration("checkpoint-timeout"),
                megabytes(config, "cache-limit"),
                megabytes(config, "temp-file-limit"));
    }

    public MemoryNeed need() {
        return new MemoryNeed((long) memoryMb << 20, (long) sharedBuffersMb << 20);
    }

    /** Eight index builds at once, as in a parallel restore, take half of the memory. It is at least PostgreSQL's default. */
    public int maintenanceWorkMemMb() {
        return Math.max(64, memoryMb / 16);
    }

    public long cacheLimitBytes() {
        return (long) cacheLimitMb << 20;
    }

    private static int megabytes(Config config, String key) {
        return Math.toIntExact(config.getBytes(key) >> 20);
    }
}
