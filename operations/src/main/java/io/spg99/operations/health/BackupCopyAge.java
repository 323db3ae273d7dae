package io.spg99.operations.health;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.spg99.base.time.ClusterClock;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.operations.files.LastCopyFile;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the age of the last good copy of the bucket. A platform that was never copied has no fault and no metric. */
final class BackupCopyAge {

    /**
     * @param node the one whose data directory has the time
     * @param moment the copy has every commit of every database up to here
     */
    record Copy(String node, Instant moment) {

        boolean isDatedAhead(Instant now) {
            return ClusterClock.isAhead(moment, now);
        }

        /** Returns empty if the age is unknown, so that such a copy does not look new. */
        Optional<Long> ageSeconds(Instant now) {
            return isDatedAhead(now)
                    ? Optional.empty()
                    : Optional.of(Math.max(0, Duration.between(moment, now).toSeconds()));
        }
    }

    private final LabelledGauges gauge;
    private final Duration limit;

    BackupCopyAge(MeterRegistry meters, Duration limit) {
        this.limit = limit;
        this.gauge = new LabelledGauges(MultiGauge.builder("spg99.backup.copy.age.seconds")
                .description("The age of the oldest database in the last good copy of the bucket")
                .register(meters));
    }

    static Optional<Copy> newest(Stream<NodeReport> reports) {
        return reports.filter(report -> report.backupCopyAt() != null)
                .map(report -> new Copy(report.name(), Objects.requireNonNull(report.backupCopyAt())))
                .max(Comparator.comparing(Copy::moment));
    }

    /** Deleted data lasts as long as any copy keeps it. */
    static Optional<Long> longestKeepDeletedSeconds(Stream<NodeReport> reports) {
        return reports.flatMap(report -> Stream.ofNullable(report.backupCopyKeepDeletedSeconds()))
                .max(Comparator.naturalOrder());
    }

    /** Sets the metric, and returns a fault if the copy is too old or its age is unknown. */
    Optional<Fault> judge(Optional<Copy> newest, Instant now) {
        gauge.set(newest.flatMap(copy -> copy.ageSeconds(now))
                .map(age -> Map.of(Tags.empty(), age))
                .orElse(Map.of()));
        return newest.filter(copy ->
                        copy.isDatedAhead(now) || copy.moment().plus(limit).isBefore(now))
                .map(copy -> new Fault(
                        Kind.BACKUP_COPY,
                        copy.node(),
                        "",
                        (copy.isDatedAhead(now)
                                        ? "the copy of the bucket has an unknown age, because a wrong clock has dated it "
                                        : "the copy of the bucket has all commits only up to ")
                                + copy.moment().truncatedTo(ChronoUnit.SECONDS),
                        ("run 'spg99 backup copy' on %s, and read its output; if you no longer make copies, delete %s"
                                        + " from the data directory there")
                                .formatted(copy.node(), LastCopyFile.NAME)));
    }
}
