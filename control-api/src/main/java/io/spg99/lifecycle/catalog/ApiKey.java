package io.spg99.lifecycle.catalog;

import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * What is known of an API key; never the key itself.
 *
 * @param tenantId   the one tenant that it sees, with scope {@link Scope#TENANT}; empty with the others
 * @param tenant     that tenant's name
 * @param expiresAt  from then on it is refused; empty for never
 * @param lastUsedAt to the minute
 */
public record ApiKey(
        String id,
        String name,
        Scope scope,
        Optional<String> tenantId,
        Optional<String> tenant,
        Set<Permission> permissions,
        Instant createdAt,
        Optional<Instant> expiresAt,
        Optional<Instant> lastUsedAt) {

    public ApiKey {
        permissions = Set.copyOf(permissions);
    }

    /** @param owner id of a tenant */
    public boolean sees(String owner) {
        return scope != Scope.TENANT || tenantId.filter(owner::equals).isPresent();
    }

    public boolean may(Permission permission) {
        return permissions.contains(permission);
    }

    /** May do everything with what it sees. */
    public boolean mayAll() {
        return permissions.containsAll(EnumSet.allOf(Permission.class));
    }
}
