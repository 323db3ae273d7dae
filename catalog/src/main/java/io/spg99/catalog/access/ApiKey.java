package io.spg99.catalog.access;

import io.spg99.base.fair.Requester;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Describes an API key. It never has the key's secret.
 *
 * @param tenantId the one tenant that it sees, with scope {@link KeyScope#TENANT} or {@link KeyScope#BRANCHES}
 * @param tenant that tenant's name
 * @param expiresAt the time from which it is refused; empty if it never expires
 * @param lastUsedAt its last use, to the minute
 * @param parent the database that it may branch, with scope {@link KeyScope#BRANCHES}
 * @param limits empty for a key whose permissions also decide on SQL, and that sees stored passwords
 * @param signIn present if a sign-in has made the key, which then also has limits
 */
public record ApiKey(
        String id,
        String name,
        KeyScope scope,
        Optional<String> tenantId,
        Optional<String> tenant,
        Set<Permission> permissions,
        Instant createdAt,
        Optional<Instant> expiresAt,
        Optional<Instant> lastUsedAt,
        Optional<Parent> parent,
        Optional<Limits> limits,
        Optional<SignIn> signIn) {

    public record Parent(String id, String name) {}

    /** @param lasting whether the key may see stored passwords, and create what outlives it */
    public record Limits(SqlAccess sql, boolean lasting) {}

    /**
     * @param person the name that logs and lists show, such as a verified email address
     * @param run    the run of a CI job
     */
    public record SignIn(String grantId, String issuer, String subject, String person, Optional<String> run) {}

    public ApiKey {
        permissions = Set.copyOf(permissions);
    }

    public boolean isBranchKey() {
        return scope == KeyScope.BRANCHES;
    }

    /** Returns true if this is a branch key of that database. */
    public boolean hasParent(String databaseId) {
        return parent.map(Parent::id).filter(databaseId::equals).isPresent();
    }

    /** @param owner the ID of a tenant */
    public boolean sees(String owner) {
        return scope == KeyScope.GLOBAL
                || scope == KeyScope.ACCOUNT
                || tenantId.filter(owner::equals).isPresent();
    }

    public boolean may(Permission permission) {
        return permissions.contains(permission);
    }

    /** Returns true if the key may see stored passwords, and create what outlives it. */
    public boolean isLasting() {
        return limits.map(Limits::lasting).orElse(true);
    }

    public boolean isLimited() {
        return limits.isPresent();
    }

    /** Returns the SQL that the key may run. Without limits, {@code can_create_db} decides that. */
    public SqlAccess sql() {
        return limits.map(Limits::sql).orElse(may(Permission.CAN_CREATE_DB) ? SqlAccess.OWNER : SqlAccess.NONE);
    }

    /** A stored password gives the owner's rights, and outlives the key. */
    public boolean seesPasswords() {
        return isLasting() && sql().equals(SqlAccess.OWNER);
    }

    /** Returns true if the key may do everything with what it sees. */
    public boolean mayAll() {
        return permissions.containsAll(EnumSet.allOf(Permission.class));
    }

    /** Returns the queue in which the key's requests wait for the catalog. The keys of one tenant share it. */
    public Requester requester() {
        return Requester.of(tenantId.orElse(id));
    }
}
