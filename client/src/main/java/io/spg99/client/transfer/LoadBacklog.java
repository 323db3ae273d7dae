package io.spg99.client.transfer;

import io.spg99.base.text.Sizes;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;

/**
 * Tells a load when to pause. The compute keeps loaded blocks on its disk, and the Safekeepers keep the WAL, until the
 * Pageserver has made a snapshot of them. The platform itself only delays commits, and one COPY can be very large.
 */
public final class LoadBacklog implements BooleanSupplier, AutoCloseable {

    /** The disk cache of the smallest profile. It is many checkpoints long, so it always allows a snapshot. */
    static final long LIMIT_BYTES = 2L << 30;

    private final TransferTarget target;
    private final Progress progress;
    private final ProgressGauge written;
    private long inSnapshot;
    private boolean told;

    public LoadBacklog(TransferTarget target, Progress progress) {
        this.target = target;
        this.progress = progress;
        this.written = new ProgressGauge(target::connect, LoadBacklog::position);
    }

    private static long position(Connection connection) throws SQLException {
        return SmallQueries.number(connection, "SELECT pg_current_wal_lsn() - '0/0'");
    }

    /** Whether too much WAL is in no snapshot yet. Call it about once a second, from one thread. */
    @Override
    public boolean getAsBoolean() {
        long position = written.getAsLong();
        if (position - inSnapshot > LIMIT_BYTES) {
            inSnapshot = Math.max(inSnapshot, target.snapshotPosition());
        }
        boolean tooLarge = position - inSnapshot > LIMIT_BYTES;
        if (tooLarge && !told) {
            told = true;
            progress.say("The load pauses whenever it is more than %s ahead of the platform's snapshots."
                    .formatted(Sizes.format(LIMIT_BYTES)));
        }
        return tooLarge;
    }

    @Override
    public void close() {
        written.close();
    }
}
