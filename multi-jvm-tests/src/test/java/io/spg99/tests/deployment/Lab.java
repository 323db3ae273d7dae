package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.Machines;
import io.spg99.harness.process.Program;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.awaitility.Awaitility;

/**
 * Machines that run Debian 13, made of namespaces. They share a user namespace whose root is an unprivileged user of the
 * host, so they cannot change the host's settings. Their network 10.0.0.0/24 has no route out. They all end with this
 * JVM. Each has the lab's shared directory at {@code /share}, and its {@code bin} on the PATH.
 */
final class Lab implements AutoCloseable {

    static final Path RESOURCES = Path.of("src", "test", "resources").toAbsolutePath();

    /** The host's ID of the machines' root. The next 65,535 are those of their other users. */
    private static final int ROOT = 1_000_000;

    private final Path directory;
    private final Process holder;
    private final Deque<Cgroup> cgroups = new ArrayDeque<>();

    private Lab(Path directory, Process holder) {
        this.directory = directory;
        this.holder = holder;
    }

    /** Skips the test if this machine cannot have a lab. */
    static Lab open() throws IOException {
        Path debian = InstalledTools.directory("debian/root.tar");
        assumeTrue(Machines.allowed(), "needs root, for namespaces");
        assumeTrue(Files.exists(debian), "Debian's root is missing: run .ci/install as root");
        // The first process of a PID namespace takes all others with it, and cat ends when this JVM closes its input.
        Lab lab = new Lab(
                DevProcess.directoryOnDisk(),
                new ProcessBuilder("unshare", "--user", "--net", "--pid", "--fork", "cat").start());
        try {
            lab.furnish(debian);
            return lab;
        } catch (IOException | RuntimeException | AssertionError e) {
            lab.close();
            throw e;
        }
    }

    private void furnish(Path debian) throws IOException {
        for (String map : List.of("uid_map", "gid_map")) {
            Files.writeString(Path.of("/proc/" + childOf(holder.toHandle()).pid(), map), "0 " + ROOT + " 65536");
        }
        Files.setAttribute(directory, "unix:uid", ROOT);
        String script = """
                ip link add switch up type bridge
                mkdir -p debian share/bin
                tar --extract --directory=debian --exclude='./dev/*'
                """;
        LabCommand.start(inside("sh", "-ec", script).redirectInput(debian.toFile()))
                .output(WaitLimits.HANG);
        share(RESOURCES.resolve("lab"), "lab");
    }

    private static ProcessHandle childOf(ProcessHandle parent) {
        return Awaitility.await("a child of " + parent)
                .atMost(WaitLimits.HANG)
                .until(() -> parent.children().findAny(), Optional::isPresent)
                .orElseThrow();
    }

    /** Prepares a command in the lab's namespaces, outside all machines. */
    private ProcessBuilder inside(String... words) {
        List<String> command = new ArrayList<>(List.of(
                "nsenter",
                "--user",
                "--net",
                "--pid",
                "--target=" + childOf(holder.toHandle()).pid()));
        command.addAll(List.of(words));
        return Machine.withOwnEnvironment(command).directory(directory.toFile());
    }

    /** Copies a file or a directory of the host to {@code /share/NAME}. */
    void share(Path source, String name) throws IOException {
        String script = "cp -RL \"$0\" \"$1\" && chmod -R a+rX \"$1\" && chown -R $2:$2 \"$1\"";
        LabCommand.start(new ProcessBuilder(
                        "sh", "-c", script, source.toString(), shared(name).toString(), Integer.toString(ROOT)))
                .output(WaitLimits.HANG);
    }

    /** Skips the test if one of these programs is not on the PATH. */
    void sharePrograms(String... names) throws IOException {
        for (String name : names) {
            Optional<Path> program = Program.find(name);
            assumeTrue(program.isPresent(), name + " is not installed: run .ci/install");
            share(program.orElseThrow(), "bin/" + name);
        }
    }

    /** Gives the script {@code storage} its program, and the keys of its bucket in {@code /share/bucket.env}. */
    void shareBucket() throws IOException {
        sharePrograms("minio");
        Files.writeString(
                shared("bucket.env"), "SPG99_S3_ACCESS_KEY=spg99\nSPG99_S3_SECRET_KEY=" + UUID.randomUUID() + "\n");
    }

    /** The host's path of {@code /share/NAME}. */
    Path shared(String name) {
        return directory.resolve("share").resolve(name);
    }

    /**
     * @param number the last part of its address
     * @param init {@code systemd}, or a script in the resource {@code lab} that starts the machine's services
     */
    Machine boot(String name, int number, String init) throws IOException {
        Cgroup cgroup = Cgroup.create(directory.getFileName() + "-" + name, ROOT);
        cgroups.push(cgroup);
        String script =
                "exec unshare --cgroup --ipc --mount --net --pid --uts --fork bash share/lab/boot \"$@\" 9</proc/self/ns/net";
        Path console = directory.resolve(name + ".console");
        ProcessBuilder builder = inside("sh", "-c", script, "sh", name, "10.0.0." + number, init);
        // It waits for a line, because the root of its cgroup namespace is the group that it is in at that moment.
        builder.command().addAll(0, List.of("sh", "-c", "read -r line && exec \"$@\"", "sh"));
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(console.toFile())
                .start();
        cgroup.add(process);
        try (OutputStream input = process.getOutputStream()) {
            input.write('\n');
        }
        Awaitility.await(name + " has booted")
                .atMost(WaitLimits.HANG)
                .until(() -> !process.isAlive() || Files.readString(console).contains("has booted"));
        assertTrue(process.isAlive(), Files.readString(console));
        return new Machine(childOf(childOf(process.toHandle())).pid(), console);
    }

    @Override
    public void close() throws IOException {
        holder.getOutputStream().close();
        cgroups.forEach(Cgroup::close);
        Program.end(holder, WaitLimits.HANG);
        FileTree.delete(directory);
    }
}
