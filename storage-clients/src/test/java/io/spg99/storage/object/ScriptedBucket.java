package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.storage.object.ObjectFixtures.s3ObjectStore;
import static io.spg99.storage.object.ObjectFixtures.s3Settings;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A bucket in memory, whose {@link Script} chooses the fault of each request. It stores no parts of multipart uploads. */
final class ScriptedBucket implements AutoCloseable {

    enum Fault {
        NONE,
        SLOW_DOWN,
        INTERNAL_ERROR,
        FORBIDDEN,
        NOT_IMPLEMENTED,
        IGNORE_CONDITION,
        NO_ANSWER,
        DONE_WITHOUT_ANSWER,
        DONE_BUT_BUSY,
        /** Half of the body is sent. */
        STALL_IN_BODY
    }

    /** @param number counts the requests with this method and key, from 1 */
    record Request(String method, String key, String query, Headers headers, int number, long nanoTime) {}

    /** It may block, which delays the answer. */
    interface Script {
        Fault of(Request request) throws InterruptedException;
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Stored(byte[] content, Map<String, List<String>> metadata) {
        String tag() {
            return "\"" + Arrays.hashCode(content) + "\"";
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Answer(int status, byte[] body) {
        Answer(int status, String body) {
            this(status, body.getBytes(US_ASCII));
        }

        static Answer error(int status, String code) {
            return new Answer(status, "<Error><Code>" + code + "</Code></Error>");
        }
    }

    private static final int BACKLOG = 1000;

    private final Map<String, Stored> objects = new ConcurrentHashMap<>();
    private final Map<String, Integer> counts = new ConcurrentHashMap<>();
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final HttpServer server;
    private volatile Script script = request -> Fault.NONE;

    ScriptedBucket() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** Limits that a busy machine does not reach, for tests that count requests. */
    static BucketLimits patient() {
        return new BucketLimits(HANG, HANG, BucketLimits.DEFAULT.attempts(), HANG);
    }

    S3Settings settings(Optional<S3Settings.Credentials> credentials) {
        URI endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        return s3Settings(Optional.of(endpoint), "us-east-1", "spg99", "", credentials);
    }

    S3ObjectStore open(BucketLimits limits) {
        return s3ObjectStore(settings(Optional.of(credentials("key", "secret"))), limits);
    }

    /** Also forgets the requests so far. */
    void follow(Script next) {
        requests.clear();
        counts.clear();
        script = next;
    }

    List<Request> requests() {
        return List.copyOf(requests);
    }

    void store(String key, byte[] content) {
        objects.put(key, new Stored(content, Map.of()));
    }

    List<String> keys() {
        return objects.keySet().stream().sorted().toList();
    }

    /** Returns the pauses between the requests. */
    List<Duration> pauses() {
        List<Request> all = requests();
        return IntStream.range(1, all.size())
                .mapToObj(i ->
                        Duration.ofNanos(all.get(i).nanoTime() - all.get(i - 1).nanoTime()))
                .toList();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String method = exchange.getRequestMethod();
            String key = exchange.getRequestURI().getPath().replaceFirst("/spg99/?", "");
            String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
            int number = counts.merge(method + " " + key, 1, Integer::sum);
            Request request = new Request(method, key, query, exchange.getRequestHeaders(), number, System.nanoTime());
            requests.add(request);
            Fault fault = script.of(request);
            Answer answer = switch (fault) {
                case SLOW_DOWN, NO_ANSWER -> Answer.error(503, "SlowDown");
                case INTERNAL_ERROR -> Answer.error(500, "InternalError");
                case FORBIDDEN -> Answer.error(403, "AccessDenied");
                case NOT_IMPLEMENTED -> Answer.error(501, "NotImplemented");
                default -> execute(request, body, fault != Fault.IGNORE_CONDITION, exchange.getResponseHeaders());
            };
            send(exchange, fault == Fault.DONE_BUT_BUSY ? Answer.error(503, "SlowDown") : answer, fault);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(HttpExchange exchange, Answer answer, Fault fault) throws IOException, InterruptedException {
        if (fault != Fault.NO_ANSWER && fault != Fault.DONE_WITHOUT_ANSWER) {
            int length = exchange.getRequestMethod().equals("HEAD") ? 0 : answer.body().length;
            exchange.sendResponseHeaders(answer.status(), length == 0 ? -1 : length);
            if (length > 0) {
                exchange.getResponseBody().write(answer.body(), 0, fault == Fault.STALL_IN_BODY ? length / 2 : length);
                exchange.getResponseBody().flush();
            }
            if (fault != Fault.STALL_IN_BODY) {
                return;
            }
        }
        closed.await(2L * HANG_SECONDS, TimeUnit.SECONDS);
    }

    private Answer execute(Request request, byte[] body, boolean honoursCondition, Headers response) {
        if (request.query().contains("list-type")) {
            return new Answer(
                    200,
                    keys().stream()
                            .map(key -> "<Contents><Key>" + key + "</Key></Contents>")
                            .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>")));
        }
        if (request.method().equals("GET") || request.method().equals("HEAD")) {
            return read(request, response);
        }
        if (request.method().equals("DELETE")) {
            if (request.query().isEmpty()) {
                objects.remove(request.key());
            }
            return new Answer(204, "");
        }
        response.set("ETag", "\"tag\"");
        Answer done = new Answer(200, request.method().equals("POST") ? "<Result><UploadId>1</UploadId></Result>" : "");
        if (request.query().startsWith("uploads") || request.query().contains("partNumber")) {
            return done;
        }
        Stored stored = new Stored(
                body,
                request.headers().entrySet().stream()
                        .filter(header -> header.getKey().startsWith("X-amz-meta-"))
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
        if (honoursCondition && request.headers().containsKey("If-None-Match")) {
            return objects.putIfAbsent(request.key(), stored) == null ? done : Answer.error(412, "PreconditionFailed");
        }
        objects.put(request.key(), stored);
        return done;
    }

    private Answer read(Request request, Headers response) {
        Stored stored = objects.get(request.key());
        if (stored == null) {
            return Answer.error(404, "NoSuchKey");
        }
        if (!request.headers().getOrDefault("If-Match", List.of(stored.tag())).contains(stored.tag())) {
            return Answer.error(412, "PreconditionFailed");
        }
        response.putAll(stored.metadata());
        response.set("ETag", stored.tag());
        String range = request.headers().getFirst("Range");
        if (range == null) {
            return new Answer(200, stored.content());
        }
        String[] ends = range.substring("bytes=".length()).split("-", -1);
        int first = Integer.parseInt(ends[0]);
        int last = ends[1].isEmpty() ? stored.content().length - 1 : Integer.parseInt(ends[1]);
        last = Math.min(last, stored.content().length - 1);
        response.set("Content-Range", "bytes %d-%d/%d".formatted(first, last, stored.content().length));
        return new Answer(206, Arrays.copyOfRange(stored.content(), first, last + 1));
    }

    @Override
    public void close() {
        closed.countDown();
        server.stop(0);
        threads.shutdownNow();
    }
}
