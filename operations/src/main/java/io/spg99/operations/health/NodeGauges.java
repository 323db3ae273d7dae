package io.spg99.operations.health;

import static java.util.stream.Collectors.toMap;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.search.Search;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Publishes a node's measurements as metrics, and reads the lags that its databases publish. */
final class NodeGauges {

    private final MeterRegistry meters;
    private final LabelledGauges free;
    private final LabelledGauges total;
    private final LabelledGauges expiry;

    NodeGauges(MeterRegistry meters) {
        this.meters = meters;
        free = new LabelledGauges(MultiGauge.builder("spg99.disk.free.bytes")
                .description("Space that the node can still use on this file system")
                .register(meters));
        total = new LabelledGauges(MultiGauge.builder("spg99.disk.total.bytes")
                .description("The size of this file system")
                .register(meters));
        expiry = new LabelledGauges(MultiGauge.builder("spg99.certificate.expiry.timestamp.seconds")
                .description("When this certificate expires, as Unix time")
                .register(meters));
    }

    void watch(ObjectStorageWatch storage) {
        Gauge.builder("spg99.object.storage.up", () -> storage.state().fault().isEmpty() ? 1 : 0)
                .description("0 while this node cannot read or write object storage, otherwise 1")
                .register(meters);
    }

    void show(NodeReport report) {
        free.set(report.disks().stream().collect(toMap(NodeGauges::tags, NodeReport.Disk::freeBytes)));
        total.set(report.disks().stream().collect(toMap(NodeGauges::tags, NodeReport.Disk::totalBytes)));
        expiry.set(report.certificates().stream()
                .collect(toMap(
                        certificate -> Tags.of("certificate", certificate.name()),
                        certificate -> certificate.expiresAt().getEpochSecond())));
    }

    private static Tags tags(NodeReport.Disk disk) {
        return Tags.of("disk", disk.name());
    }

    @Nullable
    Integer landlockAbi() {
        Gauge abi = meters.find("spg99.confinement.landlock.abi").gauge();
        return abi == null ? null : Integer.valueOf((int) abi.value());
    }

    /** See {@link NodeFaults#ofCacheShares}. */
    long cacheGrowthBytes() {
        return (long) (largest(meters.find("spg99.read.through.unused.share.bytes"))
                - largest(meters.find("spg99.read.through.borrowed.bytes")));
    }

    NodeReport.Lag lag() {
        Map<String, Long> safekeepers = meters.find("spg99.safekeeper.lag.bytes").gauges().stream()
                .collect(toMap(
                        gauge -> String.valueOf(gauge.getId().getTag("safekeeper")), gauge -> (long) gauge.value()));
        return new NodeReport.Lag(
                safekeepers,
                (long) largest(meters.find("spg99.snapshot.lag.bytes")),
                largest(meters.find("spg99.archive.lag.seconds")));
    }

    private static double largest(Search search) {
        return search.gauges().stream()
                .mapToDouble(Gauge::value)
                .filter(Double::isFinite)
                .max()
                .orElse(0);
    }
}
