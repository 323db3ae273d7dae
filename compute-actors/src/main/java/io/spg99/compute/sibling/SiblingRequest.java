package io.spg99.compute.sibling;

import java.util.Map;
import java.util.Optional;

/**
 * What a session asks about another database of its tenant.
 *
 * @param id       is random, and stays the same when the request is sent again
 * @param caller   the ID of the session's database; for {@link Kind#OPEN}, the tenant's {@code pg_user}
 * @param database the name of the database in question; for {@link Kind#LIST}, the name after which the page begins
 * @param options  those of the statement, by PostgreSQL's names; a value is empty if the option has none
 */
public record SiblingRequest(String id, String caller, Kind kind, String database, Map<String, String> options) {

    public enum Kind {
        LIST,
        CREATE,
        /** Its options are {@code force} and {@code if_exists}. */
        DROP,
        /** The option {@code to} has the new name. */
        RENAME,
        /** Changes {@code is_template}, {@code allow_connections} or {@code connection_limit}. */
        ALTER,
        /** Runs the option {@code sql} in the database. The option {@code command} has the statement's tag. */
        RUN,
        /** Ends the sessions of the database. */
        DISCONNECT,
        /** Creates {@code postgres} or {@code template1} for a login from the option {@code client}. */
        OPEN
    }

    public SiblingRequest {
        options = Map.copyOf(options);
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
