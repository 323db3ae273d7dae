package io.spg99.lifecycle.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.LoginScope;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseChange;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.model.OperationReport;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.pekko.Done;

/** The catalog's table of databases, with their tenants and their last reported state. */
public final class DatabaseRows implements DatabaseCatalog {

    /** With a join, the planner would read all tenants for one page of databases. */
    static final String SELECT = "SELECT d.id, d.spec, d.state, d.view, d.created_at, d.name,"
            + " (SELECT deleting FROM catalog.tenant WHERE id = d.tenant_id) AS deleting FROM catalog.database d ";

    private final Sql sql;
    private final Clock clock;
    private final TenantLogins logins;
    private final BranchPasswords passwords;
    private final EventRows events;
    private final LogRows logs;
    private final StatementRows statements;
    private final Batches<Projection> projections;

    private record Projection(DatabaseView view, long sequence, OperationReport operations) {}

    DatabaseRows(
            Sql sql,
            Clock clock,
            TenantLogins logins,
            BranchPasswords passwords,
            EventRows events,
            LogRows logs,
            StatementRows statements) {
        this.passwords = passwords;
        this.events = events;
        this.logs = logs;
        this.statements = statements;
        this.sql = sql;
        this.clock = clock;
        this.logins = logins;
        this.projections = new Batches<>(sql, DatabaseRows::project);
    }

    /**
     * Enters a database that is about to be created. Fails with {@link CatalogConflict} if the name is taken or the tenant
     * is gone or going. A branch gets its password, and {@link Catalog#refuseOlderPrograms} applies from then on.
     */
    public CompletionStage<Done> add(DatabaseSpec spec) {
        return add(spec, List.of());
    }

    /** The same for a database that allows only these client addresses from its first moment. */
    public CompletionStage<Done> add(DatabaseSpec spec, List<String> allowedAddresses) {
        return add(spec, allowedAddresses, Optional.empty());
    }

    /** @param importSource if present, the database has the mark of an unfinished import from its first moment */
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

    /** Enters a branch. If {@code creator} is a branch key, the branch belongs to it. */
    public CompletionStage<Done> addBranch(DatabaseSpec spec, List<String> allowedAddresses, ApiKey creator) {
        return insert(spec, allowedAddresses, connection -> {
            passwords.add(connection, spec);
            if (creator.isBranchKey()) {
                KeyBranches.add(connection, spec.databaseId(), creator);
            }
        });
    }

    /** Enters a database that a statement or a login creates. If it is a branch, it gets no password of its own. */
    public CompletionStage<Done> addForSql(
            DatabaseSpec spec, List<String> allowedAddresses, SiblingRows.Attributes attributes) {
        return insert(
                spec, allowedAddresses, connection -> SiblingRows.insert(connection, spec.databaseId(), attributes));
    }

    /** Writes further rows of a new database, in the same transaction. */
    private interface FurtherRows {
        void write(Connection connection) throws SQLException;
    }

    private CompletionStage<Done> insert(DatabaseSpec spec, List<String> allowedAddresses, FurtherRows further) {
        return sql.transaction(connection -> {
                    try (PreparedStatement tenant = connection.prepareStatement(
                                    "SELECT FROM catalog.tenant WHERE id = ? AND NOT deleting FOR SHARE");
                            PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.database"
                                    + " (id, tenant_id, name, spec, state, generation, created_at)"
                                    + " VALUES (?, ?, ?, ?::jsonb, ?, 1, ?)")) {
                        if (!SiblingRows.MAINTENANCE.contains(spec.name())) {
                            Plan.checkRoom(connection, "database");
                        }
                        tenant.setString(1, spec.tenantId());
                        try (ResultSet rows = tenant.executeQuery()) {
                            if (!rows.next()) {
                                throw new CatalogConflict("the tenant is being deleted: use another one");
                            }
                        }
                        insert.setString(1, spec.databaseId());
                        insert.setString(2, spec.tenantId());
                        insert.setString(3, spec.name());
                        insert.setString(4, write(spec));
                        insert.setString(5, Lifecycle.CREATING.word());
                        insert.setTimestamp(6, Timestamp.from(clock.instant()));
                        insert.executeUpdate();
                        if (!allowedAddresses.isEmpty()) {
                            AllowedAddressRows.write(connection, spec.databaseId(), allowedAddresses);
                        }
                        further.write(connection);
                        if (spec.from().isPresent()) {
                            Migrations.refuseOlderPrograms(connection);
                        }
                        UsageRows.begin(connection, spec, clock.instant());
                        return Done.getInstance();
                    } catch (SQLException e) {
                        if (Sql.isDuplicate(e)) {
                            throw nameTaken(spec.name());
                        }
                        throw e;
                    }
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    /** Returns why the plan allows no further database, if that is so. The insertion of one checks this again. */
    public CompletionStage<Optional<String>> whyNoRoom() {
        return sql.transaction(connection -> {
            try {
                Plan.checkRoom(connection, "database");
                return Optional.empty();
            } catch (CatalogLimit limit) {
                return Optional.ofNullable(limit.getMessage());
            }
        });
    }

    public static CatalogConflict nameTaken(String name) {
        return new CatalogConflict(
                "a database named \"" + name + "\" already exists in this tenant: choose another name");
    }

    /**
     * Gives a database the name {@code to}, and frees {@code from}. Its actor must be told next; until its view has the
     * new name, the {@link Reconciler} does that too. Fails with {@link CatalogConflict} if the name is taken, or if the
     * database has neither name.
     */
    public CompletionStage<Done> rename(String databaseId, String from, String to) {
        return sql.<Done>transaction(connection -> {
                    try (PreparedStatement update = connection.prepareStatement("""
                            UPDATE catalog.database SET name = ?, spec = jsonb_set(spec, '{name}', to_jsonb(?::text))
                            WHERE id = ? AND name IN (?, ?)""")) {
                        update.setString(1, to);
                        update.setString(2, to);
                        update.setString(3, databaseId);
                        update.setString(4, from);
                        update.setString(5, to);
                        if (update.executeUpdate() == 0) {
                            throw new CatalogConflict("another request has renamed or deleted \"" + from + "\"");
                        }
                    } catch (SQLException e) {
                        if (Sql.isDuplicate(e)) {
                            throw nameTaken(to);
                        }
                        throw e;
                    }
                    UsageRows.rename(connection, databaseId, to);
                    return Done.getInstance();
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    /** Completes when every Gateway checks logins against what the catalog had before this call. */
    public CompletionStage<Done> knownToAllGateways() {
        return logins.expiredEverywhere();
    }

    /** Oldest first. */
    public CompletionStage<Page<DatabaseRow>> list(String tenantId, Optional<Lifecycle> state, int limit, long offset) {
        return list(tenantId, state, Optional.empty(), limit, offset);
    }

    /**
     * Oldest first.
     *
     * @param parent lists only the branches whose parent has this id or had this name
     */
    public CompletionStage<Page<DatabaseRow>> list(
            String tenantId, Optional<Lifecycle> state, Optional<String> parent, int limit, long offset) {
        return list(tenantId, state, parent, Optional.empty(), limit, offset);
    }

    /** @param branchKey lists only the branches that belong to this key */
    public CompletionStage<Page<DatabaseRow>> list(
            String tenantId,
            Optional<Lifecycle> state,
            Optional<String> parent,
            Optional<ApiKey> branchKey,
            int limit,
            long offset) {
        StringBuilder where = new StringBuilder("WHERE d.tenant_id = ? AND d.name IS NOT NULL");
        List<Object> values = new ArrayList<>(List.of(tenantId));
        BiConsumer<String, List<String>> require = (condition, given) -> {
            where.append(" AND ").append(condition);
            values.addAll(given);
        };
        state.ifPresent(wanted -> require.accept(ImportRows.hasState(wanted), List.of(wanted.word())));
        parent.ifPresent(wanted -> require.accept("""
                ? IN (coalesce(d.view ->> 'parent_id', d.spec #>> '{from,source,databaseId}'),
                      coalesce(d.view ->> 'parent', d.spec #>> '{from,source,databaseName}'))""", List.of(wanted)));
        branchKey.ifPresent(key -> require.accept(
                "d.id IN (SELECT database_id FROM catalog.key_branch WHERE key_name = ? AND parent_id = ?)",
                List.of(key.name(), key.parent().map(ApiKey.Parent::id).orElse(""))));
        boolean all = values.size() == 1;
        return sql.transaction(connection -> new Page<>(
                Queries.queryPlannedEachTime(
                        connection,
                        SELECT + where + " ORDER BY d.created_at, d.id LIMIT " + limit + " OFFSET " + offset,
                        DatabaseRows::row,
                        values.toArray()),
                all
                        ? Tallies.amount(connection, Tallies.databases(Optional.of(tenantId)))
                        : Queries.queryPlannedEachTime(
                                        connection,
                                        "SELECT count(*) FROM catalog.database d " + where,
                                        row -> row.getLong(1),
                                        values.toArray())
                                .getFirst()));
    }

    /** The id comes first, because a branch key could otherwise divert requests by naming a branch like its parent's id. */
    public CompletionStage<Optional<DatabaseRow>> find(String tenantId, String nameOrId) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    SELECT + "WHERE d.tenant_id = ? AND d.name IS NOT NULL AND (d.name = ? OR d.id = ?)"
                            + " ORDER BY (d.id = ?) DESC LIMIT 1")) {
                select.setString(1, tenantId);
                select.setString(2, nameOrId);
                select.setString(3, nameOrId);
                select.setString(4, nameOrId);
                return rows(select).stream().findFirst();
            }
        });
    }

    /** Returns the name of each of these databases that exists, by its id. */
    public CompletionStage<Map<String, String>> names(List<String> databaseIds) {
        if (databaseIds.isEmpty()) {
            return CompletableFuture.completedStage(Map.of());
        }
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT id, name FROM catalog.database WHERE id = ANY (?) AND name IS NOT NULL")) {
                select.setArray(1, connection.createArrayOf("text", databaseIds.toArray()));
                Map<String, String> names = new HashMap<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        names.put(rows.getString(1), rows.getString(2));
                    }
                }
                return names;
            }
        });
    }

    /** Returns the names of the PostgreSQL builds that the databases run on, whether they are awake or not. */
    public CompletionStage<Set<String>> builds() {
        return sql.transaction(connection -> Tallies.byBuild(connection).keySet());
    }

    /** Returns the databases whose actors have work to do, in the order of their ids after {@code afterId}. A view without
     * a retention was written by an earlier release, which did not archive the end of the WAL.
     */
    CompletionStage<List<DatabaseRow>> unsettled(String afterId, int limit) {
        return sql.transaction(connection -> {
            // The planner has no statistics for the conditions of the partial indexes, and expects most rows to match.
            Queries.update(connection, "SET LOCAL enable_seqscan = off");
            try (PreparedStatement select = connection.prepareStatement(SELECT + """
                    WHERE d.id > ? AND d.id = ANY (ARRAY(
                        SELECT id FROM catalog.database WHERE state <> 'stopped' AND state <> 'error' AND name IS NOT NULL
                        UNION ALL
                        SELECT id FROM catalog.database WHERE view ->> 'history_due_at' <= ?
                        UNION ALL
                        SELECT id FROM catalog.database WHERE view ->> 'history_retention' IS NULL
                        UNION ALL
                        SELECT id FROM catalog.database WHERE view ->> 'name' <> name
                        UNION ALL
                        SELECT database_id FROM catalog.operation WHERE state = 'running' AND sequence IS NOT NULL
                        UNION ALL
                        SELECT own.id FROM catalog.tenant going JOIN catalog.database own ON own.tenant_id = going.id
                        WHERE going.deleting AND own.name IS NOT NULL))
                    ORDER BY d.id LIMIT ?""")) {
                select.setString(1, afterId);
                // Times in a view are ISO 8601 in UTC, so they sort as text to the second.
                select.setString(2, clock.instant().toString());
                select.setInt(3, limit);
                return rows(select);
            }
        });
    }

    /** Returns the ids of the databases that have an enabled subscription, in their order after {@code afterId}. */
    CompletionStage<List<String>> subscribers(String afterId, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT id FROM catalog.subscriber JOIN catalog.database ON id = database_id"
                            + " WHERE database_id > ? AND name IS NOT NULL ORDER BY database_id LIMIT ?")) {
                select.setString(1, afterId);
                select.setInt(2, limit);
                List<String> ids = new ArrayList<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        ids.add(rows.getString(1));
                    }
                }
                return ids;
            }
        });
    }

    @Override
    public CompletionStage<Done> subscribed(String databaseId, boolean subscribed) {
        String change = subscribed
                ? "INSERT INTO catalog.subscriber SELECT id FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING"
                : "DELETE FROM catalog.subscriber WHERE database_id = ?";
        return sql.transaction(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(change)) {
                statement.setString(1, databaseId);
                statement.executeUpdate();
                return Done.getInstance();
            }
        });
    }

    static List<DatabaseRow> rows(PreparedStatement select) throws SQLException {
        List<DatabaseRow> found = new ArrayList<>();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                found.add(row(rows));
            }
        }
        return found;
    }

    static DatabaseRow row(ResultSet row) throws SQLException {
        String view = row.getString("view");
        return new DatabaseRow(
                read(row.getString("spec"), DatabaseSpec.class),
                row.getString("state"),
                view == null ? Optional.empty() : Optional.of(read(view, DatabaseView.class)),
                row.getTimestamp("created_at").toInstant(),
                row.getBoolean("deleting"),
                row.getString("name") == null);
    }

    @Override
    public CompletionStage<Done> project(DatabaseView view, long sequence) {
        return project(view, sequence, OperationReport.NONE);
    }

    @Override
    public CompletionStage<Done> project(DatabaseView view, long sequence, OperationReport operations) {
        Projection projection = new Projection(view, sequence, operations);
        return view.history().deletedAt().isPresent() ? projectDeleted(projection) : projections.add(projection);
    }

    /** Only the first view of a deletion hides the row, so that a late one does not undo an undelete. */
    private CompletionStage<Done> projectDeleted(Projection projection) {
        String id = projection.view().id();
        return sql.<Boolean>transaction(connection -> {
                    Tenants.lockOwnerOf(connection, id);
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
                .thenApply(hidden -> Done.getInstance());
    }

    /** Stores what an actor has answered, so that the caller's next request finds it. */
    public CompletionStage<Done> project(DatabaseReply.Accepted accepted) {
        return project(
                accepted.view(),
                accepted.sequence(),
                new OperationReport(accepted.operation().stream().toList(), Optional.empty()));
    }

    private static void project(Connection connection, List<Projection> batch) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement("UPDATE catalog.database"
                + " SET state = ?, generation = ?, view = ?::jsonb, sequence = ?"
                + " WHERE id = ? AND sequence <= ?")) {
            for (Projection one : batch) {
                DatabaseView view = one.view();
                update.setString(1, view.state());
                update.setInt(2, view.generation());
                update.setString(3, write(view));
                update.setLong(4, one.sequence());
                update.setString(5, view.id());
                update.setLong(6, one.sequence());
                update.addBatch();
            }
            update.executeBatch();
        }
        for (Projection one : batch) {
            OperationRows.project(connection, one.view().id(), one.sequence(), one.operations());
        }
    }

    @Override
    public CompletionStage<Done> announce(DatabaseChange change) {
        return events.add(change);
    }

    @Override
    public CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> known) {
        return writeLogins(databaseId, scope, known, RoleLogins.Sender.WRITER).thenApply(changed -> Done.getInstance());
    }

    @Override
    public CompletionStage<Done> replaceLogins(String databaseId, List<GenerationEvent.Login> known) {
        return writeLogins(databaseId, LoginScope.ALL, known, RoleLogins.Sender.SEAL)
                .thenCompose(changed ->
                        changed ? logins.expiredEverywhere() : CompletableFuture.completedStage(Done.getInstance()));
    }

    /** Returns whether anything has changed. */
    private CompletionStage<Boolean> writeLogins(
            String databaseId, LoginScope scope, List<GenerationEvent.Login> known, RoleLogins.Sender sender) {
        return RoleLogins.write(sql, databaseId, scope, known, sender).whenComplete((changed, failure) -> {
            if (failure != null || changed) {
                logins.written(failure);
            }
        });
    }

    @Override
    public CompletionStage<List<GenerationEvent.Login>> loginsOf(String databaseId) {
        return RoleLogins.read(sql, databaseId);
    }

    @Override
    public CompletionStage<List<GenerationEvent.Login>> ownLoginsOf(String databaseId) {
        return RoleLogins.readOwn(sql, databaseId);
    }

    @Override
    public void logged(String databaseId, List<LogLine> lines) {
        logs.add(databaseId, lines);
    }

    @Override
    public CompletionStage<Done> executed(String databaseId, List<StatementFigures> executed) {
        return statements.add(databaseId, executed);
    }

    @Override
    public CompletionStage<Done> remove(String databaseId) {
        return sql.<Done>transaction(connection -> {
                    Tenants.lockOwnerOf(connection, databaseId);
                    boolean wasKept = DeletedRows.wasKept(connection, databaseId);
                    RepeatedDeletions.beforePurge(connection, databaseId);
                    try (PreparedStatement delete = connection.prepareStatement(
                            "DELETE FROM catalog.database WHERE id = ? RETURNING tenant_id, name")) {
                        delete.setString(1, databaseId);
                        try (ResultSet rows = delete.executeQuery()) {
                            if (rows.next()) {
                                Tenants.removeIfEmpty(connection, rows.getString(1));
                                if (rows.getString(2) != null) {
                                    UsageRows.end(connection, databaseId, clock.instant());
                                }
                                OperationRows.cancelAll(connection, databaseId);
                            }
                        }
                        if (wasKept) {
                            DeletedRows.admitOlderProgramsIfNoneIsKept(connection);
                        }
                        return Done.getInstance();
                    }
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    private static String write(Object value) {
        try {
            return Json.MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(
                    "not written as JSON: type=" + value.getClass().getSimpleName(), e);
        }
    }

    static <T> T read(String json, Class<T> type) {
        try {
            return Json.MAPPER.readValue(json, type);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(
                    "the catalog holds a value that this version cannot read: type=" + type.getSimpleName(), e);
        }
    }
}
