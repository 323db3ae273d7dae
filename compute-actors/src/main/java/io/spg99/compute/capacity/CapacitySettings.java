package io.spg99.compute.capacity;

import com.typesafe.config.Config;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * How a compute node admits servers.
 *
 * @param size             the bytes that it may give to servers
 * @param reservesProfiles whether each server is charged its whole profile
 * @param earlySleepAfter  how long a database must be unused before a full node stops it
 */
public record CapacitySettings(long size, boolean reservesProfiles, Duration earlySleepAfter) {

    /** A node with these settings admits every server. */
    public static final CapacitySettings UNLIMITED = new CapacitySettings(1L << 60, false, Duration.ZERO);

    /** This is for the JVM beside its heap: compiled code, classes, stacks and network buffers. */
    private static final long JVM_BYTES = 512L << 20;

    /** This is for the servers that replay WAL into snapshots and branches. */
    private static final long PAGESERVER_BYTES = 512L << 20;

    /** Reads {@code spg99.compute}. Blocks if the size is taken from the machine. */
    public static CapacitySettings from(Config root, boolean hasPageserver) throws IOException {
        Config config = root.getConfig("spg99.compute");
        long chosen = config.getBytes("memory");
        return new CapacitySettings(
                chosen > 0
                        ? chosen
                        : sizeFor(
                                MachineMemory.of(Path.of("/")),
                                Runtime.getRuntime().maxMemory(),
                                hasPageserver),
                config.getBoolean("reserve-profiles"),
                config.getDuration("early-sleep-after"));
    }

    /** The heap is seldom full, so even a machine that is hardly larger than the heap runs a few databases. */
    static long sizeFor(long machine, long heap, boolean hasPageserver) {
        long kernel = machine / 20;
        return Math.max(machine / 3, machine - kernel - heap - JVM_BYTES - (hasPageserver ? PAGESERVER_BYTES : 0));
    }

    /** Returns how much room a server needs to be admitted. */
    public long atStart(Need need) {
        return reservesProfiles ? need.whole() : need.atStart();
    }

    /** Returns the charge of a server that is expected to use, or does use, {@code bytes}. */
    long charge(Need need, long bytes) {
        return reservesProfiles ? need.whole() : bytes;
    }
}
