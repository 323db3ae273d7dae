package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.storage.object.ObjectFixtures.s3ObjectStore;
import static io.spg99.storage.object.ObjectFixtures.s3Settings;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.testrules.Slow;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The contract on S3Mock, and the faults of a server. S3Mock does not decide races: {@link SeaweedFsTest} has those. */
@Slow.Storage
class S3ObjectStoreTest extends S3Contract {

    @TempDir
    static Path directory;

    private static int port;
    private static Process server;
    private static S3ObjectStore store;
    private static FaultyProxy proxy;

    /** Through the proxy. */
    private static S3ObjectStore faulty;

    @BeforeAll
    static void start() throws Exception {
        port = FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
        String jar = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(path -> path.contains("s3mock"))
                .findFirst()
                .orElseThrow();
        server = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-jar",
                        jar,
                        "--com.adobe.testing.s3mock.httpPort=" + port,
                        "--com.adobe.testing.s3mock.store.root=" + directory.resolve("buckets"),
                        "--server.port=" + FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("server.log").toFile())
                .start();
        store = new S3ObjectStore(settings(port), RequestObserver.NONE);
        Awaitility.await("the server answers")
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    try (Socket connected = new Socket(InetAddress.getLoopbackAddress(), port)) {
                        return connected.isConnected();
                    }
                });
        store.client().createBucket(request -> request.bucket("spg99"));
        proxy = new FaultyProxy(port);
        faulty = s3ObjectStore(settings(proxy.port()), ScriptedBucket.patient());
    }

    private static S3Settings settings(int port) {
        return settings(port, "spg99");
    }

    private static S3Settings settings(int port, String bucket) {
        return s3Settings(
                Optional.of(URI.create("http://127.0.0.1:" + port)),
                "us-east-1",
                bucket,
                "a/platform",
                Optional.of(credentials("key", "secret")));
    }

    @AfterAll
    static void stop() {
        if (store != null) {
            store.close();
        }
        if (proxy != null) {
            faulty.close();
            proxy.close();
        }
        server.destroyForcibly();
    }

    @Override
    S3ObjectStore store() {
        return store;
    }

    @Test
    void givenNoBucket_whenAnyCallIsMade_thenItsErrorIsNotThatOfAMissingObject() {
        try (S3ObjectStore missing = new S3ObjectStore(settings(port, "absent"), RequestObserver.NONE)) {
            List<Executable> calls = List.of(
                    () -> missing.exists("a"),
                    () -> missing.open("a"),
                    () -> missing.read("a", 1, 2),
                    () -> missing.list("a/"),
                    () -> missing.listDirectories("a/"),
                    () -> missing.putIfAbsent("a", new byte[1]),
                    () -> missing.delete("a"));

            for (Executable call : calls) {
                assertEquals(
                        "the bucket does not exist: bucket=absent",
                        assertThrowsExactly(IOException.class, call).getMessage());
            }
        }
    }

    @Test
    void givenNobodyListens_whenAsked_thenItFailsSoonAndNamesTheObject() throws IOException {
        try (S3ObjectStore nowhere = new S3ObjectStore(
                settings(FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT)), RequestObserver.NONE)) {
            IOException e = assertThrows(IOException.class, () -> nowhere.exists("a/b"));
            assertTrue(String.valueOf(e.getMessage()).contains("a/platform/a/b"), e.getMessage());
        }
    }

    @Test
    void givenAServerThatIsBusyForAMoment_whenAsked_thenItIsAskedAgain() throws Exception {
        proxy.answer(FaultyProxy.BUSY, FaultyProxy.BUSY, FaultyProxy.BUSY);
        assertTrue(faulty.putIfAbsent("busy/a", new byte[] {1}));
        assertEquals(4, proxy.asked());

        proxy.answer(FaultyProxy.BUSY, FaultyProxy.BUSY);
        assertArrayEquals(new byte[] {1}, faulty.read("busy/a", 0, 1));
        assertEquals(3, proxy.asked());
        assertArrayEquals(new byte[] {1}, read("busy/a"));
    }

    @Test
    void givenAServerThatStaysBusy_whenAsked_thenItFailsAfterEightTimesAndNamesTheObject() {
        proxy.answer(Collections.nCopies(8, FaultyProxy.BUSY).toArray(Integer[]::new));
        IOException e = assertThrows(IOException.class, () -> faulty.putIfAbsent("busy/b", new byte[] {1}));
        assertTrue(String.valueOf(e.getMessage()).contains("a/platform/busy/b"), e.getMessage());
        assertEquals(8, proxy.asked());
    }

    @Test
    void givenAnAnswerThatDoesNotCome_whenItsTimeIsOver_thenItIsAskedAgain() throws Exception {
        store.putIfAbsent("stalled/a", new byte[] {1, 2});
        // Limits that a test can wait for.
        try (S3ObjectStore hurried = s3ObjectStore(
                settings(proxy.port()), new BucketLimits(Duration.ofMillis(700), Duration.ofSeconds(2), 5, HANG))) {
            proxy.answer(FaultyProxy.STALL);
            assertArrayEquals(new byte[] {2}, hurried.read("stalled/a", 1, 1));
            assertEquals(2, proxy.asked());

            proxy.answer(FaultyProxy.STALL, FaultyProxy.STALL, FaultyProxy.STALL, FaultyProxy.STALL, FaultyProxy.STALL);
            long began = System.nanoTime();
            assertThrows(IOException.class, () -> hurried.exists("stalled/a"));
            Duration took = Duration.ofNanos(System.nanoTime() - began);
            assertTrue(took.compareTo(Duration.ofSeconds(10)) < 0, "it takes no longer than a call may: " + took);
        }
    }

    @Test
    void givenAPutWhoseAnswerIsLost_whenItIsRepeated_thenTheObjectIsThereOnceAndWhole() throws Exception {
        proxy.answer(FaultyProxy.DONE_BUT_BUSY);
        assertTrue(faulty.putIfAbsent("lost/a", new byte[] {1, 2}), "it recognises its own object");
        assertArrayEquals(new byte[] {1, 2}, read("lost/a"));
    }

    @Test
    void givenALargeFile_whenAPartOfItFails_thenThatPartIsSentAgain() throws Exception {
        byte[] content = new byte[S3ObjectStore.PART + 100];
        new Random(4).nextBytes(content);
        Path file = Files.write(directory.resolve("faulty"), content);
        // Whether it is there, a new upload, two parts, the end of it.
        proxy.answer(
                FaultyProxy.PASS,
                FaultyProxy.PASS,
                FaultyProxy.PASS,
                FaultyProxy.BUSY,
                FaultyProxy.PASS,
                FaultyProxy.BUSY);
        assertTrue(faulty.putIfAbsent("faulty/large", file));
        assertEquals(7, proxy.asked());
        assertArrayEquals(content, read("faulty/large"));
    }

    @Test
    void givenAHugeFile_whenItGoesInParts_thenThereAreNoMoreThanS3Takes() {
        assertEquals(S3ObjectStore.PART, S3ObjectStore.partSize(1));
        assertEquals(S3ObjectStore.PART, S3ObjectStore.partSize(10_000L * S3ObjectStore.PART));
        for (long size : new long[] {10_000L * S3ObjectStore.PART + 1, 1L << 40, 5L << 40}) {
            long part = S3ObjectStore.partSize(size);
            assertTrue((size + part - 1) / part <= 10_000, "size=" + size + " part=" + part);
        }
    }

    @Test
    void givenCredentials_whenPrinted_thenTheSecretIsNot() {
        assertFalse(settings(1).toString().contains("secret"));
        assertFalse(new S3Settings.Credentials("key", "x", Optional.of("secret"))
                .toString()
                .contains("secret"));
    }
}
