package io.spg99.operations.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.spg99.operations.health.NodeReport.Storage;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.BucketProbe;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.RequestObserver;
import io.spg99.storage.object.RequestObserver.Operation;
import io.spg99.storage.object.RequestObserver.Outcome;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ObjectStorageWatchTest implements ObjectStorageWatch.Probe {

    private static final Optional<BucketProbe.Fault> FAULT = Optional.of(new BucketProbe.Fault("no answer", "fix it"));

    private final RequestOutcomes requests = new RequestOutcomes();
    private final List<String> probes = new ArrayList<>();
    private long now;
    private final ObjectStorageWatch watch =
            new ObjectStorageWatch(requests, this, Duration.ofSeconds(5), () -> now, Optional::empty);

    private boolean readsFail;
    private boolean writesFail;
    private Runnable duringProbe = () -> {};

    @Override
    public Optional<BucketProbe.Fault> read() {
        probes.add("read");
        duringProbe.run();
        return FAULT.filter(fault -> readsFail);
    }

    @Override
    public Optional<BucketProbe.Fault> write() {
        probes.add("write");
        return FAULT.filter(fault -> writesFail);
    }

    @Override
    public void close() {}

    @Test
    void givenAnIdleNode_whenItLooksForARecoveryEveryTenSeconds_thenThatReplacesEveryOtherProbe() {
        for (int look = 0; look < 6; look++) {
            requests.confirmRead();
            pass(10);
        }
        assertEquals(Collections.nCopies(6, "read"), probes);
    }

    /** Health would otherwise advise to save the wrong key, and to copy it to the other nodes. */
    @Test
    void givenKeysThatTheStoreRefuses_thenTheNodeReportsNoKeys(@TempDir Path directory) throws IOException {
        BucketKeys keys = BucketKeys.generate();
        EncryptedStore right = new EncryptedStore(new LocalObjectStore(directory), KeySource.of(keys, "right"));
        EncryptedStore wrong =
                new EncryptedStore(new LocalObjectStore(directory), KeySource.of(BucketKeys.generate(), "wrong"));
        right.putIfAbsent("images/architecture", new byte[1]);
        assertThrows(BucketKeyException.class, wrong::check);

        assertEquals(keys.fingerprints(), watchOf(right).heldKeys());
        assertEquals(List.of(), watchOf(wrong).heldKeys());
    }

    private ObjectStorageWatch watchOf(EncryptedStore store) {
        return new ObjectStorageWatch(requests, this, Duration.ofSeconds(5), () -> now, () -> Optional.of(store));
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            now += Duration.ofSeconds(1).toNanos();
            watch.check();
        }
    }

    private void request(Operation operation, Outcome outcome) {
        requests.ended(operation, outcome, 0, Duration.ZERO);
    }

    private void assertState(Storage expected, String... newProbes) {
        assertEquals(expected, watch.state().storage());
        assertEquals(List.of(newProbes), probes);
        probes.clear();
    }

    @Test
    void givenRequestsThatSucceed_thenNothingIsProbedAndAnIdleNodeOnlyReads() {
        for (int i = 0; i < 10; i++) {
            request(Operation.PUT, Outcome.OK);
            pass(3);
        }
        assertState(Storage.OK);

        pass(10);
        assertState(Storage.OK, "read", "read");
    }

    @Test
    void givenABucketThatIsGone_whenRequestsOnlyFindNothing_thenItFailsUntilItIsBack() {
        readsFail = true;
        request(Operation.GET, Outcome.NOT_FOUND);
        pass(5);
        assertState(Storage.UNREADABLE, "read", "read");
        assertFalse(watch.state().hasWorked());

        readsFail = false;
        pass(5);
        assertState(Storage.OK, "read");
        assertTrue(watch.state().hasWorked());
    }

    @Test
    void givenAFailedWrite_whenReadsSucceed_thenItFailsUntilAWriteSucceeds() {
        writesFail = true;
        request(Operation.PUT, Outcome.ERROR);
        pass(1);
        assertState(Storage.UNWRITABLE, "read", "write", "write");

        request(Operation.GET, Outcome.OK);
        pass(5);
        assertState(Storage.UNWRITABLE, "read", "write");

        writesFail = false;
        pass(10);
        assertState(Storage.OK, "read", "write", "read");
    }

    @Test
    void givenProbesThatTimeOut_whenRealReadsSucceedMeanwhile_thenNothingFails() {
        readsFail = true;
        duringProbe = () -> request(Operation.GET, Outcome.OK);
        pass(5);
        assertState(Storage.OK, "read", "read");
    }

    @Test
    void givenADirectory_whenItIsMovedAway_thenTheProbeFails(@TempDir Path data) throws IOException {
        Path objects = data.resolve("objects");
        new LocalObjectStore(objects).putIfAbsent("a", new byte[1]);
        ObjectStorageWatch.Probe probe = StorageProbes.directory(objects, () -> {});
        assertEquals(Optional.empty(), probe.read());

        Files.move(objects, data.resolve("away"));
        Files.createDirectory(objects);
        assertTrue(probe.read().isPresent());
    }

    @Test
    void givenAServer_whenAMissingObjectIsRead_thenOnlyNoSuchKeyIsASuccess() throws IOException {
        AtomicReference<String> code = new AtomicReference<>("NoSuchKey");
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.getRequestBody().readAllBytes();
                byte[] body = ("<Error><Code>" + code.get() + "</Code></Error>").getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(code.get().startsWith("NoSuch") ? 404 : 403, body.length);
                exchange.getResponseBody().write(body);
            }
        });
        server.start();
        S3Settings settings = new S3Settings(
                Optional.of(URI.create("http://127.0.0.1:" + server.getAddress().getPort())),
                "us-east-1",
                "pages",
                "",
                Optional.of(new S3Settings.Credentials("key", "secret", Optional.empty())),
                Optional.empty(),
                Optional.empty());
        try (BucketProbe probe = new BucketProbe(settings, RequestObserver.NONE, Duration.ofMinutes(1))) {
            assertEquals(Optional.empty(), probe.readMissing());
            code.set("NoSuchBucket");
            assertCause("the bucket pages does not exist", probe.readMissing());
            code.set("SignatureDoesNotMatch");
            assertCause("the secret key does not belong to the access key", probe.readMissing());
            code.set("AccessDenied");
            assertCause("the credentials may not write objects in the bucket pages", probe.writeAndDelete());
        } finally {
            server.stop(0);
        }
    }

    private static void assertCause(String expected, Optional<BucketProbe.Fault> fault) {
        assertEquals(Optional.of(expected), fault.map(BucketProbe.Fault::cause));
    }
}
