package io.spg99.control.diff;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.database.FromField;
import io.spg99.control.database.Moments;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ClientGone;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.http.SqlTimeouts;
import io.spg99.control.job.GatewayTunnel;
import io.spg99.control.job.JobFailure;
import io.spg99.control.job.JobPool;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.job.TemporaryBranches;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.PreflightChecks;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.sql.OwnerJobs;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Compares the schema of a database with that of another database or moment. */
public final class DiffRoutes {

    private static final String AT = "at";
    private static final String AGAINST = "against";
    private static final String AGAINST_AT = "against_at";

    /** @param parameter the query parameter that has the moment */
    private record Side(DatabaseRow database, Moment moment, String parameter) {

        String name() {
            return database.spec().name();
        }

        boolean isNow() {
            return moment.equals(Moment.NOW);
        }

        String at(ApiRequest request) {
            return isNow()
                    ? "now"
                    : moment.time()
                            .map(Instant::toString)
                            .orElseGet(
                                    () -> request.query(parameter).orElseThrow().strip());
        }

        String label(ApiRequest request) {
            return isNow() ? name() : name() + " at " + at(request);
        }
    }

    record Answer(
            String database,
            String at,
            String against,
            @JsonProperty(AGAINST_AT) String againstAt,
            boolean identical,
            List<SchemaDiff.Change> changes,
            String diff,
            boolean truncated) {}

    private final PathTargets targets;
    private final DatabaseRows databases;
    private final BranchSources sources;
    private final SqlRunner runner;
    private final OwnerJobs jobs;
    private final TemporaryBranches branches;
    private final String postgresHome;

    public DiffRoutes(
            PathTargets targets,
            DatabaseRows databases,
            BranchSources sources,
            SqlRunner runner,
            OwnerJobs jobs,
            TemporaryBranches branches) {
        this.targets = targets;
        this.databases = databases;
        this.sources = sources;
        this.runner = runner;
        this.jobs = jobs;
        this.branches = branches;
        this.postgresHome = runner.system().settings().config().getString("spg99.compute.postgres.home");
    }

    public List<Route> routes() {
        return List.of(Route.get("/v2/tenants/{tenant}/dbs/{database}/diff", this::diff)
                .forBranchKeys()
                .needsSql(SqlNeed.READING_ALL)
                .query(AGAINST, AT, AGAINST_AT)
                .raw());
    }

    private CompletionStage<HttpResponse> diff(ApiRequest request) {
        request.http().discardEntityBytes(runner.system());
        new SqlTimeouts(runner.settings()).extend(request.http());
        Moment at = moment(request, AT);
        Moment againstAt = moment(request, AGAINST_AT);
        List<PreflightFact> facts = new ArrayList<>(PreflightChecks.ofKey(request.key()));
        if (!at.equals(Moment.NOW) || !againstAt.equals(Moment.NOW)) {
            facts.add(PreflightFact.Plain.EARLIER_MOMENT);
        }
        PreflightChecks.require(HistoryAction.DIFF, facts);
        return targets.database(request)
                .thenCompose(found -> against(request, found).thenCompose(other -> {
                    Side own = new Side(found.row(), at, AT);
                    Side against = new Side(other, againstAt, AGAINST_AT);
                    // With one database and one moment, the user asks what has changed since that moment.
                    boolean since = other.id().equals(found.id())
                            && request.query(AGAINST_AT).isEmpty();
                    return compare(request, found.tenant(), since ? own : against, since ? against : own);
                }));
    }

    private static Moment moment(ApiRequest request, String parameter) {
        return Moments.parse(request.query(parameter).orElse("now"), ClusterClock.now())
                .orElseThrow(() -> ApiError.parameter(parameter, Moments.RULE));
    }

    private CompletionStage<DatabaseRow> against(ApiRequest request, FoundDatabase found) {
        Optional<String> named = request.query(AGAINST);
        if (named.isPresent()) {
            String name = withoutTenant(found.tenant(), named.get());
            return databases
                    .find(found.tenant().id(), name)
                    .thenCompose(row -> targets.comparable(request, row))
                    .thenApply(row -> row.orElseThrow(
                            () -> ApiError.notFound("this tenant has no database \"" + name + "\" to compare with")));
        }
        Optional<String> parent = found.row().shown().history().parentId();
        if (parent.isPresent()) {
            return databases
                    .find(found.tenant().id(), parent.get())
                    .thenCompose(row -> targets.comparable(request, row))
                    .thenApply(row -> row.filter(same -> same.id().equals(parent.get()))
                            .orElseThrow(
                                    () -> ApiError.parameter(AGAINST, "is needed, because the parent was deleted")));
        }
        if (request.query().isEmpty()) {
            throw ApiError.parameter(
                            AGAINST, "or query parameter \"at\" is needed, because this database has no parent")
                    .mentioning("at");
        }
        return CompletableFuture.completedStage(found.row());
    }

    private static String withoutTenant(Tenant tenant, String text) {
        String name = text.startsWith(tenant.name() + "/")
                ? text.substring(tenant.name().length() + 1)
                : text;
        return FromField.reference(name)
                .filter(valid -> !valid.contains("/"))
                .orElseThrow(() -> ApiError.parameter(AGAINST, FromField.REFERENCE_RULE + " of the same tenant"));
    }

    private CompletionStage<HttpResponse> compare(ApiRequest request, Tenant tenant, Side before, Side after) {
        CompletableFuture<SchemaDiff> job = jobs.start(request.address(), tenant, request.path("database"), tunnel -> {
            PgDump program = PgDump.find(postgresHome);
            return SchemaDiff.between(read(program, tunnel, before), read(program, tunnel, after));
        });
        ClientGone.of(request.http()).thenRun(() -> job.completeExceptionally(new JobFailure("the client has gone")));
        return job.orTimeout(runner.settings().timeLimit().toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    throw failure instanceof TimeoutException
                            ? ApiError.timeout("the schemas were not read within the time limit: try again")
                            : OwnerJobs.error(failure);
                })
                .thenApply(diff -> Responses.ok(answer(request, before, after, diff)));
    }

    /** A branch also serves for the present if the database has a table that pg_dump cannot lock. */
    private SchemaDump read(PgDump program, GatewayTunnel tunnel, Side side)
            throws IOException, InterruptedException, SQLException {
        Optional<SchemaDump> live = side.isNow() ? program.read(tunnel, side.name()) : Optional.empty();
        if (live.isPresent()) {
            return live.get();
        }
        LocatedMoment source =
                JobPool.await(sources.locate(HistoryAction.DIFF, side.database(), side.moment(), side.parameter()));
        try (TemporaryBranches.Branch branch = branches.plan(side.database(), source, "diff")) {
            branch.create();
            try (OwnerSession session = OwnerSession.open(tunnel, branch.name())) {
                session.takeAllRights();
            }
            return program.read(tunnel, branch.name())
                    .orElseThrow(() -> new JobFailure("pg_dump cannot lock all tables of \"" + side.name()
                            + "\": try again, with a larger size if it has thousands of tables"));
        }
    }

    private static Answer answer(ApiRequest request, Side before, Side after, SchemaDiff diff) {
        boolean identical = diff.changes().isEmpty();
        return new Answer(
                after.name(),
                after.at(request),
                before.name(),
                before.at(request),
                identical,
                diff.changes(),
                identical ? "" : "--- " + before.label(request) + "\n+++ " + after.label(request) + "\n" + diff.text(),
                diff.truncated());
    }
}
