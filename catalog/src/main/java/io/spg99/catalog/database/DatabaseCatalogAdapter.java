package io.spg99.catalog.database;

import io.spg99.catalog.record.EventRows;
import io.spg99.catalog.record.LogRows;
import io.spg99.catalog.record.StatementRows;
import io.spg99.catalog.role.RoleLogins;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.TimelineId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Passes each request of a Database actor to the table that it concerns. */
public record DatabaseCatalogAdapter(
        DatabaseRows databases,
        EventRows events,
        RoleLogins logins,
        SharedRoleRows roles,
        SubscriberRows subscribers,
        JobRows jobs,
        LogRows logs,
        StatementRows statements)
        implements DatabaseCatalog {

    @Override
    public CompletionStage<Done> project(
            DatabaseView view, long sequence, OperationReport operations, FeedReport feed) {
        return databases.project(view, sequence, operations, feed);
    }

    @Override
    public CompletionStage<Done> remove(String databaseId, List<TimelineId> timelines) {
        return databases.remove(databaseId, timelines);
    }

    @Override
    public CompletionStage<Done> announce(StateChange change) {
        return events.add(change);
    }

    @Override
    public CompletionStage<Done> logins(String databaseId, LoginScope scope, List<Login> known) {
        return logins.write(databaseId, scope, known);
    }

    @Override
    public CompletionStage<Done> replaceLogins(String databaseId, String sourceId, List<Login> known) {
        return logins.replace(databaseId, sourceId, known);
    }

    @Override
    public CompletionStage<Done> keepLogins(String databaseId, List<Login> restored) {
        return logins.keep(databaseId, restored);
    }

    @Override
    public CompletionStage<List<Login>> keptLoginsOf(String databaseId) {
        return logins.readWithParked(databaseId);
    }

    @Override
    public CompletionStage<List<Login>> loginsOf(String databaseId) {
        return logins.read(databaseId);
    }

    @Override
    public CompletionStage<List<Login>> ownLoginsOf(String databaseId) {
        return logins.readOwn(databaseId);
    }

    @Override
    public CompletionStage<List<Login>> sharedLoginsOf(String databaseId) {
        return roles.logins(databaseId)
                .thenApply(byId -> List.copyOf(byId.orElse(Map.of()).values()));
    }

    @Override
    public CompletionStage<Optional<Map<String, Login>>> sharedLoginsByIdOf(String databaseId) {
        return roles.logins(databaseId);
    }

    @Override
    public CompletionStage<Done> subscribed(String databaseId, boolean subscribed) {
        return subscribers.save(databaseId, subscribed);
    }

    @Override
    public CompletionStage<Done> nextJob(String databaseId, int generation, long report, Optional<Instant> time) {
        return jobs.save(databaseId, generation, report, time);
    }

    @Override
    public CompletionStage<Done> jobsUnreadable(String databaseId, int generation, long report) {
        return jobs.markUnreadable(databaseId, generation, report);
    }

    @Override
    public CompletionStage<Done> jobObstacle(String databaseId, Optional<JobObstacle> obstacle) {
        return jobs.saveObstacle(databaseId, obstacle);
    }

    @Override
    public CompletionStage<Done> jobsInDoubt(String databaseId, int generation) {
        return jobs.markInDoubt(databaseId, generation);
    }

    @Override
    public CompletionStage<Boolean> hasJobs(List<String> databaseIds) {
        return jobs.hasAny(databaseIds);
    }

    @Override
    public void logged(String databaseId, List<LogLine> lines) {
        logs.add(databaseId, lines);
    }

    @Override
    public CompletionStage<Done> executed(String databaseId, List<StatementFigures> executed) {
        return statements.add(databaseId, executed);
    }
}
