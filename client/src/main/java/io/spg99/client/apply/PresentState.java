package io.spg99.client.apply;

import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import io.spg99.client.option.PostgresOptions;
import io.spg99.settings.DatabaseSetting;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Reads the tenants and databases of a platform from its lists, which wake nothing. */
final class PresentState {

    /** For more tenants, the list of all databases needs fewer requests than their own lists. */
    private static final int MOST_LISTS = 20;

    /** The other fields would take twice as much memory again. */
    private static final Set<String> FIELDS = Set.copyOf(DatabaseSetting.fieldsAnd(
            "id",
            "name",
            "tenant",
            "state",
            "parent",
            "parent_id",
            "prepared",
            "import",
            "scale_state",
            "current_profile",
            "target_profile",
            "min_profile_chosen",
            "max_profile_chosen",
            PostgresOptions.VERSION));

    private PresentState() {}

    static Map<String, Json> tenants(Api api) {
        Map<String, Json> tenants = new LinkedHashMap<>();
        api.forEach("/v2/tenants", tenant -> tenants.put(tenant.text("name"), tenant));
        return tenants;
    }

    /** Returns the databases of these existing tenants, by tenant and then by name. */
    static Map<String, Map<String, Json>> databases(Api api, Collection<String> tenants) {
        Map<String, Map<String, Json>> found = new HashMap<>();
        tenants.forEach(tenant -> found.put(tenant, new LinkedHashMap<>()));
        Consumer<Json> keep = database -> {
            Map<String, Json> ofTenant = found.get(database.text("tenant"));
            if (ofTenant != null) {
                database.retain(FIELDS);
                ofTenant.put(database.text("name"), database);
            }
        };
        if (tenants.size() > MOST_LISTS) {
            api.forEach("/v2/dbs?sort=created_at", keep);
        } else {
            tenants.forEach(tenant -> api.forEach(Api.path("v2", "tenants", tenant, "dbs"), keep));
        }
        return found;
    }

    static boolean isDeleting(Json object) {
        return object.text("state").equals("deleting");
    }

    static List<Json> living(Map<String, Json> objects) {
        return objects.values().stream().filter(object -> !isDeleting(object)).toList();
    }

    /** Returns true for a branch that expires, and for any database that has expired. */
    static boolean isTemporary(Json database) {
        String expiry = database.text(DatabaseSetting.EXPIRES_AT.field());
        return !expiry.isEmpty()
                && !database.isTrue(DatabaseSetting.PROTECTED.field())
                && (!database.isNull("parent") || Instant.parse(expiry).isBefore(Instant.now()));
    }

    /** A file cannot declare a masked or schema-only branch, because {@code from} copies all of the parent's rows. */
    static boolean isPrepared(Json database) {
        return !database.isNull("prepared");
    }
}
