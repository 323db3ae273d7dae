package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.OwnerRights;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The roles whose privileges and policies apply to the owner of an imported database. The owner inherits from every
 * role that it creates, which it needs during the import, and gives that up at the end. It can still use SET ROLE.
 *
 * @param withheld the roles from which it does not inherit
 * @param predefined the roles of PostgreSQL itself from which it does
 */
public record OwnerInheritance(Set<String> withheld, Set<String> predefined) {

    private static final String ADMINISTERED = """
            SELECT rolname FROM pg_roles
            WHERE rolname !~ '^pg_' AND pg_has_role(oid, 'MEMBER WITH ADMIN OPTION')""";

    public OwnerInheritance {
        withheld = Set.copyOf(withheld);
        predefined = Set.copyOf(predefined);
    }

    /** Returns the statements that establish this inheritance in a database. */
    public List<String> statements(Connection target) throws SQLException {
        List<String> statements = new ArrayList<>();
        for (String role : SmallQueries.strings(target, ADMINISTERED)) {
            if (withheld.contains(role)) {
                statements.add(grant(role, false));
            }
        }
        predefined.forEach(role -> statements.add(grant(role, true)));
        return statements;
    }

    public void apply(TransferTarget target) {
        try (Connection connection = target.connect()) {
            SmallQueries.inTransaction(connection, statements(connection));
        } catch (SQLException e) {
            throw TransferFailure.of("cannot give the owner the memberships of the source's owner", e);
        }
    }

    /** Lets the owner inherit from all roles. */
    public static void takeAll(Connection connection) throws SQLException {
        OwnerRights.takeAll(connection, false);
    }

    private static String grant(String role, boolean inherit) {
        return "GRANT %s TO CURRENT_USER WITH INHERIT %b".formatted(Quoting.identifier(role), inherit);
    }
}
