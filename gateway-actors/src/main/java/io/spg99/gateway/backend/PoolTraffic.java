package io.spg99.gateway.backend;

import io.spg99.gateway.metrics.Traffic;
import java.time.Duration;

/** Counts what the clients of one pool have done since the pool was created. Confined to the pool's event loop. */
public final class PoolTraffic {

    private final String databaseId;
    private final ServerPools totals;

    private long transactions;
    private long receivedBytes;
    private long sentBytes;
    private long waitedNanos;
    /** The part of the counts that the Gateway's totals already include. */
    private Traffic published = new Traffic("", 0, 0, 0, Duration.ZERO);

    PoolTraffic(String databaseId, ServerPools totals) {
        this.databaseId = databaseId;
        this.totals = totals;
    }

    public void transactionEnded() {
        transactions++;
    }

    public void receivedFromClient(int bytes) {
        receivedBytes += bytes;
    }

    public void sentToClient(int bytes) {
        sentBytes += bytes;
    }

    public void waitedForServer(long nanos) {
        waitedNanos += nanos;
    }

    Traffic total() {
        return new Traffic(databaseId, transactions, receivedBytes, sentBytes, Duration.ofNanos(waitedNanos));
    }

    /** Adds what was counted since the last call to the Gateway's totals. */
    void publish() {
        Traffic now = total();
        Traffic added = now.minus(published);
        if (!added.isNothing()) {
            published = now;
            totals.count(added);
        }
    }
}
