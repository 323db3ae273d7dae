package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.job.GatewayTunnel;
import io.spg99.lifecycle.job.JobFailure;
import io.spg99.lifecycle.job.Jobs;
import io.spg99.lifecycle.job.OwnerSession;
import io.spg99.lifecycle.job.TemporaryBranches;
import io.spg99.lifecycle.sql.SqlLogin;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;

/** What the routes of schema diffs and table restores give to their jobs. */
final class JobServices {

    interface Work<T> {
        T run(GatewayTunnel tunnel) throws Exception;
    }

    private final ApiServices services;
    private final SqlRoutes sql;
    private final String name;
    private final Jobs jobs;

    /** @param name of the jobs' threads, and their application_name */
    JobServices(ApiServices services, SqlRoutes sql, String name) {
        this.services = services;
        this.sql = sql;
        this.name = name;
        this.jobs = new Jobs(name);
    }

    TemporaryBranches branches() {
        return new TemporaryBranches(
                sql.runner().system(), services.catalog(), services.databases(), services.secrets());
    }

    /**
     * Runs the work with the tenant's login and the caller's address. Completing the result ends the work.
     *
     * @throws ApiError 429 if too many jobs wait
     */
    <T> CompletableFuture<T> start(ApiRequest request, Tenant tenant, Work<T> work) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        CompletableFuture<T> result = jobs.submit(tenant.id(), () -> {
                    GatewayTunnel tunnel =
                            new GatewayTunnel(sql.runner().system(), sql.runner(), login(request, tenant));
                    // An interrupt does not end a wait for a statement, but the end of its connection does.
                    ended.thenRun(tunnel::close);
                    return work.run(tunnel);
                })
                .orElseThrow(() -> ApiError.tooMany("too many requests of this kind are waiting: try again later"));
        result.whenComplete((value, failure) -> ended.complete(true));
        return result;
    }

    private SqlLogin login(ApiRequest request, Tenant tenant) throws InterruptedException {
        Credentials owner = Jobs.await(services.catalog().tenants().credentials(tenant.id()))
                .orElseThrow(DatabaseAnswers::notFound);
        SqlLogin login = new SqlLogin(owner.pgUser(), owner.password(), "", sql.clientOption(request))
                .with("application_name", name);
        // What a job reads stays inside the platform, so the Gateway must not count it as egress.
        return services.apiMark()
                .map(mark -> login.with(mark.protocolOption(), ""))
                .orElse(login);
    }

    static ApiError error(ApiRequest request, Throwable failure) {
        Throwable cause = HttpApi.cause(failure);
        return switch (cause) {
            case JobFailure known -> ApiError.conflict(String.valueOf(known.getMessage()));
            case SQLException refused -> ApiError.conflict(OwnerSession.reason(refused));
            default -> HttpApi.error(request.http(), cause);
        };
    }
}
