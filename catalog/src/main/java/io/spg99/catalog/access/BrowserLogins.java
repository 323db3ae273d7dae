package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.update;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.fair.Requester;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Manages the sessions in which browsers act for an API key without having its secret. A session is the key's ID,
 * sealed, and is useless once the key is revoked. The catalog stores only the sessions whose user has logged out.
 */
public final class BrowserLogins {

    public static final Duration SESSION = Duration.ofDays(7);

    private static final Duration LINK = Duration.ofHours(12);

    /** A session is sealed for this place, so no other secret opens as a session. */
    private static final String PLACE = "browser session";

    private static final String SIGN_IN = "sign-in in a browser";

    private final CatalogSql sql;
    private final MasterKey masterKey;
    private final Secrets secrets;
    private final Clock clock;

    public BrowserLogins(CatalogSql sql, MasterKey masterKey, Secrets secrets, Clock clock) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.secrets = secrets;
        this.clock = clock;
    }

    /** Returns a session of this key, as the value of a cookie. */
    public String session(ApiKey key) {
        String note = clock.instant().plus(SESSION).getEpochSecond() + " " + key.id();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(masterKey.seal(note, PLACE));
    }

    /** @param id the hash of the sealed session; nobody can log in with it */
    public record Session(String id, String keyId, Instant expiresAt) {}

    /**
     * Reads a cookie. Returns empty if the session has expired or is not from this platform. It does not check for a
     * logout.
     */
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

    /** Seals what a browser keeps in a cookie while its user is at a provider. */
    public String sealSignIn(String content, Duration lifetime) {
        String note = clock.instant().plus(lifetime).getEpochSecond() + " " + content;
        return Base64.getUrlEncoder().withoutPadding().encodeToString(masterKey.seal(note, SIGN_IN));
    }

    /** Returns empty if the cookie has expired or is not from this platform. */
    public Optional<String> openSignIn(String cookie) {
        try {
            String[] note = masterKey
                    .open(Base64.getUrlDecoder().decode(cookie), SIGN_IN)
                    .split(" ", 2);
            return Long.parseLong(note[0]) > clock.instant().getEpochSecond() ? Optional.of(note[1]) : Optional.empty();
        } catch (IllegalArgumentException | IllegalStateException e) {
            return Optional.empty();
        }
    }

    private boolean isUnexpired(Session session) {
        return !session.expiresAt().isBefore(clock.instant());
    }

    /** Ends a session on all nodes. */
    public CompletionStage<Done> end(Session session) {
        String insert = "INSERT INTO catalog.ended_session (id, expires_at) VALUES (?, ?) ON CONFLICT DO NOTHING";
        return sql.change(connection -> {
            Instant certain = ClockRow.at(connection, clock.instant()).earliest();
            update(connection, "DELETE FROM catalog.ended_session WHERE expires_at < ?", certain);
            update(connection, insert, session.id(), session.expiresAt());
        });
    }

    /** Returns those of the sessions that have neither expired nor been ended. Their keys are not checked. */
    public CompletionStage<Set<Session>> stillOpen(Set<Session> sessions) {
        if (sessions.isEmpty()) {
            return completedStage(Set.of());
        }
        List<String> ids = sessions.stream().map(Session::id).toList();
        return sql.of(new Requester("unchecked sessions", ids.toString()))
                .query("SELECT id FROM catalog.ended_session WHERE id = ANY (?)", TEXT, ids)
                .thenApply(ended -> sessions.stream()
                        .filter(session -> isUnexpired(session) && !ended.contains(session.id()))
                        .collect(Collectors.toSet()));
    }

    /** Returns a token that logs a browser in once, within some hours. */
    public CompletionStage<String> link(ApiKey key) {
        String word = secrets.id() + secrets.id();
        Instant now = clock.instant();
        String insert = "INSERT INTO catalog.login_link (hash, key_id, expires_at) VALUES (?, ?, ?)";
        return sql.of(key.requester()).transaction(connection -> {
            update(connection, "DELETE FROM catalog.login_link WHERE expires_at < ?", now);
            update(connection, insert, Secrets.hash(word), key.id(), now.plus(LINK));
            return word;
        });
    }

    /** Uses a token of {@link #link} up, and returns the ID of its key. A second use returns empty. */
    public CompletionStage<Optional<String>> use(String word) {
        String delete = "DELETE FROM catalog.login_link WHERE hash = ? AND expires_at > ? RETURNING key_id";
        return sql.first(delete, TEXT, Secrets.hash(word), clock.instant());
    }
}
