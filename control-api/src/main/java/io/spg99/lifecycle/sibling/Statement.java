package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.Map;
import java.util.Set;

/**
 * A request, together with the database whose session has made it.
 *
 * @param repeated whether another control node may have begun the same request, and may have completed it
 */
record Statement(SiblingRequest request, Entry caller, boolean repeated) {

    String database() {
        return request.database();
    }

    /** Each database may do this, also one that may not reach its siblings. */
    boolean setsOwnTemplateFlag() {
        return request.kind() == SiblingRequest.Kind.ALTER
                && database().equals(caller.spec().name())
                && request.options().keySet().equals(Set.of("is_template"));
    }

    Tenant tenant() {
        DatabaseSpec spec = caller.spec();
        return new Tenant(
                spec.tenantId(),
                spec.tenant(),
                spec.roleName(),
                caller.row().deleting(),
                caller.row().createdAt());
    }

    TenantApi.Audited audited(TenantApi.Action action, Map<String, ?> fields) {
        return new TenantApi.Audited(action, "SQL in " + caller.spec().name(), tenant(), database(), fields);
    }
}
