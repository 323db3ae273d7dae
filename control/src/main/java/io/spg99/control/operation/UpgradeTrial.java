package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.secret.Secrets;
import io.spg99.control.rule.BranchSources;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Completes a check that has found no obstacle with a trial on a hidden branch. A trial that takes longer than the
 * request goes on, and the caller asks again with its ID.
 */
record UpgradeTrial(BranchSources sources, Histories histories, Secrets secrets, Duration requestTimeout) {

    /**
     * @param continued the ID of the trial that an earlier request has begun
     * @param begunNanos the {@link System#nanoTime} at which this request has begun
     */
    CompletionStage<UpgradeReport> addTo(
            UpgradeReport report, UpgradeCheck check, Optional<String> continued, long begunNanos) {
        if (!report.obstacles().isEmpty()
                || report.postgresBuild().equals(check.view().history().postgresBuild())) {
            return completedStage(report);
        }
        String id = continued.orElseGet(secrets::id);
        CompletionStage<HistoryReply> first =
                continued.isPresent() ? ask(check, id) : begin(check, id, report.postgresBuild());
        return first.thenCompose(reply -> isRunning(reply)
                        ? OperationWaits.POLLS.poll(() -> ask(check, id), now -> !isRunning(now), timeLeft(begunNanos))
                        : completedStage(reply))
                .thenApply(reply -> switch (reply) {
                    case HistoryReply.Tried tried ->
                        tried.passed() ? report.passed(tried.effects()) : report.running(id);
                    case HistoryReply.Conflict failed ->
                        report.failed("the trial on a hidden branch has failed: " + failed.message());
                    default -> throw BranchSources.refusal(check.found().row(), reply);
                });
    }

    /** Locating the present brings all commits into the archive, which the trial reads. */
    private CompletionStage<HistoryReply> begin(UpgradeCheck check, String id, Optional<String> build) {
        return sources.locate(HistoryAction.UPGRADE, check.found().row(), Moment.NOW, PostgresChoice.VERSION)
                .thenCompose(source -> histories.trial(check.found().id(), id, build));
    }

    private CompletionStage<HistoryReply> ask(UpgradeCheck check, String id) {
        return histories.trial(check.found().id(), id, Optional.empty());
    }

    private static boolean isRunning(HistoryReply reply) {
        return reply instanceof HistoryReply.Tried tried && !tried.passed();
    }

    /** The answer must come well before the request's own limit. */
    private Duration timeLeft(long begunNanos) {
        long allowed = requestTimeout.toNanos() / 4 * 3;
        return Duration.ofNanos(Math.max(0, allowed - (System.nanoTime() - begunNanos)));
    }
}
