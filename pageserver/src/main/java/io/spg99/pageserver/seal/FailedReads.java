package io.spg99.pageserver.seal;

import io.spg99.snapshot.DamageMarks;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Notes the layers and run tables in which a reader has met a wrong checksum or an early end. Thread-safe. */
final class FailedReads extends ForwardingObjectStore {

    private final Set<String> keys = ConcurrentHashMap.newKeySet();

    FailedReads(ObjectStore next) {
        super(next);
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        try {
            return super.read(ranges);
        } catch (EOFException e) {
            ranges.forEach(range -> keys.add(range.key()));
            throw e;
        }
    }

    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        keys.add(range.key());
        return super.reread(range);
    }

    /** Marks those objects, and returns false if all had a mark already. Blocks. */
    boolean markAll() throws IOException {
        boolean added = false;
        for (String key : keys) {
            added |= DamageMarks.put(this, key);
        }
        return added;
    }
}
