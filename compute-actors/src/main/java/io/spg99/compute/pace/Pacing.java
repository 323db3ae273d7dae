package io.spg99.compute.pace;

import io.spg99.postgres.PgControl;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a {@link WritePace} to a running server, once in each sample.
 *
 * @param slows whether the server was last given a rate
 * @param waited the time that its sessions have waited since its start
 * @param checkpoint where its last checkpoint record begins; empty before the first sample
 * @param walEnd the end of its WAL; empty until it has written some
 */
public record Pacing(WritePace pace, boolean slows, Duration waited, Optional<Lsn> checkpoint, Optional<Lsn> walEnd) {

    private static final Logger LOG = LoggerFactory.getLogger(Pacing.class);

    public static Pacing of(WritePace pace) {
        return new Pacing(pace, false, Duration.ZERO, Optional.empty(), Optional.empty());
    }

    /** Returns what the database says about itself while it has a rate. */
    public Optional<String> reason() {
        return slows ? Optional.of("its writes are slowed until its snapshots have caught up") : Optional.empty();
    }

    /**
     * Returns the state for the next sample. Blocks.
     *
     * @param maySlow     is asked only if the pace has a rate
     * @param sparesSmall whether small transactions must not wait at present
     */
    public Pacing apply(Path pgdata, SnapshotProgress progress, BooleanSupplier maySlow, boolean sparesSmall) {
        try {
            PaceFile.Report report = PaceFile.read(pgdata);
            Lsn last = PgControl.read(pgdata).checkpoint();
            WritePace next = pace.after(progress.lag(last, report.walEnd()));
            boolean slowing = next.rateForLarge() > 0 && maySlow.getAsBoolean();
            if (slowing) {
                PaceFile.setRates(pgdata, next.rateForLarge(), sparesSmall ? 0 : next.rateForAll());
            } else if (slows) {
                PaceFile.setRates(pgdata, 0, 0);
            }
            Optional<Lsn> written = Optional.of(report.walEnd()).filter(end -> end.isAfter(Lsn.ZERO));
            return new Pacing(next, slowing, report.waited(), Optional.of(last), written);
        } catch (IOException e) {
            // A read of pg_control can meet PostgreSQL's write of it.
            LOG.debug("cannot set the pace of writes in this sample: directory={}", pgdata, e);
            return this;
        }
    }
}
