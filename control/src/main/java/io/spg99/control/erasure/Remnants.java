package io.spg99.control.erasure;

import io.spg99.control.cluster.ClusterFigures;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Names the places that can keep something of a purged database, and says when that ends. {@code ErasureIT} searches
 * all other places.
 *
 * @param auditRetention zero keeps the audit log forever
 */
public record Remnants(Duration auditRetention, Supplier<ClusterFigures> cluster) {

    /** The log's settings keep a day's files for 14 further days. */
    private static final Duration NODE_LOGS = Duration.ofDays(15);

    /** The files for warm wakes stay longest, and a Pageserver compares its cache with the bucket every hour. */
    private static final Duration NODE_DISKS = Duration.ofDays(1);

    /** @param until empty if the platform knows no end */
    record Remnant(String place, Optional<Instant> until, String note) {}

    /** @param objectsGone when the bucket deletes the objects */
    List<Remnant> after(Instant purged, Instant objectsGone) {
        return List.of(
                new Remnant(
                        "logs_and_statistics",
                        Optional.of(purged),
                        "The purge deletes the databases' logs and statement statistics."),
                new Remnant(
                        "system_database",
                        Optional.empty(),
                        "Logged statements and errors, with their values, stay in its files, WAL and snapshots until"
                                + " new data overwrites them. That holds on the nodes, in the bucket and in its copy."
                                + " No request reads them."),
                new Remnant(
                        "audit_log",
                        Optional.of(purged.plus(auditRetention)).filter(_ -> auditRetention.isPositive()),
                        "It has names, IDs, settings and who has done what, but no rows."),
                new Remnant(
                        "usage",
                        Optional.empty(),
                        "Usage, events, operations and this receipt have names, IDs and figures. Usage also has the labels."),
                new Remnant(
                        "node_logs",
                        Optional.of(purged.plus(NODE_LOGS)),
                        "They have names, and PostgreSQL's fatal errors, which can quote a value. You decide how long"
                                + " collected logs stay."),
                new Remnant(
                        "node_disks",
                        Optional.of(objectsGone.plus(NODE_DISKS)),
                        "A node that has missed the purge can keep cached blocks. A stopped node deletes them after"
                                + " its next start, and a removed node never does. A node that hung and was removed can"
                                + " also complete an upload to the bucket, so read this receipt again once it is off."),
                copy(objectsGone),
                new Remnant(
                        "bucket_versions",
                        Optional.empty(),
                        "If a bucket keeps versions of deleted objects, its lifecycle rule decides how long they stay."));
    }

    private Remnant copy(Instant objectsGone) {
        Optional<Instant> until = Optional.ofNullable(cluster.get().backupCopyKeepDeletedSeconds())
                .map(objectsGone::plusSeconds);
        return new Remnant(
                "bucket_copy",
                until,
                until.isPresent()
                        ? "It keeps all data at least this long. Its --keep-deleted counts from the first 'spg99 backup"
                                + " copy' after the purge, and the first pass after that time deletes the data."
                        : "No node knows how long a copy keeps data. If you run 'spg99 backup copy', the copy keeps all"
                                + " data for its --keep-deleted (default: 7 days) from the next pass on.");
    }
}
