package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the node tokens in the catalog, as hashes. */
public record NodeTokenRows(CatalogSql sql, Clock clock) implements NodeTokens {

    /** A token is remembered this long after its end, so that a late node is told why it is refused. */
    private static final Duration REMEMBERED = Duration.ofDays(7);

    /** Inserts nothing if the token's key has been revoked in the meantime. */
    private static final String INSERT = """
            INSERT INTO catalog.node_token (hash, roles, expires_at, used_at, key_id)
            SELECT ?, ?, ?, ?, creator.id FROM (SELECT ?::text AS id) creator
            WHERE creator.id IS NULL OR EXISTS (SELECT FROM catalog.api_key WHERE id = creator.id FOR KEY SHARE)""";

    @Override
    public CompletionStage<Done> add(String token, Terms terms) {
        return sql.change(connection -> {
            update(
                    connection,
                    "DELETE FROM catalog.node_token WHERE expires_at < ?",
                    clock.instant().minus(REMEMBERED));
            update(
                    connection,
                    INSERT,
                    Secrets.hash(token),
                    terms.roles(),
                    terms.expiresAt(),
                    terms.usedAt(),
                    terms.keyId());
        });
    }

    @Override
    public CompletionStage<Verdict> check(String token, Set<String> roles) {
        return sql.transaction(connection -> verdict(connection, token, roles));
    }

    @Override
    public CompletionStage<Verdict> use(String token, Set<String> roles) {
        return sql.transaction(connection -> {
            Verdict verdict = verdict(connection, token, roles);
            if (verdict instanceof Verdict.Good) {
                String use = "UPDATE catalog.node_token SET used_at = ? WHERE hash = ?";
                update(connection, use, clock.instant(), Secrets.hash(token));
            }
            return verdict;
        });
    }

    private Verdict verdict(Connection connection, String token, Set<String> roles) throws SQLException {
        String select = "SELECT roles, expires_at, used_at FROM catalog.node_token WHERE hash = ? FOR UPDATE";
        Queries.Reader<Terms> reader = row -> new Terms(
                Set.of((String[]) row.getArray(1).getArray()),
                row.getTimestamp(2).toInstant(),
                Optional.ofNullable(row.getTimestamp(3)).map(Timestamp::toInstant),
                Optional.empty());
        return first(connection, select, reader, Secrets.hash(token))
                .map(terms -> terms.verdict(roles, clock.instant()))
                .orElseGet(Verdict.Unknown::new);
    }
}
