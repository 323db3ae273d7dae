package io.spg99.lifecycle.database;

import com.typesafe.config.Config;
import io.spg99.compute.replica.ReplicaPlacement;
import io.spg99.lifecycle.metrics.ReplicaMetrics;
import java.time.Duration;

/** What the Database actors of one node need to run read replicas. {@code reference.conf} describes the limits. */
public record ReplicaServices(
        ReplicaPlacement placement, ReplicaMetrics metrics, Duration lagLimit, Duration maxStandbyDelay) {

    public static ReplicaServices from(Config root, ReplicaPlacement placement, ReplicaMetrics metrics) {
        Config config = root.getConfig("spg99.lifecycle.replicas");
        return new ReplicaServices(
                placement, metrics, config.getDuration("lag-limit"), config.getDuration("max-standby-delay"));
    }
}
