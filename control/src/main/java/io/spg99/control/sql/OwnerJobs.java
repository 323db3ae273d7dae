package io.spg99.control.sql;

import io.spg99.base.share.Shares;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.job.GatewayTunnel;
import io.spg99.control.job.JobFailure;
import io.spg99.control.job.JobPool;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.operation.OwnerSessions;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.sql.runner.ReadOnlyMode;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.gateway.client.PlatformSessions;
import io.spg99.gateway.login.ApiMark;
import java.net.InetAddress;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/** Runs the jobs that need a session of a tenant's user, such as schema diffs and table restores. */
public final class OwnerJobs implements OwnerSessions {

    public interface TunnelWork<T> {
        T run(GatewayTunnel tunnel) throws Exception;
    }

    private final SqlRunner runner;
    private final TenantRows tenants;
    private final Optional<ApiMark> apiMark;
    private final String name;
    private final JobPool jobs;

    /** @param purpose what the user is shown as the reason of the sessions, such as {@code schema diff} */
    public OwnerJobs(SqlRunner runner, TenantRows tenants, Optional<ApiMark> apiMark, String purpose) {
        this.runner = runner;
        this.tenants = tenants;
        this.apiMark = apiMark;
        this.name = PlatformSessions.name(purpose);
        this.jobs = new JobPool(purpose.replace(' ', '-'));
    }

    @Override
    public <T> CompletableFuture<T> run(
            Tenant tenant, String database, Optional<InetAddress> client, OwnerSessions.Work<T> work) {
        return start(client, tenant, database, inSession(database, work));
    }

    /**
     * Runs the work in a session that no function or view of the database can make writable. It fails with an {@link
     * ApiError}.
     */
    public <T> CompletableFuture<T> read(
            FoundDatabase database, Optional<InetAddress> client, Duration timeLimit, OwnerSessions.Work<T> work) {
        String databaseName = database.row().spec().name();
        return start(client, database.tenant(), databaseName, ReadOnlyMode::requestIn, inSession(databaseName, work))
                .orTimeout(timeLimit.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    throw failure instanceof TimeoutException
                            ? ApiError.timeout("the database did not answer within the time limit: try again")
                            : error(failure);
                });
    }

    private static <T> TunnelWork<T> inSession(String database, OwnerSessions.Work<T> work) {
        return tunnel -> {
            try (OwnerSession session = OwnerSession.open(tunnel, database)) {
                return work.run(session);
            }
        };
    }

    /**
     * Runs the work with the tenant's login and the caller's address. Completing the result ends the work.
     *
     * @throws Refused if too many jobs wait
     */
    public <T> CompletableFuture<T> start(
            Optional<InetAddress> client, Tenant tenant, String database, TunnelWork<T> work) {
        return start(client, tenant, database, UnaryOperator.identity(), work);
    }

    private <T> CompletableFuture<T> start(
            Optional<InetAddress> client,
            Tenant tenant,
            String database,
            UnaryOperator<SqlLogin> mode,
            TunnelWork<T> work) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        CompletableFuture<T> result = jobs.submit(new Shares.Holder(tenant.id(), database), () -> {
                    GatewayTunnel tunnel =
                            new GatewayTunnel(runner.system(), runner, mode.apply(login(client, tenant)));
                    // An interrupt does not end a wait for a statement, but the end of its connection does.
                    ended.thenRun(tunnel::close);
                    return work.run(tunnel);
                })
                .orElseThrow(() -> Refused.of(
                        Refused.Kind.TOO_MANY, "too many requests of this kind are waiting: try again later"));
        result.whenComplete((value, failure) -> ended.complete(true));
        return result;
    }

    private SqlLogin login(Optional<InetAddress> client, Tenant tenant) throws InterruptedException {
        Credentials owner = JobPool.await(tenants.credentials(tenant.id())).orElseThrow(Refused::noDatabase);
        SqlLogin login = new SqlLogin(owner.pgUser(), owner.password(), "", SqlRoutes.clientOption(apiMark, client))
                .with("application_name", name);
        // What a job reads stays inside the platform, so the Gateway must not count it as egress.
        return apiMark.map(mark -> login.with(mark.protocolOption(), "")).orElse(login);
    }

    public static ApiError error(Throwable failure) {
        Throwable cause = Refused.cause(failure);
        return switch (cause) {
            case JobFailure known -> ApiError.conflict(String.valueOf(known.getMessage()));
            case SQLException refused -> ApiError.conflict(OwnerSession.reason(refused));
            default -> ApiError.from(cause);
        };
    }
}
