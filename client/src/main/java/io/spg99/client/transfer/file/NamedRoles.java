package io.spg99.client.transfer.file;

import io.spg99.client.transfer.dump.DumpStatement;
import io.spg99.pgwire.SqlSplitter.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the roles that a statement needs. A dump names its roles, but does not define them. */
final class NamedRoles {

    private NamedRoles() {}

    static List<String> in(DumpStatement statement) {
        List<String> roles = new ArrayList<>();
        if (StatementTreatment.isPrivilege(statement)) {
            Stream.of("FOR ROLE", statement.contains("REVOKE") ? "FROM" : "TO", "GRANTED BY")
                    .forEach(words -> roles.addAll(after(statement, words)));
        } else if (statement.startsWith("ALTER ROLE")) {
            roles.addAll(after(statement, "ALTER ROLE"));
        } else if (statement.startsWith("ALTER")
                && statement.has(statement.tokens().size() - 3, "OWNER TO")
                && !statement.contains("RENAME")) {
            roles.addAll(from(statement, statement.tokens().size() - 1));
        } else if (statement.startsWith("CREATE POLICY")) {
            roles.addAll(after(statement, "TO"));
        } else if (statement.startsWith("CREATE USER MAPPING")) {
            roles.addAll(after(statement, "FOR"));
        } else if (statement.startsWith("CREATE SCHEMA") || statement.startsWith("SET SESSION AUTHORIZATION")) {
            roles.addAll(after(statement, "AUTHORIZATION"));
        } else if (statement.startsWith("SET ROLE")) {
            roles.addAll(after(statement, "ROLE"));
        }
        return roles;
    }

    private static List<String> after(DumpStatement statement, String words) {
        int index = statement.indexOf(words);
        return index < 0 ? List.of() : from(statement, index + words.split(" ", -1).length);
    }

    /** Reads a list with commas. */
    private static List<String> from(DumpStatement statement, int first) {
        List<String> roles = new ArrayList<>();
        for (int i = first; i == first || statement.has(i - 1, ","); i += 2) {
            boolean keyword = statement.is(i, Kind.WORD)
                    && statement.value(i).matches("public|default|all|user|current_user|current_role|session_user");
            if (!keyword && !statement.value(i).isEmpty()) {
                roles.add(statement.value(i));
            }
        }
        return roles;
    }
}
