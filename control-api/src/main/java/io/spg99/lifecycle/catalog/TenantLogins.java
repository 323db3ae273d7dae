package io.spg99.lifecycle.catalog;

import static io.spg99.lifecycle.catalog.Queries.scan;

import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TenantDirectory.Database;
import io.spg99.gateway.login.TenantDirectory.Tenant;
import io.spg99.storage.postgres.LogNames;
import io.spg99.storage.thread.Delay;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * What Gateways ask at each login. An answer is kept for a moment, so that a burst of connections asks once; what this node
 * writes is seen at once, what another one writes after that moment.
 *
 * <p>While the catalog is away, who is known goes on with the last answer, for a bounded time; who is not waits for its return.
 */
final class TenantLogins {

    /**
     * A tenant with the database that the login names, or else a role with the one it is in. Roles of several tenants may have one name: written with
     * the tenant's, "reader.tnt_...", each is meant alone; without it, the oldest in a database of that name.
     * A branch's own verifier is read only for the database that the login names.
     */
    private static final String TEMPLATE = """
            (SELECT t.pg_user, t.verifier, t.pg_user, d.name, d.id, d.view ->> 'pool_mode', true AS tenant, p.verifier,
                    (SELECT ranges FROM catalog.allowed_addresses WHERE database_id = d.id), t.name,
                    EXISTS (SELECT FROM catalog.unfinished_import WHERE database_id = d.id),
                    d.view ->> 'logical_replication' = 'true', d.view -> 'more' ->> 'role_pool_mode',
                    EXISTS (SELECT FROM catalog.login WHERE database_id = d.id),
                    EXISTS (SELECT FROM catalog.sql_database WHERE database_id = d.id AND NOT allows_connections)
             FROM catalog.tenant t LEFT JOIN catalog.database d ON d.tenant_id = t.id AND %2$s
             LEFT JOIN catalog.branch_password p ON p.database_id = d.id AND d.name = ? AND NOT %1$s
             WHERE t.pg_user = ? AND NOT t.deleting)
            UNION ALL
            (SELECT l.role, l.verifier, t.pg_user, d.name, d.id, d.view ->> 'pool_mode', false, NULL,
                    (SELECT ranges FROM catalog.allowed_addresses WHERE database_id = d.id), t.name,
                    EXISTS (SELECT FROM catalog.unfinished_import WHERE database_id = d.id),
                    d.view ->> 'logical_replication' = 'true', d.view -> 'more' ->> 'role_pool_mode', true,
                    EXISTS (SELECT FROM catalog.sql_database WHERE database_id = d.id AND NOT allows_connections)
             FROM (SELECT ? AS role, ? AS tenant, ? AS database, ? AS name) asked
             JOIN catalog.database d ON d.name = asked.database
             JOIN catalog.tenant t ON t.id = d.tenant_id AND NOT t.deleting
             JOIN catalog.login l ON l.database_id = d.id AND l.role IN (asked.name, asked.role)
                 AND (l.role = asked.name OR t.pg_user = asked.tenant)
             WHERE (l.valid_until IS NULL OR l.valid_until > now()) AND NOT %1$s
             ORDER BY t.pg_user = asked.tenant DESC, l.created_at, d.id
             LIMIT 1)
            ORDER BY tenant DESC""";

    private static final String WITH_ONE = TEMPLATE.formatted(KeyBranches.IS_OUTDATED, "d.name = ?");

    /** For the empty name, which means all databases of the tenant. */
    private static final String WITH_ALL = TEMPLATE.formatted(KeyBranches.IS_OUTDATED, "d.name <> ?");

    private record Login(String user, String database) {}

    /** Who is known does not wait any longer than that for a catalog that may be away. */
    private static final Duration KNOWN_WAITS = Duration.ofMillis(500);

    /** Who is not known waits that long for the catalog's return; most clients have given up by then. */
    private static final Duration UNKNOWN_WAITS = Duration.ofSeconds(30);

    /** Clients wait during a restore, so it does not wait out a cache time that an operator has made longer. */
    private static final Duration LONGEST_EXPIRY_WAIT = Duration.ofSeconds(1);

    private static final Delay ASK_AGAIN = Delay.ofMillis(100);

    /** When a question was asked whose answer holds for nobody who comes later. */
    private static final Instant VOID = Instant.MIN;

    /** A tenant as the catalog had it at a time. */
    private record Known(Tenant tenant, Instant since) {}

    /**
     * The last question, which all share that come until it is answered and a moment longer.
     *
     * @param known what is fallen back on if there is no answer
     */
    private record Kept(CompletableFuture<Optional<Tenant>> answer, Instant asked, Optional<Known> known) {}

    private final Sql sql;
    private final Clock clock;
    private final Duration ttl;
    private final Duration knownFor;
    private final Map<Login, Kept> kept;

    TenantLogins(Sql sql, Clock clock, CatalogSettings settings) {
        this.sql = sql;
        this.clock = clock;
        this.ttl = settings.directoryCacheTtl();
        this.knownFor = settings.directoryCacheKnown();
        this.kept = new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<Login, Kept> eldest) {
                return size() > settings.directoryCacheSize();
            }
        };
    }

    /** @param user a tenant, or a role of the database's */
    CompletionStage<Optional<Tenant>> find(String user, String database) {
        Login login = new Login(user, database);
        Instant now = clock.instant();
        Kept question;
        synchronized (kept) {
            Kept before = kept.get(login);
            question = before != null && holds(before, now)
                    ? before
                    : ask(login, now, before == null ? Optional.empty() : before.known());
        }
        return question.known()
                .filter(known -> known.since().plus(knownFor).isAfter(now))
                .map(known -> orLast(question.answer(), known))
                .orElse(question.answer());
    }

    private boolean holds(Kept question, Instant now) {
        return !question.asked().equals(VOID)
                && (!question.answer().isDone() || question.asked().plus(ttl).isAfter(now));
    }

    private Kept ask(Login login, Instant now, Optional<Known> known) {
        Instant end = now.plus(UNKNOWN_WAITS);
        CompletableFuture<Optional<Tenant>> answer = ASK_AGAIN
                .retry(() -> load(login), failure -> clock.instant().isBefore(end))
                .toCompletableFuture();
        Kept question = new Kept(answer, now, known);
        kept.remove(login);
        kept.put(login, question);
        answer.thenAccept(tenant -> answered(login, question, tenant.map(found -> new Known(found, now))))
                .exceptionally(failure -> {
                    failed(login, question);
                    return null;
                });
        return question;
    }

    private static CompletableFuture<Optional<Tenant>> orLast(CompletableFuture<Optional<Tenant>> answer, Known known) {
        Optional<Tenant> last = Optional.of(known.tenant());
        return answer.copy()
                .completeOnTimeout(last, KNOWN_WAITS.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> last);
    }

    /** What was written here meanwhile has removed the question: the answer may be older than that. */
    private void answered(Login login, Kept question, Optional<Known> known) {
        synchronized (kept) {
            kept.replace(login, question, new Kept(question.answer(), question.asked(), known));
        }
    }

    private void failed(Login login, Kept question) {
        synchronized (kept) {
            kept.replace(login, question, new Kept(question.answer(), VOID, question.known()));
        }
    }

    /** Runs a transaction that can change the answer to a login. */
    <T> CompletionStage<T> transaction(Sql.Work<T> work) {
        return sql.transaction(work).whenComplete((done, failure) -> written(failure));
    }

    /** The same for a transaction without a result. */
    CompletionStage<Done> change(Sql.Change change) {
        return sql.change(change).whenComplete((done, failure) -> written(failure));
    }

    /**
     * After each local write: who asks from now on sees it.
     *
     * @param failure null if it was written; else what was known before may still hold, should there be no answer
     */
    void written(@Nullable Throwable failure) {
        synchronized (kept) {
            if (failure == null) {
                kept.clear();
            } else {
                kept.replaceAll((user, question) -> new Kept(question.answer(), VOID, question.known()));
            }
        }
    }

    /** Completes when the Gateways of other nodes no longer use an answer that they have cached before this call. */
    CompletionStage<Done> expiredEverywhere() {
        long wait = Math.min(ttl.toMillis(), LONGEST_EXPIRY_WAIT.toMillis());
        return new CompletableFuture<Done>().completeOnTimeout(Done.getInstance(), wait, TimeUnit.MILLISECONDS);
    }

    /** One question for both kinds: how long it takes does not tell which users there are. */
    private CompletionStage<Optional<Tenant>> load(Login login) {
        String user = login.user();
        String database = login.database();
        int dot = user.lastIndexOf('.');
        Object[] values = {
            database, database, user, user.substring(0, Math.max(0, dot)), user.substring(dot + 1), database, user
        };
        String text = database.isEmpty() ? WITH_ALL : WITH_ONE;
        return sql.transaction(connection -> scan(connection, 0, text, rows -> tenant(rows, login), values));
    }

    private static Optional<Tenant> tenant(ResultSet rows, Login login) throws SQLException {
        if (!rows.next()) {
            return Optional.empty();
        }
        String role = rows.getString(1);
        String verifier = rows.getString(2);
        String owner = rows.getString(3);
        boolean tenant = rows.getBoolean(7);
        Map<String, Database> databases = new HashMap<>();
        do {
            if (login.database().equals(rows.getString(4))) {
                // The Gateway itself knows only the ID.
                LogNames.put(rows.getString(5), rows.getString(10), login.database());
            }
            if (rows.getString(4) != null) {
                databases.put(
                        rows.getString(4),
                        new Database(
                                rows.getString(5),
                                poolMode(rows.getString(6), PoolMode.TRANSACTION),
                                Optional.ofNullable(rows.getString(8)),
                                AddressRanges.parse(AllowedAddressRows.ranges(rows, 9)),
                                rows.getBoolean(11),
                                rows.getBoolean(12),
                                poolMode(rows.getString(13), PoolMode.SESSION),
                                rows.getBoolean(14),
                                rows.getBoolean(15)));
            }
            // Somebody else's role may have a tenant's name: it comes after him, and is not meant.
        } while (rows.next() && tenant && rows.getBoolean(7));
        return Optional.of(new Tenant(role, verifier, databases, owner));
    }

    private static PoolMode poolMode(@Nullable String stored, PoolMode usual) {
        return Optional.ofNullable(stored).flatMap(PoolMode::parse).orElse(usual);
    }
}
