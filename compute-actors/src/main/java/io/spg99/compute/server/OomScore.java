package io.spg99.compute.server;

import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.capacity.MachineMemory;
import io.spg99.compute.capacity.MemoryNeed;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.ProcessTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the kernel when to end one server if the machine runs out of memory. The server that is furthest into its limit
 * goes first, the system database last, and the node's own process only after all of them.
 *
 * <p>The kernel ends the process with the highest sum of its {@code oom_score_adj} and its thousandths of the memory. A
 * score can be lowered again without privilege, down to the one that the node was given. The node writes the scores,
 * because a confined server cannot write to /proc.
 */
public final class OomScore {
    private static final Logger LOG = LoggerFactory.getLogger(OomScore.class);

    private static final int HIGHEST = 1000;

    /** A score follows the memory in this many steps, so that a server of steady size causes no writes. */
    private static final int STEPS = 10;

    /** The system database's score, which is above the highest sum that the node's own process can have. */
    static final int LOWEST = findLowest();

    private record Written(long postmaster, int score) {}

    private final boolean isSystem;
    private final MemoryNeed need;
    private volatile Optional<Written> written = Optional.empty();

    public OomScore(String databaseId, MemoryNeed need) {
        this.isSystem = databaseId.equals(GenerationSpec.SYSTEM_DATABASE_ID);
        this.need = need;
    }

    /** Gives a new postmaster the score of a server that uses nothing. Its children inherit it. Blocks briefly. */
    static void ofNewServer(long postmaster) {
        write(postmaster, ofTenant(LOWEST, 0));
    }

    /**
     * Makes the kernel end this server first. It suits one that nobody samples, and that is cheap to lose. Blocks
     * briefly.
     */
    static void killFirst(long postmaster) {
        write(postmaster, HIGHEST);
    }

    /** Gives all of the server's processes the score for this sample, if that is a change, and returns the sample. */
    public Optional<ServerUsage> follow(long postmaster, Optional<ServerUsage> sample) {
        sample.ifPresent(usage -> update(postmaster, usage));
        return sample;
    }

    private void update(long postmaster, ServerUsage usage) {
        double used = (double) usage.memory() / Math.max(1, need.whole() - need.shared());
        int score = isSystem ? LOWEST : ofTenant(LOWEST, used);
        Optional<Written> wanted = Optional.of(new Written(postmaster, score));
        if (wanted.equals(written)) {
            return;
        }
        // A child that is missing from the list has inherited the new score.
        write(postmaster, score);
        try {
            ProcessTree.children(postmaster).forEach(child -> write(child, score));
            written = wanted;
        } catch (IOException e) {
            LOG.debug("cannot list the processes of a server: pid={}", postmaster, e);
        }
    }

    /**
     * The first quarter of the range stays free, so that the system database is last also if its processes are larger.
     *
     * @param used the part of its limit that the server uses
     */
    static int ofTenant(int lowest, double used) {
        int least = lowest + (HIGHEST - lowest) / 4;
        return least + (HIGHEST - least) * Math.min(STEPS, (int) (used * STEPS)) / STEPS;
    }

    /** The servers get at least a third of the machine, however large the heap may grow. */
    static int lowest(int scoreOfNode, long bytesOfNode, long machine) {
        long share = Math.min(HIGHEST * 2 / 3, Math.ceilDiv(HIGHEST * bytesOfNode, machine));
        return (int) Math.min(HIGHEST, Math.max(0, scoreOfNode) + share);
    }

    private static int findLowest() {
        try {
            return lowest(
                    Integer.parseInt(Files.readString(Path.of("/proc/self/oom_score_adj"))
                            .strip()),
                    Runtime.getRuntime().maxMemory() + CapacitySettings.JVM_BYTES,
                    MachineMemory.ofThisProcess());
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "all servers get the highest out-of-memory score, because the node's is unknown: {}", e.toString());
            return HIGHEST;
        }
    }

    private static void write(long pid, int score) {
        try {
            Files.writeString(
                    Path.of("/proc", Long.toString(pid), "oom_score_adj"),
                    Integer.toString(score),
                    StandardOpenOption.WRITE);
        } catch (IOException e) {
            LOG.debug("cannot set the out-of-memory score of a process, which may have ended: pid={}", pid, e);
        }
    }
}
