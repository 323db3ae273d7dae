package io.spg99.client.transfer.dump;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/** Reports the size of each block that is read, for a display of progress. */
public final class CountedStream extends FilterInputStream {

    private final LongConsumer counter;

    public CountedStream(InputStream in, LongConsumer counter) {
        super(in);
        this.counter = counter;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        counter.accept(Math.max(count, 0));
        return count;
    }
}
