package io.spg99.control.audit;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.record.AuditRows;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the periodic work of a control node's audit log: it repeats failed writes and deletes old entries. */
public final class AuditLog {

    /** Anyone who reaches the API can cause such entries, so their number is limited whatever the retention is. */
    private static final int ANONYMOUS_ENTRIES = 10_000;

    private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(1);
    private static final Duration PRUNE_INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    private AuditLog() {}

    /** Returns the queue that takes the entries. The work ends with the actor system. */
    public static AuditQueue start(ActorSystem<?> system, AuditRows rows, MeterRegistry meters) {
        Duration retention = system.settings().config().getDuration("spg99.lifecycle.audit.retention");
        AuditQueue queue = new AuditQueue(rows::write, ClusterClock.CLOCK, meters);
        system.scheduler()
                .scheduleWithFixedDelay(FLUSH_INTERVAL, FLUSH_INTERVAL, queue::flush, system.executionContext());
        system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO, PRUNE_INTERVAL, () -> prune(rows, retention), system.executionContext());
        return queue;
    }

    private static void prune(AuditRows rows, Duration retention) {
        rows.prune(ClusterClock.now(), retention, ANONYMOUS_ENTRIES).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.debug("cannot delete old entries of the audit log: reason={}", failure.getMessage());
            }
        });
    }
}
