package io.spg99.compute.job;

import io.spg99.base.message.MessageBounds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * What a writer has found in a poll of its jobs. Jobs are named by their labels, such as {@code job "cleanup"}.
 *
 * @param next no job is due before this time; empty if no job is active
 * @param claimIn when a run can be claimed, unless jobs change or a run ends before. It is relative, so that the
 *     clocks of two nodes need not agree
 * @param running the runs whose outcome is not recorded yet
 * @param interval a job whose schedule is in seconds
 * @param delays how late the runs are that have just been claimed
 * @param succeeded how many runs have succeeded since the last report
 * @param failures a sentence for each run that has failed since then, without the tenant's data
 * @param problem why the poll has failed
 * @param recovered the jobs that have succeeded since the last report, after a failed run
 * @param deleted the IDs of the jobs that were deleted since then, and whose last run has failed
 */
public record JobReport(
        Optional<Instant> next,
        Optional<Duration> claimIn,
        List<String> running,
        Optional<String> interval,
        List<Duration> delays,
        int succeeded,
        List<String> failures,
        Optional<String> problem,
        List<String> recovered,
        List<Long> deleted) {

    public JobReport {
        running = List.copyOf(running);
        delays = List.copyOf(delays);
        failures = List.copyOf(failures);
        problem = problem.map(MessageBounds::text);
        recovered = List.copyOf(recovered);
        // Release 0.6.0 does not send this field.
        deleted = List.copyOf(Objects.requireNonNullElse(deleted, List.of()));
    }
}
