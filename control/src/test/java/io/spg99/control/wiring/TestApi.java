package io.spg99.control.wiring;

import static io.spg99.control.wiring.HttpFixtures.apiSettings;
import static io.spg99.testrules.WaitLimits.HANG;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.spg99.control.database.LiveViews;
import io.spg99.control.http.ApiPort;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.NodeSecret;
import io.spg99.control.http.Route;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.lifecycle.model.ApiJson;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.jspecify.annotations.Nullable;

/** The API over a socket, as the holder of one key sees it. */
public record TestApi(ActorTestKit kit, ApiPort port, HttpClient client, String key) implements AutoCloseable {

    public static final String NODE_SECRET = "secret-of-the-node";

    public static final ApiSettings SETTINGS =
            apiSettings("127.0.0.1", 0, true, Duration.ofMinutes(5), HANG).withNodeSecret(new NodeSecret(NODE_SECRET));

    public record Answer(int status, String body, HttpResponse<String> raw) {
        public JsonNode json() {
            try {
                return ApiJson.MAPPER.readTree(body);
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("no JSON: " + body, e);
            }
        }

        public String text(String field) {
            return json().path(field).asText();
        }

        public String header(String name) {
            return raw.headers().firstValue(name).orElse("");
        }
    }

    public static TestApi serve(ControlApi services, String key) {
        return serve(services, key, SETTINGS);
    }

    public static TestApi serve(ControlApi services, String key, ApiSettings settings) {
        return serve(services, key, settings, "");
    }

    /** @param config HOCON that overrides the defaults */
    public static TestApi serve(ControlApi services, String key, ApiSettings settings, String config) {
        ActorTestKit kit = ActorTestKit.create(
                ConfigFactory.parseString(config).withFallback(ActorTestKit.applicationTestConfig()));
        ApiPort port =
                services.start(kit.system(), settings).toCompletableFuture().join();
        return new TestApi(kit, port, HttpClient.newHttpClient(), key);
    }

    /** Returns the operations as another control node has them. */
    public DatabaseOperations operations(ControlApi services) {
        return operations(services, SETTINGS);
    }

    public DatabaseOperations operations(ControlApi services, ApiSettings settings) {
        return new ApiWiring(kit.system(), settings, services).operations("test");
    }

    public List<Route> describedRoutes(ControlApi services) {
        return new ApiWiring(kit.system(), SETTINGS, services).describedRoutes();
    }

    public List<Route> consoleRoutes(ControlApi services) {
        return new ApiWiring(kit.system(), SETTINGS, services).consoleRoutes();
    }

    public LiveViews liveViews(ControlApi services) {
        return new ApiWiring(kit.system(), SETTINGS, services).liveViews();
    }

    /** The same API with another key. */
    public TestApi with(String other) {
        return new TestApi(kit, port, client, other);
    }

    public URI uri(String path) {
        return URI.create("http://127.0.0.1:" + port.number() + path);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(uri(path)).timeout(HANG).header("Authorization", "Bearer " + key);
    }

    /** @param headers names and values in turn */
    public Answer send(String method, String path, String body, String... headers) {
        HttpRequest.Builder request = request(path)
                .method(
                        method,
                        method.equals("GET")
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return send(request.build());
    }

    public Answer send(HttpRequest request) {
        try {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            return new Answer(response.statusCode(), response.body(), response);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public Answer get(String path) {
        return send("GET", path, "");
    }

    public Answer post(String path, String body) {
        return send("POST", path, body);
    }

    public Answer delete(String path) {
        return send("DELETE", path, "");
    }

    public Stream<JsonNode> events(@Nullable String lastEventId) throws IOException, InterruptedException {
        return events("/v2/events", lastEventId);
    }

    /** Follows them; ends with the stream, or with {@code close}. */
    public Stream<JsonNode> events(String path, @Nullable String lastEventId) throws IOException, InterruptedException {
        HttpRequest.Builder request = request(path);
        if (lastEventId != null) {
            request.header("Last-Event-ID", lastEventId);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith("data: "))
                .map(line -> {
                    try {
                        return ApiJson.MAPPER.readTree(line.substring(6));
                    } catch (JsonProcessingException e) {
                        throw new IllegalStateException(line, e);
                    }
                });
    }

    @Override
    public void close() {
        port.close(Duration.ofSeconds(1)).toCompletableFuture().join();
        kit.shutdownTestKit();
    }
}
