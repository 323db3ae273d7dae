package io.spg99.storage.object;

import io.spg99.base.thread.Delay;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import software.amazon.awssdk.http.Abortable;

/** The body of a response, which is aborted when one read waits for too long. The time between reads does not count. */
final class WatchedBody extends InputStream {

    /** The socket's own limit ends a longer wait. */
    private static final Duration LONGEST = Duration.ofMinutes(2);

    private final InputStream body;
    private final Abortable connection;
    private final AnswerTimes times;
    private final long usualNanos;
    private final Duration limit;

    private boolean waiting;
    private long waitingSince;

    /** One timer serves many reads, because a read usually takes less time than the start of a timer. */
    private boolean timerRuns;

    private volatile boolean stalled;

    /** @param attempt counts from 1. The limit doubles with it, so a body that is merely slow arrives in the end */
    <B extends InputStream & Abortable> WatchedBody(B body, AnswerTimes times, int attempt) {
        this.body = body;
        this.connection = body;
        this.times = times;
        Duration usual = times.waitForBody();
        this.usualNanos = usual.toNanos();
        this.limit = Delay.doubled(usual, LONGEST, attempt);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        long began = beginWait();
        try {
            int count = body.read(into, offset, length);
            long waited = System.nanoTime() - began;
            if (waited > usualNanos) {
                times.add(Duration.ofNanos(waited));
            }
            return count;
        } catch (IOException e) {
            throw stalled ? new SocketTimeoutException("no byte has arrived for " + limit.toMillis() + " ms") : e;
        } finally {
            endWait();
        }
    }

    /** Closing reads the rest of the body, to keep the connection. Nobody needs those bytes if they stall. */
    @Override
    public void close() throws IOException {
        beginWait();
        try {
            body.close();
        } catch (IOException e) {
            if (!stalled) {
                throw e;
            }
        } finally {
            endWait();
        }
    }

    void abort() {
        connection.abort();
    }

    private synchronized long beginWait() {
        waiting = true;
        waitingSince = System.nanoTime();
        if (!timerRuns) {
            timerRuns = true;
            Delay.of(limit).run(this::check);
        }
        return waitingSince;
    }

    private synchronized void endWait() {
        waiting = false;
    }

    private void check() {
        if (hasStalled()) {
            stalled = true;
            abort();
        }
    }

    private synchronized boolean hasStalled() {
        Duration left = limit.minusNanos(System.nanoTime() - waitingSince);
        timerRuns = waiting && left.isPositive();
        if (timerRuns) {
            Delay.of(left).run(this::check);
        }
        return waiting && !timerRuns;
    }
}
