package io.spg99.testrules;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A SeaweedFS server with one bucket. It listens only on the loopback address, and sends no telemetry. */
public final class SeaweedFs implements AutoCloseable {

    public static final String BUCKET = "spg99";
    public static final String ACCESS_KEY = "spg99";

    private static final String HOST = "127.0.0.1";
    private static final List<String> PARTS = List.of("master", "volume", "filer", "s3");

    /** Returns a free port, and another one at each call. */
    @FunctionalInterface
    public interface Ports {
        int next() throws IOException;
    }

    /** The PEM files of a certificate for 127.0.0.1. */
    public record Tls(Path certificate, Path key) {}

    private final String secretKey = UUID.randomUUID().toString();
    private final Map<String, Integer> httpPorts = new HashMap<>();

    /** The server has no option that moves these sockets into its directory. */
    private final List<Path> sockets = new ArrayList<>();

    private final Process process;
    private int httpsPort;

    private SeaweedFs(Path program, Path directory, Ports ports, Optional<Tls> tls) throws IOException {
        // Without the action Admin, a put does not create a missing bucket.
        Files.writeString(directory.resolve("s3.json"), """
            {"identities": [{"name": "spg99", "actions": ["Read", "Write", "List"],
                             "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
            """.formatted(ACCESS_KEY, secretKey));
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "server",
                "-dir=.",
                "-ip=" + HOST,
                "-ip.bind=" + HOST,
                "-master.telemetry=false",
                // A single master then needs no election.
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-filer",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
        for (String part : PARTS) {
            int http = ports.next();
            int grpc = ports.next();
            command.add("-%s.port=%d".formatted(part, http));
            command.add("-%s.port.grpc=%d".formatted(part, grpc));
            httpPorts.put(part, http);
            sockets.add(Path.of("/tmp/seaweedfs-%s-grpc-%d.sock".formatted(part, grpc)));
        }
        if (tls.isPresent()) {
            httpsPort = ports.next();
            command.add("-s3.port.https=" + httpsPort);
            command.add("-s3.cert.file=" + tls.get().certificate());
            command.add("-s3.key.file=" + tls.get().key());
        }
        process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
    }

    /** Returns when the bucket exists. It skips the calling test if SeaweedFS is not installed. */
    public static SeaweedFs start(Path directory, Ports ports) throws IOException {
        return start(directory, ports, Optional.empty());
    }

    /** @param tls if it is present, {@link #endpoint} speaks HTTPS */
    public static SeaweedFs start(Path directory, Ports ports, Optional<Tls> tls) throws IOException {
        Optional<Path> program = Stream.of(
                        System.getenv().getOrDefault("PATH", "").split(":", -1))
                .map(entry -> Path.of(entry, "weed").toAbsolutePath())
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(program.isPresent(), "SeaweedFS's program weed is not on the PATH");
        SeaweedFs server = new SeaweedFs(program.orElseThrow(), Files.createDirectories(directory), ports, tls);
        try (HttpClient client = HttpClient.newHttpClient()) {
            server.await(client, "GET", server.address("s3").resolve("/healthz"));
            server.await(client, "POST", server.address("filer").resolve("/buckets/" + BUCKET + "/"));
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw new IOException("SeaweedFS does not start: " + Files.readString(directory.resolve("log")), e);
        }
    }

    private void await(HttpClient client, String method, URI address) {
        HttpRequest request = HttpRequest.newBuilder(address)
                .version(HttpClient.Version.HTTP_1_1)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(WaitLimits.HANG)
                .build();
        Awaitility.await(method + " " + address)
                .atMost(WaitLimits.HANG)
                .failFast(() -> !process.isAlive())
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> client.send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode()
                        < 300);
    }

    private URI address(String part) {
        return URI.create("http://" + HOST + ":" + httpPorts.get(part));
    }

    public URI endpoint() {
        return httpsPort == 0 ? address("s3") : URI.create("https://" + HOST + ":" + httpsPort);
    }

    public String secretKey() {
        return secretKey;
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        for (Path socket : sockets) {
            Files.deleteIfExists(socket);
        }
    }
}
