package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Streams the quorum's WAL from the Safekeepers into a standby, until all of them have ended the stream. */
final class StreamedWal implements WalProvider.Following {

    private final WalFetch fetch;
    private final Thread thread;

    private volatile Lsn received;
    private volatile Runnable listener = () -> {};

    StreamedWal(GenerationSpec spec, Recovery from, Path pgWal, TlsIdentity identity) {
        received = from.end();
        fetch = new WalFetch(spec.base().timeline(), identity, "standby-" + spec.generation());
        fetch.expect(from.end());
        thread = Thread.ofPlatform().daemon().start(() -> {
            try (WalSegmentFiles files =
                    WalSegmentFiles.forServer(pgWal, from.history(), spec.base().segmentSize())) {
                fetch.fetch(from.sources(), from.history(), from.end(), new Lsn(Long.MAX_VALUE), (at, bytes) -> {
                    Lsn end = at.plus(bytes.remaining());
                    files.accept(at, bytes);
                    received = end;
                    listener.run();
                });
            } catch (IOException e) {
                LoggerFactory.getLogger(StreamedWal.class).debug("the stream has ended", e);
            }
        });
    }

    @Override
    public Lsn received() {
        return received;
    }

    @Override
    public Optional<String> failure() {
        return Optional.empty();
    }

    @Override
    public void onReceived(Runnable next) {
        listener = next;
    }

    @Override
    public Lsn stop() {
        fetch.cancel();
        assertTrue(assertDoesNotThrow(() -> thread.join(WaitLimits.HANG)));
        return received;
    }
}
