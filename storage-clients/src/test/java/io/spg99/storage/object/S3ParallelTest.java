package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.storage.object.ObjectFixtures.s3Settings;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which requests run at once, on which connections, and how they are counted. Byte n of every object is n. */
class S3ParallelTest {

    private static final int WIDE = S3ObjectStore.PARALLEL_REQUESTS;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Integer> connections = ConcurrentHashMap.newKeySet();
    private final List<String> queries = new CopyOnWriteArrayList<>();
    private final List<String> observed = new CopyOnWriteArrayList<>();
    private final AtomicBoolean breakOff = new AtomicBoolean();
    private volatile boolean askedForUpgrade;

    /** Reads, deletes and parts are answered only when this many of them wait. */
    private volatile CyclicBarrier together = new CyclicBarrier(1);

    private HttpServer server;
    private S3ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 4 * WIDE);
        server.createContext("/", this::answer);
        server.setExecutor(threads);
        server.start();
        store = new S3ObjectStore(
                s3Settings(
                        Optional.of(URI.create(
                                "http://127.0.0.1:" + server.getAddress().getPort())),
                        "us-east-1",
                        "spg99",
                        "ours",
                        Optional.of(credentials("key", "secret"))),
                false,
                (operation, outcome, bytes, latency) -> observed.add(operation + " " + outcome + " " + bytes),
                ScriptedBucket.patient());
    }

    @AfterEach
    void stop() {
        store.close();
        server.stop(0);
        threads.shutdownNow();
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            connections.add(exchange.getRemoteAddress().getPort());
            if (exchange.getRequestHeaders().containsKey("Upgrade")) {
                askedForUpgrade = true;
            }
            String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
            queries.add(query);
            String method = exchange.getRequestMethod();
            if (method.equals("GET") && exchange.getRequestURI().getPath().endsWith("/absent")) {
                send(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
            } else if (method.equals("POST")) {
                send(exchange, 200, "<Result><UploadId>1</UploadId></Result>");
            } else if (query.contains("list-type")) {
                send(exchange, 200, listing());
            } else {
                together.await(HANG_SECONDS, TimeUnit.SECONDS);
                if (method.equals("GET")) {
                    sendRange(exchange);
                } else {
                    exchange.getResponseHeaders().add("ETag", "\"tag\"");
                    exchange.sendResponseHeaders(200, -1);
                }
            }
        } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
            throw new IOException(e);
        }
    }

    private static String listing() {
        StringBuilder xml = new StringBuilder("<ListBucketResult>");
        for (int i = 0; i < WIDE; i++) {
            xml.append("<Contents><Key>ours/a/%02d</Key></Contents>".formatted(i));
        }
        return xml.append("</ListBucketResult>").toString();
    }

    private static void send(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, body.length());
        exchange.getResponseBody().write(body.getBytes(StandardCharsets.US_ASCII));
    }

    private void sendRange(HttpExchange exchange) throws IOException {
        if (exchange.getRequestURI().getPath().endsWith("/whole")) {
            send(exchange, 200, "ab");
            return;
        }
        String range = exchange.getRequestHeaders().getFirst("Range").substring("bytes=".length());
        int first = Integer.parseInt(range.substring(0, range.indexOf('-')));
        int last = Integer.parseInt(range.substring(range.indexOf('-') + 1));
        exchange.getResponseHeaders().add("Content-Range", "bytes " + range + "/*");
        exchange.sendResponseHeaders(206, last - first + 1L);
        int end = breakOff.getAndSet(false) ? last : last + 1;
        for (int i = first; i < end; i++) {
            exchange.getResponseBody().write(i);
        }
        exchange.getResponseBody().flush();
    }

    @Test
    void givenManyRanges_whenRead_thenTheyRunAtOnceOnConnectionsThatAreKept() throws IOException {
        together = new CyclicBarrier(WIDE);
        List<ObjectRange> ranges = IntStream.range(0, 2 * WIDE)
                .mapToObj(i -> new ObjectRange("a", i, 2))
                .toList();

        for (int round = 0; round < 2; round++) {
            List<byte[]> parts = store.read(ranges);
            for (int i = 0; i < ranges.size(); i++) {
                assertArrayEquals(new byte[] {(byte) i, (byte) (i + 1)}, parts.get(i));
            }
        }

        assertEquals(WIDE, connections.size());
        assertFalse(askedForUpgrade, "some proxies refuse such a request");
    }

    @Test
    void givenARangeOfAMissingObject_whenReadWithOthers_thenTheCallFailsAsASingleReadDoes() {
        List<ObjectRange> ranges = List.of(new ObjectRange("a", 0, 1), new ObjectRange("absent", 0, 1));

        assertThrows(FileNotFoundException.class, () -> store.read(ranges));
    }

    @Test
    void givenAResponseThatBreaksOff_whenRead_thenItIsRequestedAgain() throws IOException {
        breakOff.set(true);

        assertArrayEquals(new byte[] {3, 4, 5}, store.read("a", 3, 3));

        assertEquals(2, observed.size());
    }

    @Test
    void givenAServerThatIgnoresRanges_whenRead_thenOtherBytesAreNotReturned() {
        IOException e = assertThrows(IOException.class, () -> store.read("whole", 1, 2));

        assertTrue(String.valueOf(e.getMessage()).contains("ignores the header Range"), e.getMessage());
    }

    @Test
    void givenAKey_whenListedAfterIt_thenTheServerIsToldWhereToBegin() throws IOException {
        assertEquals(List.of("a/30", "a/31"), store.listAfter("a/", "a/29"));

        assertTrue(queries.getFirst().contains("start-after=ours/a/29"), queries.getFirst());
    }

    @Test
    void givenManyObjects_whenAllAreDeleted_thenTheRequestsRunAtOnce() throws IOException {
        together = new CyclicBarrier(WIDE);

        store.deleteAll("a/");

        assertEquals(WIDE, observed.stream().filter("DELETE OK 0"::equals).count());
    }

    @Test
    void givenALargeFile_whenPut_thenItsPartsAreSentAtOnce(@TempDir Path directory) throws IOException {
        together = new CyclicBarrier(2);

        assertTrue(store.putIfAbsent("absent", Files.write(directory.resolve("a"), new byte[S3ObjectStore.PART + 7])));

        assertTrue(observed.containsAll(List.of("PUT OK " + S3ObjectStore.PART, "PUT OK 7")), observed::toString);
    }

    @Test
    void givenAnObserver_whenRequestsEnd_thenItIsToldOfEach() throws IOException {
        store.putIfAbsent("a", new byte[5]);
        store.read("a", 1, 3);
        store.exists("absent");
        store.list("a/");

        assertEquals(
                List.of(
                        "PUT OK 5",
                        "GET OK 3",
                        "HEAD NOT_FOUND 0",
                        "LIST OK " + listing().length()),
                observed);
    }
}
