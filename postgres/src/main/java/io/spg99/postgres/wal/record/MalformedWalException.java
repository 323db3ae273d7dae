package io.spg99.postgres.wal.record;

import io.spg99.postgres.wal.Lsn;
import java.io.IOException;

/** Bytes that are not valid WAL at this position. In a scan after a restart, they mark the end of the WAL. */
public final class MalformedWalException extends IOException {

    public MalformedWalException(Lsn at, String reason) {
        super("invalid WAL at " + at + ": " + reason);
    }
}
