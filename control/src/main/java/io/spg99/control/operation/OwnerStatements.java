package io.spg99.control.operation;

import io.netty.util.NetUtil;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Runs statements in a database as its owner, from an address that the database allows. */
record OwnerStatements(OwnerSessions sessions, AllowedAddressRows addresses) {

    /** A statement in another database waits for a wake and for locks, each of which has a shorter limit. */
    private static final int STATEMENT_LIMIT_MINUTES = 3;

    /**
     * {@link SessionRules} has checked the addresses. The Gateway checks them too, so the session claims an allowed
     * one.
     */
    <T> CompletionStage<T> run(Tenant tenant, DatabaseSpec database, OwnerSessions.Work<T> work) {
        return addresses.of(database.databaseId()).thenCompose(allowed -> {
            Optional<InetAddress> client = allowed.stream()
                    .findFirst()
                    .map(range -> NetUtil.createInetAddressFromIpAddressString(range.replaceFirst("/.*", "")));
            return sessions.run(tenant, database.name(), client, work)
                    .orTimeout(STATEMENT_LIMIT_MINUTES, TimeUnit.MINUTES);
        });
    }
}
