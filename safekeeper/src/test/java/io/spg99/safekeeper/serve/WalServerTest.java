package io.spg99.safekeeper.serve;

import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.spg99.base.socket.SocketSecret;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.safekeeper.log.CrashingDisk;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.replication.IdentitySocketFactory;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.TestCa;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.hostchooser.GlobalHostStatusTracker;
import org.postgresql.util.HostSpec;
import org.slf4j.LoggerFactory;

/** Who may read how much (W4), and what a server does with nonsense. */
@Slow.Storage
class WalServerTest {

    private static final long OWNER = 7;

    @TempDir
    Path directory;

    private final CrashingDisk disk = new CrashingDisk(new Random(1));
    private TestCa pki;
    private FakeWal wal;
    private ServedTimeline served;
    private WalServer server;

    @BeforeEach
    void serve() throws Exception {
        pki = new TestCa(directory);
        wal = FakeWal.begin().branch(2).records(new Random(5), 2000);
        TimelineLog log = TimelineLog.create(disk, baseOf(wal));
        log.promise(2, OWNER, false);
        log.establish(
                2, OWNER, baseOf(wal).history(), baseOf(wal).end(), baseOf(wal).start());
        Lsn from = log.follow(2);
        log.append(2, from, wal.slice(from, wal.end()));
        log.flush();
        served = new ServedTimeline(log);
        TimelineId timeline = baseOf(wal).timeline();
        server = WalServer.bind(
                "127.0.0.1",
                0,
                Optional.of(directory.resolve("wal.sock")),
                pki.issue(TlsIdentity.SAFEKEEPER),
                id -> id.equals(timeline) ? Optional.of(served) : Optional.empty());
    }

    @AfterEach
    void close() {
        server.close();
    }

    private byte[] fetch(TlsIdentity identity, TimelineId timeline, Lsn from, Lsn to) throws IOException {
        return fetch(
                new WalFetch(timeline, identity, "test"),
                new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", server.port(), null),
                from,
                to);
    }

    /** Over the Unix socket. */
    private byte[] fetchLocally(String name, Lsn from, Lsn to) throws Exception {
        String socket = server.socket().orElseThrow().toString();
        return fetch(
                new WalFetch(baseOf(wal).timeline(), pki.issue(TlsIdentity.MEMBER), name),
                new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", 1, socket),
                from,
                to);
    }

    private byte[] fetch(WalFetch fetch, WalSource source, Lsn from, Lsn to) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        fetch.fetch(List.of(source), wal.history(), from, to, (at, bytes) -> {
            byte[] chunk = new byte[bytes.remaining()];
            bytes.get(chunk);
            out.writeBytes(chunk);
        });
        return out.toByteArray();
    }

    private byte[] expected(Lsn from, Lsn to) {
        byte[] bytes = new byte[(int) to.minus(from)];
        wal.slice(from, to).get(bytes);
        return bytes;
    }

    @Test
    @Ci
    void givenTheCertificateOfPostgres_thenItGetsNoWal() throws Exception {
        WalSource source = new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", server.port(), null);

        assertRefused(source, TlsIdentity.COMPUTE, "does not allow reading WAL");
        open(source, TlsIdentity.MEMBER).close();
    }

    @Test
    @Ci
    void givenAWrongSecret_whenTheUnixSocketIsUsed_thenTheLoginIsRefused() throws Exception {
        Path socket = server.socket().orElseThrow();
        WalSource source = new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", 1, socket.toString());
        open(source, TlsIdentity.MEMBER).close();

        Files.write(socket.resolveSibling(SocketSecret.FILE), SocketSecret.generate());

        assertRefused(source, TlsIdentity.MEMBER, "needs the socket's secret");
    }

    private ReplicationConnection open(WalSource source, String identity) throws Exception {
        return PgReplicationConnection.open(
                WalFetch.target(source, baseOf(wal).timeline(), pki.issue(identity), "test"));
    }

    private void assertRefused(WalSource source, String identity, String words) {
        Throwable cause = assertThrows(ReplicationException.class, () -> open(source, identity))
                .getCause();
        assertTrue(String.valueOf(cause).contains(words), String.valueOf(cause));
    }

    @Test
    void givenNoQuorumPosition_whenAPeerReads_thenItGetsAllThatIsDurable() throws Exception {
        byte[] bytes = fetch(pki.issue(TlsIdentity.SAFEKEEPER), baseOf(wal).timeline(), wal.start(), wal.end());

        assertArrayEquals(wal.bytes(), bytes);
    }

    @Test
    void givenWalThatIsGone_whenItIsRead_thenOnlyATimelineThatIsStillServedWarns() throws Exception {
        TlsIdentity peer = pki.issue(TlsIdentity.SAFEKEEPER);
        Logger logger = (Logger) LoggerFactory.getLogger(WalServer.class.getPackageName());
        ListAppender<ILoggingEvent> seen = new ListAppender<>();
        seen.start();
        logger.addAppender(seen);
        disk.removeBefore(Long.MAX_VALUE);
        try {
            assertThrows(IOException.class, () -> fetch(peer, baseOf(wal).timeline(), wal.start(), wal.end()));
            assertTrue(seen.list.removeIf(event -> event.getLevel().equals(Level.WARN)));

            served.withdraw();

            assertThrows(IOException.class, () -> fetch(peer, baseOf(wal).timeline(), wal.start(), wal.end()));
            assertFalse(seen.list.removeIf(event -> event.getLevel().equals(Level.WARN)));
        } finally {
            logger.detachAppender(seen);
        }
    }

    /** Whether a new connection is let in. It resumes the identity's earlier TLS session if it can. */
    private boolean isServed(TlsIdentity client) throws IOException {
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            Socket tls = IdentitySocketFactory.secure(plain, client);
            byte[] parameters =
                    ("user\0" + baseOf(wal).timeline() + "\0replication\0true\0\0").getBytes(StandardCharsets.US_ASCII);
            int length = 8 + parameters.length;
            tls.getOutputStream()
                    .write(ByteBuffer.allocate(length)
                            .putInt(length)
                            .putInt(3 << 16)
                            .put(parameters)
                            .array());
            return tls.getInputStream().read() == 'R';
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    @Test
    void givenAClientThatWasHere_whenItsCertificateIsRevoked_thenOnlyItIsRefused() throws Exception {
        TlsIdentity removed = TestCa.copy(pki.issue(TlsIdentity.MEMBER), directory.resolve("removed"));
        TlsIdentity kept = pki.issue(TlsIdentity.MEMBER);
        assertTrue(isServed(removed));

        TestCa.revoke(removed, kept);

        assertFalse(isServed(removed));
        assertTrue(isServed(kept));
    }

    @Test
    void givenAnotherCa_whenTheFilesAreReplacedOneByOne_thenEachStateServes() throws Exception {
        TestCa next = new TestCa(directory.resolve("next"), "next CA");
        TlsIdentity trustsOld = TestCa.copy(pki.issue(TlsIdentity.MEMBER), directory.resolve("old"));
        TlsIdentity trustsNew = next.issue(TlsIdentity.MEMBER);
        TlsIdentity renewed = next.issue(TlsIdentity.SAFEKEEPER);
        Files.writeString(directory.resolve("ca.crt"), Files.readString(renewed.ca()), StandardOpenOption.APPEND);

        Files.copy(
                renewed.keyDer(),
                directory.resolve(renewed.keyDer().getFileName()),
                StandardCopyOption.REPLACE_EXISTING);
        assertTrue(isServed(trustsOld));
        assertFalse(isServed(trustsNew));

        Files.copy(
                renewed.certificate(),
                directory.resolve(renewed.certificate().getFileName()),
                StandardCopyOption.REPLACE_EXISTING);
        assertTrue(isServed(trustsNew));
        assertFalse(isServed(trustsOld));
    }

    @Test
    void givenATimelineThatNobodyHasUsedYet_whenSomebodyReads_thenItIsOpenedForThem() throws Exception {
        TimelineId timeline = baseOf(wal).timeline();
        Map<TimelineId, ServedTimeline> open = new ConcurrentHashMap<>();
        try (WalServer sleepy =
                WalServer.bind("127.0.0.1", 0, Optional.empty(), pki.issue(TlsIdentity.SAFEKEEPER), new WalTimelines() {
                    @Override
                    public Optional<ServedTimeline> find(TimelineId id) {
                        return Optional.ofNullable(open.get(id));
                    }

                    @Override
                    public boolean open(TimelineId id) {
                        CompletableFuture.delayedExecutor(30, TimeUnit.MILLISECONDS)
                                .execute(() -> open.put(timeline, served));
                        return id.equals(timeline);
                    }
                })) {
            byte[] bytes = fetch(
                    new WalFetch(timeline, pki.issue(TlsIdentity.SAFEKEEPER), "test"),
                    new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", sleepy.port(), null),
                    wal.start(),
                    wal.end());

            assertArrayEquals(wal.bytes(), bytes);
        }
    }

    @Test
    void givenAQuorumPosition_whenOthersRead_thenTheyWaitThereUntilItMoves() throws Exception {
        TlsIdentity member = pki.issue(TlsIdentity.MEMBER);
        Lsn middle = wal.recordEnds().get(1000);
        served.quorum(middle);
        assertArrayEquals(
                expected(wal.start(), middle), fetch(member, baseOf(wal).timeline(), wal.start(), middle));

        CompletableFuture<byte[]> rest = CompletableFuture.supplyAsync(() -> {
            try {
                return fetch(member, baseOf(wal).timeline(), middle, wal.end());
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        });
        assertThrows(TimeoutException.class, () -> rest.get(400, TimeUnit.MILLISECONDS));
        served.quorum(wal.end());

        assertArrayEquals(expected(middle, wal.end()), rest.get(HANG_SECONDS, TimeUnit.SECONDS));
    }

    @Test
    void givenAQuorumPosition_whenReadOverTheUnixSocket_thenOnlySafekeepersGetMore() throws Exception {
        Lsn middle = wal.recordEnds().get(1000);
        served.quorum(middle);

        assertArrayEquals(wal.bytes(), fetchLocally("sk2", wal.start(), wal.end()));
        assertArrayEquals(expected(wal.start(), middle), fetchLocally("generation-3", wal.start(), middle));
        CompletableFuture<byte[]> rest = CompletableFuture.supplyAsync(() -> {
            try {
                return fetchLocally("generation-3", middle, wal.end());
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        assertThrows(TimeoutException.class, () -> rest.get(400, TimeUnit.MILLISECONDS));
        served.quorum(wal.end());

        assertArrayEquals(expected(middle, wal.end()), rest.get(HANG_SECONDS, TimeUnit.SECONDS));
    }

    /** Each generation has a new port, and each pod a new address, so PgJDBC's list of servers would grow for years. */
    @Test
    void givenAServerOverTcp_whenItWasRead_thenPgJdbcDoesNotRememberIt() throws Exception {
        open(onPort(server.port()), TlsIdentity.SAFEKEEPER).close();

        Field known = GlobalHostStatusTracker.class.getDeclaredField("hostStatusMap");
        known.setAccessible(true);
        assertFalse(((Map<?, ?>) known.get(null)).containsKey(new HostSpec("127.0.0.1", server.port())));
    }

    @Test
    void givenAPortWithoutAServer_whenConnecting_thenTheErrorNamesOnlyThatAddress() throws Exception {
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            int port = reserved.getLocalPort();

            String error = assertThrows(ReplicationException.class, () -> open(onPort(port), TlsIdentity.SAFEKEEPER))
                    .toString();

            assertTrue(error.contains("host=127.0.0.1 port=" + port), error);
            assertFalse(error.contains("localhost"), error);
        }
    }

    private static WalSource onPort(int port) {
        return new WalSource(SafekeeperId.ALL.getFirst(), "127.0.0.1", port, null);
    }

    @Test
    void givenAnotherTimeline_whenAskedFor_thenTheAnswerSaysSo() {
        ReplicationException refused = assertThrows(
                ReplicationException.class,
                () -> fetch(pki.issue(TlsIdentity.MEMBER), new TimelineId("f".repeat(32)), wal.start(), wal.end()));

        assertTrue(String.valueOf(refused.getMessage()).contains("not served here"), refused.getMessage());
    }

    @Test
    void givenAForeignCertificate_whenConnecting_thenRefused() throws Exception {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        TlsIdentity stranger = new TestCa(elsewhere).issue(TlsIdentity.MEMBER);
        TlsIdentity disguised =
                new TlsIdentity(stranger.certificate(), stranger.key(), stranger.keyDer(), directory.resolve("ca.crt"));

        assertThrows(
                ReplicationException.class,
                () -> fetch(
                        disguised,
                        baseOf(wal).timeline(),
                        wal.start(),
                        baseOf(wal).end()));
    }

    @Test
    void givenNonsense_whenSentInTheClear_thenTheConnectionEndsAndTheServerGoesOn() throws Exception {
        Random random = new Random(9);
        for (int i = 0; i < 20; i++) {
            byte[] nonsense = new byte[8 + random.nextInt(20_000)];
            random.nextBytes(nonsense);
            assertEnds(nonsense);
        }
        // Bytes in the clear behind the request for TLS are somebody else's.
        assertEnds(ByteBuffer.allocate(16).putInt(8).putInt(80877103).array());
        served.quorum(wal.end());
        assertEquals(
                wal.bytes().length,
                fetch(pki.issue(TlsIdentity.MEMBER), baseOf(wal).timeline(), wal.start(), wal.end()).length);
    }

    private void assertEnds(byte[] bytes) throws IOException {
        try (Socket socket = new Socket(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), server.port())) {
            socket.setSoTimeout(HANG_MILLIS);
            try {
                new DataOutputStream(socket.getOutputStream()).write(bytes);
                while (socket.getInputStream().read() >= 0) {
                    // An error message may come first.
                }
            } catch (SocketException e) {
                // A reset is an end, too.
            }
        }
    }
}
