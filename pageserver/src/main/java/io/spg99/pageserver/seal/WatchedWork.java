package io.spg99.pageserver.seal;

import io.spg99.base.thread.IoSupplier;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Interrupts long work on the caller's thread once nobody wants its result. */
public final class WatchedWork {

    private static final Logger LOG = LoggerFactory.getLogger(WatchedWork.class);

    /** Most seals end sooner, and so never cause a request to object storage. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final Thread worker = Thread.currentThread();
    private final IoSupplier<Boolean> isUnwanted;

    /** Both are guarded by this. */
    private boolean ended;

    private boolean interrupted;

    private WatchedWork(IoSupplier<Boolean> isUnwanted) {
        this.isUnwanted = isUnwanted;
    }

    /**
     * Returns empty if the work was interrupted because it is no longer wanted. Blocks.
     *
     * @param isUnwanted is asked regularly on another thread
     * @param work must end soon after an interrupt
     */
    public static <T> Optional<T> run(IoSupplier<Boolean> isUnwanted, IoSupplier<T> work) throws IOException {
        WatchedWork watched = new WatchedWork(isUnwanted);
        Thread watcher = Thread.ofVirtual().name("watch").start(watched::watch);
        try {
            T result = work.get();
            return watched.end() ? Optional.empty() : Optional.of(result);
        } catch (IOException | RuntimeException e) {
            if (watched.end()) {
                LOG.debug("work that is no longer wanted has ended", e);
                return Optional.empty();
            }
            throw e;
        } finally {
            watcher.interrupt();
        }
    }

    private void watch() {
        try {
            do {
                Thread.sleep(INTERVAL);
            } while (isWanted());
            interrupt();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isWanted() {
        try {
            return !isUnwanted.get();
        } catch (IOException e) {
            LOG.debug("cannot find out whether work is still wanted", e);
            return !hasEnded();
        }
    }

    private synchronized boolean hasEnded() {
        return ended;
    }

    private synchronized void interrupt() {
        if (!ended) {
            interrupted = true;
            worker.interrupt();
        }
    }

    /** Returns true if the work was interrupted, and lets its thread wait again. */
    private synchronized boolean end() {
        ended = true;
        if (interrupted) {
            var _ = Thread.interrupted();
        }
        return interrupted;
    }
}
