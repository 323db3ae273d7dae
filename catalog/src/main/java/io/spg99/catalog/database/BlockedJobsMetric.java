package io.spg99.catalog.database;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.compute.job.JobObstacle;
import java.util.Map;

/** The number of databases in which no scheduled job can start, by cause. {@link JobWaker} counts them each minute. */
public final class BlockedJobsMetric {

    private volatile Map<JobObstacle, Long> databases = Map.of();

    public void register(MeterRegistry meters) {
        for (JobObstacle obstacle : JobObstacle.values()) {
            Gauge.builder("spg99.job.blocked.databases", () -> databases.getOrDefault(obstacle, 0L))
                    .description("databases in which no scheduled job can start")
                    .tag("cause", obstacle.word())
                    .register(meters);
        }
    }

    void set(Map<JobObstacle, Long> counted) {
        databases = Map.copyOf(counted);
    }
}
