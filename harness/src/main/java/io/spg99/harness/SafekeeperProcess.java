package io.spg99.harness;

import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** {@code spg99 node --roles safekeeper} as a child process on this process's class path. */
public final class SafekeeperProcess implements AutoCloseable {

    private final Process process;
    private final ProcessOutput output;

    private SafekeeperProcess(Process process) {
        this.process = process;
        this.output = ProcessOutput.of(process);
    }

    /**
     * The special options of a Safekeeper's process.
     *
     * @param wrapper the command that executes the Safekeeper
     * @param environment the variables to add to this process's
     * @param jvm the options of its JVM
     * @param node the options of {@code spg99 node}
     */
    public record Special(List<String> wrapper, Map<String, String> environment, List<String> jvm, List<String> node) {
        public static final Special NOTHING = new Special(List.of(), Map.of(), List.of(), List.of());
    }

    /** Starts the Safekeeper {@code id} of the platform in {@code data}, without waiting for it to join. */
    public static SafekeeperProcess start(Path data, String id, int clusterPort, Special special) throws IOException {
        return start(data, id, id, clusterPort, special);
    }

    /** The directory of a Safekeeper of another group than the first has its name in the cluster, such as g2-sk1. */
    public static SafekeeperProcess startInGroup(
            Path data, String id, int clusterPort, SafekeeperGroup group, String... options) throws IOException {
        return startInGroup(
                data, id, clusterPort, group, new Special(List.of(), Map.of(), List.of(), List.of(options)));
    }

    public static SafekeeperProcess startInGroup(
            Path data, String id, int clusterPort, SafekeeperGroup group, Special special) throws IOException {
        List<String> node = new ArrayList<>(List.of("--safekeeper-group", group.toString()));
        node.addAll(special.node());
        return start(
                data,
                id,
                group.qualify(id),
                clusterPort,
                new Special(special.wrapper(), special.environment(), special.jvm(), node));
    }

    private static SafekeeperProcess start(Path data, String id, String name, int clusterPort, Special special)
            throws IOException {
        List<String> options = new ArrayList<>(List.of(
                "--roles",
                "safekeeper",
                "--safekeeper-id",
                id,
                "--data",
                directory(data, name).toString(),
                "--pki",
                data.resolve("pki").toString(),
                "--seeds",
                "127.0.0.1:" + clusterPort));
        options.addAll(special.node());
        return new SafekeeperProcess(launch(special, options));
    }

    /** {@code spg99 node} with any options; its output is on the process's standard output. */
    public static Process launch(String... options) throws IOException {
        return launch(Special.NOTHING, List.of(options));
    }

    private static Process launch(Special special, List<String> options) throws IOException {
        // Several start at once and live for seconds: the second compiler would cost them more than it gives.
        List<String> jvm = new ArrayList<>(List.of("-Xmx192m", "-XX:TieredStopAtLevel=1"));
        jvm.addAll(special.jvm());
        List<String> command = new ArrayList<>(List.of("node"));
        command.addAll(options);
        return JavaProcess.start(special.wrapper(), special.environment(), jvm, command);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    public long pid() {
        return process.pid();
    }

    public static Path directory(Path data, String id) {
        return data.resolve("safekeepers").resolve(id);
    }

    /** Waits until it says that it is a member of a cluster. */
    public SafekeeperProcess awaitReady() {
        output.await("is ready", ChildProcess.START_LIMIT);
        return this;
    }

    /** Sends SIGKILL. */
    public void kill() {
        ChildProcess.kill(process, "the Safekeeper");
    }

    /** Sends SIGSTOP. Its connections stay open, but it sends nothing any more. */
    public void freeze() throws IOException {
        ProcessSignal.STOP.send(pid());
    }

    /** Sends SIGCONT. */
    public void thaw() throws IOException {
        ProcessSignal.CONT.send(pid());
    }

    /** Sends SIGTERM to all of them at once, and waits for their clean shutdown. */
    public static void stopAll(Collection<SafekeeperProcess> safekeepers) {
        safekeepers.forEach(safekeeper -> safekeeper.process.destroy());
        safekeepers.forEach(safekeeper -> ChildProcess.awaitEnd(safekeeper.process, "the Safekeeper"));
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }
}
