package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.ImportRows;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresMajor;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.storage.agent.UpgradeObstacles;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Collects the facts about one upgrade from the nodes, the catalog and the database, which it wakes. It changes
 * nothing.
 */
record UpgradeCheck(
        OfferedVersions versions,
        ImportRows imports,
        Histories histories,
        OwnerStatements statements,
        Duration requestTimeout,
        FoundDatabase found,
        DatabaseView view,
        PostgresMajor to) {

    @FunctionalInterface
    interface Factory {
        UpgradeCheck of(FoundDatabase found, DatabaseView view, PostgresMajor to);
    }

    private static final String PREPARED = "SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 200";
    private static final String SUBSCRIPTIONS = "SELECT subname FROM pg_subscription ORDER BY 1 LIMIT 200";
    private static final String UNLOGGED =
            "SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1 LIMIT 10000";

    /** @param named the build that the request names */
    CompletionStage<UpgradeReport> run(Optional<String> named) {
        if (view.postgresVersion() == to.number()) {
            return named.isEmpty() || named.equals(view.history().postgresBuild())
                    ? completedStage(report(view.history().postgresBuild(), ofState()))
                    : versions.installed().get().thenApply(installed -> report(named, ofBuildChange(installed, named)));
        }
        return versions.installed().get().thenCompose(installed -> {
            Optional<String> build = installed.choose(to, named);
            return ofDatabase(installed, build)
                    .thenApply(facts -> report(build, concat(ofNodes(installed, named), facts)));
        });
    }

    private UpgradeReport report(Optional<String> build, List<PreflightFact> facts) {
        List<PreflightFact> others = facts.stream()
                .filter(fact -> !(fact instanceof PreflightFact.Effect))
                .toList();
        List<BuildEffect> effects = facts.stream()
                .filter(PreflightFact.Effect.class::isInstance)
                .map(fact -> ((PreflightFact.Effect) fact).effect())
                .toList();
        return new UpgradeReport(
                        view.postgresVersion(),
                        to.number(),
                        build,
                        Preflight.obstacles(HistoryAction.UPGRADE, facts).stream()
                                .map(Obstacle::message)
                                .toList(),
                        Preflight.check(HistoryAction.UPGRADE, others).losses(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty())
                .affecting(effects);
    }

    /** The trial finds all other obstacles. The database is not woken, because its build may be gone. */
    private List<PreflightFact> ofBuildChange(InstalledBuilds installed, Optional<String> named) {
        List<PreflightFact> facts = new ArrayList<>(ofState());
        if (installed.choose(to, named).isEmpty()) {
            facts.add(new PreflightFact.CannotUpgrade(
                    String.valueOf(installed.refusal(to, named).getMessage())));
        }
        view.readers().slots().forEach(slot -> facts.add(new PreflightFact.Slot(slot.name())));
        return facts;
    }

    private List<PreflightFact> ofNodes(InstalledBuilds installed, Optional<String> named) {
        Optional<String> build = installed.choose(to, named);
        List<String> reasons = new ArrayList<>();
        if (build.isEmpty()) {
            reasons.add(String.valueOf(installed.refusal(to, named).getMessage()));
        }
        if (installed.pageservers().isEmpty()) {
            reasons.add("no Pageserver has said which builds it has: try again in a moment");
        }
        reasons.addAll(installed.missingPrograms(
                PostgresMajor.numbered(view.postgresVersion()).orElseThrow(), build));
        // The restore point is sealed on the present build.
        view.history()
                .postgresBuild()
                .filter(own -> installed.pageservers().stream()
                        .anyMatch(node -> node.named(own).isEmpty()))
                .ifPresent(own -> reasons.add(String.valueOf(new MissingBuildException(own).getMessage())));
        return reasons.stream()
                .<PreflightFact>map(PreflightFact.CannotUpgrade::new)
                .toList();
    }

    /** In these states, no session can examine the database. */
    private List<PreflightFact> ofState() {
        if (view.state().equals(Lifecycle.DELETING.word())) {
            return List.of(PreflightFact.Plain.DELETING);
        }
        if (view.history().restoring()) {
            return List.of(PreflightFact.Plain.BEING_REPLACED);
        }
        return view.state().equals(Lifecycle.CREATING.word()) ? List.of(PreflightFact.Plain.CREATING) : List.of();
    }

    private CompletionStage<List<PreflightFact>> ofDatabase(InstalledBuilds installed, Optional<String> build) {
        return imports.of(found.id()).thenCompose(mark -> {
            List<PreflightFact> closed =
                    mark.isPresent() ? List.of(new PreflightFact.UnfinishedImport(view.name())) : ofState();
            if (!closed.isEmpty()) {
                return completedStage(closed);
            }
            CompletionStage<List<PreflightFact>> contents = statements.run(
                    found.tenant(), found.row().spec(), session -> ofContents(session, installed, build));
            return orObstacle("history", ofHistory())
                    .thenCombine(orObstacle("contents", contents), UpgradeCheck::concat);
        });
    }

    /** The listing shows that a Pageserver can read the database in object storage. */
    private CompletionStage<List<PreflightFact>> ofHistory() {
        return histories
                .show(found.id(), Optional.empty(), 1)
                .thenCombine(
                        histories.points(found.id(), new PointRequest.Show(Optional.empty())), (history, points) -> {
                            if (!(history instanceof HistoryReply.Shown)) {
                                throw BranchSources.refusal(found.row(), history);
                            }
                            if (!(points instanceof HistoryReply.Points all)) {
                                throw BranchSources.refusal(found.row(), points);
                            }
                            return all.points().stream()
                                                    .filter(point -> !point.scheduled())
                                                    .count()
                                            >= RestorePoint.MOST
                                    ? List.of(PreflightFact.Plain.FULL_POINTS)
                                    : List.of();
                        });
    }

    private List<PreflightFact> ofContents(OwnerSession session, InstalledBuilds installed, Optional<String> build)
            throws SQLException {
        List<PreflightFact> facts = new ArrayList<>();
        for (String extension : session.texts(ChangeBuild.EXTENSIONS)) {
            build.filter(name -> installed.lacksExtension(name, extension))
                    .ifPresent(name -> facts.add(new PreflightFact.MissingExtension(extension, name)));
        }
        session.texts(PREPARED).forEach(name -> facts.add(new PreflightFact.PreparedTransaction(name)));
        session.texts(SUBSCRIPTIONS).forEach(name -> facts.add(new PreflightFact.Subscription(name)));
        session.texts(UpgradeObstacles.QUERY).forEach(reason -> facts.add(new PreflightFact.CannotUpgrade(reason)));
        session.texts(UNLOGGED).forEach(name -> facts.add(new PreflightFact.UnloggedTable(name)));
        session.execute("SET jit = off");
        String effects =
                BuildEffects.query(true, !icuOf(view.history().postgresBuild()).equals(icuOf(build)));
        new BuildEffects(session.list(effects, BuildEffects.Found::read))
                .describe()
                .forEach(effect -> facts.add(new PreflightFact.Effect(effect)));
        view.readers().slots().forEach(slot -> facts.add(new PreflightFact.Slot(slot.name())));
        return facts;
    }

    /** The name of an added build has its version of ICU, as in {@code 17-icu78-lz4}. */
    private static Optional<String> icuOf(Optional<String> build) {
        return build.map(name -> name.replaceAll("^\\d+-|-lz4", ""));
    }

    /**
     * Turns a failed step into an obstacle, so that it does not look as if it had passed. The limit leaves the request
     * time to begin the upgrade.
     */
    private CompletionStage<List<PreflightFact>> orObstacle(String what, CompletionStage<List<PreflightFact>> step) {
        Duration limit = requestTimeout.dividedBy(2);
        return step.toCompletableFuture()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    String cause = switch (Refused.cause(failure)) {
                        case SQLException refused -> OwnerSession.reason(refused);
                        case TimeoutException late -> "no answer came within " + limit.toSeconds() + " s";
                        default -> String.valueOf(Refused.from(failure).getMessage());
                    };
                    return List.of(new PreflightFact.CannotUpgrade(
                            "the " + what + " of the database could not be checked: " + cause));
                });
    }

    private static List<PreflightFact> concat(List<PreflightFact> first, List<PreflightFact> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
