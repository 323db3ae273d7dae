package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.control.operation.DatabaseOperations.Upgrade;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.PostgresMajor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Moves a database to a higher major version of PostgreSQL, if {@link UpgradeCheck} finds no obstacle. */
record UpgradeDatabase(
        Histories histories,
        DatabaseReplies replies,
        DatabaseTargets targets,
        BranchSources sources,
        UpgradeCheck.Factory upgradeChecks,
        UpgradeTrial trials) {

    CompletionStage<UpgradeReport> checkWithoutTrial(Caller caller, Upgrade request) {
        return prepare(caller, request, false)
                .thenCompose(check -> check.run(request.to().build()));
    }

    /** This also checks a change of build within the database's version. */
    CompletionStage<UpgradeReport> check(Caller caller, Upgrade request, Optional<String> trialId) {
        long begun = System.nanoTime();
        return prepare(caller, request, true)
                .thenCompose(check -> check.run(request.to().build())
                        .thenCompose(report -> trials.addTo(report, check, trialId, begun)));
    }

    CompletionStage<AppliedChange> upgrade(Caller caller, Upgrade request) {
        return prepare(caller, request, false)
                .thenCompose(check -> check.run(request.to().build()).thenCompose(report -> {
                    List<String> obstacles = report.obstacles();
                    if (!obstacles.isEmpty()) {
                        String more =
                                obstacles.size() == 1 ? "" : " (the check lists " + (obstacles.size() - 1) + " more)";
                        throw new Refused(
                                Refused.Kind.CONFLICT,
                                "the database cannot be upgraded: " + obstacles.getFirst() + more,
                                Map.of("obstacles", obstacles),
                                Refused.Words.NONE);
                    }
                    return report.fromVersion() == report.postgresVersion()
                            ? completedStage(AppliedChange.of(check.view()))
                            : begin(request, check, report);
                }));
    }

    private CompletionStage<UpgradeCheck> prepare(Caller caller, Upgrade request, boolean admitsBuildChange) {
        CallerRights.require(caller, DatabaseUse.UPGRADE);
        return targets.find(caller, request.target(), DatabaseUse.UPGRADE)
                .thenCompose(found -> replies.current(found.id()).thenApply(now -> {
                    PostgresMajor to = request.to()
                            .version()
                            .orElseThrow(() -> Refused.badField(
                                    PostgresChoice.VERSION, "field \"" + PostgresChoice.VERSION + "\" is missing"));
                    if (to.number() <= now.view().postgresVersion()) {
                        PostgresChoice.requireVersionOf(now.view(), to);
                        if (!admitsBuildChange) {
                            requireSameBuild(request, now.view(), to);
                        }
                    }
                    return upgradeChecks.of(found, now.view(), to);
                }));
    }

    private static void requireSameBuild(Upgrade request, DatabaseView view, PostgresMajor to) {
        Optional<String> build = request.to().build();
        if (build.isPresent() && !build.equals(view.history().postgresBuild())) {
            throw Refused.conflict(
                    "the database has PostgreSQL %s already: 'spg99 db set --postgres-build %s' changes its build"
                            .formatted(to, build.get()));
        }
    }

    private CompletionStage<AppliedChange> begin(Upgrade request, UpgradeCheck check, UpgradeReport report) {
        // The record of the operation names all other losses.
        List<Loss> tables = report.losses().stream()
                .filter(loss -> loss.kind().equals("unlogged_table"))
                .toList();
        return sources.locate(HistoryAction.UPGRADE, check.found().row(), Moment.NOW, PostgresChoice.VERSION)
                .thenCompose(source -> SlotLoss.requireAccepted(replies, check.found(), request.dropsSlots())
                        .thenCompose(accepted -> histories.restore(
                                check.found().id(),
                                new Copy(source, true, report.postgresBuild()).withMaxPause(request.maxPause()),
                                List.of())))
                .thenCompose(replies::applied)
                .thenApply(applied -> applied.losing(tables));
    }
}
