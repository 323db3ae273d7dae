package io.spg99.control.rule;

import io.spg99.catalog.role.NewRoles;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.storage.MessageTooLargeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Says why an operation has failed. Code decides by the kind, and the message tells the user what to do. */
public final class Refused extends RuntimeException {

    public enum Kind {
        INVALID,
        INVALID_NAME,
        RESERVED_NAME,
        FORBIDDEN,
        NOT_FOUND,
        NAME_TAKEN,
        UNKNOWN_ROLE,
        PROTECTED,
        IS_TEMPLATE,
        IN_USE,
        CONFLICT,
        /** The settings are no longer those that the caller has read. */
        STALE,
        LIMIT,
        TOO_MANY,
        UNAVAILABLE,
        INTERNAL
    }

    /**
     * What a message in PostgreSQL's form needs. Each part may be empty.
     *
     * @param subject the database's name, or the refused verb for {@link Kind#PROTECTED}
     */
    public record Words(String subject, String detail, String hint) {

        public static final Words NONE = of("");

        public static Words of(String subject) {
            return new Words(subject, "", "");
        }
    }

    private static final String MISSING = "missing";

    private static final Logger LOG = LoggerFactory.getLogger(Refused.class);

    private final Kind kind;
    private final transient Map<String, ?> details;
    private final transient Words words;

    public Refused(Kind kind, String message, Map<String, ?> details, Words words) {
        super(message);
        this.kind = kind;
        this.details = Map.copyOf(details);
        this.words = words;
    }

    public static Refused of(Kind kind, String message) {
        return new Refused(kind, message, Map.of(), Words.NONE);
    }

    /** Classifies the failure of any step. It logs one that no user has caused. */
    public static Refused from(Throwable failure) {
        return switch (cause(failure)) {
            case Refused refused -> refused;
            case CatalogLimit limit -> of(Kind.LIMIT, String.valueOf(limit.getMessage()));
            case NewRoles.UnknownOwner unknown -> of(Kind.UNKNOWN_ROLE, String.valueOf(unknown.getMessage()));
            case CatalogConflict conflict ->
                conflict(String.valueOf(conflict.getMessage())).mentioning(conflict.mentions());
            case MasterKey.Unreadable unreadable ->
                conflict("this was stored under a master key that the platform no longer has: for a password,"
                        + " run 'spg99 tenant rotate', or 'spg99 db rotate' for a branch");
            case CatalogUnavailable unavailable -> {
                LOG.warn("catalog unavailable: {}", unavailable.getMessage());
                yield unavailable("the catalog is unavailable: try again in a moment");
            }
            case TimeoutException timeout ->
                unavailable("the request timed out: check whether it took effect before you retry");
            case MessageTooLargeException tooLarge ->
                unavailable(tooLarge.getMessage() + ": check whether the request took effect, and tell the operator");
            case Throwable other -> {
                String reference = UUID.randomUUID().toString();
                LOG.error("request failed: reference={}", reference, other);
                yield new Refused(
                        Kind.INTERNAL,
                        "internal error; give the operator this reference, which identifies it in the log: "
                                + reference,
                        Map.of("reference", reference),
                        Words.NONE);
            }
        };
    }

    /** Returns what is behind the wrappers of futures. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** @param field the part of the request that is wrong */
    public static Refused badField(String field, String message) {
        return badRequest(message, Map.of("field", field));
    }

    static Refused badRequest(String message, Map<String, ?> details) {
        return new Refused(Kind.INVALID, message, details, Words.NONE);
    }

    public static Refused forbidden(String message, Map<String, ?> details) {
        return new Refused(Kind.FORBIDDEN, message, details, Words.NONE);
    }

    /** Refuses a session, in PostgreSQL's words. */
    public static Refused denied(String verb, String detail, String hint) {
        return new Refused(
                Kind.FORBIDDEN, "permission denied to " + verb + " database", Map.of(), new Words("", detail, hint));
    }

    public static Refused notFound(String message) {
        return of(Kind.NOT_FOUND, message);
    }

    /** @param what tells a client which part of its request names nothing */
    public static Refused missing(String what, String message) {
        return new Refused(Kind.NOT_FOUND, message, Map.of(MISSING, what), Words.NONE);
    }

    public static Refused noTenant() {
        return missing("tenant", "there is no such tenant: GET /v2/tenants lists the tenants");
    }

    public static Refused noDatabase() {
        return noDatabase("");
    }

    public static Refused noDatabase(String name) {
        return new Refused(
                Kind.NOT_FOUND,
                "there is no such database in this tenant: GET …/dbs lists its databases",
                Map.of(MISSING, "database"),
                Words.of(name));
    }

    public static Refused nameTaken(String name) {
        return new Refused(
                Kind.NAME_TAKEN,
                String.valueOf(CatalogConflict.nameTaken(name).getMessage()),
                Map.of(),
                Words.of(name));
    }

    public static Refused conflict(String message) {
        return of(Kind.CONFLICT, message);
    }

    public static Refused limitExceeded(String message) {
        return of(Kind.LIMIT, message);
    }

    public static Refused unavailable(String message) {
        return of(Kind.UNAVAILABLE, message);
    }

    /**
     * Lists those of these routes, parameters and fields that the message names, so that a client can use its own
     * words.
     */
    public Refused mentioning(String... names) {
        return new Refused(
                kind, String.valueOf(getMessage()), withMentions(details, String.valueOf(getMessage()), names), words);
    }

    public static Map<String, ?> withMentions(Map<String, ?> details, String message, String... names) {
        List<String> named = Stream.of(names).filter(message::contains).toList();
        Map<String, Object> all = new HashMap<>(details);
        if (!named.isEmpty()) {
            all.put("mentions", named);
        }
        return all;
    }

    public Kind kind() {
        return kind;
    }

    public Map<String, ?> details() {
        return details;
    }

    public Words words() {
        return words;
    }
}
