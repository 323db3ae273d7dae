package io.spg99.compute.slot;

import io.spg99.postgres.wal.Lsn;
import java.nio.file.Path;

/** A logical slot's persistent fields, under PostgreSQL's names. */
record SlotState(
        String name,
        String plugin,
        boolean twoPhase,
        Lsn twoPhaseAt,
        boolean failover,
        Lsn restart,
        Lsn confirmed,
        long catalogXmin) {

    /** Storing slots writes WAL, which consumers then confirm. That must not count as progress. */
    private static final long PROGRESS_BYTES = 16 << 10;

    boolean hasProgressedFrom(SlotState stored) {
        return confirmed.minus(stored.confirmed) >= PROGRESS_BYTES || restart.minus(stored.restart) >= PROGRESS_BYTES;
    }

    /** Without this file, decoding would silently skip the transactions that commit while it builds a new snapshot. */
    Path snapshotFile(Path pgdata) {
        return pgdata.resolve("pg_logical/snapshots/" + restart.toString().replace('/', '-') + ".snap");
    }
}
