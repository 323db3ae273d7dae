package io.spg99.catalog.login;

import io.spg99.base.fair.Requester;
import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.sql.BoundedCaches;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.pgwire.SqlError;
import java.net.SocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Answers the Gateways at each login. An answer is cached for a moment, so that a burst of connections asks the catalog
 * once. A write of this node is seen at once, and a write of another node after that moment.
 *
 * <p>While the catalog is away, a known user gets the last answer for a bounded time. An unknown user waits for its
 * return.
 */
public final class LoginDirectory implements TenantDirectory, LoginCache {

    private record Login(String user, String database) {
        Optional<String> temporaryId() {
            return TemporaryLogin.idIn(user);
        }
    }

    /** A known user waits at most this long for a catalog that may be away. */
    private static final Duration KNOWN_WAITS = Duration.ofMillis(500);

    /** An unknown user waits this long for the catalog's return. Most clients have given up by then. */
    private static final Duration UNKNOWN_WAITS = Duration.ofSeconds(30);

    /** Clients wait during a restore, so it does not wait out a cache time that an operator has made longer. */
    private static final Duration LONGEST_EXPIRY_WAIT = Duration.ofSeconds(1);

    private static final Delay ASK_AGAIN = Delay.ofMillis(100);

    private static final Delay REVIEW = Delay.of(Duration.ofSeconds(5));

    private static final String VISITORS = " A role with CREATEDB needs no GRANT, unless it has CREATEROLE, is a member"
            + " of a role, or its own database refuses an address that \"postgres\" allows.";

    /** A query gets this time if no later login may use its answer. */
    private static final Instant VOID = Instant.MIN;

    /** A tenant as the catalog had it at a time. */
    private record Known(Tenant tenant, Instant since) {}

    /**
     * The last query for a login. All logins share it until it is answered, and a moment longer.
     *
     * @param known the last answer, which serves if the catalog gives none
     */
    private record Kept(CompletableFuture<Optional<Tenant>> answer, Instant asked, Optional<Known> known) {}

    private final CatalogSql sql;
    private final ApiKeyRows apiKeys;
    private final Clock clock;
    private final Duration ttl;
    private final Duration knownFor;
    private final Map<Login, Kept> kept;

    /**
     * Temporary logins have their own cache, because they would otherwise displace the tenants. It is reviewed while it
     * has entries, so that a login which has ended neither stays in memory nor works again in a later outage. Guarded
     * by {@link #kept}.
     */
    private final Map<Login, Kept> temporary;

    private boolean reviewing;

    /** The latest plain names that this node has stored. */
    private final Set<Login> plainNames;

    public LoginDirectory(CatalogSql sql, ApiKeyRows apiKeys, Clock clock, CatalogSettings settings) {
        this.sql = sql;
        this.apiKeys = apiKeys;
        this.clock = clock;
        this.ttl = settings.directoryCacheTtl();
        this.knownFor = settings.directoryCacheKnown();
        this.kept = BoundedCaches.bounded(settings.directoryCacheSize());
        this.temporary = BoundedCaches.bounded(settings.directoryCacheSize());
        this.plainNames = Collections.newSetFromMap(BoundedCaches.bounded(settings.directoryCacheSize()));
    }

    @Override
    public CompletionStage<Optional<Tenant>> find(String pgUser) {
        return find(pgUser, "");
    }

    /** @param user a tenant, a role of the database, or a temporary login */
    @Override
    public CompletionStage<Optional<Tenant>> find(String user, String database) {
        if (TemporaryLogin.idIn(user).isEmpty()) {
            return find(new Login(user, database));
        }
        CompletionStage<Optional<Tenant>> answer = find(new Login(user, ""));
        reviewLater();
        return answer.thenApply(found -> found.filter(tenant -> !hasExpired(tenant)));
    }

    private CompletionStage<Optional<Tenant>> find(Login login) {
        Instant now = clock.instant();
        Kept question;
        synchronized (kept) {
            Kept before = cacheOf(login).get(login);
            question = before != null && holds(before, now)
                    ? before
                    : ask(login, now, before == null ? Optional.empty() : before.known());
        }
        return question.known()
                .filter(known -> isRecent(known, now))
                .map(known -> orLast(question.answer(), known))
                .orElse(question.answer());
    }

    private Map<Login, Kept> cacheOf(Login login) {
        return login.temporaryId().isPresent() ? temporary : kept;
    }

    private boolean isRecent(Known known, Instant now) {
        return known.since().plus(knownFor).isAfter(now) && !ClusterClock.isAhead(known.since(), now);
    }

    private boolean hasExpired(Tenant tenant) {
        return tenant.temporary()
                .filter(login -> login.hasExpiredAt(clock.instant()))
                .isPresent();
    }

    /** Returns those IDs of logins that have not ended, and forgets the others. */
    @Override
    public CompletionStage<Set<String>> validLogins(Set<String> ids) {
        if (ids.isEmpty()) {
            return CompletableFuture.completedStage(ids);
        }
        return sql.of(Requester.of("revoked logins"))
                .transaction(connection -> TemporaryLoginQuery.valid(connection, ids, clock.instant()))
                .thenApply(valid -> {
                    synchronized (kept) {
                        temporary
                                .keySet()
                                .removeIf(login -> login.temporaryId()
                                        .filter(id -> ids.contains(id) && !valid.contains(id))
                                        .isPresent());
                    }
                    return valid;
                });
    }

    private void reviewLater() {
        synchronized (kept) {
            if (reviewing || temporary.isEmpty() || sql.isClosed()) {
                return;
            }
            reviewing = true;
        }
        REVIEW.then(this::review).whenComplete((valid, failure) -> {
            synchronized (kept) {
                reviewing = false;
            }
            reviewLater();
        });
    }

    private CompletionStage<Set<String>> review() {
        Instant now = clock.instant();
        Set<String> ids;
        synchronized (kept) {
            temporary
                    .values()
                    .removeIf(question -> question.answer().isDone()
                            && question.known()
                                    .filter(known -> isRecent(known, now) && !hasExpired(known.tenant()))
                                    .isEmpty());
            ids = temporary.keySet().stream()
                    .flatMap(login -> login.temporaryId().stream())
                    .collect(Collectors.toSet());
        }
        return validLogins(ids);
    }

    /** Returns how many temporary logins are in memory. */
    int temporaryCount() {
        synchronized (kept) {
            return temporary.size();
        }
    }

    private boolean holds(Kept question, Instant now) {
        return !question.asked().equals(VOID)
                && !ClusterClock.isAhead(question.asked(), now)
                && (!question.answer().isDone() || question.asked().plus(ttl).isAfter(now));
    }

    private Kept ask(Login login, Instant now, Optional<Known> known) {
        Instant end = now.plus(UNKNOWN_WAITS);
        CompletableFuture<Optional<Tenant>> answer = ASK_AGAIN
                .retry(() -> load(login), failure -> clock.instant().isBefore(end))
                .toCompletableFuture();
        Kept question = new Kept(answer, now, known);
        cacheOf(login).put(login, question);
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

    /**
     * If this node has written meanwhile, the query was removed. Its answer is then dropped, because it may be
     * outdated.
     */
    private void answered(Login login, Kept question, Optional<Known> known) {
        synchronized (kept) {
            cacheOf(login).replace(login, question, new Kept(question.answer(), question.asked(), known));
        }
    }

    private void failed(Login login, Kept question) {
        synchronized (kept) {
            cacheOf(login).replace(login, question, new Kept(question.answer(), VOID, question.known()));
        }
    }

    @Override
    public void written(@Nullable Throwable failure) {
        synchronized (kept) {
            for (Map<Login, Kept> cache : List.of(kept, temporary)) {
                if (failure == null) {
                    cache.clear();
                } else {
                    cache.replaceAll((user, question) -> new Kept(question.answer(), VOID, question.known()));
                }
            }
        }
    }

    @Override
    public CompletionStage<Done> expiredEverywhere() {
        long wait = Math.min(ttl.toMillis(), LONGEST_EXPIRY_WAIT.toMillis());
        return new CompletableFuture<Done>().completeOnTimeout(Done.getInstance(), wait, TimeUnit.MILLISECONDS);
    }

    private CompletionStage<Optional<Tenant>> load(Login login) {
        Optional<String> id = login.temporaryId();
        if (id.isPresent()) {
            // The queue is chosen by tenant, so a tenant gets no more turns by making more logins.
            return sql.ofTenant(TenantDirectory.holderOf(login.user(), "").tenant())
                    .transaction(connection ->
                            TemporaryLoginQuery.find(connection, id.get(), login.user(), clock.instant()));
        }
        return sql.of(new Requester(login.user(), login.database()))
                .transaction(connection -> LoginQuery.run(connection, login.user(), login.database()));
    }

    /** Returns the error for a role whose password is right, if the tenant has the database and that lacks the role. */
    @Override
    public CompletionStage<Optional<SqlError>> open(Tenant role, String database, SocketAddress client) {
        return sql.ofTenant(role.owner())
                .first("""
        SELECT true FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
        WHERE t.pg_user = ? AND d.name = ? AND d.state <> 'deleting'""", Queries.FLAG, role.owner(), database)
                .thenApply(exists -> exists.map(any -> new SqlError(
                        "28000",
                        "role \"%s\" is not permitted to log in to database \"%s\"".formatted(role.pgUser(), database),
                        "The password is that of another database's role. To share that role, run GRANT CONNECT ON DATABASE there."
                                + " If this database has its own role of that name, give that one a password instead."
                                + " A branch has its parent's passwords only with --keep-passwords."
                                + (database.equals(MaintenanceDatabases.POSTGRES) ? VISITORS : ""))));
    }

    /** Keeps a role's plain name with its tenant, also if the role is created again. A failure only delays that. */
    @Override
    public void admitted(String user, Tenant role, String database) {
        Database found = role.databases().get(database);
        if (found == null || role.isOwner() || !user.equals(role.pgUser())) {
            return;
        }
        Login login = new Login(user, found.id() + "/" + database);
        if (plainNames.add(login)) {
            sql.ofTenant(role.owner()).update("""
        INSERT INTO catalog.plain_name (role, database, tenant_id) SELECT ?, ?, id FROM catalog.tenant WHERE pg_user = ?
        ON CONFLICT DO NOTHING""", user, database, role.owner()).exceptionally(failure -> {
                plainNames.remove(login);
                return Done.getInstance();
            });
        }
    }

    @Override
    public CompletionStage<Boolean> isAdministrator(String apiKey) {
        return apiKeys.find(apiKey)
                .thenApply(found -> found.filter(key -> key.scope() == KeyScope.GLOBAL && key.mayAll())
                        .isPresent());
    }
}
