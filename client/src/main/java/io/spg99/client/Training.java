package io.spg99.client;

import io.spg99.client.api.Http;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.settings.CheckedOutput;
import io.spg99.settings.HttpsProxy;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The training run for the client's class archive: runs the most common commands against a stub server in this process.
 * The launcher has the JVM record the classes that this loads, so that later starts are faster. No platform needs to be
 * running.
 */
public final class Training {

    /** This one answer serves as a list, a tenant, a database and a health report. */
    private static final String ANSWER = """
            {"items": [{"name": "demo", "tenant": "demo", "state": "ready", "size": "L1", "current_profile": "L1",
              "active_connections": 1, "storage_bytes": 31415926, "archive_lag_seconds": 0.25,
              "last_used_at": "2026-01-02T03:04:05.678901Z", "error": null}],
             "total": 1, "limit": 500, "offset": 0, "ready": true, "live": true,
             "roles": {"gateway": {"live": true, "ready": true, "detail": "serves"}},
             "dsn_template": "postgres://user:password@127.0.0.1:6432/{database}?sslmode=require"}
            """;

    private static final List<List<String>> CALLS = List.of(
            List.of("db", "list"),
            List.of("db", "list", "-o", "json"),
            List.of("db", "list", "-o", "yaml"),
            List.of("db", "show", "demo/demo"),
            List.of("db", "start", "demo/demo"),
            List.of("dsn", "demo/demo"),
            List.of("psql", "demo/demo"),
            List.of("complete-words", "--", "db", "sh"),
            List.of("status"),
            List.of("--help"),
            List.of("no-such-command"));

    private Training() {}

    /** @param arguments a directory for its files, which the caller deletes */
    public static void main(String[] arguments) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofPlatform().daemon().start(() -> serve(server));
            HttpsProxy.allowPasswords();
            PrintStream nowhere = new CheckedOutput(OutputStream.nullOutputStream(), StandardCharsets.UTF_8);
            String url = "http://127.0.0.1:" + server.getLocalPort();
            String path = System.getenv().getOrDefault("PATH", "");
            Path directory = Path.of(arguments[0]);
            Files.writeString(
                    Files.createDirectories(directory.resolve(".spg99")).resolve("dev.json"),
                    Json.object()
                            .with("api_url", url)
                            .with("api_key", "training")
                            .line());
            // A command finds its server in a file or in the environment.
            for (Map<String, String> environment :
                    List.of(Map.of("PATH", path), Map.of("PATH", path, "SPG99_URL", url, "SPG99_TOKEN", "training"))) {
                ShellCaller caller = new ShellCaller(
                        environment,
                        directory,
                        new ByteArrayInputStream(new byte[0]),
                        nowhere,
                        nowhere,
                        Optional.ofNullable(System.console()));
                CALLS.forEach(words -> Main.run(words, caller));
            }
            Http.shutDown();
        }
    }

    private static void serve(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                BufferedReader lines =
                        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
                byte[] answer = ("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: "
                                + ANSWER.length() + "\r\n\r\n" + ANSWER)
                        .getBytes(StandardCharsets.US_ASCII);
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    if (line.isEmpty()) {
                        client.getOutputStream().write(answer);
                    }
                }
            } catch (IOException e) {
                // The client has gone, or the training is over.
            }
        }
    }
}
