package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.NUMBER;
import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.queryPlannedEachTime;
import static io.spg99.catalog.sql.Queries.update;
import static io.spg99.catalog.sql.Queries.updateUnique;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.record.EventRows;
import io.spg99.catalog.role.NewRoles;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.LabelFilter;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.sql.Tallies;
import io.spg99.catalog.sql.WriteBatches;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.Labels;
import io.spg99.settings.TemporaryName;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;

/** The catalog's table of databases, with their tenants and their last reported state. */
public final class DatabaseRows {

    private final CatalogSql sql;
    private final Clock clock;
    private final LoginCache logins;
    private final BranchPasswords passwords;
    private final JobRows jobs;
    private final WriteBatches<Projection> projections;

    private final Set<Wait> awaitingUnlisted = ConcurrentHashMap.newKeySet();

    /** A running call of {@link #awaitUnlisted}. */
    private record Wait(String databaseId, CompletableFuture<Boolean> unlisted) {}

    private record Projection(DatabaseView view, long sequence, OperationReport operations, FeedReport feed) {}

    public DatabaseRows(CatalogSql sql, Clock clock, LoginCache logins, BranchPasswords passwords, JobRows jobs) {
        this.sql = sql;
        this.clock = clock;
        this.logins = logins;
        this.passwords = passwords;
        this.jobs = jobs;
        this.projections = new WriteBatches<>(sql, DatabaseRows::project);
    }

    /**
     * Adds a database that is about to be created. Fails with {@link CatalogConflict} if the name is taken or the
     * tenant is deleted or being deleted. A branch gets its password.
     *
     * @param importSource if present, the database has the mark of an unfinished import from its first moment
     */
    public CompletionStage<Done> add(DatabaseSpec spec, List<String> allowedAddresses, Optional<String> importSource) {
        return insert(spec, allowedAddresses, connection -> {
            if (importSource.isPresent()) {
                ImportRows.begin(connection, spec.databaseId(), importSource.get(), clock.instant());
            }
            if (spec.from().isPresent()) {
                passwords.add(connection, spec);
            }
        });
    }

    /** Adds a branch. If {@code creator} is a branch key, the branch belongs to it. */
    public CompletionStage<Done> addBranch(DatabaseSpec spec, List<String> allowedAddresses, ApiKey creator) {
        return insert(spec, allowedAddresses, connection -> {
            passwords.add(connection, spec);
            if (creator.isBranchKey()) {
                KeyBranches.add(connection, spec.databaseId(), creator);
            }
        });
    }

    /**
     * Adds a database that a statement or a login creates. If it is a branch, it gets no password of its own. Returns
     * the names of the shared roles that the statement should mention.
     */
    public CompletionStage<List<String>> addForSql(
            DatabaseSpec spec, List<String> allowedAddresses, SiblingRows.Attributes attributes, NewRoles roles) {
        AtomicReference<List<String>> mentioned = new AtomicReference<>(List.of());
        return insert(spec, allowedAddresses, connection -> {
                    SiblingRows.insert(connection, spec.databaseId(), attributes);
                    mentioned.set(roles.insert(connection, spec));
                })
                .thenApply(done -> mentioned.get());
    }

    /** @param further writes further rows of the new database, in the same transaction */
    private CompletionStage<Done> insert(DatabaseSpec spec, List<String> allowedAddresses, CatalogSql.Change further) {
        return logins.change(sql.ofTenant(spec.tenantId()), connection -> {
            if (!MaintenanceDatabases.NAMES.contains(spec.name())) {
                AccountPlan.checkRoom(connection, "database");
            }
            String tenant = "SELECT FROM catalog.tenant WHERE id = ? AND NOT deleting FOR SHARE";
            if (!exists(connection, tenant, spec.tenantId())) {
                throw new CatalogConflict("the tenant is being deleted: use another one");
            }
            if (spec.from().isPresent()) {
                ErasureRows.requireNotErased(
                        connection, spec.from().get().source().databaseId());
            }
            updateUnique(
                    connection,
                    () -> CatalogConflict.nameTaken(spec.name()),
                    "INSERT INTO catalog.database (id, tenant_id, name, spec, state, generation, created_at)"
                            + " VALUES (?, ?, ?, ?::jsonb, ?, 1, ?)",
                    spec.databaseId(),
                    spec.tenantId(),
                    spec.name(),
                    ApiJson.write(spec),
                    Lifecycle.CREATING.word(),
                    clock.instant());
            if (spec.from().isPresent()) {
                ErasureRows.inheritResets(
                        connection,
                        spec.databaseId(),
                        spec.from().get().source().databaseId());
            }
            if (!allowedAddresses.isEmpty()) {
                AllowedAddressRows.write(connection, spec.databaseId(), allowedAddresses);
            }
            further.run(connection);
            jobs.begin(connection, spec);
            UsageRows.begin(connection, spec, clock.instant());
        });
    }

    /** Returns why the plan allows no further database, if that is so. The insertion of one checks this again. */
    public CompletionStage<Optional<String>> whyNoRoom() {
        return sql.transaction(connection -> {
            try {
                AccountPlan.checkRoom(connection, "database");
                return Optional.empty();
            } catch (CatalogLimit limit) {
                return Optional.ofNullable(limit.getMessage());
            }
        });
    }

    /**
     * Gives a database the name {@code to}, and frees {@code from}. Its actor must be told next; until its view has the
     * new name, the {@link Reconciler} does that too. Fails with {@link CatalogConflict} if the name is taken, or if
     * the database has neither name.
     */
    public CompletionStage<Done> rename(String databaseId, String from, String to) {
        String rename = """
                UPDATE catalog.database SET name = ?, spec = jsonb_set(spec, '{name}', to_jsonb(?::text))
                WHERE id = ? AND name IN (?, ?)""";
        return logins.change(sql.ofDatabase(databaseId), connection -> {
            if (updateUnique(connection, () -> CatalogConflict.nameTaken(to), rename, to, to, databaseId, from, to)
                    == 0) {
                throw new CatalogConflict("another request has renamed or deleted \"" + from + "\"");
            }
            UsageRows.rename(connection, databaseId, to);
        });
    }

    public ErasureRows erasures() {
        return new ErasureRows(sql, clock);
    }

    /** Completes when every Gateway checks logins against what the catalog had before this call. */
    public CompletionStage<Done> knownToAllGateways() {
        return logins.expiredEverywhere();
    }

    /**
     * Lists a tenant's databases, oldest first.
     *
     * @param parent lists only the branches whose parent has this id or had this name
     * @param branchKey lists only the branches that belong to this key
     */
    public CompletionStage<RowPage<DatabaseRow>> list(
            String tenantId,
            Optional<Lifecycle> state,
            Optional<String> parent,
            Optional<ApiKey> branchKey,
            Labels labels,
            int limit,
            long offset,
            Optional<Instant> changedSince) {
        SqlConditions wanted = new SqlConditions().and("d.tenant_id = ?", tenantId);
        LabelFilter.addTo(wanted, labels);
        state.ifPresent(shown -> wanted.and(ImportRows.hasState(shown), shown.word()));
        branchKey.ifPresent(key -> wanted.and(
                "d.id IN (SELECT database_id FROM catalog.key_branch WHERE key_name = ? AND parent_id = ?)",
                key.name(),
                key.parent().map(ApiKey.Parent::id).orElse("")));
        return sql.ofTenant(tenantId).transaction(connection -> {
            if (parent.isPresent()) {
                wanted.andIfPresent(hasParent(connection, parent.get()), parent);
            }
            ChangeFilter.addTo(wanted, connection, changedSince);
            // Only the IDs are sorted, because the rows are wide.
            String order = " ORDER BY d.created_at, d.id";
            String select = DatabaseRow.SELECT + "WHERE d.id = ANY (ARRAY(SELECT d.id FROM catalog.listed_database d"
                    + wanted.where() + order + " LIMIT ? OFFSET ?))" + order;
            String count = "SELECT count(*) FROM catalog.listed_database d" + wanted.where();
            boolean all = wanted.values().length == 1;
            return new RowPage<>(
                    queryPlannedEachTime(connection, select, DatabaseRow::read, wanted.values(limit, offset)),
                    all
                            ? Tallies.amount(connection, Tallies.databases(Optional.of(tenantId)))
                            : queryPlannedEachTime(connection, count, NUMBER, wanted.values())
                                    .getFirst());
        });
    }

    /** An index finds the branches of an existing database, which {@code spg99 each} asks for before each run. */
    private static String hasParent(Connection connection, String idOrName) throws SQLException {
        boolean exists = !queryPlannedEachTime(
                        connection, "SELECT 1 FROM catalog.database WHERE id = ?", NUMBER, idOrName)
                .isEmpty();
        return exists ? "d.spec #>> '{from,source,databaseId}' = ?" : """
                ? IN (coalesce(d.view ->> 'parent_id', d.spec #>> '{from,source,databaseId}'),
                      coalesce(d.view ->> 'parent', d.spec #>> '{from,source,databaseName}'))""";
    }

    /**
     * The id comes first, because a branch key could otherwise divert requests by naming a branch like its parent's id.
     */
    public CompletionStage<Optional<DatabaseRow>> find(String tenantId, String nameOrId) {
        String where = "WHERE d.tenant_id = ? AND (d.name = ? OR d.id = ?) ORDER BY (d.id = ?) DESC LIMIT 1";
        return sql.ofTenant(tenantId)
                .read(connection -> first(
                        connection,
                        DatabaseRow.SELECT_LISTED + where,
                        DatabaseRow::read,
                        tenantId,
                        nameOrId,
                        nameOrId,
                        nameOrId));
    }

    /** Returns the name of each of these databases that exists, by its id. */
    public CompletionStage<Map<String, String>> names(List<String> databaseIds) {
        if (databaseIds.isEmpty()) {
            return completedStage(Map.of());
        }
        String select = "SELECT id, name FROM catalog.listed_database WHERE id = ANY (?)";
        return sql.ofDatabases(databaseIds)
                .read(connection -> map(connection, select, row -> row.getString(2), databaseIds));
    }

    /**
     * Completes with true when a database is hidden or removed, which frees its name, and with false after the limit.
     *
     * @param polls find what another node has written; a write of this node ends the wait at once
     */
    public CompletionStage<Boolean> awaitUnlisted(String databaseId, Delay polls, Duration limit) {
        CompletableFuture<Boolean> unlisted = new CompletableFuture<>();
        Wait wait = new Wait(databaseId, unlisted);
        awaitingUnlisted.add(wait);
        polls.poll(() -> names(List.of(databaseId)), listed -> listed.isEmpty() || unlisted.isDone(), limit)
                .whenComplete((listed, failure) -> {
                    if (failure == null) {
                        unlisted.complete(listed.isEmpty());
                    } else {
                        unlisted.completeExceptionally(failure);
                    }
                    awaitingUnlisted.remove(wait);
                });
        return unlisted;
    }

    /** Call it after the commit, and after this node's Gateway has forgotten its cached logins. */
    private Done onUnlisted(String databaseId) {
        awaitingUnlisted.forEach(wait -> {
            if (wait.databaseId().equals(databaseId)) {
                wait.unlisted().complete(true);
            }
        });
        return Done.getInstance();
    }

    /** Returns when the platform was last recovered from a bucket. */
    public CompletionStage<Optional<Instant>> lastRecovery() {
        return sql.read(ChangeFilter::lastRecovery);
    }

    /** Returns the names of the PostgreSQL builds that the databases run on, whether they are awake or not. */
    public CompletionStage<Set<String>> builds() {
        return sql.transaction(connection -> Tallies.by(connection, "build").keySet());
    }

    /**
     * Counts the databases whose scheduled restore point is overdue. It reads only those whose actors have work to do.
     */
    CompletionStage<Long> countOverduePoints() {
        String select = """
                SELECT count(*) FROM catalog.database
                WHERE view ->> 'history_due_at' <= ? AND view ->> 'next_point_at' <= ?""";
        String limit = clock.instant().minus(HistoryView.POINT_OVERDUE_AFTER).toString();
        return sql.transaction(connection -> {
            update(connection, "SET LOCAL enable_seqscan = off");
            return query(connection, select, row -> row.getLong(1), limit, limit)
                    .getFirst();
        });
    }

    /**
     * Returns the databases whose actors have work to do, in the order of their ids after {@code afterId}. A view
     * without a retention was written by an earlier release, which did not archive the end of the WAL. Such a
     * release has also kept temporary copies as deleted databases.
     */
    CompletionStage<List<DatabaseRow>> unsettled(String afterId, int limit) {
        String select = DatabaseRow.SELECT + """
                WHERE d.id > ? AND d.id = ANY (ARRAY(
                    SELECT id FROM catalog.listed_database WHERE state <> 'stopped' AND state <> 'error'
                    UNION ALL
                    SELECT id FROM catalog.database WHERE view ->> 'history_due_at' <= ?
                    UNION ALL
                    SELECT id FROM catalog.database WHERE view ->> 'history_retention' IS NULL
                    UNION ALL
                    SELECT id FROM catalog.database WHERE view ->> 'name' <> name
                    UNION ALL
                    SELECT database_id FROM catalog.unprojected
                    UNION ALL
                    SELECT id FROM catalog.database WHERE name IS NULL AND spec ->> 'name' ~ ?
                        AND view ->> 'history_retention' = '0' AND view ->> 'expires_at' IS NOT NULL
                    UNION ALL
                    SELECT database_id FROM catalog.operation WHERE state = 'running' AND sequence IS NOT NULL
                    UNION ALL
                    SELECT own.id FROM catalog.tenant going JOIN catalog.listed_database own ON own.tenant_id = going.id
                    WHERE going.deleting))
                ORDER BY d.id LIMIT ?""";
        return sql.transaction(connection -> {
            // The planner has no statistics for the conditions of the partial indexes, and expects most rows to match.
            update(connection, "SET LOCAL enable_seqscan = off");
            // Times in a view are ISO 8601 in UTC, so they sort as text to the second.
            return query(
                    connection,
                    select,
                    DatabaseRow::read,
                    afterId,
                    clock.instant().toString(),
                    TemporaryName.SUFFIX,
                    limit);
        });
    }

    /** Stores a view and its operations, unless the catalog has a view with a higher sequence number. */
    public CompletionStage<Done> project(DatabaseView view, long sequence, OperationReport operations) {
        return project(view, sequence, operations, FeedReport.NONE);
    }

    /** Does the same, and adds events to the feed in the same transaction. */
    public CompletionStage<Done> project(
            DatabaseView view, long sequence, OperationReport operations, FeedReport feed) {
        sql.noteOwner(view.id(), view.tenant());
        Projection projection = new Projection(view, sequence, operations, feed);
        return view.history().deletedAt().isPresent() ? projectDeleted(projection) : projections.add(projection);
    }

    /** Only the first view of a deletion hides the row, so that a late one does not undo an undelete. */
    private CompletionStage<Done> projectDeleted(Projection projection) {
        String id = projection.view().id();
        return sql.ofDatabase(id)
                .<Boolean>transaction(connection -> {
                    TenantRows.lockOwnerOf(connection, id);
                    Optional<String> before = DeletedRows.lockDeletedAt(connection, id);
                    project(connection, List.of(projection));
                    Optional<String> after = DeletedRows.lockDeletedAt(connection, id);
                    boolean hides = after.isPresent() && !after.equals(before);
                    if (hides) {
                        DeletedRows.hide(connection, id, clock.instant());
                    }
                    return hides;
                })
                .whenComplete((hidden, failure) -> {
                    if (failure != null || hidden) {
                        logins.written(failure);
                    }
                })
                .thenApply(hidden -> hidden ? onUnlisted(id) : Done.getInstance());
    }

    /** Stores what an actor has answered, so that the caller's next request finds it. */
    public CompletionStage<Done> project(DatabaseReply.Accepted accepted) {
        return project(
                accepted.view(),
                accepted.sequence(),
                new OperationReport(accepted.operation().stream().toList(), Optional.empty()));
    }

    /**
     * A view that is stored already is not written again, so it needs no durable commit. The exception is a running
     * database, whose actor learns from the write that the journal takes commits.
     */
    private static void project(Connection connection, List<Projection> batch) throws SQLException {
        List<StateChange> events = new ArrayList<>();
        for (Projection one : batch) {
            events.addAll(missingEvents(connection, one));
        }
        String update = """
                UPDATE catalog.database d
                SET state = n.state, generation = n.generation, view = n.view, sequence = n.sequence
                FROM (VALUES (?::text, ?::integer, ?::jsonb, ?::bigint)) n (state, generation, view, sequence)
                WHERE d.id = ? AND d.sequence <= n.sequence
                  AND (n.state = 'ready' OR (d.state, d.sequence, d.view) IS DISTINCT FROM (n.state, n.sequence, n.view))""";
        batch(connection, update, batch, one -> {
            DatabaseView view = one.view();
            return List.of(view.state(), view.generation(), ApiJson.write(view), one.sequence(), view.id());
        });
        for (Projection one : batch) {
            OperationRows.project(connection, one.view().id(), one.sequence(), one.operations());
        }
        EventRows.add(connection, events);
    }

    private static List<StateChange> missingEvents(Connection connection, Projection one) throws SQLException {
        FeedReport feed = one.feed();
        if (feed.doubted().isEmpty()) {
            return feed.fresh();
        }
        String older = "SELECT state FROM catalog.database WHERE id = ? AND sequence < ?";
        return first(connection, older, TEXT, one.view().id(), one.sequence())
                .map(feed::missingAfter)
                .orElse(feed.fresh());
    }

    /** Removes a deleted database. Repeating it is harmless. */
    public CompletionStage<Done> remove(String databaseId) {
        return remove(databaseId, List.of());
    }

    /** @param timelines all that it had, for the receipt of an erasure */
    CompletionStage<Done> remove(String databaseId, List<TimelineId> timelines) {
        CompletionStage<Done> purged = logins.change(sql.ofDatabase(databaseId), connection -> {
            TenantRows.lockOwnerOf(connection, databaseId);
            RepeatedDeletions.beforePurge(connection, databaseId);
            SharedRoleRows.beforePurge(connection, databaseId);
            ErasureRows.beforeRemoval(connection, databaseId, timelines, clock.instant());
            record Removed(String tenantId, boolean wasListed) {}
            Optional<Removed> removed = first(
                    connection,
                    "DELETE FROM catalog.database WHERE id = ? RETURNING tenant_id, name",
                    row -> new Removed(row.getString(1), row.getString(2) != null),
                    databaseId);
            if (removed.isPresent()) {
                TenantRows.removeIfEmpty(connection, removed.get().tenantId());
                if (removed.get().wasListed()) {
                    UsageRows.end(connection, databaseId, clock.instant());
                }
                OperationRows.cancelAll(connection, databaseId);
            }
        });
        return purged.thenRun(() -> sql.forgetOwner(databaseId)).thenApply(done -> onUnlisted(databaseId));
    }
}
