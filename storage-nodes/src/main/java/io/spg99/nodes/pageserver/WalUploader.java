package io.spg99.nodes.pageserver;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.tls.TlsIdentity;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.WalHistory;
import java.io.IOException;
import java.util.List;

/** Copies a timeline's WAL from the Safekeepers to object storage. Blocks. Thread-safe. */
public final class WalUploader {

    /** @param allNodesReadIt whether every member of the cluster reads compressed segments; asked for each upload */
    public WalUploader(ObjectStore objects, TlsIdentity identity, java.util.function.BooleanSupplier allNodesReadIt) {}

    /**
     * Returns when object storage has unbroken WAL up to {@code end}, and its lineage. Repeating it is harmless.
     *
     * @param end two Safekeepers have the WAL up to here; it may be inside a record
     */
    public void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources) throws IOException {
        throw new UnsupportedOperationException();
    }
}
