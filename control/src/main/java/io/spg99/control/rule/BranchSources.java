package io.spg99.control.rule;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.Operation;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Finds the database and the moment that a branch or a restore is made from. */
public record BranchSources(DatabaseRows rows, ImportRows imports, Histories histories) {

    /** This text follows the name of a field that takes a moment. */
    public static final String MOMENT_RULE =
            "must be a time with a zone, like 2026-12-26 14:05 UTC or 2026-12-26T14:05:00+01:00,"
                    + " how long ago like \"10 minutes ago\", an LSN like 0/16B3748, the name of a restore point, or \"now\"";

    private static final PointAdvice NO_POINTS = new PointAdvice(List.of());

    /** Returns the database that {@code from} names. */
    public CompletionStage<DatabaseRow> named(Tenant tenant, BranchSource from) {
        String name = from.databaseIn(tenant);
        return rows.find(tenant.id(), name)
                .thenApply(row -> row.orElseThrow(() -> Refused.notFound("the database \"" + name
                                + "\" does not exist in this tenant: GET …/dbs lists its databases")
                        .mentioning("GET …/dbs")));
    }

    /** Returns the parent of a branch. A later database with the parent's name is not the parent. */
    public CompletionStage<DatabaseRow> parentOf(Tenant tenant, DatabaseView branch) {
        HistoryView history = branch.history();
        String advice = ": name the database to copy in \"" + BranchSource.DATABASE + "\"";
        String id = history.parentId()
                .orElseThrow(() ->
                        Refused.conflict("\"" + branch.name() + "\" is not a branch, so it has no parent" + advice));
        return rows.find(tenant.id(), id)
                .thenApply(row -> row.filter(found -> found.spec().databaseId().equals(id))
                        .orElseThrow(() -> Refused.conflict("the parent \""
                                + history.parent().orElse(id) + "\" of this branch was deleted" + advice)));
    }

    /** Returns the id of the database with this name or id. If there is none, it returns the name. */
    public CompletionStage<String> idOrName(Tenant tenant, String nameOrId) {
        return rows.find(tenant.id(), nameOrId)
                .thenApply(row -> row.map(found -> found.spec().databaseId()).orElse(nameOrId));
    }

    /** Fails with a conflict unless {@code from} names the parent of {@code existing}, which may have been deleted. */
    public CompletionStage<Void> requireParent(Tenant tenant, DatabaseView existing, BranchSource from) {
        from.requireSamePreparation(existing);
        HistoryView history = existing.history();
        return idOrName(tenant, from.databaseIn(tenant)).thenApply(Optional::of).thenAccept(wanted -> {
            if (!wanted.equals(history.parentId()) && !wanted.equals(history.parent())) {
                throw Refused.conflict("\"" + existing.name() + "\" already exists, and is "
                        + history.parent()
                                .map(parent -> "a branch of another database (\"" + parent + "\")")
                                .orElse("not a branch")
                        + ": choose another name, or delete it first");
            }
        });
    }

    /**
     * Every use of a history begins here, so that none can skip the check.
     *
     * @param field the field of the request that has the moment
     */
    public CompletionStage<LocatedMoment> locate(
            HistoryAction action, DatabaseRow database, Moment moment, String field) {
        return new CatalogChecks(rows, imports)
                .require(action, database)
                .thenCompose(complete -> histories.locate(database.spec().databaseId(), moment))
                .thenCompose(reply -> switch (reply) {
                    case HistoryReply.NoSuchPoint none ->
                        refuse(database, moment, points -> noSuchPoint(database, moment, field, points.near(moment)));
                    case HistoryReply.Located located -> {
                        PreflightChecks.require(
                                action, located.beforeMask() ? List.of(PreflightFact.Plain.BEFORE_MASK) : List.of());
                        yield CompletableFuture.completedStage(located.source());
                    }
                    case HistoryReply.Outside window ->
                        refuse(database, moment, points -> outside(database.shown(), moment, field, window, points));
                    case HistoryReply.Conflict conflict
                    when moment.time().isPresent() ->
                        refuse(database, moment, points -> unclear(conflict, points.at(moment)));
                    default -> CompletableFuture.failedStage(refusal(database, reply));
                });
    }

    /** Fails with a refusal that can name restore points. It names none if they cannot be listed. */
    private CompletionStage<LocatedMoment> refuse(
            DatabaseRow database, Moment moment, Function<PointAdvice, Refused> refusal) {
        boolean hasPlace = moment.lsn().isPresent() || PointAdvice.dayOf(moment).isPresent();
        CompletionStage<PointAdvice> known =
                hasPlace ? pointsOf(database) : CompletableFuture.completedStage(NO_POINTS);
        return known.exceptionally(_ -> NO_POINTS)
                .thenCompose(points -> CompletableFuture.failedStage(refusal.apply(points)));
    }

    private CompletionStage<PointAdvice> pointsOf(DatabaseRow database) {
        return histories
                .points(database.id(), new PointRequest.Show(Optional.empty()))
                .thenApply(reply ->
                        reply instanceof HistoryReply.Points found ? new PointAdvice(found.points()) : NO_POINTS);
    }

    /** A wrong clock can make a time ambiguous, but not a point that was kept at that time. */
    private static Refused unclear(HistoryReply.Conflict conflict, Optional<String> point) {
        return Refused.conflict(
                conflict.message() + point.map(advice -> "; or " + advice).orElse(""));
    }

    private static Refused noSuchPoint(DatabaseRow database, Moment moment, String field, Optional<String> other) {
        String advice = other.orElse("field \"%s\" %s".formatted(field, MOMENT_RULE));
        return Refused.badField(
                field,
                "\"%s\" has no restore point \"%s\": %s"
                        .formatted(database.spec().name(), moment.point().orElse(""), advice));
    }

    /** Returns the error for a reply that lacks what was asked for. */
    public static RuntimeException refusal(DatabaseRow database, HistoryReply reply) {
        String name = database.spec().name();
        return switch (reply) {
            case HistoryReply.Conflict conflict -> Refused.conflict(conflict.message());
            case HistoryReply.Unavailable later -> Refused.unavailable(later.message());
            case HistoryReply.NotFound none ->
                database.view().isEmpty() && !database.deleting()
                        ? Refused.unavailable("\"" + name + "\" is still being created: try again in a moment")
                        : Refused.notFound("the database \"" + name + "\" was deleted: GET …/dbs lists the others")
                                .mentioning("GET …/dbs");
            default ->
                new IllegalStateException("unexpected reply about a history: reply="
                        + reply.getClass().getSimpleName());
        };
    }

    /** Returns the moment as answers and the event log show it. */
    public static Operation.From shown(LocatedMoment source, Moment moment) {
        Optional<Lsn> lsn = moment.lsn().or(source::pointLsn);
        return new Operation.From(source.databaseName(), source.at(), lsn.map(Lsn::toString));
    }

    private static Refused outside(
            DatabaseView database, Moment moment, String field, HistoryReply.Outside window, PointAdvice points) {
        String asked = moment.time()
                .map(Instant::toString)
                .or(() -> moment.lsn().map(lsn -> "LSN " + lsn))
                .orElse("now");
        return Refused.badRequest(
                "%s is outside the history of \"%s\", which reaches from %s (LSN %s) to %s (LSN %s): %s"
                        .formatted(
                                asked,
                                database.name(),
                                window.earliest(),
                                window.earliestLsn(),
                                window.latest(),
                                window.latestLsn(),
                                advice(database, moment, points)),
                Map.of(
                        "field", field,
                        "earliest", window.earliest(),
                        "latest", window.latest(),
                        "earliest_lsn", window.earliestLsn(),
                        "latest_lsn", window.latestLsn()));
    }

    private static String advice(DatabaseView database, Moment moment, PointAdvice points) {
        if (moment.time().filter(ClusterClock.now()::isBefore).isPresent()) {
            return "that time is in the future; check its zone, or use \"now\"";
        }
        String usual = database.history().historyRetention().equals("0")
                ? "its history_retention is 0; use \"now\", and raise history_retention to keep a history from now on"
                : "choose a moment in that window";
        return points.at(moment).isPresent()
                ? points.near(moment).orElseThrow()
                : usual + points.near(moment).map(advice -> "; " + advice).orElse("");
    }
}
