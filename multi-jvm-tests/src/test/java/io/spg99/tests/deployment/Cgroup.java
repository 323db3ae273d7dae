package io.spg99.tests.deployment;

import io.spg99.base.file.FileTree;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A control group in each of the host's hierarchies, which belongs to the root of one machine. It lies below the group
 * of this JVM, so the limits of the tests also hold for the machine.
 */
record Cgroup(List<Path> directories) implements AutoCloseable {

    private static final Path MOUNT = Path.of("/sys/fs/cgroup");

    static Cgroup create(String name, int owner) throws IOException {
        List<Path> directories = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            boolean besideVersion1 = fields[1].isEmpty() && Files.isDirectory(MOUNT.resolve("unified"));
            Path parent =
                    Path.of(MOUNT.toString(), besideVersion1 ? "unified" : fields[1].replace("name=", ""), fields[2]);
            Path own = Files.createDirectory(parent.resolve(name));
            directories.add(own);
            if (fields[1].equals("cpuset")) {
                // A new group of version 1 has no processors and no memory.
                for (String file : List.of("cpuset.cpus", "cpuset.mems")) {
                    Files.writeString(own.resolve(file), Files.readString(parent.resolve(file)));
                }
            }
            Files.setAttribute(own, "unix:uid", owner);
            for (Path file : FileTree.children(own)) {
                Files.setAttribute(file, "unix:uid", owner);
            }
        }
        return new Cgroup(directories);
    }

    void add(Process process) throws IOException {
        for (Path directory : directories) {
            Files.writeString(directory.resolve("cgroup.procs"), Long.toString(process.pid()));
        }
    }

    /** The kernel refuses until the last process has ended. */
    @Override
    public void close() {
        for (Path directory : directories) {
            Awaitility.await("no process is left in " + directory)
                    .atMost(WaitLimits.HANG)
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptions()
                    .untilAsserted(() -> {
                        try (Stream<Path> all = Files.walk(directory)) {
                            for (Path group :
                                    all.filter(Files::isDirectory).toList().reversed()) {
                                Files.delete(group);
                            }
                        }
                    });
        }
    }
}
