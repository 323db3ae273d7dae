package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Durations;
import io.spg99.lifecycle.model.Retention;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Reads the fields {@code history_retention} and {@code expires_at} of a request. */
final class RetentionFields {

    static final String HISTORY = "history_retention";
    static final String EXPIRY = "expires_at";

    private static final String HISTORY_RULE =
            "must be 0, or a duration with a unit like \"12h\" or \"7d\", of at most "
                    + Retention.LONGEST_HISTORY.toDays() + " days";
    private static final String EXPIRY_RULE = "must be a time in the future like 2099-12-31T09:00:00Z,"
            + " a duration like \"24h\" or \"in 2 days\", or null for no expiry";

    private RetentionFields() {}

    static Retention of(DatabaseView view) {
        String text = view.history().historyRetention();
        return new Retention(
                duration(text)
                        .orElseThrow(() -> new IllegalStateException(
                                "a database shows an unreadable history_retention: text=" + text)),
                view.history().expiresAt());
    }

    /** Returns the retention of a new database. */
    static Retention initial(JsonBody body) {
        return read(body, Retention.DEFAULT);
    }

    /** @throws ApiError 403 if the change destroys data and the key may not delete */
    static Retention changed(ApiRequest request, Retention before) {
        Retention after = read(request.body(), before);
        if (after.history().compareTo(before.history()) < 0) {
            KeyRights.require(request.key(), Permission.CAN_DELETE, "a shorter history_retention deletes history");
        }
        if (after.expiresAt().orElse(Instant.MAX).isBefore(before.expiresAt().orElse(Instant.MAX))) {
            KeyRights.require(request.key(), Permission.CAN_DELETE, "a new or earlier expires_at deletes the database");
        }
        return after;
    }

    private static Retention read(JsonBody body, Retention before) {
        Duration history = body.value(HISTORY, text -> duration(text).filter(RetentionFields::isAllowed), HISTORY_RULE)
                .orElse(before.history());
        return new Retention(
                history, body.isNull(EXPIRY) ? Optional.empty() : expiry(body).or(before::expiresAt));
    }

    /** Returns empty if the field is missing or null. */
    static Optional<Instant> expiry(JsonBody body) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        return body.value(EXPIRY, text -> Times.parseFuture(text, now).filter(now::isBefore), EXPIRY_RULE);
    }

    private static Optional<Duration> duration(String text) {
        return text.strip().equals("0") ? Optional.of(Duration.ZERO) : Durations.parse(text);
    }

    /** A view shows whole seconds, and the next change reads the retention from the view. */
    private static boolean isAllowed(Duration history) {
        return history.compareTo(Retention.LONGEST_HISTORY) <= 0 && history.toNanosPart() == 0;
    }
}
