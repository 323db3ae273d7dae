package io.spg99.harness;

import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.Program;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Stands in for a machine of a cluster, as a process with its own loopback address and data directory. It runs {@code
 * spg99 join} and {@code spg99 node} with a complete settings file.
 */
public final class MachineProcess implements AutoCloseable {

    /** Several run at once and live for seconds: the second compiler would cost them more than it gives. */
    private static final List<String> JVM = List.of("-Xmx320m", "-XX:TieredStopAtLevel=1", "-Djdk.console=java.base");

    private final Path data;
    private final Path config;
    private Optional<Process> process = Optional.empty();
    private Optional<ProcessOutput> output = Optional.empty();

    private MachineProcess(Path data, Path config) {
        this.data = data;
        this.config = config;
    }

    /**
     * Writes the machine's file; nothing runs yet.
     *
     * @param settings lines of HOCON in addition to the name and the data directory
     */
    public static MachineProcess make(Path directory, String name, String settings) throws IOException {
        Path data = directory.resolve(name);
        Path config = directory.resolve(name + ".conf");
        Files.writeString(config, "spg99.node { name = %s, data = \"%s\" }\n%s\n".formatted(name, data, settings));
        return new MachineProcess(data, config);
    }

    public Path data() {
        return data;
    }

    /** The exit code and the output of {@code spg99 join}. */
    public record Joined(int exitCode, String output) {}

    public Joined join(String token) throws IOException, InterruptedException {
        Process join = JavaProcess.start(JVM, List.of("join", "--config", config.toString()));
        try (OutputStream in = join.getOutputStream()) {
            in.write(token.getBytes(StandardCharsets.UTF_8));
        }
        String said = new String(join.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        ChildProcess.awaitEnd(join, "join");
        return new Joined(join.exitValue(), said);
    }

    /** Starts the node without waiting. */
    public void start() throws IOException {
        Process node = JavaProcess.start(JVM, List.of("node", "--config", config.toString()));
        process = Optional.of(node);
        output = Optional.of(ProcessOutput.of(node));
    }

    /** Waits until the node has printed {@code words}. */
    public void await(String words, Duration limit) {
        output.orElseThrow().await(words, limit);
    }

    /** Sends SIGTERM without waiting. {@link #close} waits. */
    public void stop() {
        process.ifPresent(Process::destroy);
    }

    @Override
    public void close() {
        process.ifPresent(node -> Program.end(node, ChildProcess.STOP_LIMIT));
    }
}
