package io.spg99.client.transfer.file;

import io.spg99.client.transfer.dump.DumpStatement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the roles whose policies did not apply to the source's owner, as far as a dump without memberships tells. */
final class PolicyRoles {

    private static final String SUPERUSER = "postgres";

    /** @param tableOwner the empty string if the dump has no owners */
    private record Use(String role, String tableOwner) {}

    private final Map<String, String> tableOwners = new HashMap<>();
    private final Set<Use> uses = new HashSet<>();

    void add(DumpStatement statement) {
        if (statement.startsWith("ALTER TABLE")) {
            NamedRoles.in(statement).forEach(owner -> tableOwners.put(statement.qualifiedName(2), owner));
        } else if (statement.startsWith("CREATE POLICY")) {
            String owner = tableOwners.getOrDefault(statement.qualifiedName(4), "");
            NamedRoles.in(statement).forEach(role -> uses.add(new Use(role, owner)));
        }
    }

    /** A superuser has seen all rows of its tables, so no policy can show the owner more of those. */
    List<String> withheld(Optional<String> databaseOwner) {
        return uses.stream()
                .filter(use -> !use.role().equals(use.tableOwner()) && !databaseOwner.equals(Optional.of(use.role())))
                .filter(use -> !(use.tableOwner().equals(SUPERUSER)
                        && databaseOwner.orElse(SUPERUSER).equals(SUPERUSER)))
                .map(Use::role)
                .toList();
    }
}
