package io.spg99.pageserver.serve;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.thread.Blocking;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.cache.TestBucket;
import io.spg99.pageserver.cache.TestThreads;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageClient;
import io.spg99.snapshot.pages.PageConnection;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.pages.PageProtocol;
import io.spg99.snapshot.pages.PageRequest;
import io.spg99.snapshot.pages.PageService;
import io.spg99.snapshot.pages.RemotePageSource;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testsupport.TestCa;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page service and its client over TCP and TLS, and the fallback to the bucket. */
class PageServerTest {

    private static final String HOST = "127.0.0.1";
    private static final TimelineId ONE = TestBucket.timeline(1);
    private static final TimelineId OTHER = TestBucket.timeline(2);

    private static final Duration BRIEF = Duration.ofMillis(20);

    private final TestThreads threads = new TestThreads();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final Path root;
    private final TestCa ca;
    private final TlsIdentity member;
    private final TestBucket bucket;
    private final PageCache cache;
    private final CachedPageService service;
    private final PageServer server;
    private final ObjectRange range;

    PageServerTest(@TempDir Path root) throws IOException {
        this.root = root;
        ca = new TestCa(root.resolve("ca"));
        member = ca.issue(TlsIdentity.MEMBER);
        bucket = new TestBucket(root.resolve("bucket"));
        cache = new PageCache(bucket, root.resolve("cache"), 1L << 30, threads, meters);
        service = new CachedPageService(cache, threads, meters);
        server = PageServer.start(HOST, 0, member, service);
        open.add(server);
        range = new ObjectRange(bucket.addLayer(ONE, 100_000).key(), 1000, 50_000);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
        threads.awaitIdle();
    }

    private PageClient client(int port, TlsIdentity identity, PageClient.Limits limits) {
        PageClient client = new PageClient(HOST, port, identity, limits, threads);
        open.add(client);
        return client;
    }

    private PageClient patientClient(TlsIdentity identity) {
        return client(server.port(), identity, new PageClient.Limits(HANG, HANG, HANG, Duration.ZERO));
    }

    /** A compute's view, with a bucket of its own so that it can read while the Pageserver's is held. */
    private ObjectStore compute(PageService pageserver, TimelineId timeline) throws IOException {
        return new RemotePageSource(
                        new LocalObjectStore(root.resolve("bucket")), any -> Optional.of(pageserver), threads, meters)
                .objects(timeline);
    }

    private long readsFrom(String source) {
        return meters.timer("spg99.page.reads", "source", source).count();
    }

    private void assertReads(ObjectStore objects, ObjectRange wanted) throws IOException {
        assertArrayEquals(bucket.expected(wanted), objects.read(wanted.key(), wanted.offset(), wanted.length()));
    }

    private void awaitReadFromPageserver(ObjectStore objects) {
        long before = readsFrom("pageserver");
        Awaitility.await("the Pageserver is used again").until(() -> {
            assertReads(objects, range);
            return readsFrom("pageserver") > before;
        });
    }

    @Test
    void givenAMember_whenItAsksForMoreThanOneAnswerHolds_thenAllComesFromThePageserver() throws IOException {
        String key = bucket.addLayer(ONE, 3 << 20).key();
        List<ObjectRange> ranges = IntStream.range(0, 300)
                .mapToObj(i -> new ObjectRange(key, i, i < 5 ? 2 << 20 : 100))
                .toList();
        PageClient client = patientClient(member);
        ObjectStore objects = compute(client, ONE);

        List<byte[]> parts = objects.read(ranges);

        for (int i = 0; i < ranges.size(); i++) {
            assertArrayEquals(bucket.expected(ranges.get(i)), parts.get(i));
        }
        assertArrayEquals(
                bucket.expected(new ObjectRange(key, 0, 3 << 20)),
                objects.open(key).readAllBytes());
        assertThrows(FileNotFoundException.class, () -> objects.open(PageKeys.shutdownStates(ONE) + "none"));
        assertEquals(Optional.empty(), client.basebackup(ONE, 2).snapshot());
        assertEquals(0, readsFrom("bucket"));
    }

    @Test
    void givenACertificateThatIsNotAMembers_whenConnecting_thenNothingIsServed() throws IOException {
        TlsIdentity foreign = new TestCa(root.resolve("foreign"), "another CA").issue(TlsIdentity.MEMBER);
        for (TlsIdentity identity : List.of(
                ca.issue(TlsIdentity.COMPUTE),
                ca.issue(TlsIdentity.GATEWAY),
                new TlsIdentity(foreign.certificate(), foreign.key(), foreign.keyDer(), member.ca()))) {
            assertThrows(IOException.class, () -> patientClient(identity).blocks(ONE, List.of(range)));
        }
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            ByteArrayOutputStream request = new ByteArrayOutputStream();
            PageProtocol.write(new DataOutputStream(request), new PageRequest.Blocks(ONE, List.of(range)));
            request.writeTo(plain.getOutputStream());
            Awaitility.await("four connections are refused")
                    .until(() ->
                            meters.counter("spg99.page.service.requests", "request", "invalid", "outcome", "refused")
                                            .count()
                                    == 4);
        }
        assertEquals(0, bucket.reads());
    }

    @Test
    void givenAServerThatIsNotAMember_whenConnecting_thenTheClientRefusesIt() throws IOException {
        PageServer other = PageServer.start(HOST, 0, ca.issue(TlsIdentity.COMPUTE), service);
        open.add(other);

        assertThrows(SSLPeerUnverifiedException.class, () -> PageConnection.connect(HOST, other.port(), member, HANG));
    }

    @Test
    void givenAnOversizedRequest_whenItArrives_thenItIsRefusedWithTheLimitAndOthersAreServed() throws IOException {
        try (PageConnection connection = PageConnection.connect(HOST, server.port(), member, HANG)) {
            PageProtocol.write(
                    connection.out(),
                    new PageRequest.Blocks(ONE, List.of(new ObjectRange(range.key(), 0, Integer.MAX_VALUE))));
            connection.out().flush();

            assertEquals(
                    new PageProtocol.Answer.Failed(
                            PageProtocol.Failure.REFUSED, "the message has 2147483647 bytes, and the limit is 8388608"),
                    PageProtocol.readAnswer(connection.in().read(), connection.in()));
        }
        assertArrayEquals(
                bucket.expected(range),
                patientClient(member).blocks(ONE, List.of(range)).getFirst());
    }

    @Test
    void givenAScanThatHasUsedItsShare_whenAnotherDatabaseWakes_thenThatIsAnsweredFirst() throws Exception {
        ObjectRange large = new ObjectRange(bucket.addLayer(OTHER, 4 << 20).key(), 0, 4 << 20);
        CompletableFuture<Void> held = bucket.hold(OTHER);
        PageClient client = patientClient(member);
        List<CompletableFuture<List<byte[]>>> scan = Stream.generate(
                        () -> Blocking.run(threads, () -> client.blocks(OTHER, List.of(large))))
                .limit(12)
                .toList();
        Awaitility.await("the requests beyond 32 MB are refused")
                .until(() -> scan.stream()
                                .filter(CompletableFuture::isCompletedExceptionally)
                                .count()
                        == 4);

        assertEquals(Optional.empty(), client.basebackup(ONE, 2).snapshot());
        assertArrayEquals(
                bucket.expected(range), client.blocks(ONE, List.of(range)).getFirst());

        assertEquals(8, scan.stream().filter(request -> !request.isDone()).count());
        held.complete(null);
        threads.awaitIdle();
        assertEquals(
                4,
                scan.stream()
                        .filter(CompletableFuture::isCompletedExceptionally)
                        .count());
    }

    @Test
    void givenAPageserverThatCannotReachTheBucket_whenReading_thenTheComputeReadsItAndReturnsLater()
            throws IOException {
        CompletableFuture<Void> held = bucket.hold(ONE);
        ObjectStore objects =
                compute(client(server.port(), member, new PageClient.Limits(HANG, BRIEF, HANG, BRIEF)), ONE);

        assertReads(objects, range);
        assertReads(objects, range);

        assertEquals(2, readsFrom("bucket"));
        held.complete(null);
        awaitReadFromPageserver(objects);
    }

    @Test
    void givenAPageserverThatIsFrozenAndThenRestarted_whenReading_thenNoReadFails() throws IOException {
        int port;
        ObjectStore objects;
        // The kernel accepts connections for a frozen process, which then never answers.
        try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            port = frozen.getLocalPort();
            objects = compute(
                    client(port, member, new PageClient.Limits(Duration.ofMillis(200), HANG, HANG, BRIEF)), ONE);
            assertReads(objects, range);
            assertReads(objects, range);
        }
        assertReads(objects, range);
        assertEquals(3, readsFrom("bucket"));

        try (PageServer restarted = PageServer.start(HOST, port, member, service)) {
            assertEquals(port, restarted.port());
            awaitReadFromPageserver(objects);
        }
        Awaitility.await("the bucket is used again").until(() -> {
            long before = readsFrom("bucket");
            assertReads(objects, range);
            return readsFrom("bucket") > before;
        });
    }
}
