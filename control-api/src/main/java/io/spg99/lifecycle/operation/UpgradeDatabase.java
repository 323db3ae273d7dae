package io.spg99.lifecycle.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.storage.postgres.PostgresMajor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Moves a database to a higher major version of PostgreSQL, if {@link UpgradeCheck} finds no obstacle. */
record UpgradeDatabase(OperationServices services, Caller caller, DatabaseOperations.Upgrade request) {

    CompletionStage<UpgradeReport> checkWithoutTrial() {
        return prepare(false).thenCompose(check -> check.run(request.to().build()));
    }

    /** This also checks a change of build within the database's version. */
    CompletionStage<UpgradeReport> check(Optional<String> trialId) {
        long begun = System.nanoTime();
        return prepare(true)
                .thenCompose(check -> check.run(request.to().build())
                        .thenCompose(report -> new UpgradeTrial(services, check, begun).addTo(report, trialId)));
    }

    CompletionStage<Applied> upgrade() {
        return prepare(false)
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
                            ? completedStage(Applied.of(check.view()))
                            : begin(check, report);
                }));
    }

    private CompletionStage<UpgradeCheck> prepare(boolean admitsBuildChange) {
        Rights.require(caller, Use.UPGRADE);
        return services.targets()
                .find(caller, request.target(), Use.UPGRADE)
                .thenCompose(found -> services.databases()
                        .describe(found.id())
                        .thenCompose(services::applied)
                        .thenApply(now -> {
                            PostgresMajor to = request.to()
                                    .version()
                                    .orElseThrow(() -> Refused.badField(
                                            PostgresChoice.VERSION,
                                            "field \"" + PostgresChoice.VERSION + "\" is missing"));
                            if (to.number() <= now.view().postgresVersion()) {
                                PostgresChoice.requireVersionOf(now.view(), to);
                                if (!admitsBuildChange) {
                                    requireSameBuild(now.view(), to);
                                }
                            }
                            return new UpgradeCheck(services, found, now.view(), to);
                        }));
    }

    private void requireSameBuild(DatabaseView view, PostgresMajor to) {
        Optional<String> build = request.to().build();
        if (build.isPresent() && !build.equals(view.history().postgresBuild())) {
            throw Refused.conflict(
                    "the database has PostgreSQL %s already: 'spg99 db set --postgres-build %s' changes its build"
                            .formatted(to, build.get()));
        }
    }

    private CompletionStage<Applied> begin(UpgradeCheck check, UpgradeReport report) {
        // The record of the operation names all other losses.
        List<Loss> tables = report.losses().stream()
                .filter(loss -> loss.kind().equals("unlogged_table"))
                .toList();
        return services.sources()
                .locate(Action.UPGRADE, check.found().row(), Moment.NOW, PostgresChoice.VERSION)
                .thenCompose(source -> SlotLoss.requireAccepted(services, check.found(), request.dropsSlots())
                        .thenCompose(accepted -> services.histories()
                                .restore(
                                        check.found().id(),
                                        new Copy(source, true, report.postgresBuild()).withMaxPause(request.maxPause()),
                                        List.of())))
                .thenCompose(services::applied)
                .thenApply(applied -> applied.losing(tables));
    }
}
