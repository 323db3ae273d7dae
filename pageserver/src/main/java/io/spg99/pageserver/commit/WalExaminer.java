package io.spg99.pageserver.commit;

import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.safekeeper.TimelineBase;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;

/** Finds out from the records' headers what the WAL of a sleeping database would change, without a replay. */
public final class WalExaminer {

    private WalExaminer() {}

    /**
     * Returns empty unless the WAL is well formed and ends with a checkpoint.
     *
     * @param from the end of a record, where {@code wal} begins
     */
    public static Optional<WalContents> examine(TimelineBase base, WalHistory history, Lsn from, byte[] wal) {
        Findings findings = new Findings();
        WalRecordWalker walker = WalRecordWalker.withListener(
                base.systemIdentifier(),
                base.segmentSize(),
                history,
                from,
                new TransactionRecords(PostgresMajor.BUNDLED, findings));
        try {
            walker.accept(ByteBuffer.wrap(wal));
        } catch (MalformedWalException e) {
            // The snapshot is then made at once, and reports the damage.
            return Optional.empty();
        }
        return walker.checkpoints().lastEnd().equals(from.plus(wal.length))
                ? Optional.of(new WalContents(findings.changes, findings.freesSpace))
                : Optional.empty();
    }

    private static final class Findings implements TransactionRecords.Events {

        private boolean changes;
        private boolean freesSpace;

        @Override
        public void changed() {
            changes = true;
        }

        @Override
        public void freedSpace() {
            freesSpace = true;
        }

        @Override
        public void committed(int xid, Instant time, Lsn begin) {}

        @Override
        public void passed(Lsn begin, Lsn end) {}
    }
}
