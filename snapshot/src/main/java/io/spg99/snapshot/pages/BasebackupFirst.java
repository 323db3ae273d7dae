package io.spg99.snapshot.pages;

import io.spg99.base.thread.Delay;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Answers reads from the copies in a basebackup while a start lasts, and passes everything else on. */
final class BasebackupFirst extends ForwardingObjectStore {

    /** The copies are then dropped, because a node may have a thousand running generations. */
    private static final Duration KEPT = Duration.ofSeconds(5);

    private volatile Basebackup copies;

    BasebackupFirst(Basebackup basebackup, ObjectStore next) {
        super(next);
        this.copies = basebackup;
        Delay.of(KEPT).on(Runnable::run).run(() -> copies = Basebackup.NO_SNAPSHOT);
    }

    @Override
    public InputStream open(String key) throws IOException {
        Optional<byte[]> copy = copies.object(key);
        return copy.isPresent() ? new ByteArrayInputStream(copy.get()) : super.open(key);
    }

    @Override
    public boolean isInMemory(ObjectRange range) {
        return copies.has(range);
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        List<Optional<byte[]>> found = ranges.stream().map(copies::part).toList();
        List<ObjectRange> missing = IntStream.range(0, ranges.size())
                .filter(i -> found.get(i).isEmpty())
                .mapToObj(ranges::get)
                .toList();
        Iterator<byte[]> fetched = missing.isEmpty()
                ? Collections.emptyIterator()
                : super.read(missing).iterator();
        List<byte[]> parts = new ArrayList<>(ranges.size());
        found.forEach(copy -> parts.add(copy.orElseGet(fetched::next)));
        return parts;
    }
}
