package io.spg99.storage.safekeeper;

import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Supplies parts of one timeline's WAL. Several threads may call it at once. */
@FunctionalInterface
public interface WalSupplier {

    /** Gives all of {@code [from, to)} to the sink, or throws. The range lies within one segment. */
    void read(Lsn from, Lsn to, WalSink sink) throws IOException;

    /** Supplies {@code wal}, whose first byte is at {@code start}. */
    static WalSupplier of(Lsn start, byte[] wal) {
        return (from, to, sink) ->
                sink.accept(from, ByteBuffer.wrap(wal).slice((int) from.minus(start), (int) to.minus(from)));
    }
}
