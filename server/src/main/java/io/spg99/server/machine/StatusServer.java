package io.spg99.server.machine;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.spg99.base.input.UserError;
import io.spg99.control.cluster.Health;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.server.node.Node;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Serves a node's health, readiness and metrics. It answers from the start of the process, also while the node waits.
 *
 * <pre>
 * GET /health    200 while the process does its work, also while it waits for others
 * GET /ready     200 when all its roles work, else 503
 * GET /metrics   the metrics in Prometheus' format
 * </pre>
 */
final class StatusServer implements AutoCloseable {

    private static final int BACKLOG = 16;

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private volatile Optional<Node> node = Optional.empty();
    private volatile String waitsFor = "is starting";

    private StatusServer(HttpServer server) {
        this.server = server;
    }

    static StatusServer start(String host, int port) {
        try {
            StatusServer status = new StatusServer(HttpServer.create(new InetSocketAddress(host, port), BACKLOG));
            status.server.setExecutor(status.threads);
            status.server.createContext("/health", exchange -> status.answer(exchange, false));
            status.server.createContext("/ready", exchange -> status.answer(exchange, true));
            status.server.createContext("/metrics", status::metrics);
            status.server.start();
            return status;
        } catch (IOException | IllegalArgumentException e) {
            throw new UserError("cannot listen on %s:%d (%s): set spg99.address.bind, or spg99.status.port"
                    .formatted(host, port, e.getMessage()));
        }
    }

    void waits(String why) {
        waitsFor = why;
    }

    /** @param running the node; empty while it restarts */
    void serves(Optional<Node> running) {
        node = running;
    }

    private void answer(HttpExchange exchange, boolean ready) throws IOException {
        Optional<Node> running = node;
        Optional<SortedMap<String, Health.RoleHealth>> roles = running.map(Node::readiness);
        List<Health.Problem> problems = running.map(Node::problems).orElse(List.of());
        Health.Status status =
                roles.map(found -> Health.Status.of(found, problems)).orElse(Health.Status.UNAVAILABLE);
        Map<String, Object> body = new LinkedHashMap<>();
        body.put("status", status);
        body.put("problems", problems);
        roles.ifPresentOrElse(found -> body.put("roles", found), () -> body.put("waits", waitsFor));
        boolean fails = ready && status == Health.Status.UNAVAILABLE;
        send(exchange, fails ? 503 : 200, "application/json", ApiJson.MAPPER.writeValueAsBytes(body));
    }

    private void metrics(HttpExchange exchange) throws IOException {
        String text = node.map(Node::metrics).orElse("");
        send(exchange, 200, "text/plain; version=0.0.4; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
    }

    private static void send(HttpExchange exchange, int status, String type, byte[] body) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdown();
    }
}
