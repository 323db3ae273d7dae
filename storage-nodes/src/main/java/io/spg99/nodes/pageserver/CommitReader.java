package io.spg99.nodes.pageserver;

import io.spg99.storage.history.Commits;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** Reads what object storage has about a timeline's commits. Blocks. Thread-safe. */
public final class CommitReader {

    public CommitReader(ObjectStore objects) {}

    /**
     * @param since notable commits before this time are left out
     * @param before only notable commits whose records begin before this position are listed
     * @param limit the most notable commits to list
     */
    public Commits read(TimelineBase base, Instant since, Optional<Lsn> before, int limit) throws IOException {
        throw new UnsupportedOperationException();
    }
}
