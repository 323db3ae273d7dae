package io.spg99.safekeeper.receive;

import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.thread.Threads;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.safekeeper.log.CrashingDisk;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationMessage;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a receiver says about itself while the first half of a large record arrives. Each call takes a minute. */
class WalReceiverTest implements Threads {

    private final FakeWal wal = FakeWal.begin().branch(2);
    private final Deque<ReplicationMessage> stream = new ArrayDeque<>();

    /** Whether the receiver counted as stalled in the last call of each method of its connection. */
    private final Map<String, Boolean> stalledIn = new HashMap<>();

    private TimelineLog log;
    private WalReceiver receiver;
    private Lsn half;
    private long nanos;

    @BeforeEach
    void halfARecordArrives() throws IOException {
        log = TimelineLog.create(new CrashingDisk(new Random(1)), baseOf(wal));
        log.promise(2, 7, false);
        log.establish(
                2, 7, baseOf(wal).history(), baseOf(wal).end(), baseOf(wal).start());
        wal.record(new byte[20_000], 0x20);
        half = baseOf(wal).end().plus(10_000);
        stream.add(new ReplicationMessage.Wal(
                baseOf(wal).end(), wal.slice(baseOf(wal).end(), half)));
        Path unused = Path.of("unused");
        receiver = new WalReceiver(
                new WalReceiver.Self(
                        SafekeeperId.ALL.getFirst(),
                        List.of(),
                        new TlsIdentity(unused, unused, unused, unused),
                        SafekeeperGroup.FIRST),
                log,
                2,
                new WriterAddress("127.0.0.1", 1, null, false),
                List.of(),
                scripted(WalReceiver.Listener.class),
                target -> scripted(ReplicationConnection.class),
                this,
                Long.MAX_VALUE);
        receiver.start();
    }

    private <T> T scripted(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> answer(method)));
    }

    private @Nullable Object answer(Method method) {
        nanos += Duration.ofMinutes(1).toNanos();
        stalledIn.put(method.getName(), receiver.isStalled());
        if (method.getName().equals("receive") && stream.isEmpty()) {
            receiver.stop();
        }
        return switch (method.getName()) {
            case "identify" -> new ReplicationConnection.Identity(FakeWal.SYSTEM_IDENTIFIER, 2, wal.end());
            case "receive" -> stream.poll();
            default -> null;
        };
    }

    @Override
    public void start(String name, Runnable body) {
        body.run();
    }

    @Override
    public Gate gate() {
        return Threads.JVM.gate();
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Test
    void theReceivedPositionMoves_althoughTheDurableOneDoesNot() {
        assertEquals(baseOf(wal).end(), log.view().flushed());
        assertEquals(half, receiver.received());
    }

    /** A writer can hang in the middle of a message, and a poll then waits for the rest. */
    @Test
    void aWaitForTheWriterIsNoStall_butAnAcknowledgementThatIsHeldBackIs() {
        assertEquals(false, stalledIn.get("receive"));
        assertEquals(false, stalledIn.get("poll"));
        assertEquals(true, stalledIn.get("status"));
    }
}
