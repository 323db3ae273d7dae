package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.http.DatabaseRoutes.Found;
import io.spg99.lifecycle.job.OwnerSession;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The field {@code postgres_build} of a change, which moves a database to another PostgreSQL build. */
final class BuildField {

    static final String NAME = "postgres_build";

    /** The seal checks the same again, so a writer that does not answer only loses the early refusal. */
    private static final Duration LOOK_LIMIT = Duration.ofSeconds(5);

    /** What only the running writer knows. */
    private record InUse(List<String> extensions, List<String> preparedTransactions) {
        static final InUse UNKNOWN = new InUse(List.of(), List.of());
    }

    private final Catalog catalog;
    private final Histories histories;
    private final Sources sources;
    private final JobServices jobs;

    BuildField(ApiServices services, SqlRoutes sql) {
        this.jobs = new JobServices(services, sql, "spg99_build_change");
        this.catalog = services.catalog();
        this.histories = services.histories();
        this.sources = new Sources(services);
    }

    /** Returns the build that the request names, unless the database has it already. */
    static Optional<String> wanted(ApiRequest request, DatabaseView view) {
        Optional<String> build = request.body().text(NAME);
        if (build.isEmpty()
                || (build.equals(view.history().postgresBuild())
                        && !view.history().restoring())) {
            return Optional.empty();
        }
        if (!build.get().matches("[a-z0-9-]{1,40}")) {
            throw ApiError.badField(NAME, "\"" + NAME + "\" must be a name that 'spg99 postgres list' shows");
        }
        // A move can be refused after some time, and the request would then have changed half of what it names.
        if (request.body().has(FromField.NAME)
                || DatabaseSetting.fieldsAnd().stream().anyMatch(request.body()::has)) {
            throw ApiError.badField(NAME, "a move to another \"" + NAME + "\" must be the only change of its request");
        }
        Checks.require(Action.BUILD_CHANGE, Checks.ofKey(request.key()));
        return build;
    }

    /** Locating the present first shows that the history works, before the writer is stopped. */
    CompletionStage<DatabaseReply> move(ApiRequest request, Found found, DatabaseView view, String build) {
        return sources.locate(Action.BUILD_CHANGE, found.row(), Moment.NOW, NAME)
                .thenCompose(source -> inUse(request, found, view).thenCompose(used -> {
                    Checks.require(
                            Action.BUILD_CHANGE,
                            used.preparedTransactions().stream()
                                    .map(Fact.PreparedTransaction::new)
                                    .toList());
                    return catalog.refuseOlderPrograms()
                            .thenCompose(done -> histories.restore(
                                    found.id(), new Copy(source, true, Optional.of(build)), used.extensions()));
                }));
    }

    /** A sleeping database is not woken, because it has no clients to disturb, and its build may be gone. */
    private CompletionStage<InUse> inUse(ApiRequest request, Found found, DatabaseView view) {
        if (view.targetScale() == 0 || view.history().restoring()) {
            return CompletableFuture.completedStage(InUse.UNKNOWN);
        }
        return jobs.start(request, found.tenant(), tunnel -> {
                    try (OwnerSession session = OwnerSession.open(tunnel, view.name())) {
                        return new InUse(
                                session.texts(
                                        "SELECT extname FROM pg_extension WHERE extname <> 'spg99' ORDER BY 1 LIMIT 200"),
                                session.texts("SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 3"));
                    }
                })
                .orTimeout(LOOK_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> InUse.UNKNOWN);
    }
}
