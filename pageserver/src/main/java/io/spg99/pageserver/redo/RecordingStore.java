package io.spg99.pageserver.redo;

import io.spg99.snapshot.pages.Basebackup;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Copies what is read through it into a basebackup, up to a size limit. For one thread. */
final class RecordingStore extends ForwardingObjectStore {

    private final Basebackup.Builder copies = new Basebackup.Builder();
    private final long limit;

    /** @param limit in bytes; a read that would exceed it is not copied */
    RecordingStore(ObjectStore objects, long limit) {
        super(objects);
        this.limit = limit;
    }

    Basebackup.Builder copies() {
        return copies;
    }

    @Override
    public InputStream open(String key) throws IOException {
        byte[] content;
        try (InputStream in = super.open(key)) {
            content = in.readAllBytes();
        }
        if (fits(content)) {
            copies.addObject(key, content);
        }
        return new ByteArrayInputStream(content);
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        List<byte[]> parts = super.read(ranges);
        for (int i = 0; i < ranges.size(); i++) {
            record(ranges.get(i), parts.get(i));
        }
        return parts;
    }

    /** The correct bytes replace the damaged ones that were copied before. */
    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        byte[] part = super.reread(range);
        record(range, part);
        return part;
    }

    private void record(ObjectRange range, byte[] part) {
        if (fits(part)) {
            copies.addPart(range.key(), range.offset(), part);
        }
    }

    private boolean fits(byte[] content) {
        return copies.bytes() + content.length <= limit;
    }
}
