package io.spg99.lifecycle.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** What requests with an {@code Idempotency-Key} were answered, for a day: one that comes again gets the same, and does nothing. */
public final class KeptAnswers {

    private static final Duration KEPT = Duration.ofDays(1);

    /** Longer than any request runs: its node has died, and the next one may begin anew. */
    private static final Duration ABANDONED = Duration.ofMinutes(1);

    /** The status of a row without an answer that must not be removed as abandoned. Older releases keep it too. */
    private static final int NO_STATUS = 0;

    /** What is known of a request that begins. */
    public sealed interface Begun {

        /** It is the first: {@link #finish} or {@link #forget} must follow. */
        record First() implements Begun {}

        /** The first one has no answer yet. */
        record Running() implements Begun {}

        /** The first one has ended without an answer, and may have taken effect. */
        record Unanswered() implements Begun {}

        /** The first one was another request. */
        record Different() implements Begun {}

        record Answered(int status, String body) implements Begun {}
    }

    static final SealedColumn SEALED = new SealedColumn(
            "catalog.answer",
            "sealed_body",
            List.of("key_id", "idempotency_key"),
            row -> place(row.get(0), row.get(1)));

    /** Selects the rows that a request can still get. Older ones stay until the next request removes them. */
    static final String UNEXPIRED = "begun_at >= now() - interval '%d seconds'".formatted(KEPT.toSeconds());

    private final Sql sql;
    private final MasterKey masterKey;
    private final Clock clock;

    KeptAnswers(Sql sql, MasterKey masterKey, Clock clock) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.clock = clock;
    }

    /** @param request all that makes it this request and no other */
    public CompletionStage<Begun> begin(ApiKey key, String idempotencyKey, String request) {
        return begin(key, idempotencyKey, request, null, KEPT);
    }

    /**
     * As {@link #begin}, for a request that must not run again if its node dies before it is answered.
     *
     * @param longest how long it can run; after that it is {@link Begun.Unanswered}
     */
    public CompletionStage<Begun> beginAtMostOnce(ApiKey key, String idempotencyKey, String request, Duration longest) {
        return begin(key, idempotencyKey, request, NO_STATUS, longest);
    }

    private CompletionStage<Begun> begin(
            ApiKey key, String idempotencyKey, String request, @Nullable Integer status, Duration longest) {
        byte[] hash = Secrets.hash(request);
        Instant now = clock.instant();
        return sql.transaction(connection -> {
            clean(connection, now);
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.answer"
                    + " (key_id, idempotency_key, request, begun_at, status) VALUES (?, ?, ?, ?, ?)"
                    + " ON CONFLICT DO NOTHING")) {
                insert.setString(1, key.id());
                insert.setString(2, idempotencyKey);
                insert.setBytes(3, hash);
                insert.setTimestamp(4, Timestamp.from(now));
                insert.setObject(5, status, Types.INTEGER);
                return insert.executeUpdate() == 1
                        ? new Begun.First()
                        : before(connection, key, idempotencyKey, hash, now.minus(longest));
            }
        });
    }

    private static void clean(Connection connection, Instant now) throws SQLException {
        try (PreparedStatement delete = connection.prepareStatement(
                "DELETE FROM catalog.answer WHERE begun_at < ? OR (begun_at < ? AND status IS NULL)")) {
            delete.setTimestamp(1, Timestamp.from(now.minus(KEPT)));
            delete.setTimestamp(2, Timestamp.from(now.minus(ABANDONED)));
            delete.executeUpdate();
        }
    }

    private Begun before(Connection connection, ApiKey key, String idempotencyKey, byte[] hash, Instant runningSince)
            throws SQLException {
        try (PreparedStatement select = connection.prepareStatement("SELECT request = ?, status, sealed_body, begun_at"
                + " FROM catalog.answer WHERE key_id = ? AND idempotency_key = ?")) {
            select.setBytes(1, hash);
            select.setString(2, key.id());
            select.setString(3, idempotencyKey);
            try (ResultSet row = select.executeQuery()) {
                if (!row.next()) {
                    return new Begun.Running(); // forgotten just now: the next attempt is the first
                }
                if (!row.getBoolean(1)) {
                    return new Begun.Different();
                }
                byte[] body = row.getBytes(3);
                if (body != null) {
                    return new Begun.Answered(row.getInt(2), masterKey.open(body, place(key.id(), idempotencyKey)));
                }
                return row.getTimestamp(4).toInstant().isBefore(runningSince)
                        ? new Begun.Unanswered()
                        : new Begun.Running();
            }
        }
    }

    private static String place(String keyId, String idempotencyKey) {
        return keyId + " " + idempotencyKey;
    }

    public CompletionStage<Done> finish(ApiKey key, String idempotencyKey, int status, String body) {
        return sql.transaction(connection -> {
            try (PreparedStatement update = connection.prepareStatement("UPDATE catalog.answer"
                    + " SET status = ?, sealed_body = ? WHERE key_id = ? AND idempotency_key = ?")) {
                update.setInt(1, status);
                update.setBytes(2, masterKey.seal(connection, body, place(key.id(), idempotencyKey)));
                update.setString(3, key.id());
                update.setString(4, idempotencyKey);
                update.executeUpdate();
                return Done.getInstance();
            }
        });
    }

    /** It failed for a reason that may pass: who sends it again is the first. */
    public CompletionStage<Done> forget(ApiKey key, String idempotencyKey) {
        return sql.transaction(connection -> {
            try (PreparedStatement delete = connection.prepareStatement(
                    "DELETE FROM catalog.answer WHERE key_id = ? AND idempotency_key = ?")) {
                delete.setString(1, key.id());
                delete.setString(2, idempotencyKey);
                delete.executeUpdate();
                return Done.getInstance();
            }
        });
    }
}
