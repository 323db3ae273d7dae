package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Makes the keys of sign-ins. The caller has checked the provider's token, and that it matches the grants. A key is
 * made only from the revision of a grant that was matched.
 */
public final class SignIns {

    /** A choice of a grant, or the code for the command line, stays valid this long. */
    public static final Duration STEP_LIMIT = Duration.ofMinutes(5);

    /**
     * The limit is high, because each command of a CI job may sign in, and all jobs of a repository may have one
     * subject.
     */
    static final int MOST_KEYS = 10_000;

    /** A code is useless without the secret of the command that waits for it, so 64 bits are enough. */
    private static final int CODE_DIGITS = 16;

    public record LoginCode(String code, Instant expiresAt) {}

    /** @param revisions those of the grants that the person has matched */
    private record Matched(Person person, List<String> revisions) {}

    private record Browser(Matched matched, String grant, Instant signedInAt, Instant expiresAt) {}

    private final CatalogSql sql;
    private final Secrets secrets;
    private final Clock clock;

    public SignIns(CatalogSql sql, Secrets secrets, Clock clock) {
        this.sql = sql.of(GrantRows.SIGN_INS);
        this.secrets = secrets;
        this.clock = clock;
    }

    /** Makes the key of a CI job. */
    public CompletionStage<NewApiKey> forJob(Person job, Grant grant) {
        return sql.transaction(connection -> addKey(connection, job, grant, usualEnd(grant)));
    }

    /** Makes the key behind a Console session, for a person who has only this grant. */
    public CompletionStage<ApiKey> forBrowser(Person person, Grant grant) {
        return sql.transaction(
                connection -> addBrowserKey(connection, new Matched(person, List.of(grant.revision())), grant));
    }

    /** Remembers that the person may choose one of the grants, and returns the ticket for {@link #choose}. */
    public CompletionStage<String> offer(Person person, List<Grant> grants) {
        String ticket = secrets.id() + secrets.id();
        String insert = """
                INSERT INTO catalog.grant_choice VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (issuer, subject) DO UPDATE SET
                (hash, person, revisions, expires_at)
                = (excluded.hash, excluded.person, excluded.revisions, excluded.expires_at)""";
        return sql.transaction(connection -> {
            Instant now = clock.instant();
            update(connection, "DELETE FROM catalog.grant_choice WHERE expires_at <= ?", now);
            update(
                    connection,
                    insert,
                    Secrets.hash(ticket),
                    person.issuer(),
                    person.subject(),
                    person.name(),
                    grants.stream().map(Grant::revision).toList(),
                    now.plus(STEP_LIMIT));
            return ticket;
        });
    }

    /** Makes the key behind a Console session. Returns empty if the ticket has expired or was used. */
    public CompletionStage<Optional<ApiKey>> choose(String ticket, String grant) {
        byte[] hash = Secrets.hash(ticket);
        String select = "SELECT * FROM catalog.grant_choice WHERE hash = ? AND expires_at > ?";
        return sql.transaction(connection -> {
            Optional<Matched> found = first(connection, select, SignIns::matched, hash, clock.instant());
            if (found.isEmpty()) {
                return Optional.empty();
            }
            ApiKey key = addBrowserKey(connection, found.get(), named(connection, found.get(), grant));
            useUp(connection, "DELETE FROM catalog.grant_choice WHERE hash = ?", hash);
            return Optional.of(key);
        });
    }

    /**
     * Makes the code with which the command line gets a key of the same person. It replaces the browser's earlier code.
     *
     * @param challenge the hash of the command's secret
     * @return empty unless a sign-in in a browser has made the key; otherwise a key could make further ones
     */
    public CompletionStage<Optional<LoginCode>> confirm(ApiKey key, String challenge) {
        String digits = secrets.id().substring(0, CODE_DIGITS);
        LoginCode code = new LoginCode(digits.replaceAll("(....)(?!$)", "$1-"), now().plus(STEP_LIMIT));
        String update = "UPDATE catalog.browser_key SET code_hash = ?, code_expires_at = ? WHERE key_id = ?";
        return sql.transaction(
                connection -> update(connection, update, hash(digits, challenge), code.expiresAt(), key.id()) == 0
                        ? Optional.empty()
                        : Optional.of(code));
    }

    /**
     * Makes the key of the command line, which ends no later than that of the browser. Returns empty if the code is
     * wrong, has expired, was used, or was made for another challenge.
     *
     * @param grant any that the person has matched; empty for that of the browser
     */
    public CompletionStage<Optional<NewApiKey>> redeem(String code, String challenge, Optional<String> grant) {
        byte[] hash = hash(code, challenge);
        String select = """
                SELECT k.issuer, k.subject, k.person, k.name, k.created_at, k.expires_at, b.revisions
                FROM catalog.browser_key b JOIN catalog.api_key k ON k.id = b.key_id
                WHERE b.code_hash = ? AND least(b.code_expires_at, k.expires_at) > ?""";
        return sql.transaction(connection -> {
            Optional<Browser> found = first(connection, select, SignIns::browser, hash, clock.instant());
            if (found.isEmpty()) {
                return Optional.empty();
            }
            Browser browser = found.get();
            Grant chosen = named(connection, browser.matched(), grant.orElse(browser.grant()));
            Instant end = browser.signedInAt().plus(chosen.terms().keyLifetime());
            if (!end.isAfter(clock.instant())) {
                throw new CatalogConflict(
                        "the sign-in is older than this grant's keys last: log out of the Console, and sign in again");
            }
            NewApiKey key = addKey(
                    connection,
                    browser.matched().person(),
                    chosen,
                    end.isBefore(browser.expiresAt()) ? end : browser.expiresAt());
            useUp(connection, "UPDATE catalog.browser_key SET code_hash = NULL WHERE code_hash = ?", hash);
            return Optional.of(key);
        });
    }

    /** Revokes the key if a sign-in in a browser has made it. Any other key is still in use outside the browser. */
    public CompletionStage<Done> logOut(String keyId) {
        return sql.update(
                "DELETE FROM catalog.api_key k USING catalog.browser_key b WHERE k.id = b.key_id AND k.id = ?", keyId);
    }

    /** People may paste a code with spaces, without its hyphens, or in capitals. */
    private static byte[] hash(String code, String challenge) {
        return Secrets.hash(code.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "") + " " + challenge);
    }

    /** This comes last in its transaction, because a change of a grant locks the grant before its keys. */
    private static void useUp(Connection connection, String statement, byte[] hash) throws SQLException {
        if (update(connection, statement, hash) == 0) {
            throw new CatalogConflict("this sign-in was completed or revoked during the request: sign in again");
        }
    }

    private static Grant named(Connection connection, Matched matched, String name) throws SQLException {
        List<Grant> grants = GrantRows.current(connection, matched.revisions());
        String others = grants.stream().map(Grant::name).collect(Collectors.joining(", "));
        return grants.stream()
                .filter(grant -> grant.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new CatalogConflict("that grant does not apply to you, or has changed since your"
                        + " sign-in: sign in again" + (others.isEmpty() ? "" : ", or choose from " + others)));
    }

    private ApiKey addBrowserKey(Connection connection, Matched matched, Grant grant) throws SQLException {
        ApiKey key =
                addKey(connection, matched.person(), grant, usualEnd(grant)).key();
        update(connection, "INSERT INTO catalog.browser_key VALUES (?, ?)", key.id(), matched.revisions());
        return key;
    }

    private Instant usualEnd(Grant grant) {
        return now().plus(grant.terms().keyLifetime());
    }

    private Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MILLIS);
    }

    private NewApiKey addKey(Connection connection, Person person, Grant grant, Instant end) throws SQLException {
        Grant.Terms terms = grant.terms();
        String lock = "SELECT FROM catalog.sign_in_grant WHERE revision = ? FOR SHARE";
        if (!GrantRows.lockScope(connection, terms) || !exists(connection, lock, grant.revision())) {
            throw new CatalogConflict("the grant was changed or deleted during this sign-in: sign in again");
        }
        String count = "SELECT count(*) FROM catalog.api_key"
                + " WHERE grant_id IS NOT NULL AND issuer = ? AND subject = ? AND expires_at > ?";
        if (one(connection, count, Queries.NUMBER, person.issuer(), person.subject(), now()) >= MOST_KEYS) {
            throw new CatalogLimit("this person or job has reached the limit of " + MOST_KEYS
                    + " valid keys: sign in once with 'spg99 login', or give the grant's keys a shorter lifetime");
        }
        // Branch keys with the same name share their branches, so each key of a grant finds those of the earlier ones.
        ApiKey key = new ApiKey(
                secrets.id(),
                grant.name(),
                terms.scope(),
                terms.tenantId(),
                terms.tenant(),
                terms.permissions(),
                now(),
                Optional.of(end),
                Optional.empty(),
                terms.parent(),
                Optional.of(terms.limits()),
                Optional.of(
                        new ApiKey.SignIn(grant.id(), person.issuer(), person.subject(), person.name(), person.run())));
        String secret = secrets.apiKey();
        ApiKeyRows.insert(connection, key, secret, "");
        return new NewApiKey(key, secret);
    }

    private static Matched matched(ResultSet row) throws SQLException {
        return new Matched(
                new Person(
                        row.getString("issuer"), row.getString("subject"), row.getString("person"), Optional.empty()),
                List.of((String[]) row.getArray("revisions").getArray()));
    }

    private static Browser browser(ResultSet row) throws SQLException {
        return new Browser(
                matched(row),
                row.getString("name"),
                row.getTimestamp("created_at").toInstant(),
                row.getTimestamp("expires_at").toInstant());
    }
}
