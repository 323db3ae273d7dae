package io.spg99.server.gateway;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.usage.MeterRows;
import io.spg99.lifecycle.metrics.MeterBook;
import java.time.Duration;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the usage of this node's databases and clients to the catalog, in one batch every few seconds. */
public final class Metering {

    private static final Logger LOG = LoggerFactory.getLogger(Metering.class);

    private static final Duration TIDY_INTERVAL = Duration.ofMinutes(1);

    /** The shutdown phase in which the tenants' databases have stopped and the system database still runs. */
    private static final String LAST_USAGE = "last-usage";

    private final MeterRows rows;
    private final GatewayRole gateway;
    private final MeterBook usage;

    public Metering(MeterRows rows, GatewayRole gateway) {
        this.rows = rows;
        this.gateway = gateway;
        this.usage = new MeterBook(rows, ClusterClock.CLOCK);
    }

    /** Database actors record their usage here, and may do so before {@link #start}. */
    public MeterBook usage() {
        return usage;
    }

    /** Runs until the node stops; the last batch is written during the shutdown. */
    public void start(ActorSystem<?> system) {
        system.scheduler()
                .scheduleWithFixedDelay(MeterBook.STEP, MeterBook.STEP, this::flush, system.executionContext());
        system.scheduler().scheduleWithFixedDelay(Duration.ZERO, TIDY_INTERVAL, this::tidy, system.executionContext());
        CoordinatedShutdown.get(system).addTask(LAST_USAGE, "usage", () -> {
            gateway.collectTraffic(usage);
            return usage.finish();
        });
    }

    private void flush() {
        gateway.collectTraffic(usage);
        usage.flush();
    }

    private void tidy() {
        rows.tidy().exceptionally(failure -> {
            LOG.info("the catalog's periodic cleanup and check of plan limits failed: reason={}", failure.toString());
            return Done.getInstance();
        });
    }
}
