package io.spg99.control.rule;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Finds the tenant and the database that a request names, and checks that its caller may use them. */
public record DatabaseTargets(
        TenantRows tenants,
        DatabaseRows rows,
        DeletedRows deletedRows,
        SiblingRows siblings,
        SharedRoleRows sharedRoles,
        BranchKeyRules branchKeys) {

    /** Fails in the same way if the tenant does not exist and if the caller does not see it. */
    public CompletionStage<Tenant> tenant(Caller caller, String nameOrId) {
        CompletionStage<Optional<Tenant>> found = switch (caller) {
            case Caller.Key holder ->
                tenants.find(nameOrId)
                        .thenApply(any -> any.filter(tenant -> holder.key().sees(tenant.id())));
            case Caller.Session session -> ifNamed(session.tenant(), nameOrId);
            case Caller.FirstLogin login -> ifNamed(login.widest().tenant(), nameOrId);
        };
        return found.thenApply(tenant -> tenant.orElseThrow(Refused::noTenant));
    }

    private static CompletionStage<Optional<Tenant>> ifNamed(Tenant own, String name) {
        return completedStage(Optional.of(own).filter(tenant -> tenant.name().equals(name)));
    }

    /** Fails unless the caller may read the database's contents. */
    public CompletionStage<FoundDatabase> contents(Caller.Key caller, DatabaseTarget target) {
        return find(caller, target, DatabaseUse.READ)
                .thenCompose(found ->
                        branchKeys.requireCurrent(caller.key(), found.row()).thenApply(current -> found));
    }

    /** A branch key also finds a branch that lacks the required script, so this is for uses that reveal no contents. */
    public CompletionStage<FoundDatabase> find(Caller caller, DatabaseTarget target, DatabaseUse use) {
        return lookUp(caller, target, use)
                .thenApply(found -> found.orElseThrow(() -> Refused.noDatabase(target.database())));
    }

    public CompletionStage<Optional<FoundDatabase>> lookUp(Caller caller, DatabaseTarget target, DatabaseUse use) {
        return tenant(caller, target.tenant())
                .thenCompose(tenant -> (caller instanceof Caller.Session session
                                ? sibling(session, target.database(), use)
                                : visible(caller.apiKey().orElseThrow(), tenant, target.database(), use))
                        .thenApply(row -> row.map(seen -> new FoundDatabase(tenant, seen))));
    }

    private CompletionStage<Optional<DatabaseRow>> visible(
            ApiKey key, Tenant tenant, String nameOrId, DatabaseUse use) {
        return rows.find(tenant.id(), nameOrId)
                .thenCompose(row -> branchKeys.visible(key, row))
                .thenApply(row -> {
                    row.ifPresent(seen -> CallerRights.requireUnprotected(seen.shown(), use));
                    return row;
                });
    }

    /** A database that is being deleted exists only for a statement that drops it, which then waits. */
    private CompletionStage<Optional<DatabaseRow>> sibling(Caller.Session session, String name, DatabaseUse use) {
        return siblings.named(session.tenant().id(), name).thenCompose(found -> {
            Optional<Entry> present = found.filter(entry -> !SessionRules.isBeingDeleted(entry.row()));
            return requireOwner(session, name, use, present).thenApply(owns -> {
                present.ifPresent(entry -> SessionRules.require(session, entry, use));
                return (use == DatabaseUse.DELETE ? found : present).map(Entry::row);
            });
        });
    }

    /** A role that can have no other database gets the same answer for one that does not exist. */
    private CompletionStage<Void> requireOwner(
            Caller.Session session, String name, DatabaseUse use, Optional<Entry> database) {
        return database.map(entry -> isOwnFlag(session, name, use) ? completedStage(true) : owns(session, entry))
                .orElseGet(() -> session.createsDatabases()
                        ? completedStage(true)
                        : sharedRoles
                                .named(session.database().spec().databaseId(), session.role())
                                .thenApply(Optional::isPresent))
                .thenAccept(owns -> {
                    if (!owns) {
                        throw SessionRules.notOwner("must be owner of database " + name);
                    }
                });
    }

    /** The server has already checked who owns its own database. The only such request changes {@code IS_TEMPLATE}. */
    private static boolean isOwnFlag(Caller.Session session, String name, DatabaseUse use) {
        return use == DatabaseUse.ALTER && name.equals(session.database().spec().name());
    }

    /** Whether the session has the rights of the database's owner. */
    public CompletionStage<Boolean> owns(Caller.Session session, Entry database) {
        if (session.isTenant()) {
            return completedStage(true);
        }
        String id = database.spec().databaseId();
        return sharedRoles
                .named(session.database().spec().databaseId(), session.role())
                .thenCombine(
                        sharedRoles.owners(List.of(id)),
                        (role, owners) -> SessionRules.owns(role, Optional.ofNullable(owners.get(id))));
    }

    /** Returns the last deleted database that the target names, and notes its names for the audit log. */
    public CompletionStage<Optional<DatabaseRow>> lastDeleted(Caller caller, DatabaseTarget target) {
        DeletedRows.Filter named = new DeletedRows.Filter(
                caller.apiKey().orElseThrow().tenantId(),
                Optional.of(target.tenant()),
                Optional.of(target.database()),
                Optional.empty(),
                Optional.empty());
        return deletedRows.list(named, 1, 0).thenApply(page -> {
            Optional<DatabaseRow> found = page.items().stream().findFirst();
            found.map(DatabaseRow::spec)
                    .ifPresent(
                            spec -> caller.audit().concerns(spec.tenantId(), spec.tenant(), Optional.of(spec.name())));
            return found;
        });
    }
}
