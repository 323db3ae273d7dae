package io.spg99.client.mcp;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The HTTP API with parsed bodies. All requests block, and throw {@link ToolFailure}. */
record JsonApi(ApiCalls calls) {

    static final ObjectMapper MAPPER = new ObjectMapper();

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration CREATION_LIMIT = Duration.ofMinutes(10);

    /** This limit is longer than the timeouts of a request's connection. */
    private static final Duration REQUEST_LIMIT = Duration.ofMinutes(10);

    private static final String CANCELLED = "the call was cancelled";

    static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    /** Copies those of the named fields that have a value. Passwords stay out of answers because no tool names them. */
    static ObjectNode pick(JsonNode from, String... fields) {
        ObjectNode picked = object();
        Stream.of(fields).filter(from::hasNonNull).forEach(field -> picked.set(field, from.get(field)));
        return picked;
    }

    /** @param query its fields become the query parameters */
    ObjectNode get(String path, JsonNode query) {
        String parameters = query.properties().stream()
                .map(field -> field.getKey() + "="
                        + URLEncoder.encode(field.getValue().asText(), StandardCharsets.UTF_8))
                .collect(Collectors.joining("&"));
        return get(parameters.isEmpty() ? path : path + "?" + parameters);
    }

    ObjectNode get(String path) {
        return parse(calls.send("GET", path, ""));
    }

    ObjectNode post(String path, JsonNode body) {
        return parse(calls.send("POST", path, body.toString()));
    }

    /**
     * Like {@link #post}, but an interrupt closes the connection. The server then cancels the request's SQL, and rolls
     * back what is not committed.
     */
    ObjectNode postCancellable(String path, JsonNode body) {
        if (Thread.currentThread().isInterrupted()) {
            throw new ToolFailure(CANCELLED);
        }
        FutureTask<ObjectNode> request = new FutureTask<>(() -> post(path, body));
        // Interrupting a virtual thread closes the connection of its request.
        Thread.startVirtualThread(request);
        try {
            return request.get(REQUEST_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ToolFailure(CANCELLED);
        } catch (TimeoutException e) {
            throw new ToolFailure("the server has not answered: before you repeat a change, check whether it was made");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof ToolFailure failure ? failure : new IllegalStateException(e.getCause());
        } finally {
            request.cancel(true);
        }
    }

    ObjectNode delete(String path) {
        return parse(calls.send("DELETE", path, ""));
    }

    /** Creates a branch or a restore point, and waits until it can be used. */
    ObjectNode create(String listPath, JsonNode body) {
        long deadline = System.nanoTime() + CREATION_LIMIT.toNanos();
        ObjectNode made = post(listPath, body);
        String name = made.path("name").asText();
        while (made.path("state").asText().equals("creating")) {
            if (System.nanoTime() - deadline > 0) {
                throw new ToolFailure(
                        "%s is still being created after %d minutes".formatted(name, CREATION_LIMIT.toMinutes()));
            }
            pause();
            made = get(listPath + "/" + name);
        }
        if (!List.of("ready", "stopped", "booting").contains(made.path("state").asText())) {
            throw new ToolFailure("%s could not be created: %s".formatted(name, pick(made, "state", "last_error")));
        }
        return made;
    }

    /** A thread whose call was cancelled waits too, and stays interrupted. */
    private static void pause() {
        boolean cancelled = Thread.interrupted();
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        if (cancelled) {
            Thread.currentThread().interrupt();
        }
    }

    private static ObjectNode parse(String text) {
        try {
            return MAPPER.readValue(text, ObjectNode.class);
        } catch (JsonProcessingException e) {
            // The parser's message quotes the text, which may contain a password.
            throw new ToolFailure("the server's answer is not a JSON object: check the address of the API");
        }
    }
}
