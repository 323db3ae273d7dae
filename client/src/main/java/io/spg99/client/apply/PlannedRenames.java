package io.spg99.client.apply;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Plans the renames that the field {@code renamed_from} asks for. */
final class PlannedRenames {

    static final String FIELD = "renamed_from";

    private static final String FROM = "from ";

    private PlannedRenames() {}

    /** @param existing the tenant's databases by name; it gets the new names, as keys and as those of parents */
    static List<PlannedChange> plan(DesiredState.Tenant tenant, Map<String, Json> existing) {
        Set<String> named = new HashSet<>();
        for (DesiredState.Database database : tenant.databases()) {
            named.add(database.name());
            database.parent().ifPresent(named::add);
        }
        List<PlannedChange> changes = new ArrayList<>();
        Map<String, String> newNames = new HashMap<>();
        for (DesiredState.Database database : tenant.databases()) {
            database.formerName().ifPresent(former -> {
                String name = tenant.name() + "/" + database.name();
                if (!named.add(former)) {
                    throw Failure.failed("the file also uses its former name '%s'".formatted(former))
                            .about(name);
                }
                Json found = existing.remove(former);
                requireOne(name, former, found != null, existing.containsKey(database.name()));
                if (found != null) {
                    existing.put(database.name(), found);
                    newNames.put(found.text("id"), database.name());
                    changes.add(new PlannedChange(
                            Kind.RENAME_DATABASE,
                            name,
                            FROM + former,
                            DatabaseName.pathById(found) + "/rename",
                            Json.object().with("name", database.name())));
                }
            });
        }
        for (Json database : existing.values()) {
            String parent = newNames.get(database.text("parent_id"));
            if (parent != null) {
                database.with("parent", parent);
            }
        }
        return changes;
    }

    /** Returns the {@code TENANT/DB} that one of the changes gives to a database. */
    static Optional<String> newName(List<PlannedChange> changes, String tenant, String database) {
        return changes.stream()
                .filter(change -> change.kind() == Kind.RENAME_DATABASE
                        && change.details().equals(FROM + database))
                .map(PlannedChange::name)
                .filter(name -> name.startsWith(tenant + "/"))
                .findAny();
    }

    /** A mistyped name must not give a customer an empty database, and let --prune delete the real one. */
    private static void requireOne(String name, String former, boolean hasFormer, boolean hasNew) {
        if (hasFormer == hasNew) {
            String problem = hasNew
                    ? "it exists, and so does '%s': remove '%s', or delete one of them"
                    : "neither it nor '%s' exists: correct '%s', or remove that to create the database";
            throw Failure.failed(problem.formatted(former, FIELD)).about(name);
        }
    }
}
