package io.spg99.compute.capacity;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineMemoryTest {

    private static final long GIB = 1L << 30;

    @TempDir
    Path root;

    private void write(String file, Object text) throws IOException {
        Path path = root.resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, text + "\n");
    }

    @Test
    void withoutALimitItIsTheMachines() throws IOException {
        write("proc/self/cgroup", "0::/user.slice");
        write("sys/fs/cgroup/user.slice/memory.max", "max");

        assertEquals(16 * GIB, MachineMemory.of(16 * GIB, root));
    }

    @Test
    void theLimitOfAParentGroupCounts() throws IOException {
        write("proc/self/cgroup", "0::/system.slice/spg99.service/main");
        write("sys/fs/cgroup/system.slice/spg99.service/main/memory.max", "max");
        write("sys/fs/cgroup/system.slice/spg99.service/memory.max", 6 * GIB);

        assertEquals(6 * GIB, MachineMemory.of(16 * GIB, root));
    }

    @Test
    void theLowerOfTheHardLimitAndTheThrottlingLimitCounts() throws IOException {
        write("proc/self/cgroup", "0::/spg99.service/main");
        write("sys/fs/cgroup/spg99.service/main/memory.high", "max");
        write("sys/fs/cgroup/spg99.service/memory.max", 6 * GIB);
        write("sys/fs/cgroup/spg99.service/memory.high", 4 * GIB);
        assertEquals(4 * GIB, MachineMemory.of(16 * GIB, root));

        write("sys/fs/cgroup/spg99.service/memory.high", 8 * GIB);
        assertEquals(6 * GIB, MachineMemory.of(16 * GIB, root));
    }

    @Test
    void aContainerWithCgroupV1HasItsLimitAtTheTop() throws IOException {
        write("proc/self/cgroup", "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n0::/");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 2 * GIB);

        assertEquals(2 * GIB, MachineMemory.of(16 * GIB, root));
    }

    @Test
    void serversGetWhatTheNodeLeavesButAtLeastAThird() {
        assertEquals(17 * GIB + GIB / 2, CapacitySettings.sizeFor(20 * GIB, GIB, 0));
        assertEquals(17 * GIB, CapacitySettings.sizeFor(20 * GIB, GIB, GIB / 2));
        assertEquals(GIB / 2, CapacitySettings.sizeFor(3 * GIB / 2, GIB, GIB / 2));
    }
}
