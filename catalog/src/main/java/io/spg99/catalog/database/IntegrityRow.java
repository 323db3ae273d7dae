package io.spg99.catalog.database;

import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.IntegrityReport;
import java.time.Instant;
import java.util.Optional;

/**
 * Says what is known about the stored objects of one database.
 *
 * @param requested what a user has asked for, until it has ended
 * @param checkedAt when the check began that made the report
 * @param error why the last check could not be completed
 * @param operationId the record of the request
 */
public record IntegrityRow(
        TimelineOwner database,
        Optional<Mode> requested,
        Optional<Instant> checkedAt,
        Optional<Mode> checkedBy,
        Optional<IntegrityReport> report,
        Optional<String> error,
        Optional<String> operationId) {}
