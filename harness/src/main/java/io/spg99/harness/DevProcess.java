package io.spg99.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.ReservedPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** {@code spg99 dev} as a child process on this process's class path. */
public final class DevProcess implements AutoCloseable {

    private final Process process;
    private final ProcessOutput output;
    private final Path data;
    private final JsonNode dev;
    private final ApiClient api;

    private DevProcess(Process process, ProcessOutput output, Path data, JsonNode dev) {
        this.process = process;
        this.output = output;
        this.data = data;
        this.dev = dev;
        this.api = new ApiClient(get("api_url"), get("api_key"));
    }

    /** Starts {@code dev} on a data directory and free ports, and waits until it says that it is ready. */
    public static DevProcess start(Path data, String... options) {
        return start(data, Map.of(), options);
    }

    /** @param environment the variables to add to this JVM's */
    public static DevProcess start(Path data, Map<String, String> environment, String... options) {
        try {
            return ready(launch(List.of(), data, environment, options), data);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the {@code dev} of another build, whose jars are on {@code classPath}. */
    public static DevProcess startOtherBuild(String classPath, Path data) throws IOException {
        return ready(launchOtherBuild(classPath, data), data);
    }

    /** Starts this build without the launcher's recorded classes and profiles, because another build has none. */
    public static DevProcess startLikeOtherBuild(Path data) throws IOException {
        List<String> jvm = List.of("-Xmx1g", "-XX:+IgnoreUnrecognizedVMOptions", "-XX:AOTMode=off");
        return ready(JavaProcess.start(jvm, command(data)), data);
    }

    /** Starts another build like {@link #startOtherBuild}, without waiting. */
    public static Process launchOtherBuild(String classPath, Path data) throws IOException {
        return JavaProcess.start(List.of(), classPath, List.of("-Xmx1g"), command(data));
    }

    /** Waits until a process that {@link #launch} started says that it is ready. */
    public static DevProcess ready(Process process, Path data) throws IOException {
        ProcessOutput output = ProcessOutput.of(process);
        output.await("SPG99 is ready", ChildProcess.START_LIMIT);
        JsonNode dev = new ObjectMapper().readTree(data.resolve("dev.json").toFile());
        return new DevProcess(process, output, data, dev);
    }

    /**
     * Starts {@code dev} without waiting; its output is on the process's standard output.
     *
     * @param options of dev, or, with a leading {@code -D}, system properties of its JVM
     */
    public static Process launch(Path data, String... options) throws IOException {
        return launch(List.of(), data, Map.of(), options);
    }

    /** @param wrapper the command that executes {@code dev} */
    public static Process launch(List<String> wrapper, Path data, String... options) throws IOException {
        return launch(wrapper, data, Map.of(), options);
    }

    /** Starts {@code dev} as an {@link OrdinaryUser}, without waiting. */
    public static Process launch(OrdinaryUser user, Path data, String... options) throws IOException {
        return JavaProcess.start(user.become(), user.classPath(), List.of("-Xmx1g"), command(data, options));
    }

    /** @param environment the variables to add to this JVM's */
    public static Process launch(List<String> wrapper, Path data, Map<String, String> environment, String... options)
            throws IOException {
        List<String> jvm = new ArrayList<>(List.of("-Xmx1g"));
        Stream.of(options).filter(option -> option.startsWith("-D")).forEach(jvm::add);
        return JavaProcess.start(wrapper, environment, jvm, command(data, options));
    }

    private static List<String> command(Path data, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("dev", "--data", data.toString()));
        List<String> given = List.of(options);
        for (String port : List.of("--http-port", "--gateway-port")) {
            if (!given.contains(port)) {
                command.addAll(List.of(port, String.valueOf(ReservedPorts.next())));
            }
        }
        command.addAll(given.stream().filter(option -> !option.startsWith("-D")).toList());
        return command;
    }

    /** A field of {@code dev.json}. */
    public String get(String field) {
        return dev.path(field).asText();
    }

    public Path data() {
        return data;
    }

    /** Waits until the process has printed these words, which it may have done long ago. */
    public void awaitWords(String words) {
        output.await(words, ChildProcess.START_LIMIT);
    }

    /** The Pageserver's cache, which exists only over S3. */
    public Path pageCache() {
        return data.resolve("page-cache");
    }

    /** Moves the directory away first, because the Pageserver may be adding files to it. */
    public void deletePageCache() throws IOException {
        if (Files.exists(pageCache())) {
            FileTree.delete(Files.move(pageCache(), data.resolve("deleted-page-cache")));
        }
    }

    public Process process() {
        return process;
    }

    /** The demo tenant's {@code pg_user}. */
    public String user() {
        return userInfo()[0];
    }

    public String password() {
        return userInfo()[1];
    }

    private String[] userInfo() {
        return URI.create(get("dsn")).getUserInfo().split(":", 2);
    }

    /** The demo database as a JDBC URL for PgJDBC, TLS required. */
    public String jdbcUrl() {
        return jdbcUrl(get("database"));
    }

    public String jdbcUrl(String database) {
        return "jdbc:postgresql://%s:%s/%s?sslmode=require"
                .formatted(get("gateway_host"), get("gateway_port"), database);
    }

    /** Logs in to the demo database as its tenant. */
    public Connection connect() throws SQLException {
        return connect(get("database"));
    }

    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(jdbcUrl(database), user(), password());
    }

    public ApiClient api() {
        return api;
    }

    /** Memory of the program's own process, without its PostgreSQL servers. */
    public long residentKilobytes() throws IOException {
        return kilobytes("VmRSS:");
    }

    /** Returns the peak memory since the start, or since {@link #forgetPeak}. */
    public long peakKilobytes() throws IOException {
        return kilobytes("VmHWM:");
    }

    public void forgetPeak() throws IOException {
        Files.writeString(Path.of("/proc/" + process.pid() + "/clear_refs"), "5");
    }

    private long kilobytes(String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow();
    }

    /** Sends SIGTERM, and waits for the clean shutdown. */
    public void stop() {
        ChildProcess.stop(process, "dev");
    }

    /** Sends SIGKILL. */
    public void kill() {
        ChildProcess.kill(process, "dev");
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            stop();
        }
        try {
            NodeLogs.keep(data.resolve("..").normalize(), String.valueOf(data.getFileName()), data);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A directory under the system's temporary one that PostgreSQL's user can reach. */
    public static Path temporaryDirectory() throws IOException {
        return reachable(Files.createTempDirectory("spg99-"));
    }

    /**
     * Returns a temporary directory on a disk, for a test that needs syncs to take time. The system's temporary
     * directory may be in memory.
     */
    public static Path directoryOnDisk() throws IOException {
        return reachable(Files.createTempDirectory(Path.of("/var/tmp"), "spg99-"));
    }

    private static Path reachable(Path directory) throws IOException {
        // Otherwise root's platform would put PostgreSQL's files elsewhere, where no test removes them.
        return Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    }
}
