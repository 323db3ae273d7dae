package io.spg99.lifecycle.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.netty.util.NetUtil;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Format;
import io.spg99.lifecycle.catalog.Secrets;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.catalog.UpgradeGate;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.group.Placement;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.role.RoleServers;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.thread.Delay;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What the operations work with.
 *
 * @param membersWithout returns the nodes that lack a format
 * @param onlyNode tells whether this node is the whole platform
 * @param initialValue gives the value of a setting that the request for a new database does not name
 * @param requestTimeout how long the caller of the API waits for an answer
 */
public record OperationServices(
        Catalog catalog,
        Databases databases,
        Histories histories,
        Secrets secrets,
        Placement placement,
        OwnerSessions ownerSessions,
        RoleServers roleServers,
        Function<Format, List<String>> membersWithout,
        BooleanSupplier onlyNode,
        Function<DatabaseSetting, String> initialValue,
        KeptLimit keptLimit,
        Duration requestTimeout,
        DatabaseClients clients,
        PostgresVersions versions) {

    /** PostgreSQL waits as long for the other sessions of a database to end. */
    static final Duration CLIENTS_LIMIT = Duration.ofSeconds(5);

    /** Most steps that a statement waits for take a few milliseconds. */
    static final Delay POLLS = Delay.growing(Duration.ofMillis(5), Duration.ofMillis(200));

    /** A request of the API that takes longer gets an answer about what is known so far. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    /** A deletion takes longer only while a Safekeeper or the bucket is unavailable. */
    private static final Duration DELETION_LIMIT = Duration.ofMinutes(2);

    /** A statement in another database waits for a wake and for locks, each of which has a shorter limit. */
    private static final int STATEMENT_LIMIT_MINUTES = 3;

    OtherSessions otherSessions() {
        return new OtherSessions(this);
    }

    BuildRules builds() {
        return new BuildRules(this);
    }

    Targets targets() {
        return new Targets(catalog);
    }

    RoleSharing sharing() {
        return new RoleSharing(this);
    }

    /** {@link SessionRules} has checked the addresses. The Gateway checks them too, so the session claims an allowed one. */
    <T> CompletionStage<T> inDatabase(Tenant tenant, DatabaseSpec database, OwnerSessions.Work<T> work) {
        return catalog.allowedAddresses()
                .of(database.databaseId())
                .thenCompose(allowed -> inDatabase(tenant, database.name(), allowed, work));
    }

    <T> CompletionStage<T> inDatabase(
            Tenant tenant, String database, List<String> allowed, OwnerSessions.Work<T> work) {
        Optional<InetAddress> client = allowed.stream()
                .findFirst()
                .map(range -> NetUtil.createInetAddressFromIpAddressString(range.replaceFirst("/.*", "")));
        return ownerSessions.run(tenant, database, client, work).orTimeout(STATEMENT_LIMIT_MINUTES, TimeUnit.MINUTES);
    }

    Limits defaultLimits() {
        return new Limits(
                ByteLimit.SIZE.json(initialValue.apply(DatabaseSetting.MAX_STORAGE_BYTES)),
                ByteLimit.RATE.json(initialValue.apply(DatabaseSetting.MAX_WAL_RATE)));
    }

    Sources sources() {
        return new Sources(catalog, histories);
    }

    UpgradeGate gate() {
        return new UpgradeGate(catalog.formats(), membersWithout);
    }

    CompletionStage<Applied> applied(DatabaseReply reply) {
        return Applied.of(catalog.databases(), reply);
    }

    long waitMillis() {
        return Math.min(LONGEST_WAIT.toMillis(), requestTimeout.toMillis() / 2);
    }

    /** The Gateway of this node sees a change of the catalog at once, and the others after their cache time. */
    CompletionStage<?> seenByAllGateways() {
        return onlyNode.getAsBoolean()
                ? completedStage(true)
                : catalog.databases().knownToAllGateways();
    }

    CompletionStage<Boolean> hasClients(String databaseId) {
        return databases
                .describe(databaseId)
                .thenApply(reply -> reply instanceof DatabaseReply.Described described
                        && described.view().activeConnections() > 0);
    }

    /** Completes when the database's name is free. */
    CompletionStage<Void> awaitDeleted(DatabaseSpec database) {
        return catalog.databases()
                .awaitUnlisted(database.databaseId(), POLLS, DELETION_LIMIT)
                .thenAccept(unlisted -> {
                    if (!unlisted) {
                        throw new Refused(
                                Refused.Kind.UNAVAILABLE,
                                "database \"" + database.name() + "\" is still being deleted",
                                Map.of(),
                                new Refused.Words(
                                        "", "", "The deletion goes on. 'spg99 status' shows what delays it."));
                    }
                });
    }
}
