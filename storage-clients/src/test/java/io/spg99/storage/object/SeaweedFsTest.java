package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.base.thread.Parallel;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.testrules.SeaweedFs;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract on SeaweedFS over HTTPS, and what only a real server can show: races and long listings. */
@Slow.Storage
class SeaweedFsTest extends S3Contract {

    @TempDir
    static Path directory;

    private static TlsIdentity identity;
    private static SeaweedFs server;
    private static S3ObjectStore store;

    @BeforeAll
    static void start() throws IOException {
        identity = new TestCa(directory.resolve("tls")).issueForLocalhost(TestCa.KeyType.EC);
        server = SeaweedFs.start(
                directory,
                () -> FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT),
                Optional.of(new SeaweedFs.Tls(identity.certificate(), identity.key())));
        store = open(SeaweedFs.BUCKET);
    }

    private static S3ObjectStore open(String bucket) {
        return open(bucket, Optional.of(identity.ca()));
    }

    private static S3ObjectStore open(String bucket, Optional<Path> caFile) {
        return new S3ObjectStore(
                new S3Settings(
                        Optional.of(server.endpoint()),
                        "us-east-1",
                        bucket,
                        "a/platform",
                        Optional.of(credentials(SeaweedFs.ACCESS_KEY, server.secretKey())),
                        caFile,
                        Optional.empty()),
                RequestObserver.NONE);
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) {
            store.close();
            server.close();
        }
    }

    @Override
    S3ObjectStore store() {
        return store;
    }

    @Test
    void givenNoBucket_whenAnyCallIsMade_thenItsErrorIsNotThatOfAMissingObject() {
        try (S3ObjectStore missing = open("absent")) {
            assertThrowsExactly(IOException.class, () -> missing.exists("a"));
            assertThrowsExactly(IOException.class, () -> missing.open("a"));
            assertThrowsExactly(IOException.class, () -> missing.read("a", 1, 2));
            assertThrowsExactly(IOException.class, () -> missing.list("a/"));
            assertThrowsExactly(IOException.class, () -> missing.listDirectories("a/"));
            assertThrowsExactly(IOException.class, () -> missing.putIfAbsent("a", new byte[1]));
        }
    }

    @Test
    void givenNoCaFileOrThatOfAnotherCa_whenACallIsMade_thenTheServerIsNotTrusted() throws IOException {
        Path other = new TestCa(files, "another CA").issue("another").ca();

        for (Optional<Path> caFile : List.of(Optional.<Path>empty(), Optional.of(other))) {
            try (S3ObjectStore doubting = open(SeaweedFs.BUCKET, caFile)) {
                IOException e = assertThrowsExactly(IOException.class, () -> doubting.exists("a"));
                assertTrue(
                        Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                                .anyMatch(SSLHandshakeException.class::isInstance),
                        e::toString);
            }
        }
    }

    @Test
    void givenManyWriters_whenTheyPutOneName_thenOneWins() throws IOException {
        List<Path> contents = contents(4, 1000);
        // The server lets each loser wait for about a second.
        for (int round = 0; round < 5; round++) {
            assertOneWins("race/" + round, contents);
        }
    }

    @Test
    void givenTwoWriters_whenTheyPutOneNameInParts_thenOneWins() throws IOException {
        assertOneWins("race/parts", contents(2, S3ObjectStore.PART + 1));
    }

    private List<Path> contents(int writers, int size) throws IOException {
        List<Path> written = new ArrayList<>();
        for (int writer = 0; writer < writers; writer++) {
            byte[] content = new byte[size];
            Arrays.fill(content, (byte) writer);
            written.add(Files.write(files.resolve("writer" + writer), content));
        }
        return written;
    }

    private void assertOneWins(String key, List<Path> contents) throws IOException {
        List<Boolean> won = Parallel.map(contents, contents.size(), file -> store.putIfAbsent(key, file));

        assertEquals(1, Collections.frequency(won, true), key + " " + won);
        assertArrayEquals(Files.readAllBytes(contents.get(won.indexOf(true))), read(key));
    }

    @Test
    void givenMoreObjectsThanOnePage_whenListed_thenNoneIsMissing() throws IOException {
        List<String> names =
                IntStream.range(0, 1010).mapToObj("%04d"::formatted).toList();
        List<String> keys = names.stream().map(name -> "pages/" + name + "/a").toList();
        assertTrue(Parallel.map(keys, 4, key -> store.putIfAbsent(key, new byte[0])).stream()
                .allMatch(stored -> stored));

        assertEquals(keys, store.list("pages/"));
        assertEquals(keys.subList(5, keys.size()), store.listAfter("pages/", keys.get(4)));
        assertEquals(names, store.listDirectories("pages/"));
    }

    @Test
    void givenACheckedServer_whenALargeFileIsPut_thenItGoesInParts() throws IOException {
        store.requireConditionalWrites();

        assertTrue(store.putIfAbsent(
                "checked/large", Files.write(files.resolve("large"), new byte[S3ObjectStore.PART + 1])));

        String tag = store.client()
                .headObject(request -> request.bucket(SeaweedFs.BUCKET).key("a/platform/checked/large"))
                .eTag();
        assertTrue(tag.endsWith("-2\""), "the ETag of a multipart upload counts its parts: " + tag);
        assertEquals(List.of(), store.list("probe/"));
    }
}
