package io.spg99.server.settings;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.RequestObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ObjectStorageTest {

    @TempDir
    Path directory;

    private static Config config(String settings) {
        return ConfigFactory.parseString("spg99.object-storage { " + settings + " }")
                .withFallback(ConfigFactory.parseResources("spg99.conf"))
                .withFallback(ConfigFactory.defaultReference())
                .resolve();
    }

    @Test
    void givenNothing_whenOpened_thenItIsTheDirectory() throws IOException {
        Config config = config("");
        assertTrue(ObjectStorage.isLocal(config));
        ObjectStore store = open(config, directory);
        assertTrue(store.putIfAbsent("a/b", new byte[] {1}));
        assertArrayEquals(new byte[] {1}, Files.readAllBytes(directory.resolve("a/b")));
    }

    @Test
    void givenAServerOfS3sProtocol_whenOpened_thenItIsAskedForTheBucketAndThePrefixWithTheKey() throws IOException {
        List<String> asked = new CopyOnWriteArrayList<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String signed = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
            asked.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                    + signed.replaceAll(".*Credential=([^/]*)/[0-9]*/([^/]*)/.*", "$1 $2"));
            exchange.getRequestBody().readAllBytes();
            boolean lists = String.valueOf(exchange.getRequestURI().getQuery()).contains("list-type");
            exchange.sendResponseHeaders(lists ? 200 : 404, 0);
            String body = lists ? "<ListBucketResult/>" : "<Error><Code>NoSuchKey</Code></Error>";
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        try {
            Config config = config("""
                    kind = s3
                    s3 { endpoint = "http://127.0.0.1:%d", bucket = pages, prefix = "a/platform", region = eu-north-1
                         access-key = key, secret-key = secret }""".formatted(server.getAddress().getPort()));
            PrometheusMeterRegistry meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            try (CheckedStore store = ObjectStorage.open(config, directory, meters, RequestObserver.NONE)) {
                assertEquals(false, store.exists("timelines/x"));
            }
            String metrics = meters.scrape();
            assertTrue(
                    metrics.contains(
                            "spg99_object_storage_requests_total{operation=\"head\",outcome=\"not_found\"} 1.0"),
                    metrics);
        } finally {
            server.stop(0);
        }
        assertEquals("GET /pages/a/platform/timelines/x key eu-north-1", asked.getLast());
    }

    @Test
    void givenAServerThatReplacesObjects_whenOpened_thenItIsRefused() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        server.start();
        try {
            Config config = config("""
                    kind = s3
                    s3 { endpoint = "http://127.0.0.1:%d", bucket = pages
                         access-key = key, secret-key = secret }""".formatted(server.getAddress().getPort()));
            IOException e = assertThrows(IOException.class, () -> open(config, directory));
            assertTrue(String.valueOf(e.getMessage()).contains("If-None-Match"), e.getMessage());
        } finally {
            server.stop(0);
        }
    }

    @Test
    void givenGoogleCloudStorage_whenSettingsAreChecked_thenAmazonsEncryptionIsAMistake() {
        String google = "s3 { bucket = pages, endpoint = \"https://storage.googleapis.com\" }\n";

        assertTrue(S3Mistakes.first(config(google)).isEmpty());
        String mistake =
                S3Mistakes.first(config(google + "s3.encryption = sse-s3")).toString();
        assertTrue(mistake.contains("must be default for Google Cloud Storage"), mistake);
    }

    @Test
    void givenSettingsThatAreWrong_whenOpened_thenTheErrorNamesTheSetting() {
        IOException bucket = assertThrows(IOException.class, () -> open(config("kind = s3"), directory));
        assertTrue(String.valueOf(bucket.getMessage()).contains("s3.bucket must be set"), bucket.getMessage());
        IOException kind = assertThrows(IOException.class, () -> open(config("kind = ftp"), directory));
        assertTrue(String.valueOf(kind.getMessage()).contains("kind=ftp"), kind.getMessage());
    }

    private static CheckedStore open(Config config, Path directory) throws IOException {
        return ObjectStorage.open(config, directory, new SimpleMeterRegistry(), RequestObserver.NONE);
    }
}
