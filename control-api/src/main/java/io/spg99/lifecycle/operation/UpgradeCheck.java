package io.spg99.lifecycle.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.catalog.ImportRows;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.job.OwnerSession;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.storage.agent.UpgradeObstacles;
import io.spg99.storage.postgres.MissingBuildException;
import io.spg99.storage.postgres.PostgresMajor;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Collects the facts about one upgrade from the nodes, the catalog and the database, which it wakes. It changes nothing. */
record UpgradeCheck(
        PostgresVersions versions,
        ImportRows imports,
        Histories histories,
        OwnerStatements statements,
        Duration requestTimeout,
        Found found,
        DatabaseView view,
        PostgresMajor to) {

    @FunctionalInterface
    interface Factory {
        UpgradeCheck of(Found found, DatabaseView view, PostgresMajor to);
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

    private UpgradeReport report(Optional<String> build, List<Fact> facts) {
        List<Fact> others =
                facts.stream().filter(fact -> !(fact instanceof Fact.Effect)).toList();
        List<BuildEffect> effects = facts.stream()
                .filter(Fact.Effect.class::isInstance)
                .map(fact -> ((Fact.Effect) fact).effect())
                .toList();
        return new UpgradeReport(
                        view.postgresVersion(),
                        to.number(),
                        build,
                        Preflight.obstacles(Action.UPGRADE, facts).stream()
                                .map(Obstacle::message)
                                .toList(),
                        Preflight.check(Action.UPGRADE, others).losses(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty())
                .affecting(effects);
    }

    /** The trial finds all other obstacles. The database is not woken, because its build may be gone. */
    private List<Fact> ofBuildChange(InstalledBuilds installed, Optional<String> named) {
        List<Fact> facts = new ArrayList<>(ofState());
        if (installed.choose(to, named).isEmpty()) {
            facts.add(new Fact.CannotUpgrade(
                    String.valueOf(installed.refusal(to, named).getMessage())));
        }
        view.readers().slots().forEach(slot -> facts.add(new Fact.Slot(slot.name())));
        return facts;
    }

    private List<Fact> ofNodes(InstalledBuilds installed, Optional<String> named) {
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
        return reasons.stream().<Fact>map(Fact.CannotUpgrade::new).toList();
    }

    /** In these states no session can look into the database. */
    private List<Fact> ofState() {
        if (view.state().equals(Lifecycle.DELETING.word())) {
            return List.of(Fact.Plain.DELETING);
        }
        if (view.history().restoring()) {
            return List.of(Fact.Plain.BEING_REPLACED);
        }
        return view.state().equals(Lifecycle.CREATING.word()) ? List.of(Fact.Plain.CREATING) : List.of();
    }

    private CompletionStage<List<Fact>> ofDatabase(InstalledBuilds installed, Optional<String> build) {
        return imports.of(found.id()).thenCompose(mark -> {
            List<Fact> closed = mark.isPresent() ? List.of(new Fact.UnfinishedImport(view.name())) : ofState();
            if (!closed.isEmpty()) {
                return completedStage(closed);
            }
            CompletionStage<List<Fact>> contents = statements.run(
                    found.tenant(), found.row().spec(), session -> ofContents(session, installed, build));
            return orObstacle("history", ofHistory())
                    .thenCombine(orObstacle("contents", contents), UpgradeCheck::concat);
        });
    }

    /** The listing shows that a Pageserver can read the database in object storage. */
    private CompletionStage<List<Fact>> ofHistory() {
        return histories
                .show(found.id(), Optional.empty(), 1)
                .thenCombine(
                        histories.points(found.id(), new PointRequest.Show(Optional.empty())), (history, points) -> {
                            if (!(history instanceof HistoryReply.Shown)) {
                                throw Sources.refusal(found.row(), history);
                            }
                            if (!(points instanceof HistoryReply.Points all)) {
                                throw Sources.refusal(found.row(), points);
                            }
                            return all.points().stream()
                                                    .filter(point -> !point.scheduled())
                                                    .count()
                                            >= RestorePoint.MOST
                                    ? List.of(Fact.Plain.FULL_POINTS)
                                    : List.of();
                        });
    }

    private List<Fact> ofContents(OwnerSession session, InstalledBuilds installed, Optional<String> build)
            throws SQLException {
        List<Fact> facts = new ArrayList<>();
        for (String extension : session.texts(ChangeBuild.EXTENSIONS)) {
            build.filter(name -> installed.lacksExtension(name, extension))
                    .ifPresent(name -> facts.add(new Fact.MissingExtension(extension, name)));
        }
        session.texts(PREPARED).forEach(name -> facts.add(new Fact.PreparedTransaction(name)));
        session.texts(SUBSCRIPTIONS).forEach(name -> facts.add(new Fact.Subscription(name)));
        session.texts(UpgradeObstacles.QUERY).forEach(reason -> facts.add(new Fact.CannotUpgrade(reason)));
        session.texts(UNLOGGED).forEach(name -> facts.add(new Fact.UnloggedTable(name)));
        session.execute("SET jit = off");
        String effects =
                BuildEffects.query(true, !icuOf(view.history().postgresBuild()).equals(icuOf(build)));
        new BuildEffects(session.list(effects, BuildEffects.Found::read))
                .describe()
                .forEach(effect -> facts.add(new Fact.Effect(effect)));
        view.readers().slots().forEach(slot -> facts.add(new Fact.Slot(slot.name())));
        return facts;
    }

    /** The name of an added build has its version of ICU, as in {@code 17-icu78-lz4}. */
    private static Optional<String> icuOf(Optional<String> build) {
        return build.map(name -> name.replaceAll("^\\d+-|-lz4", ""));
    }

    /** What was not checked must not look as if it had passed. The limit leaves the request time to begin the upgrade. */
    private CompletionStage<List<Fact>> orObstacle(String what, CompletionStage<List<Fact>> step) {
        Duration limit = requestTimeout.dividedBy(2);
        return step.toCompletableFuture()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    String cause = switch (Refused.cause(failure)) {
                        case SQLException refused -> OwnerSession.reason(refused);
                        case TimeoutException late -> "no answer came within " + limit.toSeconds() + " s";
                        default -> String.valueOf(Refused.from(failure).getMessage());
                    };
                    return List.of(
                            new Fact.CannotUpgrade("the " + what + " of the database could not be checked: " + cause));
                });
    }

    private static List<Fact> concat(List<Fact> first, List<Fact> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
