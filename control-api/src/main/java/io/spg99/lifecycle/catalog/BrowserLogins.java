package io.spg99.lifecycle.catalog;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Browsers that act for the holder of an API key without having it. A session is a sealed note of the key's id: nothing of it is stored
 * here, and it is worth nothing once the key is revoked.
 */
public final class BrowserLogins {

    public static final Duration SESSION = Duration.ofDays(7);

    private static final Duration LINK = Duration.ofHours(12);

    /** What a session is sealed for: no other secret opens as one. */
    private static final String PLACE = "browser session";

    private final Sql sql;
    private final MasterKey masterKey;
    private final Secrets secrets;
    private final Clock clock;

    BrowserLogins(Sql sql, MasterKey masterKey, Secrets secrets, Clock clock) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.secrets = secrets;
        this.clock = clock;
    }

    /** For a cookie. */
    public String session(ApiKey key) {
        String note = clock.instant().plus(SESSION).getEpochSecond() + " " + key.id();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(masterKey.seal(note, PLACE));
    }

    /** Id of the session's key; empty if it is over, or none of ours. */
    public Optional<String> keyOf(String session) {
        try {
            String[] note = masterKey
                    .open(Base64.getUrlDecoder().decode(session), PLACE)
                    .split(" ", 2);
            boolean over = Instant.ofEpochSecond(Long.parseLong(note[0])).isBefore(clock.instant());
            return over ? Optional.empty() : Optional.of(note[1]);
        } catch (IllegalArgumentException | IllegalStateException e) {
            return Optional.empty();
        }
    }

    /** A word that logs a browser in, once, within some hours. */
    public CompletionStage<String> link(ApiKey key) {
        String word = secrets.id() + secrets.id();
        Instant now = clock.instant();
        return sql.transaction(connection -> {
            try (PreparedStatement clean =
                            connection.prepareStatement("DELETE FROM catalog.login_link WHERE expires_at < ?");
                    PreparedStatement insert = connection.prepareStatement(
                            "INSERT INTO catalog.login_link (hash, key_id, expires_at) VALUES (?, ?, ?)")) {
                clean.setTimestamp(1, Timestamp.from(now));
                clean.executeUpdate();
                insert.setBytes(1, Secrets.hash(word));
                insert.setString(2, key.id());
                insert.setTimestamp(3, Timestamp.from(now.plus(LINK)));
                insert.executeUpdate();
                return word;
            }
        });
    }

    /** Id of the key that such a word was made for; empty the second time. */
    public CompletionStage<Optional<String>> use(String word) {
        return sql.transaction(connection -> {
            try (PreparedStatement delete = connection.prepareStatement(
                    "DELETE FROM catalog.login_link WHERE hash = ? AND expires_at > ? RETURNING key_id")) {
                delete.setBytes(1, Secrets.hash(word));
                delete.setTimestamp(2, Timestamp.from(clock.instant()));
                try (ResultSet row = delete.executeQuery()) {
                    return row.next() ? Optional.of(row.getString(1)) : Optional.<String>empty();
                }
            }
        });
    }
}
