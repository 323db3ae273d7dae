package io.spg99.control.operation;

import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.Refused;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.setting.TemporaryCopy;
import io.spg99.storage.agent.AgentSession;
import java.util.Map;

/** Decides which names a caller may give to a database, by a creation, a rename or an undelete. */
final class DatabaseNames {

    static final String EMPTY_TEMPLATE = "template0";
    static final String DEFAULT_TEMPLATE = "template1";

    private DatabaseNames() {}

    /** Each PostgreSQL server has these databases, so tools log in to them or copy them without being told to. */
    static boolean isStandard(String name) {
        return MaintenanceDatabases.NAMES.contains(name) || name.equals(EMPTY_TEMPLATE);
    }

    static void requireValid(String name) {
        if (!ObjectName.isValid(name)) {
            throw refusal(Refused.Kind.INVALID_NAME, name, "the new name is invalid: " + ObjectName.RULE);
        }
        if (name.equals(TenantDirectory.CONSOLE) || name.equals(AgentSession.DATABASE)) {
            String holder = name.equals(TenantDirectory.CONSOLE) ? "admin console" : "platform";
            throw refusal(
                    Refused.Kind.RESERVED_NAME,
                    name,
                    "the name \"" + name + "\" is reserved for the " + holder + ": choose another");
        }
    }

    static void require(Caller caller, String name) {
        requireValid(name);
        switch (caller) {
            case Caller.Key holder -> {
                // The key's holder could otherwise put a role into each database that the tenant creates later.
                if (holder.key().isBranchKey() && isStandard(name)) {
                    throw BranchKeyRules.refusal(
                            holder.key(), "use the name \"" + name + "\", which the tenant's tools rely on");
                }
            }
            case Caller.Session session -> {
                // For SQL, these databases exist even before their first login.
                if (isStandard(name)) {
                    throw Refused.nameTaken(name);
                }
            }
            case Caller.FirstLogin login -> {
                if (!MaintenanceDatabases.NAMES.contains(name)) {
                    throw Refused.noDatabase(name);
                }
            }
        }
    }

    /** The deletion of a temporary copy is final, so any key could otherwise purge a branch by giving it such a name. */
    static void requireNotTemporary(DatabaseSpec database, String name) {
        if (!name.equals(database.name()) && TemporaryCopy.hasNameOfOne(database.withName(name))) {
            throw refusal(
                    Refused.Kind.RESERVED_NAME,
                    name,
                    "the name \"" + name + "\" is reserved for temporary branches: choose another");
        }
    }

    private static Refused refusal(Refused.Kind kind, String name, String message) {
        return new Refused(kind, message, Map.of("field", "name"), Refused.Words.of(name));
    }
}
