package io.spg99.pageserver.integrity;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;

/** Counts the bytes that are read from a store, and makes its readers wait if they are too fast. */
final class MeteredStore extends ForwardingObjectStore {

    /** A request counts as this many bytes at least, so that the rate also limits the number of requests. */
    private static final int LEAST_BYTES = 64 << 10;

    private final long bytesPerSecond;
    private long bytes;
    private long freeAtNanos = System.nanoTime();

    MeteredStore(ObjectStore next, long bytesPerSecond) {
        super(next);
        this.bytesPerSecond = bytesPerSecond;
    }

    synchronized long bytes() {
        return bytes;
    }

    @Override
    public InputStream open(String key) throws IOException {
        try (InputStream in = super.open(key)) {
            return new ByteArrayInputStream(charge(in.readAllBytes()));
        }
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        List<byte[]> parts = super.read(ranges);
        for (byte[] part : parts) {
            charge(part);
        }
        return parts;
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        return charge(super.readAtMost(range));
    }

    private byte[] charge(byte[] read) throws InterruptedIOException {
        pause(reserve(read.length));
        return read;
    }

    /** Returns how long the caller must wait after reading so many bytes. */
    synchronized Duration reserve(int length) {
        long now = System.nanoTime();
        bytes += length;
        freeAtNanos =
                now + Math.max(0, freeAtNanos - now) + Math.max(length, LEAST_BYTES) * 1_000_000_000L / bytesPerSecond;
        return Duration.ofNanos(freeAtNanos - now);
    }

    static void pause(Duration time) throws InterruptedIOException {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the verification was interrupted");
        }
    }
}
