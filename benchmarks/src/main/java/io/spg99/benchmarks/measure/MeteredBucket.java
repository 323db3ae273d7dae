package io.spg99.benchmarks.measure;

import io.spg99.harness.FarBucket;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A directory that counts the requests that a bucket would get, and answers as late as a distant bucket does. MinIO
 * would need more CPU time for the objects of a thousand databases than the program that is measured.
 */
public final class MeteredBucket extends ForwardingObjectStore {

    /** S3 lists at most this many keys in one answer. */
    private static final int PAGE = 1000;

    private final Path directory;
    private final Duration delay;
    private final AtomicLong requests = new AtomicLong();

    /** @param delay of each request; zero also lifts the limit on the bandwidth */
    public MeteredBucket(Path directory, Duration delay) throws IOException {
        super(new LocalObjectStore(directory));
        this.directory = directory;
        this.delay = delay;
    }

    public long requests() {
        return requests.get();
    }

    private void request(long bytes) throws InterruptedIOException {
        requests.incrementAndGet();
        if (delay.isZero()) {
            return;
        }
        try {
            Thread.sleep(delay.plusNanos(bytes * 1_000_000_000 / FarBucket.BYTES_PER_SECOND));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the benchmark was interrupted");
        }
    }

    private <T> List<T> pages(List<T> listed) throws InterruptedIOException {
        for (int page = 0; page <= listed.size() / PAGE; page++) {
            request(0);
        }
        return listed;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        request(Files.size(content));
        return super.putIfAbsent(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        request(content.length);
        return super.putIfAbsent(key, content);
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        request(Files.size(content));
        super.replace(key, content);
    }

    @Override
    public InputStream open(String key) throws IOException {
        request(directory.resolve(key).toFile().length());
        return super.open(key);
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        // The client of a bucket requests the ranges at once.
        requests.addAndGet(ranges.size() - 1L);
        request(ranges.stream().mapToLong(ObjectRange::length).max().orElse(0));
        return super.read(ranges);
    }

    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        request(range.length());
        return super.reread(range);
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        byte[] bytes = super.readAtMost(range);
        request(bytes.length);
        return bytes;
    }

    @Override
    public boolean exists(String key) throws IOException {
        request(0);
        return super.exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return pages(super.list(prefix));
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        return pages(super.describe(prefix));
    }

    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        return pages(super.listAfter(prefix, after));
    }

    @Override
    public List<String> listDirectories(String prefix) throws IOException {
        return pages(super.listDirectories(prefix));
    }

    @Override
    public long size(String prefix) throws IOException {
        request(0);
        return super.size(prefix);
    }

    @Override
    public void delete(String key) throws IOException {
        request(0);
        super.delete(key);
    }

    @Override
    public void deleteAll(String prefix) throws IOException {
        for (String key : list(prefix)) {
            delete(key);
        }
    }
}
