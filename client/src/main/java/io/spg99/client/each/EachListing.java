package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists databases for {@code spg99 each}, and knows their parents and branches. A filtered listing lacks most of those,
 * so they are asked for one by one, and no request grows with the databases that the filter leaves out.
 */
final class EachListing {

    private static final String ALL = "/v2/dbs?sort=created_at";

    /** A question that the first rows answer asks for this many at a time. */
    private static final int SHORT_PAGE = 100;

    /** For more names than this, a whole listing is quicker than a request for each. */
    private static final int MOST_SINGLE_NAMES = 500;

    private final Call call;
    private final EachFilter filter;

    /** The databases that the listings have seen, by ID. */
    private final Map<String, Selected> listed = new HashMap<>();

    /** The parents that a filter has left out, by ID; empty for a deleted one. */
    private final Map<String, Optional<Selected>> unlisted = new HashMap<>();

    /** The deleted databases by tenant and ID, of the tenants for which they were needed. */
    private final Map<String, Map<String, Selected>> deleted = new HashMap<>();

    /** The IDs of the databases that have listed branches. */
    private final Set<String> parents = ConcurrentHashMap.newKeySet();

    EachListing(Call call, EachFilter filter) {
        this.call = call;
        this.filter = filter;
    }

    /** Gives the databases of one tenant that pass the filter. */
    void ofTenant(String tenant, Consumer<Json> action) {
        list(Api.path("v2", "tenants", tenant, "dbs"), action);
    }

    /** Gives the databases that pass the filter, of the tenants whose names are wanted. */
    void ofTenants(Predicate<String> wanted, Consumer<Json> action) {
        if (filter.isEmpty()) {
            tenants(wanted).forEach(tenant -> ofTenant(tenant, action));
        } else {
            list(ALL, database -> {
                if (wanted.test(database.text("tenant"))) {
                    action.accept(database);
                }
            });
        }
    }

    private List<String> tenants(Predicate<String> wanted) {
        List<String> names = new ArrayList<>();
        call.api().forEach("/v2/tenants", tenant -> {
            if (!isDeleting(tenant) && wanted.test(tenant.text("name"))) {
                names.add(tenant.text("name"));
            }
        });
        return names;
    }

    private void list(String path, Consumer<Json> action) {
        unlisted.clear();
        filter.list(path, database -> {
            if (!isDeleting(database)) {
                listed.put(database.text("id"), Selected.of(database));
                if (!DatabasePattern.isTemporary(database)) {
                    parents.add(database.text("parent_id"));
                }
                action.accept(database);
            }
        });
    }

    private static boolean isDeleting(Json object) {
        return object.text("state").equals("deleting");
    }

    /** Looks for names that a listing lacks. Returns those that exist, and whether each has the wanted labels. */
    Map<DatabaseName, Boolean> findUnlisted(Set<DatabaseName> names) {
        if (filter.isEmpty()) {
            return Map.of();
        }
        Map<DatabaseName, Boolean> found = new HashMap<>();
        Consumer<Json> take = database -> {
            DatabaseName name = Selected.of(database).name();
            if (names.contains(name) && !isDeleting(database)) {
                found.put(name, filter.labels().matches(database));
            }
        };
        if (names.size() <= MOST_SINGLE_NAMES) {
            names.forEach(name -> call.api().find(name.path()).ifPresent(take));
        } else {
            tenants(names.stream().map(DatabaseName::tenant).collect(Collectors.toSet())::contains)
                    .forEach(tenant -> call.api().forEach(Api.path("v2", "tenants", tenant, "dbs"), take));
        }
        return found;
    }

    /** Whether any database with the labels matches the pattern, changed or not. */
    boolean hasAny(DatabaseName pattern, Predicate<Json> matches) {
        String list = DatabasePattern.hasWildcard(pattern.tenant()) ? ALL : pattern.listPath();
        if (page(filter.labels().addTo(list), 0).stream().anyMatch(matches)) {
            return true;
        }
        String longestPart = Stream.of(pattern.toString().split("[*?]", -1))
                .max(Comparator.comparingInt(String::length))
                .orElse("");
        // A branch key cannot search, and has few databases.
        boolean maySearch =
                call.api().getIfAllowed(Api.query(ALL, "limit", "1")).isPresent();
        return hasAny(filter.labels().addTo(maySearch ? Api.query(ALL, "search", longestPart) : list), matches);
    }

    private boolean hasAny(String path, Predicate<Json> matches) {
        for (int offset = 0; ; offset += SHORT_PAGE) {
            List<Json> items = page(path, offset);
            if (items.stream().anyMatch(matches)) {
                return true;
            }
            if (items.size() < SHORT_PAGE) {
                return false;
            }
        }
    }

    private List<Json> page(String path, int offset) {
        return call.api()
                .get(Api.query(path, "limit", "" + SHORT_PAGE, "offset", "" + offset))
                .items("items");
    }

    /** Any thread may call it. Temporary branches do not count. */
    boolean hasBranches(Selected database) {
        return parents.contains(database.id())
                || (!filter.isEmpty()
                        && hasAny(
                                Api.query(database.name().listPath(), "parent", database.id()),
                                branch -> !isDeleting(branch) && !DatabasePattern.isTemporary(branch)));
    }

    /** Returns empty for a database that is no branch, or whose parent was deleted before the command. */
    Optional<Selected> parentOf(Selected branch) {
        Selected known = listed.get(branch.parentId());
        if (known != null || branch.parentId().isEmpty() || filter.isEmpty()) {
            return Optional.ofNullable(known);
        }
        return unlisted.computeIfAbsent(
                branch.parentId(),
                id -> call.api()
                        .find(new DatabaseName(branch.name().tenant(), id).path())
                        .filter(parent -> !isDeleting(parent))
                        .map(Selected::of));
    }

    /** Returns a deleted parent as it was at its end, unless it was purged. */
    Optional<Selected> deletedParentOf(Selected branch) {
        Map<String, Selected> ofTenant = deleted.computeIfAbsent(branch.name().tenant(), tenant -> {
            Map<String, Selected> found = new HashMap<>();
            call.api()
                    .forEach(
                            Api.query(branch.name().listPath(), "deleted", "true"),
                            database -> found.put(database.text("id"), Selected.of(database)));
            return found;
        });
        return Optional.ofNullable(ofTenant.get(branch.parentId()));
    }
}
