package io.spg99.harness;

import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** {@code spg99 node --roles generation} as a child process on this process's class path. */
public final class GenerationNodeProcess implements AutoCloseable {

    private final Process process;

    private GenerationNodeProcess(Process process) {
        this.process = process;
    }

    /**
     * Starts a node for the platform in {@code data}, and waits until it has joined.
     *
     * @param own the node's directory, which PostgreSQL's user can reach
     * @param wrapper the command that executes the node
     * @param options further options of {@code spg99 node}
     */
    public static GenerationNodeProcess start(
            Path data, int clusterPort, Path own, List<String> wrapper, List<String> options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "node",
                "--roles",
                "generation",
                "--data",
                own.toString(),
                "--pki",
                data.resolve("pki").toString(),
                "--seeds",
                "127.0.0.1:" + clusterPort));
        command.addAll(options);
        Process process = JavaProcess.start(wrapper, Map.of(), List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"), command);
        ProcessOutput.of(process).await("is ready", ChildProcess.START_LIMIT);
        return new GenerationNodeProcess(process);
    }

    public long pid() {
        return process.pid();
    }

    /** Sends SIGKILL. */
    public void kill() {
        ChildProcess.kill(process, "the node");
    }

    /** Sends SIGTERM, and waits for the clean shutdown. */
    public void stop() {
        ChildProcess.stop(process, "the node");
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }
}
