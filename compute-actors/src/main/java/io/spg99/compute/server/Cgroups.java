package io.spg99.compute.server;

import io.spg99.compute.spec.ServerProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits servers to the CPUs and the memory of their profiles, with one cgroup v2 group for each generation. This works
 * only if the program may write to a part of the tree that delegates {@code cpu} and {@code memory}. That part is the
 * parent of its own group, as with systemd's {@code Delegate=} and {@code DelegateSubgroup=}, or its own group if that
 * is the root.
 */
public final class Cgroups {

    private static final Logger LOG = LoggerFactory.getLogger(Cgroups.class);

    /** The period of {@code cpu.max}, in microseconds. */
    private static final int PERIOD = 100_000;

    /** The default of {@code cpu.weight}, which the node's own process has. Every commit and every wake passes through it. */
    private static final int NODE_WEIGHT = 100;

    /** Replays run in the node's group too, and a much lower weight would let them starve the servers. */
    private static final int WEIGHT_PER_CPU = 40;

    private static final Path MOUNT = Path.of("/sys/fs/cgroup");

    private final Path parent;

    private Cgroups(Path parent) {
        this.parent = parent;
    }

    /** Returns true if a node that runs as this process can enforce limits. */
    public static boolean areAvailableTo(long pid) {
        return of(MOUNT, Path.of("/proc/" + pid + "/cgroup")).isPresent();
    }

    /** Returns empty where limits cannot be enforced. */
    static Optional<Cgroups> ofThisProcess() {
        return of(MOUNT, Path.of("/proc/self/cgroup"));
    }

    /**
     * @param mount where cgroup v2 is mounted
     * @param member a file in the format of {@code /proc/self/cgroup}
     */
    static Optional<Cgroups> of(Path mount, Path member) {
        try (Stream<String> lines = Files.lines(member)) {
            Path root = mount.toRealPath();
            Optional<Path> own = lines.filter(line -> line.startsWith("0::/"))
                    .map(line -> root.resolve(line.substring("0::/".length())))
                    .findFirst();
            return own.flatMap(group -> Stream.of(group, group.resolve("..").normalize())
                            .filter(directory -> directory.startsWith(root))
                            .filter(Cgroups::handsOn)
                            .findFirst())
                    .map(Cgroups::new);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static boolean handsOn(Path directory) {
        try {
            List<String> controllers = List.of(Files.readString(directory.resolve("cgroup.subtree_control"))
                    .strip()
                    .split(" ", -1));
            return Files.isWritable(directory) && controllers.containsAll(List.of("cpu", "memory"));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Moves a server that has no children yet into a group of its own. It runs without limits if that fails.
     *
     * @param isSystem whether it is the system database's, which weighs as much as the node's own process
     */
    void limit(String name, ServerProfile profile, boolean isSystem, long postmaster) {
        long weight =
                isSystem ? NODE_WEIGHT : Math.clamp(Math.round(WEIGHT_PER_CPU * profile.cpus()), 1, NODE_WEIGHT / 2);
        Path group = parent.resolve(name);
        try {
            Files.createDirectories(group);
            Files.writeString(group.resolve("cpu.max"), Math.round(profile.cpus() * PERIOD) + " " + PERIOD);
            Files.writeString(group.resolve("cpu.weight"), Long.toString(weight));
            Files.writeString(group.resolve("memory.max"), Long.toString((long) profile.memoryMb() << 20));
            // Otherwise a server would go on beyond its memory in swap. The kernel may have no such file.
            if (Files.exists(group.resolve("memory.swap.max"))) {
                Files.writeString(group.resolve("memory.swap.max"), "0");
            }
            Files.writeString(group.resolve("cgroup.procs"), Long.toString(postmaster));
        } catch (IOException e) {
            LOG.warn("a server runs without its limits: group={} reason={}", group, e.toString());
        }
    }

    /** Removes a group. No process may be left in it. */
    void remove(String name) {
        try {
            Files.deleteIfExists(parent.resolve(name));
        } catch (IOException e) {
            LOG.warn("a cgroup could not be removed: group={} reason={}", parent.resolve(name), e.toString());
        }
    }
}
