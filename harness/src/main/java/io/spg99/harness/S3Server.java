package io.spg99.harness;

import io.spg99.harness.client.HttpProbe;
import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.Program;
import io.spg99.storage.object.RequestObserver;
import io.spg99.storage.object.S3ObjectStore;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/** Runs MinIO with one bucket, as the object storage of a cluster. */
public final class S3Server implements AutoCloseable {

    static final String PROGRAM = "minio";
    static final String BUCKET = "spg99";
    private static final String USER = "spg99";
    private static final int PORT = 9000;
    private static final Duration STOP_LIMIT = Duration.ofSeconds(10);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(100);

    private final Process process;
    private final String endpoint;
    private final String password;

    private S3Server(Process process, String endpoint, String password) {
        this.process = process;
        this.endpoint = endpoint;
        this.password = password;
    }

    /**
     * Starts MinIO, and returns when it answers.
     *
     * @param machine the machine on which it runs
     * @param directory the directory for its objects
     * @return empty if the program is not installed
     */
    public static Optional<S3Server> start(Machines machines, int machine, Path directory) throws IOException {
        Optional<Path> program = Program.find(PROGRAM);
        System.out.println(
                "object storage: " + program.map(Path::toString).orElse("a directory, as there is no " + PROGRAM));
        return program.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        start(program.get(), machines.wrapper(machine), machines.address(machine), PORT, directory));
    }

    static S3Server start(Path program, List<String> wrapper, String address, int port, Path directory)
            throws IOException {
        // To MinIO a directory is a bucket.
        Files.createDirectories(directory.resolve(BUCKET));
        String password = UUID.randomUUID().toString();
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of(program.toString(), "server", "--address", address + ":" + port, directory.toString()));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolveSibling("minio.log").toFile());
        builder.environment().put("MINIO_ROOT_USER", USER);
        builder.environment().put("MINIO_ROOT_PASSWORD", password);
        builder.environment().put("MINIO_BROWSER", "off");
        builder.environment().put("MINIO_UPDATE", "off");
        S3Server server = new S3Server(builder.start(), "http://" + address + ":" + port, password);
        server.await();
        return server;
    }

    private void await() throws IOException {
        URI ready = URI.create(endpoint + "/minio/health/ready");
        long end = System.nanoTime() + ChildProcess.START_LIMIT.toNanos();
        while (!HttpProbe.isOk(ready)) {
            if (!process.isAlive() || System.nanoTime() > end) {
                close();
                throw new IOException(
                        "MinIO does not start: endpoint=" + endpoint + " limit=" + ChildProcess.START_LIMIT);
            }
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
        }
    }

    /** Returns the settings for a node's file. */
    public String settings() {
        return settings(endpoint, "");
    }

    /** The same for a node that reaches this server at {@code address}. */
    String settings(String address, String prefix) {
        return """
                spg99.object-storage {
                  kind = s3
                  s3 { endpoint = "%s", bucket = %s, prefix = "%s", access-key = %s, secret-key = "%s" }
                }
                """.formatted(address, BUCKET, prefix, USER, password);
    }

    /** The same as environment variables, for a node that reaches this server at {@code proxy}. */
    Map<String, String> environment(String proxy, String prefix) {
        return Map.of(
                "SPG99_OBJECT_STORAGE", "s3",
                "SPG99_S3_ENDPOINT", proxy,
                "SPG99_S3_BUCKET", BUCKET,
                "SPG99_S3_PREFIX", prefix,
                "SPG99_S3_ACCESS_KEY", USER,
                "SPG99_S3_SECRET_KEY", password);
    }

    S3ObjectStore open(String prefix) {
        return new S3ObjectStore(
                new S3Settings(
                        Optional.of(URI.create(endpoint)),
                        "us-east-1",
                        BUCKET,
                        prefix,
                        Optional.of(new S3Settings.Credentials(USER, password, Optional.empty())),
                        Optional.empty(),
                        Optional.empty()),
                RequestObserver.NONE);
    }

    @Override
    public void close() {
        Program.end(process, STOP_LIMIT);
    }
}
