package io.spg99.lifecycle.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.Action;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Completes a check that has found no obstacle with a trial on a hidden branch. A trial that takes longer than the request
 * goes on, and the caller asks again with its ID.
 *
 * @param begunNanos the {@link System#nanoTime} at which the request has begun
 */
record UpgradeTrial(OperationServices services, UpgradeCheck check, long begunNanos) {

    /** @param continued the ID of the trial that an earlier request has begun */
    CompletionStage<UpgradeReport> addTo(UpgradeReport report, Optional<String> continued) {
        if (!report.obstacles().isEmpty()
                || report.postgresBuild().equals(check.view().history().postgresBuild())) {
            return completedStage(report);
        }
        String id = continued.orElseGet(services.secrets()::id);
        CompletionStage<HistoryReply> first = continued.isPresent() ? ask(id) : begin(id, report.postgresBuild());
        return first.thenCompose(reply -> isRunning(reply)
                        ? OperationServices.POLLS.poll(() -> ask(id), now -> !isRunning(now), timeLeft())
                        : completedStage(reply))
                .thenApply(reply -> switch (reply) {
                    case HistoryReply.Tried tried ->
                        tried.passed() ? report.passed(tried.effects()) : report.running(id);
                    case HistoryReply.Conflict failed ->
                        report.failed("the trial on a hidden branch has failed: " + failed.message());
                    default -> throw Sources.refusal(check.found().row(), reply);
                });
    }

    /** Locating the present brings all commits into the archive, which the trial reads. */
    private CompletionStage<HistoryReply> begin(String id, Optional<String> build) {
        return services.sources()
                .locate(Action.UPGRADE, check.found().row(), Moment.NOW, PostgresChoice.VERSION)
                .thenCompose(source -> services.histories().trial(check.found().id(), id, build));
    }

    private CompletionStage<HistoryReply> ask(String id) {
        return services.histories().trial(check.found().id(), id, Optional.empty());
    }

    private static boolean isRunning(HistoryReply reply) {
        return reply instanceof HistoryReply.Tried tried && !tried.passed();
    }

    /** The answer must come well before the request's own limit. */
    private Duration timeLeft() {
        long allowed = services.requestTimeout().toNanos() / 4 * 3;
        return Duration.ofNanos(Math.max(0, allowed - (System.nanoTime() - begunNanos)));
    }
}
