package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.transfer.dump.DumpStatement;
import io.spg99.client.transfer.dump.ScriptItem;
import io.spg99.client.transfer.dump.ScriptReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The roles in an export. The format of pg_dump has no place for them, so they follow the comment of the database as
 * SQL statements, without their passwords. Any pg_restore can restore that comment, and an import takes them out.
 */
public final class ExportedRoles {

    private static final String HEADER = "-- The roles of this database, from spg99 db export:\n";

    private final List<Role> roles = new ArrayList<>();
    private final List<RoleMembership> memberships = new ArrayList<>();

    private ExportedRoles() {}

    /** Returns the statements, or the empty string if the owner is the only role. It must be the owner's session. */
    public static String write(Connection database, String owner) throws SQLException {
        List<String> statements = new ArrayList<>();
        for (Role role : Role.all(database)) {
            if (!Roles.isReserved(role.name()) && !role.name().equals(owner)) {
                statements.add(role.withoutPassword().creation().getFirst());
            }
        }
        if (statements.isEmpty()) {
            return "";
        }
        for (RoleMembership membership : RoleMembership.all(database)) {
            if (membership.member().equals(owner)) {
                if (membership.inherit()) {
                    statements.add("GRANT " + Quoting.identifier(membership.role()) + " TO CURRENT_USER");
                }
            } else if (!Roles.isReserved(membership.member())
                    && !membership.role().equals(owner)) {
                statements.add(membership.grant());
            }
        }
        return HEADER + String.join(";\n", statements) + ";";
    }

    /** Returns the comment that the exported database has had. */
    public static String without(String comment) {
        int header = comment.lastIndexOf(HEADER);
        return header < 0 ? comment : comment.substring(0, header).stripTrailing();
    }

    /** Returns empty if the comment is not that of an export with roles. */
    public static Optional<ExportedRoles> in(String comment) throws IOException {
        int header = comment.lastIndexOf(HEADER);
        if (header < 0) {
            return Optional.empty();
        }
        ExportedRoles found = new ExportedRoles();
        ScriptReader script = new ScriptReader(
                new ByteArrayInputStream(comment.substring(header).getBytes(StandardCharsets.UTF_8)));
        for (Optional<ScriptItem> item = script.next(); item.isPresent(); item = script.next()) {
            if (item.get() instanceof DumpStatement statement) {
                found.add(statement);
            }
        }
        return Optional.of(found);
    }

    private void add(DumpStatement statement) {
        if (statement.startsWith("CREATE ROLE")) {
            roles.add(Role.parse(statement));
        } else if (statement.has(2, "TO CURRENT_USER")) {
            memberships.add(new RoleMembership(statement.value(1), Roles.OWNER, false, true, true));
        } else if (statement.startsWith("GRANT")) {
            memberships.add(new RoleMembership(
                    statement.value(1),
                    statement.value(3),
                    statement.contains("ADMIN true"),
                    statement.contains("INHERIT true"),
                    statement.contains("SET true")));
        }
    }

    /** @param named the roles that the dump's statements name */
    public Roles with(Collection<String> named) {
        return Roles.defined(roles, memberships, named);
    }
}
