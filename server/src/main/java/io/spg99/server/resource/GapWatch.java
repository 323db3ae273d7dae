package io.spg99.server.resource;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.catalog.sql.ClockRow;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notes in the catalog that the platform runs, and gives this node's actors the {@link DeletionTime}. While it cannot
 * reach the catalog, the time since its last note is a gap. Thread-safe.
 */
public final class GapWatch {

    private static final Logger LOG = LoggerFactory.getLogger(GapWatch.class);
    private static final String SETTING = "spg99.lifecycle.longest-clock-doubt";
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final NodeContext node;
    private final Duration longestDoubt;

    /** All time counts as a gap until the catalog is open, which it never is on a node that has only storage roles. */
    private volatile DeletionTime noted = DeletionTime.of(Instant.EPOCH);

    public GapWatch(NodeContext node) {
        this.node = node;
        this.longestDoubt = node.config().getDuration(SETTING);
    }

    public DeletionTime at(Instant now) {
        return noted.at(now);
    }

    /** Blocks until the first note is read, and goes on until the node stops. */
    public void follow(ClockRow row) {
        note(row);
        node.repeat(INTERVAL, () -> {
            try {
                if (ClockRow.isOutdated(noted, ClusterClock.now())) {
                    note(row);
                }
            } catch (CompletionException e) {
                LOG.debug("cannot note the time in the catalog, will retry: reason={}", e.getMessage());
            }
        });
    }

    private void note(ClockRow row) {
        Instant before = noted.now();
        noted = row.note(longestDoubt).toCompletableFuture().join();
        noted.gaps().reversed().stream()
                .limit(1)
                .filter(gap -> gap.to().isAfter(before))
                .forEach(gap -> LOG.warn(
                        "the platform has not seen the time from {} to {} pass, so nothing is deleted because of that"
                                + " time until it has run for {} hours: check the clock unless it was stopped then",
                        gap.from(),
                        gap.to(),
                        DeletionTime.doubtOf(gap, longestDoubt).toHours()));
    }
}
