package io.spg99.compute.limit;

import java.time.Instant;
import java.util.Optional;

/**
 * What a generation knows about the contents of its database. Each report replaces the previous one.
 *
 * @param changedAt the tenant's last change in this generation
 * @param size the last measurement in this generation
 */
public record ContentsReport(Optional<Instant> changedAt, Optional<Size> size) {

    public static final ContentsReport NONE = new ContentsReport(Optional.empty(), Optional.empty());

    /**
     * @param bytes what the storage limit counts
     * @param refusals the writes that the storage limit has refused in this generation, before the measurement
     */
    public record Size(long bytes, long refusals) {}
}
