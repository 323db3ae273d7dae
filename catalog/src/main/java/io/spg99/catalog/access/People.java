package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.LoginCache;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The people and CI jobs that have access. They have no rows of their own: their keys name them. */
public final class People {

    /** Only this many keys are shown, because a CI job can have thousands. */
    private static final int SHOWN_KEYS = 20;

    /** The valid keys from sign-ins that the reader sees. */
    private static final String VISIBLE =
            " FROM catalog.api_key k WHERE k.grant_id IS NOT NULL AND k.expires_at > ? AND (? OR k.scope <> 'global')";

    private static final String LOGINS =
            "(SELECT count(*) FROM catalog.sql_login l WHERE l.key_id = k.id AND l.expires_at > ?)";

    /** A person's name can change at the provider, so this also finds the rows with their earlier or later names. */
    private static final String SUBJECTS = """
            SELECT issuer, subject FROM catalog.api_key WHERE lower(person) = lower(?)
            UNION SELECT issuer, subject FROM catalog.grant_choice WHERE lower(person) = lower(?)""";

    private static final String OF_SUBJECT = " k WHERE k.grant_id IS NOT NULL AND k.issuer = ? AND k.subject = ?";

    public record Key(String id, String grant, Instant expiresAt, Optional<Instant> lastUsedAt, Optional<String> run) {}

    /** @param keys the newest of the valid ones */
    public record Access(Person person, List<Key> keys, long keyCount, long logins) {}

    /** The numbers count only what was still valid. */
    public record Revoked(long keys, long logins) {}

    /** The person has a global key, and the caller's key is not global. Nothing was revoked. */
    public static final class HasGlobalKey extends RuntimeException {
        private HasGlobalKey() {
            super("this person has a global key, which only a global API key can revoke");
        }
    }

    private record Subject(String issuer, String subject) {}

    private final CatalogSql sql;
    private final Clock clock;
    private final LoginCache directory;

    public People(CatalogSql sql, Clock clock, LoginCache directory) {
        this.sql = sql;
        this.clock = clock;
        this.directory = directory;
    }

    /** Lists people by name. Only a global key sees global keys. */
    public CompletionStage<RowPage<Access>> list(ApiKey reader, int limit, long offset) {
        boolean global = reader.scope() == KeyScope.GLOBAL;
        String groups = VISIBLE + " GROUP BY k.issuer, k.subject";
        String people =
                "SELECT k.issuer, k.subject, (array_agg(k.person ORDER BY k.created_at DESC))[1], count(*), sum("
                        + LOGINS + ")" + groups + " ORDER BY 3, 1, 2 LIMIT ? OFFSET ?";
        String keys = "SELECT k.id, k.name, k.expires_at, k.last_used_at, k.run" + VISIBLE
                + " AND k.issuer = ? AND k.subject = ? ORDER BY k.created_at DESC, k.id LIMIT " + SHOWN_KEYS;
        return sql.of(reader.requester()).transaction(connection -> {
            Instant now = clock.instant();
            Queries.Reader<Access> access = row -> new Access(
                    new Person(row.getString(1), row.getString(2), row.getString(3), Optional.empty()),
                    query(connection, keys, People::key, now, global, row.getString(1), row.getString(2)),
                    row.getLong(4),
                    row.getLong(5));
            return new RowPage<>(
                    query(connection, people, access, now, now, global, limit, offset),
                    one(connection, "SELECT count(*) FROM (SELECT" + groups + ") p", Queries.NUMBER, now, global));
        });
    }

    private static Key key(ResultSet row) throws SQLException {
        return new Key(
                row.getString("id"),
                row.getString("name"),
                row.getTimestamp("expires_at").toInstant(),
                Optional.ofNullable(row.getTimestamp("last_used_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getString("run")));
    }

    /**
     * Deletes a person's keys, and with them their sessions, logins and unfinished sign-ins. It completes when no
     * Gateway has such a login in its cache. Returns empty if nobody has that name.
     */
    public CompletionStage<Optional<Revoked>> revoke(ApiKey caller, String name) {
        return sql.of(caller.requester())
                .transaction(connection -> {
                    List<Revoked> all = new ArrayList<>();
                    for (Subject subject : query(
                            connection, SUBJECTS, row -> new Subject(row.getString(1), row.getString(2)), name, name)) {
                        all.add(revoke(connection, subject, caller.scope() == KeyScope.GLOBAL));
                    }
                    return all.stream()
                            .reduce((one, other) ->
                                    new Revoked(one.keys() + other.keys(), one.logins() + other.logins()));
                })
                .thenCompose(revoked -> directory.expiredEverywhere().thenApply(done -> revoked));
    }

    /**
     * Ends all sign-ins and all logins, once for each recovery of the platform. A recovered catalog can be older than a
     * revocation, and everybody who still has access can get it again.
     */
    public CompletionStage<Done> revokeAllAfterRecovery(int recovery) {
        if (recovery == 0) {
            return completedStage(Done.getInstance());
        }
        return directory.change(sql, connection -> {
            if (update(
                            connection,
                            "INSERT INTO catalog.handled_recovery VALUES (?, ?) ON CONFLICT DO NOTHING",
                            recovery,
                            clock.instant())
                    > 0) {
                update(connection, "DELETE FROM catalog.grant_choice");
                update(connection, "DELETE FROM catalog.api_key WHERE grant_id IS NOT NULL");
                update(connection, "DELETE FROM catalog.sql_login");
            }
        });
    }

    private Revoked revoke(Connection connection, Subject who, boolean mayRevokeGlobal) throws SQLException {
        Instant now = clock.instant();
        String choice = "DELETE FROM catalog.grant_choice WHERE issuer = ? AND subject = ?";
        update(connection, choice, who.issuer(), who.subject());
        String count = "SELECT count(*), sum(" + LOGINS + "), bool_or(k.scope = 'global') FROM catalog.api_key"
                + OF_SUBJECT + " AND k.expires_at > ?";
        Queries.Reader<Revoked> valid = row -> {
            if (row.getBoolean(3) && !mayRevokeGlobal) {
                throw new HasGlobalKey();
            }
            return new Revoked(row.getLong(1), row.getLong(2));
        };
        Revoked revoked = one(connection, count, valid, now, who.issuer(), who.subject(), now);
        // The first deletion may wait for a login of the command line, and then misses the key that this login has
        // made.
        for (int pass = 0; pass < 2; pass++) {
            update(connection, "DELETE FROM catalog.api_key" + OF_SUBJECT, who.issuer(), who.subject());
        }
        return revoked;
    }
}
