package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.SealedColumn;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.Queries;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the answers to requests with an {@code Idempotency-Key} for a day. A repeated request gets the same answer,
 * and does nothing.
 */
public final class KeptAnswers {

    private static final Duration KEPT = SealedColumn.ANSWER_LIFETIME;

    /** No request runs this long. So the node of an older one has died, and a repetition may run again. */
    private static final Duration ABANDONED = Duration.ofMinutes(1);

    /** The status of a row without an answer that must not be removed as abandoned. */
    private static final int NO_STATUS = 0;

    /** Says whether a request that begins has come before. */
    public sealed interface Begun {

        /** The request is the first with its key. {@link #finish} or {@link #forget} must follow. */
        record First() implements Begun {}

        /** The first request with this key has no answer yet. */
        record Running() implements Begun {}

        /** The first request with this key has ended without an answer, and may have taken effect. */
        record Unanswered() implements Begun {}

        /** The key was used for a different request. */
        record Different() implements Begun {}

        record Answered(int status, String body) implements Begun {}
    }

    private static final String OF_REQUEST = " WHERE key_id = ? AND idempotency_key = ?";

    private final CatalogSql sql;
    private final MasterKey masterKey;
    private final Clock clock;

    public KeptAnswers(CatalogSql sql, MasterKey masterKey, Clock clock) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.clock = clock;
    }

    /** @param request everything that distinguishes this request from others */
    public CompletionStage<Begun> begin(ApiKey key, String idempotencyKey, String request) {
        return begin(key, idempotencyKey, request, null, KEPT);
    }

    /**
     * Works like {@link #begin}, for a request that must not run again if its node dies before it is answered.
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
        String clean = "DELETE FROM catalog.answer WHERE begun_at < ? OR (begun_at < ? AND status IS NULL)";
        String insert = "INSERT INTO catalog.answer (key_id, idempotency_key, request, begun_at, status)"
                + " VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING";
        String select = "SELECT request = ?, status, sealed_body, begun_at FROM catalog.answer" + OF_REQUEST;
        Queries.Reader<Begun> before =
                row -> before(row, SealedColumn.ANSWER.placeOf(key.id(), idempotencyKey), now.minus(longest));
        return sql.of(key.requester()).transaction(connection -> {
            update(connection, clean, ClockRow.at(connection, now).ago(KEPT), now.minus(ABANDONED));
            if (update(connection, insert, key.id(), idempotencyKey, hash, now, status) == 1) {
                return new Begun.First();
            }
            // If the row was forgotten just now, the next attempt is the first.
            return first(connection, select, before, hash, key.id(), idempotencyKey)
                    .orElseGet(Begun.Running::new);
        });
    }

    private Begun before(ResultSet row, String place, Instant runningSince) throws SQLException {
        if (!row.getBoolean(1)) {
            return new Begun.Different();
        }
        byte[] body = row.getBytes(3);
        if (body != null) {
            return new Begun.Answered(row.getInt(2), masterKey.open(body, place));
        }
        return row.getTimestamp(4).toInstant().isBefore(runningSince) ? new Begun.Unanswered() : new Begun.Running();
    }

    /**
     * Tells what has become of a request, and begins nothing. It is empty if no request has the key.
     *
     * @param longest as for {@link #beginAtMostOnce}
     */
    public CompletionStage<Optional<Begun>> find(ApiKey key, String idempotencyKey, Duration longest) {
        Instant now = clock.instant();
        String select =
                "SELECT true, status, sealed_body, begun_at FROM catalog.answer" + OF_REQUEST + " AND begun_at >= ?";
        Queries.Reader<Begun> before =
                row -> before(row, SealedColumn.ANSWER.placeOf(key.id(), idempotencyKey), now.minus(longest));
        return sql.of(key.requester())
                .transaction(
                        connection -> first(connection, select, before, key.id(), idempotencyKey, now.minus(KEPT)));
    }

    public CompletionStage<Done> finish(ApiKey key, String idempotencyKey, int status, String body) {
        String finish = "UPDATE catalog.answer SET status = ?, sealed_body = ?" + OF_REQUEST;
        return sql.of(key.requester()).change(connection -> {
            byte[] sealed = masterKey.seal(connection, body, SealedColumn.ANSWER.placeOf(key.id(), idempotencyKey));
            update(connection, finish, status, sealed, key.id(), idempotencyKey);
        });
    }

    /** Forgets a request that has failed for a transient reason, so that its repetition counts as the first. */
    public CompletionStage<Done> forget(ApiKey key, String idempotencyKey) {
        return sql.of(key.requester()).update("DELETE FROM catalog.answer" + OF_REQUEST, key.id(), idempotencyKey);
    }
}
