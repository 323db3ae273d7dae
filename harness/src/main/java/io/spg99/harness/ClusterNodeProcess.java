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

/** {@code spg99 node --config FILE} as a child process, on a machine of its own or not. */
public final class ClusterNodeProcess implements AutoCloseable {

    /** To whoever started it: start it again. */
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

    /** Of another build; this one if it is empty. */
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
     * @param wrapper program, with its arguments, that becomes the node
     * @param host    of its status port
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
        // What it says goes nowhere, but must go.
        ProcessOutput.of(begun);
        return begun;
    }

    /** Whether all that it is there for works. One that has ended to be started again is. */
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

    /** SIGKILL, for the node's children too: they would be told to end in order. */
    public void kill() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        ChildProcess.kill(process, "the node");
    }

    /** SIGTERM, and waits for the orderly end. */
    public void stop() {
        ChildProcess.stop(process, "the node");
    }

    /** Waits until the node ends by itself, and returns its exit code. */
    public int awaitExit() {
        ChildProcess.awaitEnd(process, "the node");
        return process.exitValue();
    }

    /** After it has ended. */
    public void startAgain() {
        try {
            process = begin();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The same, with another build.
     *
     * @param other class path; this build if it is empty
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
