package io.spg99.server.resource;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a running writer's WAL from the Safekeepers into a standby's pg_wal. It copies only up to the quorum position,
 * so every later generation's history contains all that it copies. It has its own thread, because it mostly waits.
 */
final class WalFollow implements WalProvider.Following {

    private static final Logger LOG = LoggerFactory.getLogger(WalFollow.class);

    /** The pause before Safekeepers that had no more WAL are asked again. */
    private static final Duration PAUSE = Duration.ofMillis(200);

    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    /** An LSN that no WAL reaches. */
    private static final Lsn NEVER = new Lsn(Long.MAX_VALUE);

    private final GenerationSpec spec;
    private final Recovery recovery;
    private final Path pgWal;
    private final TlsIdentity identity;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Thread thread;

    private volatile Lsn received;
    private volatile List<WalSource> sources;
    private volatile Runnable listener = () -> {};
    private volatile Optional<String> failure = Optional.empty();
    private volatile @Nullable WalFetch current;

    private WalFollow(GenerationSpec spec, Recovery recovery, Path pgWal, TlsIdentity identity) {
        this.spec = spec;
        this.recovery = recovery;
        this.pgWal = pgWal;
        this.identity = identity;
        this.received = recovery.end();
        this.sources = recovery.sources();
        this.thread =
                Thread.ofPlatform().name("follow-" + spec.generation()).daemon().unstarted(this::run);
    }

    static WalFollow start(GenerationSpec spec, Recovery recovery, Path pgWal, TlsIdentity identity) {
        WalFollow follow = new WalFollow(spec, recovery, pgWal, identity);
        follow.thread.start();
        return follow;
    }

    @Override
    public Lsn received() {
        return received;
    }

    @Override
    public Optional<String> failure() {
        return failure;
    }

    @Override
    public void expect(Lsn end, List<WalSource> serving) {
        if (!serving.isEmpty()) {
            sources = serving;
        }
        WalFetch fetch = current;
        if (fetch != null) {
            fetch.expect(end);
        }
    }

    @Override
    public void onReceived(Runnable next) {
        listener = next;
    }

    @Override
    public Lsn stop() {
        stopped.countDown();
        WalFetch fetch = current;
        if (fetch != null) {
            fetch.cancel();
        }
        try {
            if (!thread.join(STOP_LIMIT)) {
                throw new IllegalStateException("WAL is still being received: generation=" + spec.generation());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while receiving WAL", e);
        }
        return received;
    }

    private boolean isStopped() {
        return stopped.getCount() == 0;
    }

    private void run() {
        try (WalSegmentFiles files =
                WalSegmentFiles.forServer(pgWal, recovery.history(), spec.base().segmentSize())) {
            while (!isStopped()) {
                round(files);
                if (stopped.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            failure = Optional.of("WAL cannot be written: received=" + received + " reason=" + e.getMessage());
        }
    }

    private void round(WalSegmentFiles files) throws IOException {
        WalFetch fetch = new WalFetch(spec.base().timeline(), identity, "candidate-" + spec.generation());
        current = fetch;
        if (isStopped()) {
            return;
        }
        try {
            fetch.fetch(sources, recovery.history(), received, NEVER, (at, bytes) -> take(files, at, bytes));
        } catch (ReplicationException e) {
            LOG.debug("timeline={} nothing more now: {}", spec.base().timeline(), e.getMessage());
        }
    }

    private void take(WalSegmentFiles files, Lsn at, ByteBuffer bytes) throws IOException {
        int length = bytes.remaining();
        files.accept(at, bytes);
        received = at.plus(length);
        listener.run();
    }
}
