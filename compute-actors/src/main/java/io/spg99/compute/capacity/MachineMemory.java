package io.spg99.compute.capacity;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Finds the memory that this process and its children may use together. The JVM's own figure will not do: before JDK 24
 * it misses the limit of a parent cgroup, where systemd puts {@code MemoryMax} under {@code DelegateSubgroup}.
 */
public final class MachineMemory {

    private MachineMemory() {}

    /** Returns the result of {@link #of} for this process. Blocks. */
    public static long ofThisProcess() throws IOException {
        return of(
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize(), Path.of("/"));
    }

    /** Returns the machine's bytes, or the lowest limit of the process's cgroups and their parents. */
    static long of(long machine, Path root) throws IOException {
        long lowest = machine;
        Path mount = root.resolve("sys/fs/cgroup");
        Path membership = root.resolve("proc/self/cgroup");
        for (String line : Files.exists(membership) ? Files.readAllLines(membership) : List.<String>of()) {
            String[] fields = line.split(":", 3);
            if (fields[1].isEmpty()) {
                lowest = Math.min(lowest, limit(mount, fields[2], "memory.max"));
                // Above this limit, which is systemd's MemoryHigh, the kernel slows all processes of the group down.
                lowest = Math.min(lowest, limit(mount, fields[2], "memory.high"));
            } else if (List.of(fields[1].split(",", -1)).contains("memory")) {
                lowest = Math.min(lowest, limit(mount.resolve("memory"), fields[2], "memory.limit_in_bytes"));
            }
        }
        return lowest;
    }

    /** In a container, the mount may show only the container's own group, at its top. */
    private static long limit(Path mount, String group, String file) throws IOException {
        long lowest = Long.MAX_VALUE;
        for (Path directory = mount.resolve(group.substring(1)).normalize();
                directory != null && directory.startsWith(mount);
                directory = directory.getParent()) {
            Path setting = directory.resolve(file);
            String value = Files.isReadable(setting) ? Files.readString(setting).strip() : "max";
            if (!value.equals("max")) {
                lowest = Math.min(lowest, Long.parseLong(value));
            }
        }
        return lowest;
    }
}
