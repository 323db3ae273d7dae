package io.spg99.snapshot;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Counts what is asked of a store. A read of many ranges is one call, as it is one round trip. */
public final class CountingStore implements ObjectStore {

    public final AtomicLong calls = new AtomicLong();
    public final AtomicLong bytesRead = new AtomicLong();
    public final AtomicLong bytesWritten = new AtomicLong();
    public final AtomicLong namesListed = new AtomicLong();
    public final List<ObjectRange> ranges = Collections.synchronizedList(new ArrayList<>());

    /** Whether a range has a wrong bit, unless it is read with {@link #reread}. */
    public volatile boolean damages;

    private final ObjectStore objects;

    public CountingStore(ObjectStore objects) {
        this.objects = objects;
    }

    private ObjectStore call() {
        calls.incrementAndGet();
        return objects;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        bytesWritten.addAndGet(Files.size(content));
        return call().putIfAbsent(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        bytesWritten.addAndGet(content.length);
        return call().putIfAbsent(key, content);
    }

    @Override
    public InputStream open(String key) throws IOException {
        try (InputStream in = call().open(key)) {
            byte[] bytes = in.readAllBytes();
            bytesRead.addAndGet(bytes.length);
            return new ByteArrayInputStream(bytes);
        }
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        return read(List.of(new ObjectRange(key, offset, length))).getFirst();
    }

    @Override
    public List<byte[]> read(List<ObjectRange> wanted) throws IOException {
        ranges.addAll(wanted);
        List<byte[]> parts = call().read(wanted);
        for (byte[] part : parts) {
            bytesRead.addAndGet(part.length);
            if (damages) {
                part[0] ^= 1;
            }
        }
        return parts;
    }

    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        return call().reread(range);
    }

    @Override
    public boolean exists(String key) throws IOException {
        return call().exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return listed(call().list(prefix));
    }

    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        return listed(call().listAfter(prefix, after));
    }

    private List<String> listed(List<String> names) {
        namesListed.addAndGet(names.size());
        return names;
    }

    @Override
    public long size(String prefix) throws IOException {
        listed(objects.list(prefix));
        return call().size(prefix);
    }

    @Override
    public void delete(String key) throws IOException {
        call().delete(key);
    }
}
