package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.settings.DatabaseSetting;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The field {@code postgres_build} of a change, which moves a database to another PostgreSQL build. */
final class BuildField {

    static final String NAME = "postgres_build";

    private final Catalog catalog;
    private final Histories histories;
    private final Sources sources;

    BuildField(ApiServices services) {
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
    CompletionStage<DatabaseReply> move(DatabaseRow database, String build) {
        return sources.locate(Action.BUILD_CHANGE, database, Moment.NOW, NAME)
                .thenCompose(source -> catalog.refuseOlderPrograms()
                        .thenCompose(done -> histories.restore(
                                database.spec().databaseId(), new Copy(source, true, Optional.of(build)))));
    }
}
