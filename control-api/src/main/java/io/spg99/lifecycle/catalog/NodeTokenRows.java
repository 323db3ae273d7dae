package io.spg99.lifecycle.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Those of the catalog, which has only their hashes. */
final class NodeTokenRows implements NodeTokens {

    /** After its end: who comes late is told why it is refused. */
    private static final Duration REMEMBERED = Duration.ofDays(7);

    /** Inserts nothing if the token's key has been revoked in the meantime. */
    private static final String INSERT = """
            INSERT INTO catalog.node_token (hash, roles, expires_at, used_at, key_id)
            SELECT ?, ?, ?, ?, creator.id FROM (SELECT ?::text AS id) creator
            WHERE creator.id IS NULL OR EXISTS (SELECT FROM catalog.api_key WHERE id = creator.id FOR KEY SHARE)""";

    private final Sql sql;
    private final Clock clock;

    NodeTokenRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    @Override
    public CompletionStage<Done> add(String token, Terms terms) {
        return sql.transaction(connection -> {
            try (PreparedStatement clean =
                            connection.prepareStatement("DELETE FROM catalog.node_token WHERE expires_at < ?");
                    PreparedStatement insert = connection.prepareStatement(INSERT)) {
                clean.setTimestamp(1, Timestamp.from(clock.instant().minus(REMEMBERED)));
                clean.executeUpdate();
                insert.setBytes(1, Secrets.hash(token));
                insert.setArray(
                        2, connection.createArrayOf("text", terms.roles().toArray()));
                insert.setTimestamp(3, Timestamp.from(terms.expiresAt()));
                insert.setTimestamp(4, terms.usedAt().map(Timestamp::from).orElse(null));
                insert.setString(5, terms.keyId().orElse(null));
                insert.executeUpdate();
                return Done.getInstance();
            }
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
                try (PreparedStatement update =
                        connection.prepareStatement("UPDATE catalog.node_token SET used_at = ? WHERE hash = ?")) {
                    update.setTimestamp(1, Timestamp.from(clock.instant()));
                    update.setBytes(2, Secrets.hash(token));
                    update.executeUpdate();
                }
            }
            return verdict;
        });
    }

    private Verdict verdict(Connection connection, String token, Set<String> roles) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT roles, expires_at, used_at FROM catalog.node_token WHERE hash = ? FOR UPDATE")) {
            select.setBytes(1, Secrets.hash(token));
            try (ResultSet row = select.executeQuery()) {
                if (!row.next()) {
                    return new Verdict.Unknown();
                }
                return new Terms(
                                Set.of((String[]) row.getArray(1).getArray()),
                                row.getTimestamp(2).toInstant(),
                                Optional.ofNullable(row.getTimestamp(3)).map(Timestamp::toInstant))
                        .verdict(roles, clock.instant());
            }
        }
    }
}
