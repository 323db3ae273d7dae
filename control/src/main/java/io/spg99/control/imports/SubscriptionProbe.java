package io.spg99.control.imports;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.NetUtil;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.sql.runner.SqlEgress;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlOutcome;
import io.spg99.control.sql.runner.SqlRequest;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.control.sql.runner.SqlStatement;
import io.spg99.control.sql.runner.SqlWork;
import io.spg99.gateway.login.ApiMark;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads the state of an import's subscription through the Gateway, as the import's own commands do. */
public final class SubscriptionProbe {

    private static final SqlWork STATE = SqlWork.single(new SqlStatement("""
            SELECT coalesce(max(pid) FILTER (WHERE received_lsn IS NOT NULL), 0), coalesce(sum(apply_error_count), 0)
            FROM pg_catalog.pg_subscription s LEFT JOIN pg_catalog.pg_stat_subscription w ON w.subid = s.oid
                LEFT JOIN pg_catalog.pg_stat_subscription_stats e ON e.subid = s.oid
            WHERE subenabled HAVING count(*) > 0""", List.of(), 0, true), true, true);

    private final TenantRows tenants;
    private final AllowedAddressRows addresses;
    private final SqlRunner runner;
    private final ApiMark mark;

    public SubscriptionProbe(TenantRows tenants, AllowedAddressRows addresses, SqlRunner runner, ApiMark mark) {
        this.tenants = tenants;
        this.addresses = addresses;
        this.runner = runner;
        this.mark = mark;
    }

    /** It wakes no database, and ends within the time limit of SQL over HTTP. */
    CompletionStage<FollowReading> read(DatabaseRow database) {
        if (!database.state().equals(Lifecycle.READY.word())) {
            return CompletableFuture.completedStage(FollowReading.Other.STOPPED);
        }
        return login(database.spec())
                .thenCompose(login -> runner.run(
                        login,
                        0,
                        () -> CompletableFuture.completedStage(
                                new SqlRequest(login, STATE, new SqlEgress(Optional.of(mark), Meter.NONE))),
                        new CompletableFuture<>()))
                .thenApply(SubscriptionProbe::reading)
                .exceptionally(failure -> FollowReading.Other.UNKNOWN);
    }

    /** The platform's own check counts as coming from an address that the database allows. */
    private CompletionStage<SqlLogin> login(DatabaseSpec database) {
        return tenants.credentials(database.tenantId())
                .thenCombine(addresses.of(database.databaseId()), (owner, ranges) -> {
                    SqlLogin login = new SqlLogin(
                            owner.orElseThrow().pgUser(),
                            owner.orElseThrow().password(),
                            database.name(),
                            Map.of(
                                    "application_name",
                                    "spg99-import-" + database.databaseId(),
                                    "search_path",
                                    "pg_catalog"));
                    return ranges.stream()
                            .map(range -> NetUtil.createInetAddressFromIpAddressString(range.split("/", 2)[0]))
                            .findFirst()
                            .map(address -> login.with(mark.clientOption(address), ""))
                            .orElse(login);
                });
    }

    private static FollowReading reading(SqlOutcome outcome) {
        if (!(outcome instanceof SqlOutcome.Answered answer)) {
            return FollowReading.Other.UNKNOWN;
        }
        JsonNode row = ApiJson.read(answer.json().utf8String(), JsonNode.class)
                .path("rows")
                .path(0);
        return row.isMissingNode()
                ? FollowReading.Other.DISABLED
                : new FollowReading.Enabled(row.path(0).asLong(), row.path(1).asLong());
    }
}
