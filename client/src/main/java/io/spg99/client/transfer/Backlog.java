package io.spg99.client.transfer;

import io.spg99.base.text.Sizes;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;

/**
 * Tells a load when to pause. The compute keeps loaded blocks on its disk, and the Safekeepers keep the WAL, until the
 * Pageserver has made a snapshot of them. The platform itself only delays commits, and one COPY can be very large.
 */
public final class Backlog implements BooleanSupplier, AutoCloseable {

    /** The disk cache of the smallest profile. It is many checkpoints long, so it always allows a snapshot. */
    static final long LIMIT_BYTES = 2L << 30;

    private final Target target;
    private final Progress progress;
    private final Gauge written;
    private long inSnapshot;
    private boolean told;

    public Backlog(Target target, Progress progress) {
        this.target = target;
        this.progress = progress;
        this.written = new Gauge(target::connect, Backlog::position);
    }

    private static long position(Connection connection) throws SQLException {
        return Sql.number(connection, "SELECT pg_current_wal_lsn() - '0/0'");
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
