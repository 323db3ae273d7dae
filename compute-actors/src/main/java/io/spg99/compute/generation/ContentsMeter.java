package io.spg99.compute.generation;

import io.spg99.compute.limit.ChangeFile;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.limit.DatabaseFiles;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out when the tenant has last changed its database, and measures the database's size after a change. It needs no
 * session. Steps on any thread may call it, and it blocks them.
 */
final class ContentsMeter {

    private static final Logger LOG = LoggerFactory.getLogger(ContentsMeter.class);

    private static final Duration LEAST_PAUSE = Duration.ofSeconds(3);

    /** The pause is this many times as long as the last measurement took, because a database can have any number of files. */
    private static final int PAUSE_FACTOR = 200;

    private final GenerationSpec spec;
    private final ComputeNode node;

    private ContentsReport report = ContentsReport.NONE;

    /** The library's time of the change that the report has. */
    private long lastNanos;

    /** The library's time of the last change before the last measurement. */
    private long measuredNanos;

    /** Whether this generation has measured the size, or continues where one that knew the size has ended. */
    private volatile boolean hasSize;

    private long nextMeasurementNanos = System.nanoTime();

    ContentsMeter(GenerationSpec spec, ComputeNode node) {
        this.spec = spec;
        this.node = node;
    }

    /** Does not block. */
    void inheritSize() {
        hasSize = true;
    }

    boolean hasSize() {
        return hasSize;
    }

    /** Returns the report of a running server. */
    synchronized ContentsReport sample() {
        read().filter(file -> isOutdated(file) && System.nanoTime() - nextMeasurementNanos >= 0)
                .ifPresent(this::measure);
        return report;
    }

    /**
     * Returns the report of a server whose processes have all ended, or empty if it may lack a change.
     *
     * @param agentWrote whether the size may have changed without the tenant, as by a VACUUM
     */
    synchronized Optional<ContentsReport> conclude(boolean agentWrote) {
        Optional<ChangeFile> last = read();
        last.filter(file -> agentWrote || isOutdated(file)).ifPresent(this::measure);
        if (last.filter(this::mayLoseUnloggedData).isPresent()) {
            report = new ContentsReport(Optional.of(node.clock().instant()), report.size());
        }
        return last.filter(file -> file.unfinished() == 0).map(_ -> report);
    }

    /** The next server resets unlogged tables and sequences, which is a change if this one has filled them. */
    private boolean mayLoseUnloggedData(ChangeFile file) {
        try {
            return file.lastNanos() != 0
                    && DatabaseFiles.hasUnloggedRelation(node.files().run().pgdata(spec), file.database());
        } catch (IOException e) {
            LOG.debug("cannot look for unlogged tables: database={}", spec.databaseId(), e);
            return true;
        }
    }

    private Optional<ChangeFile> read() {
        try {
            ChangeFile file = ChangeFile.read(node.files().run().pgdata(spec));
            if (file.lastNanos() != lastNanos) {
                lastNanos = file.lastNanos();
                // The clock is read last, so that the result is never too early.
                long age = System.nanoTime() - lastNanos;
                report = new ContentsReport(Optional.of(node.clock().instant().minusNanos(age)), report.size());
            }
            return Optional.of(file);
        } catch (IOException e) {
            LOG.debug("cannot read the changes: database={}", spec.databaseId(), e);
            return Optional.empty();
        }
    }

    private boolean isOutdated(ChangeFile file) {
        long refusals = report.size().map(ContentsReport.Size::refusals).orElse(0L);
        return !hasSize || file.lastNanos() != measuredNanos || file.refusals() != refusals;
    }

    private void measure(ChangeFile file) {
        // The system database changes all the time, and nothing shows its size.
        if (file.database() == 0 || spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID)) {
            return;
        }
        long began = System.nanoTime();
        try {
            long bytes = node.files().databaseBytes(spec, file.database());
            report = new ContentsReport(
                    report.changedAt(), Optional.of(new ContentsReport.Size(bytes, file.refusals())));
            measuredNanos = file.lastNanos();
            hasSize = true;
        } catch (IOException e) {
            LOG.debug("cannot measure the size: database={}", spec.databaseId(), e);
        }
        long ended = System.nanoTime();
        nextMeasurementNanos = ended + Math.max(LEAST_PAUSE.toNanos(), PAUSE_FACTOR * (ended - began));
    }
}
