package io.spg99.compute.generation;

import io.spg99.storage.postgres.PgControl;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a {@link WritePace} to a running server, once in each sample.
 *
 * @param rate   what the server was told last
 * @param waited by its sessions since its start
 */
record Pacing(WritePace pace, long rate, Duration waited) {

    private static final Logger LOG = LoggerFactory.getLogger(ComputeNode.class);

    static Pacing of(long bound) {
        return new Pacing(WritePace.of(bound), 0, Duration.ZERO);
    }

    Pacing withProgressAt(Instant time) {
        return new Pacing(pace.withProgressAt(time), rate, waited);
    }

    /**
     * Returns the state for the next sample. Blocks.
     *
     * @param canMakeSnapshots is asked only while writes are slowed
     */
    Pacing apply(Path pgdata, Instant now, Lsn snapshot, BooleanSupplier canMakeSnapshots) {
        try {
            WritePace next = pace.after(now, PgControl.read(pgdata).checkpoint(), snapshot);
            if (next.rate(now) > 0 && !canMakeSnapshots.getAsBoolean()) {
                next = next.withoutProgress();
            }
            long wanted = next.rate(now);
            return new Pacing(next, wanted, wanted == 0 && rate == 0 ? waited : PaceFile.update(pgdata, wanted));
        } catch (IOException e) {
            // A read of pg_control can meet PostgreSQL's write of it.
            LOG.debug("cannot set the pace of writes in this sample: directory={}", pgdata, e);
            return this;
        }
    }
}
