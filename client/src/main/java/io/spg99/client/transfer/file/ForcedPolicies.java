package io.spg99.client.transfer.file;

import io.spg99.client.transfer.CommonFindings;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.dump.DumpStatement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Finds the tables of a dump whose policies would give the new owner other rows than they gave the source's. */
final class ForcedPolicies {

    private static final Pattern NAME_OF_USER = Pattern.compile("(?i)\\b(CURRENT_USER|SESSION_USER|CURRENT_ROLE)\\b");

    private final Map<String, String> owners = new HashMap<>();
    private final Set<String> enabled = new HashSet<>();
    private final Set<String> forced = new TreeSet<>();
    private final Set<String> byName = new HashSet<>();

    void add(DumpStatement statement) {
        if (statement.startsWith("ALTER TABLE")) {
            String table = statement.qualifiedName(statement.has(2, "ONLY") ? 3 : 2);
            NamedRoles.in(statement).forEach(owner -> owners.put(table, owner));
            if (statement.contains("ENABLE ROW LEVEL SECURITY")) {
                enabled.add(table);
            }
            if (statement.contains("NO FORCE ROW LEVEL SECURITY")) {
                forced.remove(table);
            } else if (statement.contains("FORCE ROW LEVEL SECURITY")) {
                forced.add(table);
            }
        } else if (statement.startsWith("CREATE POLICY")
                && NAME_OF_USER.matcher(statement.text()).find()) {
            byName.add(statement.qualifiedName(4));
        }
    }

    /** A dump has no attributes of roles, so only an owner's name tells that it has bypassed all policies. */
    List<ImportFinding> findings(Optional<String> databaseOwner) {
        List<String> hidden = new ArrayList<>();
        List<String> named = new ArrayList<>();
        for (String table : forced.stream().filter(enabled::contains).toList()) {
            if (Roles.isAdministratorElsewhere(databaseOwner.orElse(owners.getOrDefault(table, "")))) {
                hidden.add(table);
            } else if (byName.contains(table)) {
                named.add(table);
            }
        }
        List<ImportFinding> findings = new ArrayList<>(CommonFindings.hiddenRows(hidden));
        findings.addAll(CommonFindings.rowsByName(named));
        return findings;
    }
}
