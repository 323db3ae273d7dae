package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.modelcontextprotocol.json.McpJsonMapper;
import io.modelcontextprotocol.json.TypeRef;
import io.modelcontextprotocol.spec.McpSchema;
import io.modelcontextprotocol.spec.McpServerSession;
import io.modelcontextprotocol.spec.McpServerTransport;
import io.modelcontextprotocol.spec.McpServerTransportProvider;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * Carries the SDK's messages, one in each line. The SDK's own transport for stdio stops reading after a malformed line,
 * and drops the answers that are due when the input ends. The SDK also ignores a client's cancellation, so this class
 * handles that.
 */
final class StdioTransport implements McpServerTransportProvider {

    static final int MOST_LINE_BYTES = 4 << 20;

    /**
     * The limit for all unanswered messages together. Further ones wait in the pipe, and so delay a ping behind them.
     */
    private static final int MOST_PENDING_BYTES = 64 << 20;

    /** The memory that a message takes beside its text. */
    private static final int MESSAGE_BYTES = 8 << 10;

    private static final String CANCELLED = "notifications/cancelled";

    /** No tool takes this long. */
    private static final Duration CALL_LIMIT = Duration.ofMinutes(30);

    /** After the end of the input, this is the longest wait for the next answer. */
    private static final Duration EXIT_LIMIT = Duration.ofSeconds(30);

    private final McpJsonMapper mapper;
    private final PrintStream out;
    private final Semaphore freeBytes = new Semaphore(MOST_PENDING_BYTES);

    /** The requests that may still run, by their ID. Only the thread that reads the input uses this. */
    private final Map<Object, Disposable> pending = new HashMap<>();

    private @Nullable McpServerSession session;

    StdioTransport(McpJsonMapper mapper, PrintStream out) {
        this.mapper = mapper;
        this.out = out;
    }

    /** Returns when the input has ended and its requests are answered. */
    void serve(InputStream input) throws IOException {
        InputStream in = new BufferedInputStream(input);
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try {
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (next == '\n') {
                    if (out.checkError()) {
                        // No tool may run whose answer would be lost.
                        return;
                    }
                    receive(line);
                    line.reset();
                } else if (line.size() <= MOST_LINE_BYTES) {
                    line.write(next);
                }
            }
            receive(line);
            acquire(MOST_PENDING_BYTES, EXIT_LIMIT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** @param limit for a wait in which no request is answered */
    private void acquire(int bytes, Duration limit) throws IOException, InterruptedException {
        int free = freeBytes.availablePermits();
        while (!freeBytes.tryAcquire(bytes, limit.toSeconds(), TimeUnit.SECONDS)) {
            if (freeBytes.availablePermits() == free) {
                throw new IOException("some requests were not answered within " + limit.toSeconds() + " s");
            }
            free = freeBytes.availablePermits();
        }
    }

    private void receive(ByteArrayOutputStream line) throws IOException, InterruptedException {
        Optional<McpSchema.JSONRPCMessage> parsed = parse(line);
        if (parsed.isEmpty()) {
            return;
        }
        if (parsed.get() instanceof McpSchema.JSONRPCNotification notice && CANCELLED.equals(notice.method())) {
            cancel(notice);
        } else {
            start(parsed.get(), MESSAGE_BYTES + line.size());
        }
    }

    private void start(McpSchema.JSONRPCMessage message, int bytes) throws IOException, InterruptedException {
        acquire(bytes, CALL_LIMIT);
        Disposable work = session()
                .handle(message)
                .doFinally(end -> freeBytes.release(bytes))
                .subscribe();
        pending.values().removeIf(Disposable::isDisposed);
        if (message instanceof McpSchema.JSONRPCRequest request) {
            pending.put(request.id(), work);
        }
    }

    /** A cancelled request gets no answer, and an unknown one is ignored, as the protocol asks. */
    private void cancel(McpSchema.JSONRPCNotification notice) {
        if (notice.params() instanceof Map<?, ?> parameters) {
            Optional.ofNullable(parameters.get("requestId")).map(pending::get).ifPresent(Disposable::dispose);
        }
    }

    private Optional<McpSchema.JSONRPCMessage> parse(ByteArrayOutputStream line) {
        String text = line.toString(StandardCharsets.UTF_8);
        if (line.size() > MOST_LINE_BYTES) {
            reject("the message is longer than " + MOST_LINE_BYTES + " bytes");
        } else if (!text.isBlank()) {
            try {
                return Optional.of(McpSchema.deserializeJsonRpcMessage(mapper, text));
            } catch (IOException | RuntimeException e) {
                reject("the line is not a JSON-RPC message");
            }
        }
        return Optional.empty();
    }

    private void reject(String reason) {
        ObjectNode response =
                JsonApi.object().put("jsonrpc", McpSchema.JSONRPC_VERSION).putNull("id");
        response.putObject("error")
                .put("code", McpSchema.ErrorCodes.PARSE_ERROR)
                .put("message", reason);
        write(response.toString());
    }

    private synchronized void write(String message) {
        out.print(message + "\n");
        out.flush();
    }

    private McpServerSession session() {
        return Objects.requireNonNull(session);
    }

    @Override
    public void setSessionFactory(McpServerSession.Factory factory) {
        session = factory.create(new Output());
    }

    @Override
    public Mono<Void> notifyClients(String method, Object parameters) {
        return session().sendNotification(method, parameters);
    }

    @Override
    public Mono<Void> closeGracefully() {
        return session().closeGracefully();
    }

    private final class Output implements McpServerTransport {

        @Override
        public Mono<Void> sendMessage(McpSchema.JSONRPCMessage message) {
            return Mono.fromCallable(() -> mapper.writeValueAsString(message))
                    .doOnNext(StdioTransport.this::write)
                    .then();
        }

        @Override
        public <T> T unmarshalFrom(Object data, TypeRef<T> type) {
            return mapper.convertValue(data, type);
        }

        @Override
        public Mono<Void> closeGracefully() {
            return Mono.empty();
        }
    }
}
