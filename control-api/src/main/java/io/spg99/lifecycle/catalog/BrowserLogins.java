package io.spg99.lifecycle.catalog;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Browsers that act for the holder of an API key without having it. A session is a sealed note of the key's id, which
 * is worth nothing once the key is revoked. The catalog stores only the sessions whose user has logged out.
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

    /** @param id the hash of the sealed note; nobody can log in with it */
    public record Session(String id, String keyId, Instant expiresAt) {}

    /** Reads a cookie. Returns empty if the session has expired or is none of ours. It may have been ended. */
    public Optional<Session> read(String cookie) {
        try {
            byte[] sealed = Base64.getUrlDecoder().decode(cookie);
            String[] note = masterKey.open(sealed, PLACE).split(" ", 2);
            // Several texts decode to the same bytes, so the id is made from the bytes.
            String id = HexFormat.of().formatHex(Secrets.hash(HexFormat.of().formatHex(sealed)));
            return Optional.of(new Session(id, note[1], Instant.ofEpochSecond(Long.parseLong(note[0]))))
                    .filter(this::isUnexpired);
        } catch (IllegalArgumentException | IllegalStateException e) {
            return Optional.empty();
        }
    }

    /** The id of the key in a cookie that {@link #read} accepts. */
    public Optional<String> keyOf(String cookie) {
        return read(cookie).map(Session::keyId);
    }

    private boolean isUnexpired(Session session) {
        return !session.expiresAt().isBefore(clock.instant());
    }

    /** Ends a session on all nodes. */
    public CompletionStage<Done> end(Session session) {
        return sql.transaction(connection -> {
            try (PreparedStatement clean =
                            connection.prepareStatement("DELETE FROM catalog.ended_session WHERE expires_at < ?");
                    PreparedStatement insert =
                            connection.prepareStatement("INSERT INTO catalog.ended_session (id, expires_at)"
                                    + " VALUES (?, ?) ON CONFLICT DO NOTHING")) {
                clean.setTimestamp(1, Timestamp.from(clock.instant()));
                clean.executeUpdate();
                insert.setString(1, session.id());
                insert.setTimestamp(2, Timestamp.from(session.expiresAt()));
                insert.executeUpdate();
                return Done.getInstance();
            }
        });
    }

    /** Returns those of the sessions that have neither expired nor been ended. Their keys are not checked. */
    public CompletionStage<Set<Session>> stillOpen(Set<Session> sessions) {
        if (sessions.isEmpty()) {
            return CompletableFuture.completedStage(Set.of());
        }
        return sql.transaction(connection -> {
            Set<String> ended = new HashSet<>();
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT id FROM catalog.ended_session WHERE id = ANY (?)")) {
                select.setArray(
                        1,
                        connection.createArrayOf(
                                "text", sessions.stream().map(Session::id).toArray()));
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        ended.add(rows.getString(1));
                    }
                }
            }
            return sessions.stream()
                    .filter(session -> isUnexpired(session) && !ended.contains(session.id()))
                    .collect(Collectors.toSet());
        });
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
