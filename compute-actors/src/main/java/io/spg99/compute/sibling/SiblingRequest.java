package io.spg99.compute.sibling;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a session asks about another database of its tenant.
 *
 * @param id       is random, and stays the same when the request is sent again
 * @param caller   the ID of the session's database; for {@link Kind#OPEN}, the tenant's {@code pg_user}
 * @param database the name of the database in question; for {@link Kind#LIST}, the name after which the page begins
 * @param options  those of the statement, by PostgreSQL's names; a value is empty if the option has none
 * @param loginId  the session's temporary login; it is no option, because release 0.6.0 refuses unknown ones
 */
public record SiblingRequest(
        String id, String caller, Kind kind, String database, Map<String, String> options, Optional<String> loginId) {

    public enum Kind {
        LIST,
        CREATE,
        /** Its options are {@code force} and {@code if_exists}. */
        DROP,
        /** The option {@code to} has the new name. */
        RENAME,
        /** Changes {@code is_template}, {@code allow_connections} or {@code connection_limit}. */
        ALTER,
        /**
         * Runs the option {@code sql} in the database, or tries the option {@link SiblingRequest#CHECK} there and rolls
         * it back. The option {@code command} has the statement's tag.
         */
        RUN,
        /** Ends the sessions of the database. */
        DISCONNECT,
        /**
         * Creates {@code postgres} or {@code template1} for a login from the option {@code client}. For a role's login, the
         * option {@code verifier} has the SHA-256 of the verifier that it has proved.
         */
        OPEN,
        /**
         * Checks that the role {@code name} may be treated as {@code action} says: drop, reassign, rename {@code to}, or
         * replace and reuse, which are {@code CREATE ROLE} with and without a password. The action privilege asks whether the
         * role has one of the {@code privileges} on the database.
         */
        ROLE,
        /** Lists the roles of the other databases. */
        LIST_ROLES,
        /** Lists the clients that the session's own database has at the Gateways. */
        LIST_CLIENTS
    }

    /** This option names the session's role, unless that is the tenant's user. */
    public static final String AS_ROLE = "spg99.role";

    /** This option says whether that role has {@code CREATEDB}. */
    public static final String CREATEDB = "spg99.createdb";

    /** This option has a statement that will run after the commit of the session's transaction. */
    public static final String CHECK = "check";

    private static final String SHARE = "share ";

    public SiblingRequest {
        options = Map.copyOf(options);
    }

    public SiblingRequest(String id, String caller, Kind kind, String database, Map<String, String> options) {
        this(id, caller, kind, database, options, Optional.empty());
    }

    /** Returns the roles of the caller's database to which a statement of the kind {@link Kind#RUN} gives rights. */
    public List<String> grantees() {
        return options.keySet().stream()
                .filter(option -> option.startsWith(SHARE))
                .map(option -> option.substring(SHARE.length()))
                .sorted()
                .toList();
    }

    /** Returns the options without those that describe the caller. */
    public Set<String> statementOptions() {
        return options.keySet().stream()
                .filter(option -> !option.equals(AS_ROLE) && !option.equals(CREATEDB))
                .collect(Collectors.toSet());
    }

    public boolean has(String option) {
        return options.containsKey(option);
    }

    /** Returns empty also for an option that is set to {@code DEFAULT}. */
    public Optional<String> option(String name) {
        return Optional.ofNullable(options.get(name)).filter(value -> !value.isEmpty());
    }

    @Override
    public String toString() {
        return "SiblingRequest[id=" + id + " caller=" + caller + " kind=" + kind + "]";
    }
}
