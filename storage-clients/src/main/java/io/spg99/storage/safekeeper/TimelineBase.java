package io.spg99.storage.safekeeper;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;

/**
 * Where a timeline begins: everything a Safekeeper needs to know to hold its WAL.
 *
 * @param systemIdentifier PostgreSQL's system identifier. It is unique to this timeline, so a stream of another
 *     database is never accepted
 * @param segmentSize the size of a WAL segment in bytes
 * @param start the start of the first segment, which is the horizon of rule W3
 * @param firstWal the bytes from {@code start} to the end of the base image's shutdown checkpoint record, less than one
 *     WAL page. Generation 1 has written them, which is the creation of the image
 */
@SuppressWarnings("ArrayRecordComponent") // a few bytes of WAL, never compared and never changed
public record TimelineBase(TimelineId timeline, long systemIdentifier, int segmentSize, Lsn start, byte[] firstWal)
        implements StorageMessage {

    /** The generation that creation counts as: TLI 1, written by initdb. */
    public static final int CREATION = 1;

    public Lsn end() {
        return start.plus(firstWal.length);
    }

    public WalHistory history() {
        return WalHistory.of(CREATION, start);
    }
}
