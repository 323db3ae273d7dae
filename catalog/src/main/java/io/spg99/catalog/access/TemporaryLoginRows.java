package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.update;
import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.BoundedCaches;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Stores the temporary logins. Each is a random user and password for one database, which the Gateway maps to a role
 * that exists. Only the password's verifier is stored. The caller checks that the key may use the database with that
 * access.
 */
public final class TemporaryLoginRows {

    /** A login lasts this long if the caller names no time. The key of a person's sign-in usually lasts as long. */
    public static final Duration USUAL_LIFETIME = Duration.ofHours(8);

    public static final Duration LONGEST_LIFETIME = Duration.ofDays(30);

    /** A script that asks for a login in a loop must not fill the catalog. All keys of a person or job count as one. */
    public static final int MOST_PER_KEY = 20_000;

    /**
     * This many logins for one database are never refused, because each run over thousands of databases makes one for
     * each.
     */
    private static final int ALWAYS_PER_DATABASE = 100;

    /** A login is handed out again for this long, so whoever gets it has most of its lifetime left. */
    private static final Duration REUSED_FOR = Duration.ofHours(1);

    private static final int MOST_REUSED = 1_000;
    private static final int SWEPT_AT_ONCE = 5_000;
    private static final int LONGEST_ROLE_BYTES = 63;

    private static final String FROM = " FROM catalog.sql_login l JOIN catalog.api_key k ON k.id = l.key_id";

    private static final String SELECT =
            "SELECT l.id, l.pg_user, l.sql_access, l.key_id, k.name, k.person, l.created_at, l.expires_at" + FROM;

    /** @param user the name with which a client logs in */
    public record Login(
            String id,
            String user,
            SqlAccess sql,
            String keyId,
            String keyName,
            Optional<String> person,
            Instant createdAt,
            Instant expiresAt) {}

    /** A login together with its password, which nobody can read later. */
    public record Issued(Login login, Credentials credentials) {}

    /** The key that has made a login, and the person or CI job whose sign-in has made that key. */
    public record Holder(String keyId, String keyName, Optional<Person> person) {}

    private record Purpose(String keyId, String databaseId, SqlAccess sql) {}

    private final CatalogSql sql;
    private final Secrets secrets;
    private final Clock clock;
    private final LoginCache directory;

    private final Map<Purpose, Issued> reusable = BoundedCaches.bounded(MOST_REUSED);

    public TemporaryLoginRows(CatalogSql sql, Secrets secrets, Clock clock, LoginCache directory) {
        this.sql = sql;
        this.secrets = secrets;
        this.clock = clock;
        this.directory = directory;
    }

    /** Returns why no login can have this access, as a message for the user. */
    public static Optional<String> whyImpossible(SqlAccess access) {
        return switch (access) {
            case SqlAccess.None none -> Optional.of("a login needs the SQL access read, owner or role:NAME");
            case SqlAccess.Read read -> Optional.empty();
            case SqlAccess.Owner owner -> Optional.empty();
            case SqlAccess.Role role -> whyImpossible(role.name());
        };
    }

    private static Optional<String> whyImpossible(String role) {
        if (role.getBytes(StandardCharsets.UTF_8).length > LONGEST_ROLE_BYTES
                || role.chars().anyMatch(Character::isISOControl)) {
            return Optional.of("the name of a role has at most 63 bytes, and no control characters");
        }
        return TemporaryLogin.mayUse(role)
                ? Optional.empty()
                : Optional.of("the role \"" + role + "\" is reserved: name a role that you have created");
    }

    /**
     * Creates a login. It ends after the lifetime, or with the key if that is sooner. Fails with a {@link
     * CatalogConflict} if the key or the database is gone, and with a {@link CatalogLimit} if the key has too many.
     *
     * @param roleId if present, the login opens only the role with this OID
     */
    public CompletionStage<Issued> create(
            ApiKey key, DatabaseSpec database, SqlAccess access, Optional<Long> roleId, Duration lifetime) {
        Optional<String> impossible = whyImpossible(access);
        if (impossible.isPresent()) {
            return failedStage(new CatalogConflict(impossible.get()));
        }
        Instant now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
        Instant end = key.expiresAt().filter(now.plus(lifetime)::isAfter).orElse(now.plus(lifetime));
        String id = secrets.id().substring(0, TemporaryLogin.ID_LENGTH);
        Login login = new Login(
                id,
                TemporaryLogin.user(id, database.roleName()),
                access,
                key.id(),
                key.name(),
                key.signIn().map(ApiKey.SignIn::person),
                now,
                end);
        String password = secrets.password();
        return sql.ofTenant(database.tenantId()).transaction(connection -> {
            requireRoom(connection, key, database.databaseId(), now);
            insert(connection, login, Secrets.verifier(password, secrets.salt()), database.databaseId(), roleId);
            return new Issued(login, new Credentials(login.user(), password));
        });
    }

    private static void requireRoom(Connection connection, ApiKey key, String databaseId, Instant now)
            throws SQLException {
        if (count(connection, held(key, now).and("l.database_id = ?", databaseId)) >= ALWAYS_PER_DATABASE
                && count(connection, held(key, now)) >= MOST_PER_KEY) {
            throw new CatalogLimit((key.signIn().isPresent() ? "this person or job" : "this key")
                    + " has reached the limit of " + MOST_PER_KEY
                    + " logins: revoke some, or give new ones a shorter lifetime");
        }
    }

    private static SqlConditions held(ApiKey key, Instant now) {
        SqlConditions valid = new SqlConditions().and("l.expires_at > ?", now);
        return key.signIn()
                .map(who -> valid.and(
                        "k.grant_id IS NOT NULL AND k.issuer = ? AND k.subject = ?", who.issuer(), who.subject()))
                .orElseGet(() -> valid.and("l.key_id = ?", key.id()));
    }

    private static long count(Connection connection, SqlConditions wanted) throws SQLException {
        return one(connection, "SELECT count(*)" + FROM + wanted.where(), Queries.NUMBER, wanted.values());
    }

    private static void insert(
            Connection connection, Login login, String verifier, String databaseId, Optional<Long> roleId)
            throws SQLException {
        // A deletion of the database locks its row first, and then those of its branch keys.
        if (!exists(connection, "SELECT FROM catalog.listed_database WHERE id = ? FOR KEY SHARE", databaseId)) {
            throw new CatalogConflict("the database was deleted during this request");
        }
        if (!exists(connection, "SELECT FROM catalog.api_key WHERE id = ? FOR KEY SHARE", login.keyId())) {
            throw new CatalogConflict("the key was revoked during this request");
        }
        update(
                connection,
                "INSERT INTO catalog.sql_login VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?::bigint)",
                login.id(),
                login.user(),
                verifier,
                login.keyId(),
                databaseId,
                login.sql().word(),
                login.createdAt(),
                login.expiresAt(),
                roleId);
    }

    /**
     * Ends the logins that name a role's OID, because other files can give that OID to a dropped role or to another
     * one. Returns the number of logins.
     */
    public static int endThoseOfRoles(Connection connection, String databaseId) throws SQLException {
        return update(
                connection, "DELETE FROM catalog.sql_login WHERE database_id = ? AND role_oid IS NOT NULL", databaseId);
    }

    /**
     * Returns a login of the usual lifetime, for a request that would otherwise use or show a stored password. Requests
     * of one key for one database share it, so that they neither fill the catalog nor compute a verifier each.
     */
    public CompletionStage<Issued> shared(ApiKey key, DatabaseSpec database, SqlAccess access) {
        Purpose purpose = new Purpose(key.id(), database.databaseId(), access);
        return stillStored(Optional.ofNullable(reusable.get(purpose)).filter(this::isReusable), database)
                .thenCompose(found -> found.isPresent()
                        ? completedStage(found.get())
                        : create(key, database, access, Optional.empty(), USUAL_LIFETIME)
                                .thenApply(issued -> {
                                    reusable.put(purpose, issued);
                                    return issued;
                                }));
    }

    private boolean isReusable(Issued issued) {
        Instant now = clock.instant();
        return now.isBefore(issued.login().createdAt().plus(REUSED_FOR))
                && now.isBefore(issued.login().expiresAt());
    }

    private CompletionStage<Optional<Issued>> stillStored(Optional<Issued> issued, DatabaseSpec database) {
        return issued.isEmpty()
                ? completedStage(issued)
                : sql.ofTenant(database.tenantId())
                        .first(
                                "SELECT FROM catalog.sql_login WHERE id = ?",
                                row -> issued.get(),
                                issued.get().login().id());
    }

    /**
     * Lists a database's logins that have not ended, oldest first.
     *
     * @param keyId if present, only the logins of this key
     */
    public CompletionStage<RowPage<Login>> list(DatabaseSpec database, Optional<String> keyId, int limit, long offset) {
        SqlConditions wanted = valid(database, keyId);
        return sql.ofTenant(database.tenantId())
                .page(
                        SELECT + wanted.where() + " ORDER BY l.created_at, l.id",
                        "SELECT count(*)" + FROM + wanted.where(),
                        TemporaryLoginRows::login,
                        limit,
                        offset,
                        wanted.values());
    }

    /** Returns empty if the database has no such login any more. */
    public CompletionStage<Optional<Holder>> holder(DatabaseSpec database, String id) {
        String select = "SELECT k.id, k.name, k.issuer, k.subject, k.person, k.run" + FROM
                + " WHERE l.id = ? AND l.database_id = ?";
        return sql.ofTenant(database.tenantId()).first(select, TemporaryLoginRows::holder, id, database.databaseId());
    }

    private static Holder holder(ResultSet row) throws SQLException {
        String name = row.getString("person");
        Optional<Person> person = name == null
                ? Optional.empty()
                : Optional.of(new Person(
                        row.getString("issuer"),
                        row.getString("subject"),
                        name,
                        Optional.ofNullable(row.getString("run"))));
        return new Holder(row.getString("id"), row.getString("name"), person);
    }

    /** Returns the person of each of these logins that a sign-in has made. */
    public CompletionStage<Map<String, String>> persons(String tenantId, Set<String> ids) {
        String select = "SELECT l.id, k.person" + FROM + " WHERE l.id = ANY (?) AND k.person IS NOT NULL";
        return ids.isEmpty()
                ? completedStage(Map.of())
                : sql.ofTenant(tenantId)
                        .transaction(connection -> Queries.map(connection, select, row -> row.getString(2), ids));
    }

    /**
     * Ends a login. The Gateways notice that within seconds, and end its sessions.
     *
     * @param keyId if present, the login must belong to this key
     * @return whether there was such a login
     */
    public CompletionStage<Boolean> revoke(DatabaseSpec database, Optional<String> keyId, String id) {
        SqlConditions wanted = valid(database, keyId).and("l.id = ?", id);
        String delete = "DELETE FROM catalog.sql_login l" + wanted.where();
        return sql.ofTenant(database.tenantId())
                .transaction(connection -> update(connection, delete, wanted.values()) > 0)
                .thenCompose(
                        found -> found ? directory.expiredEverywhere().thenApply(done -> true) : completedStage(false));
    }

    private SqlConditions valid(DatabaseSpec database, Optional<String> keyId) {
        return new SqlConditions()
                .and("l.database_id = ? AND l.expires_at > ?", database.databaseId(), clock.instant())
                .andIfPresent("l.key_id = ?", keyId);
    }

    /** Deletes the logins that have expired, and returns their number. Several nodes may do that at once. */
    public CompletionStage<Integer> sweep() {
        reusable.values().removeIf(issued -> !isReusable(issued));
        return sweep(0);
    }

    private CompletionStage<Integer> sweep(int before) {
        String delete = """
                DELETE FROM catalog.sql_login WHERE id IN (
                    SELECT id FROM catalog.sql_login WHERE expires_at <= ? LIMIT ? FOR UPDATE SKIP LOCKED)""";
        return sql.transaction(connection -> update(
                        connection,
                        delete,
                        ClockRow.at(connection, clock.instant()).earliest(),
                        SWEPT_AT_ONCE))
                .thenCompose(swept -> swept < SWEPT_AT_ONCE ? completedStage(before + swept) : sweep(before + swept));
    }

    private static Login login(ResultSet row) throws SQLException {
        return new Login(
                row.getString("id"),
                row.getString("pg_user"),
                SqlAccess.parse(row.getString("sql_access")).orElse(SqlAccess.NONE),
                row.getString("key_id"),
                row.getString("name"),
                Optional.ofNullable(row.getString("person")),
                row.getTimestamp("created_at").toInstant(),
                row.getTimestamp("expires_at").toInstant());
    }
}
