package io.spg99.base.fair;

import io.spg99.base.thread.IoSupplier;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;

/** Limits how many threads do some work at once, and admits them in the order of a {@link FairQueue}. */
public final class FairPermits {

    private final FairQueue<CountDownLatch> queue = new FairQueue<>();
    private final FairQueue<CountDownLatch> last = new FairQueue<>();
    private final int permits;

    public FairPermits(int permits) {
        this.permits = permits;
    }

    /** Waits for the requester's turn, and then does the work on this thread. An interrupt ends the wait. */
    public <T> T with(Requester requester, IoSupplier<T> work) throws IOException {
        return inTurn(join(queue, requester), work);
    }

    /** Like {@link #with}, but the turn comes only when no caller of that method waits. */
    public <T> T afterOthers(Requester requester, IoSupplier<T> work) throws IOException {
        return inTurn(join(last, requester), work);
    }

    private <T> T inTurn(FairQueue<CountDownLatch>.Entry entry, IoSupplier<T> work) throws IOException {
        try {
            entry.item().await();
            return work.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the work was interrupted while it waited for its turn");
        } finally {
            leave(entry);
        }
    }

    private synchronized FairQueue<CountDownLatch>.Entry join(FairQueue<CountDownLatch> line, Requester requester) {
        FairQueue<CountDownLatch>.Entry entry = line.add(requester, new CountDownLatch(1));
        admitNext();
        return entry;
    }

    private synchronized void leave(FairQueue<CountDownLatch>.Entry entry) {
        entry.remove();
        admitNext();
    }

    private void admitNext() {
        if (queue.running() + last.running() < permits) {
            queue.next().or(last::next).ifPresent(next -> next.item().countDown());
        }
    }
}
