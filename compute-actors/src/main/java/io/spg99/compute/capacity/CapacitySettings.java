package io.spg99.compute.capacity;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Optional;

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

    /** This holds the spare server, the system database and the start of one more. */
    public static final long LEAST_SIZE = 256L << 20;

    /** This is for the JVM beside its heap: compiled code, classes, stacks and network buffers. */
    public static final long JVM_BYTES = 512L << 20;

    /**
     * Reads {@code spg99.compute}.
     *
     * @param machine the bytes that {@link MachineMemory} has found
     * @param replays the bytes that a Pageserver on the same node needs for its servers
     */
    public static CapacitySettings from(Config root, long machine, long replays) {
        Config config = root.getConfig("spg99.compute");
        long chosen = config.getBytes("memory");
        return new CapacitySettings(
                chosen > 0 ? chosen : sizeFor(machine, Runtime.getRuntime().maxMemory(), replays),
                config.getBoolean("reserve-profiles"),
                config.getDuration("early-sleep-after"));
    }

    /** Returns what is wrong with the setting at {@code path}. A number without a unit means bytes or milliseconds. */
    public static Optional<String> mistake(Config root, String path) {
        return switch (path) {
            case "spg99.compute.memory" ->
                Optional.of("must be 0, or a size of at least 256MiB with its unit")
                        .filter(why -> root.getBytes(path) != 0 && root.getBytes(path) < LEAST_SIZE);
            case "spg99.compute.room-timeout", "spg99.compute.early-sleep-after" ->
                Optional.of("must be a duration of at least 1s, with its unit")
                        .filter(why -> root.getDuration(path).toSeconds() < 1);
            default -> Optional.empty();
        };
    }

    /** The heap is seldom full, so even a machine that is hardly larger than the heap runs a few databases. */
    static long sizeFor(long machine, long heap, long replays) {
        long kernel = machine / 20;
        return Math.max(machine / 3, machine - kernel - heap - JVM_BYTES - replays);
    }

    /** Returns how much room a server needs to be admitted. */
    public long atStart(MemoryNeed need) {
        return reservesProfiles ? need.whole() : need.atStart();
    }

    /** Returns true if the server would not fit even on an empty node of that size. */
    public boolean isTooLarge(MemoryNeed need, long nodeSize) {
        return atStart(need) > Room.limitOf(nodeSize);
    }

    /** Returns the charge of a server that is expected to use, or does use, {@code bytes}. */
    long charge(MemoryNeed need, long bytes) {
        return reservesProfiles ? need.whole() : bytes;
    }
}
