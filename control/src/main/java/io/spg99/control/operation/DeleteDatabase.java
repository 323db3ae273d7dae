package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.RepeatedDeletions;
import io.spg99.catalog.database.SubscriberRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.operation.DatabaseOperations.Delete;
import io.spg99.control.operation.DatabaseOperations.DeleteTenant;
import io.spg99.control.operation.DatabaseOperations.DeletedTenant;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.DatabaseView;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes or purges a database, or a tenant with its databases. */
final class DeleteDatabase {

    private static final Logger LOG = LoggerFactory.getLogger(DeleteDatabase.class);

    private static final int MOST_LISTED = 500;

    private final Databases databases;
    private final DatabaseReplies replies;
    private final OperationWaits waits;
    private final DatabaseTargets targets;
    private final RoleSharing sharing;
    private final OtherSessions otherSessions;
    private final TenantRows tenants;
    private final DeletedRows deletedRows;
    private final RepeatedDeletions repeatedDeletions;
    private final ImportRows imports;
    private final SubscriberRows subscribers;

    DeleteDatabase(
            Databases databases,
            DatabaseReplies replies,
            OperationWaits waits,
            DatabaseTargets targets,
            RoleSharing sharing,
            OtherSessions otherSessions,
            TenantRows tenants,
            DeletedRows deletedRows,
            RepeatedDeletions repeatedDeletions,
            ImportRows imports,
            SubscriberRows subscribers) {
        this.databases = databases;
        this.replies = replies;
        this.waits = waits;
        this.targets = targets;
        this.sharing = sharing;
        this.otherSessions = otherSessions;
        this.tenants = tenants;
        this.deletedRows = deletedRows;
        this.repeatedDeletions = repeatedDeletions;
        this.imports = imports;
        this.subscribers = subscribers;
    }

    CompletionStage<Optional<AppliedChange>> delete(Caller caller, Delete request) {
        requireRights(caller, DatabaseUse.DELETE, request.purge());
        boolean mayBeMissing = request.ifExists() || (caller instanceof Caller.Session session && session.repeated());
        return (request.purge() ? findToPurge(caller, request.target()) : findLive(caller, request.target()))
                .thenCompose(found -> {
                    if (found.isEmpty() && mayBeMissing) {
                        return completedStage(Optional.empty());
                    }
                    DatabaseRow row = found.orElseThrow(
                            () -> Refused.noDatabase(request.target().database()));
                    return caller instanceof Caller.Session session
                            ? dropIfMeant(session, row, request.force())
                            : delete(row, request).thenApply(Optional::of);
                });
    }

    private static void requireRights(Caller caller, DatabaseUse use, boolean purge) {
        CallerRights.require(caller, use);
        if (purge) {
            CallerRights.requireGlobal(
                    caller, "only a global API key can purge: delete without a purge, or ask the operator");
        }
    }

    private CompletionStage<Optional<DatabaseRow>> findLive(Caller caller, DatabaseTarget target) {
        return targets.lookUp(caller, target, DatabaseUse.DELETE).thenApply(found -> found.map(FoundDatabase::row));
    }

    /** The database that has the name now comes first. A deleted one is also found if its tenant is deleted. */
    private CompletionStage<Optional<DatabaseRow>> findToPurge(Caller caller, DatabaseTarget target) {
        return tenants.find(target.tenant())
                .thenCompose(tenant ->
                        tenant.isPresent() ? findLive(caller, target) : completedStage(Optional.<DatabaseRow>empty()))
                .thenCompose(found -> found.isPresent()
                        ? completedStage(found)
                        : targets.lastDeleted(caller, target).thenCompose(last -> unlessRepeated(last, target)))
                // The second look-up fails with the usual answer if there is no such tenant.
                .thenCompose(found -> found.isPresent() ? completedStage(found) : findLive(caller, target));
    }

    /** Fails if the request could be the repetition of a purge of a later database. */
    private CompletionStage<Optional<DatabaseRow>> unlessRepeated(
            Optional<DatabaseRow> deleted, DatabaseTarget target) {
        if (deleted.isEmpty() || deleted.get().spec().databaseId().equals(target.database())) {
            return completedStage(deleted);
        }
        DatabaseSpec spec = deleted.get().spec();
        return repeatedDeletions.purgeNeedsId(List.of(spec.databaseId())).thenApply(needId -> {
            if (!needId.isEmpty()) {
                throw purgeNeedsId("database", spec.name(), spec.databaseId());
            }
            return deleted;
        });
    }

    private static Refused purgeNeedsId(String kind, String name, String id) {
        return Refused.conflict(
                ("nothing was purged, because this could be a repeated request for a later %1$s named \"%2$s\":"
                                + " to purge the earlier %1$s too, put its ID %3$s in place of the name")
                        .formatted(kind, name, id));
    }

    private CompletionStage<AppliedChange> delete(DatabaseRow row, Delete request) {
        String id = row.spec().databaseId();
        return (request.purge() ? repeatedDeletions.beforePurge(id) : completedStage(Done.getInstance()))
                .thenCompose(noted -> tellActor(id, request.force(), request.purge()))
                .thenCompose(reply -> applied(row, reply));
    }

    /** An unfinished import is always purged, because it could only come back as a database that nobody can use. */
    private CompletionStage<DatabaseReply> tellActor(String databaseId, boolean force, boolean purge) {
        return purge
                ? databases.purge(databaseId, force)
                : imports.of(databaseId)
                        .thenCompose(mark -> mark.isPresent()
                                ? databases.purge(databaseId, force)
                                : databases.delete(databaseId, force));
    }

    /** An actor that does not know its database has ended the deletion, or has not begun the creation. */
    private CompletionStage<AppliedChange> applied(DatabaseRow row, DatabaseReply reply) {
        return switch (reply) {
            case DatabaseReply.NotFound _ ->
                completedStage(
                        AppliedChange.of(DatabaseView.of(row.spec(), Lifecycle.DELETING.word(), row.createdAt())));
            case DatabaseReply.Conflict conflict ->
                CompletableFuture.failedStage(
                        Refused.conflict(conflict.message()).mentioning("force=true"));
            default -> replies.applied(reply);
        };
    }

    /** The statement returns when the name is free at every Gateway. */
    private CompletionStage<Optional<AppliedChange>> dropIfMeant(
            Caller.Session session, DatabaseRow row, boolean force) {
        String id = row.spec().databaseId();
        return repeatedDeletions
                .beforeDrop(session.requestId(), id)
                .thenCompose(meant -> meant.equals(id)
                        ? requireMayEndSessions(session, row, force)
                                .thenCompose(allowed -> drop(row, force))
                                .thenCompose(applied -> sharing.dropped(session, id)
                                        .thenCompose(noted -> waits.awaitDeleted(row.spec()))
                                        .thenCompose(gone -> waits.seenByAllGateways())
                                        .thenApply(seen -> Optional.of(applied)))
                        : completedStage(Optional.empty()));
    }

    private CompletionStage<?> requireMayEndSessions(Caller.Session session, DatabaseRow row, boolean force) {
        if (session.isTenant() || SessionRules.isBeingDeleted(row)) {
            return completedStage(true);
        }
        return force
                ? otherSessions.requireMayEnd(session, row.spec())
                : otherSessions.requireUnusedByOthers(session, row.spec());
    }

    private CompletionStage<AppliedChange> drop(DatabaseRow row, boolean force) {
        if (SessionRules.isBeingDeleted(row)) {
            return completedStage(AppliedChange.of(row.shown()));
        }
        return OperationWaits.POLLS
                .poll(
                        () -> databases.drop(row.spec().databaseId(), force),
                        reply -> reply instanceof DatabaseReply.Accepted || reply instanceof DatabaseReply.NotFound,
                        OperationWaits.CLIENTS_LIMIT)
                .thenCompose(reply -> reply instanceof DatabaseReply.Conflict ? refuseDrop(row) : applied(row, reply));
    }

    private CompletionStage<AppliedChange> refuseDrop(DatabaseRow row) {
        String name = row.spec().name();
        return databases.describe(row.id()).thenApply(reply -> {
            if (reply instanceof DatabaseReply.Described described
                    && !described.view().readers().subscriptions().isEmpty()) {
                throw new Refused(
                        Refused.Kind.IN_USE,
                        "database \"" + name + "\" is being used by logical replication subscription",
                        Map.of(),
                        new Refused.Words(name, "", "Run DROP SUBSCRIPTION in it first."));
            }
            throw SessionRules.inUse(name, "Close its sessions, or add WITH (FORCE).");
        });
    }

    CompletionStage<DeletedTenant> delete(Caller caller, DeleteTenant request) {
        boolean purge = request.purge();
        requireRights(caller, DatabaseUse.DELETE_TENANT, purge);
        return (purge ? findToPurge(caller, request.tenant()) : findWithoutSubscribers(caller, request))
                .thenCompose(tenant -> tenants.delete(tenant.id(), request.cascade())
                        .thenCompose(ids -> purge
                                ? deletedRows
                                        .of(tenant.id())
                                        .thenApply(hidden -> Stream.concat(ids.stream(), hidden.stream())
                                                .toList())
                                : completedStage(ids))
                        .thenCompose(ids -> caller.audit()
                                .deletes(ids)
                                .thenCompose(_ -> deleteAll(ids, purge))
                                .thenApply(answered ->
                                        new DeletedTenant(tenant, answered, ids.size() - answered.size()))));
    }

    private CompletionStage<Tenant> findWithoutSubscribers(Caller caller, DeleteTenant request) {
        return targets.tenant(caller, request.tenant())
                .thenCompose(tenant -> subscribers.firstOf(tenant.id()).thenApply(name -> {
                    if (request.cascade() && name.isPresent()) {
                        throw Refused.conflict("the slot of a subscription in \"" + name.get() + "\" would stay at its"
                                        + " source and fill that disk: run DROP SUBSCRIPTION there, or delete that database"
                                        + " with force=true first")
                                .mentioning("force=true");
                    }
                    return tenant;
                }));
    }

    /** Only a global key gets here, and it sees every tenant. */
    private CompletionStage<Tenant> findToPurge(Caller caller, String nameOrId) {
        return tenants.find(nameOrId)
                .thenCompose(live -> live.map(CompletableFuture::completedStage).orElseGet(() -> findDeleted(nameOrId)))
                .thenCompose(tenant -> {
                    caller.audit().concerns(tenant.id(), tenant.name(), Optional.empty());
                    return repeatedDeletions.beforePurge(tenant).thenApply(noted -> tenant);
                });
    }

    private CompletionStage<Tenant> findDeleted(String nameOrId) {
        return deletedRows
                .tenant(nameOrId)
                .thenApply(found -> found.orElseThrow(Refused::noTenant))
                .thenCompose(tenant -> repeatedDeletions.purgeNeedsId(tenant).thenApply(needsId -> {
                    if (needsId && !tenant.id().equals(nameOrId)) {
                        throw purgeNeedsId("tenant", tenant.name(), tenant.id());
                    }
                    return tenant;
                }));
    }

    /** Begins all deletions, and returns the first page of those that have answered in time. */
    private CompletionStage<List<DatabaseView>> deleteAll(List<String> ids, boolean purge) {
        List<CompletableFuture<Optional<DatabaseView>>> begun = ids.stream()
                .map(id -> deleteWithTenant(id, purge).toCompletableFuture())
                .toList();
        List<CompletableFuture<Optional<DatabaseView>>> listed = begun.subList(0, Math.min(begun.size(), MOST_LISTED));
        return CompletableFuture.allOf(listed.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, waits.forAnswerMillis(), TimeUnit.MILLISECONDS)
                .thenApply(inTime -> listed.stream()
                        .flatMap(one -> one.getNow(Optional.empty()).stream())
                        .sorted(Comparator.comparing(DatabaseView::name))
                        .toList());
    }

    /** If this fails, the Reconciler completes the deletion, but keeps the data. */
    private CompletionStage<Optional<DatabaseView>> deleteWithTenant(String databaseId, boolean purge) {
        return tellActor(databaseId, true, purge).handle((reply, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cannot start the deletion of a database: database={} reason={}",
                        databaseId,
                        failure.getMessage());
            }
            return reply instanceof DatabaseReply.Accepted accepted ? Optional.of(accepted.view()) : Optional.empty();
        });
    }
}
