package io.spg99.compute.role;

/**
 * A role as the catalog has it for one database.
 *
 * @param id stays the same in all databases and over a rename; it begins with the ID of the role's first database
 * @param everywhere whether each of the tenant's databases with {@code shared_roles} has it
 */
public record SharedRole(String id, Way way, boolean everywhere, RoleDefinition definition) {

    /** Says why the database has the role. Among roles of one name, the one whose way is listed first here wins. */
    public enum Way {
        /** The role was created in this database. */
        FIRST,
        /** A statement has given it to this database, or the database has it from a template or a predecessor. */
        RECEIVED,
        /** It is a role of {@code postgres}. */
        EVERYWHERE,
        /** This database is {@code postgres}, which lists all shared roles of its tenant. */
        LISTED
    }

    public String name() {
        return definition.name();
    }

    public String firstDatabaseId() {
        return id.substring(0, id.indexOf('/'));
    }
}
