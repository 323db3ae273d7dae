package io.spg99.harness;

import io.spg99.harness.client.HttpProbe;
import io.spg99.harness.client.Metrics;
import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs {@code spg99 node --config FILE} as a child process, which may be on a machine of its own. */
public final class ClusterNodeProcess implements AutoCloseable {

    /** With this exit code, a node asks its parent to start it again. */
    private static final int START_AGAIN = 75;

    /**
     * Several nodes share the processors and live for minutes, so the second compiler would cost more than it gives.
     * With the launcher's low priority, the first compiler would get almost no time while all nodes start.
     */
    static final List<String> FOR_LITTLE_DATA =
            List.of("-Xmx320m", "-XX:TieredStopAtLevel=1", "-XX:CompilerThreadPriority=-15");

    /** Only the second compiler uses the CPU's instructions for AES-GCM. Without it, TLS takes most of the time. */
    static final List<String> FOR_MUCH_DATA = List.of("-XX:CompilerThreadPriority=-1");

    private final List<String> wrapper;
    private final List<String> options;
    private final Path config;
    private final URI ready;

    /** The class path of another build; empty for this build. */
    private Optional<String> classPath;

    private Process process;

    private ClusterNodeProcess(
            List<String> wrapper, List<String> options, Path config, URI ready, Optional<String> classPath)
            throws IOException {
        this.classPath = classPath;
        this.wrapper = wrapper;
        this.options = options;
        this.config = config;
        this.ready = ready;
        this.process = begin();
    }

    /**
     * @param wrapper the command that executes the node
     * @param host the host of its status port
     */
    public static ClusterNodeProcess start(List<String> wrapper, Path config, String host) throws IOException {
        return start(wrapper, FOR_LITTLE_DATA, config, host, Optional.empty());
    }

    /**
     * @param options    those of the JVM
     * @param otherBuild a class path, or empty for this JVM's
     */
    static ClusterNodeProcess start(
            List<String> wrapper, List<String> options, Path config, String host, Optional<String> otherBuild)
            throws IOException {
        return new ClusterNodeProcess(
                wrapper, options, config, URI.create("http://" + host + ":8558/ready"), otherBuild);
    }

    /** Another build gets no class archive, because making one beside a running cluster takes longer than it saves. */
    private Process begin() throws IOException {
        List<String> arguments = List.of("node", "--config", config.toString());
        Process begun = classPath.isPresent()
                ? JavaProcess.start(wrapper, classPath.get(), options, arguments)
                : JavaProcess.start(wrapper, Map.of(), options, arguments);
        // The output is not used, but must be read so that the process does not block.
        ProcessOutput.of(begun);
        return begun;
    }

    /** Returns true if the node is ready. It first restarts a node that has exited to ask for that. */
    public boolean isReady() {
        try {
            if (!process.isAlive() && process.exitValue() == START_AGAIN) {
                process = begin();
            }
            return HttpProbe.isOk(ready);
        } catch (IOException e) {
            return false;
        }
    }

    public Metrics metrics() throws IOException {
        return new Metrics(HttpProbe.text(ready.resolve("/metrics")));
    }

    public long pid() {
        return process.pid();
    }

    /** Sends SIGKILL to the node and to its children, which would otherwise get a signal to stop cleanly. */
    public void kill() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        ChildProcess.kill(process, "the node");
    }

    /** Sends SIGTERM, and waits for the clean shutdown. */
    public void stop() {
        ChildProcess.stop(process, "the node");
    }

    /** Waits until the node ends by itself, and returns its exit code. */
    public int awaitExit() {
        ChildProcess.awaitEnd(process, "the node");
        return process.exitValue();
    }

    /** Starts the node again after it has ended. */
    public void startAgain() {
        try {
            process = begin();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts the node again with another build.
     *
     * @param other its class path; empty for this build
     */
    public void startAgain(Optional<String> other) {
        classPath = other;
        startAgain();
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }
}
