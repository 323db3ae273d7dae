package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.texts;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.database.DatabaseFamily.Member;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.postgres.wal.TimelineId;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * The erasures, each of which purges a database with all its descendants.
 *
 * <p>An erasure records its databases while it has locked their tenant. A new branch, a reset and an undelete lock the
 * tenant too, and refuse a recorded database. So a branch is either part of the erasure, or is never made.
 */
public final class ErasureRows {

    /** The columns of {@code catalog.purged_database} up to its timelines, as a row of {@code catalog.database} has them. */
    private static final String FACTS = """
            id, tenant_id, spec ->> 'tenant' AS tenant, spec ->> 'name' AS name,
            spec #>> '{from,source,databaseId}' AS parent_id,
            ARRAY[coalesce(view ->> 'timeline_id', spec ->> 'timelineId')] AS timelines""";

    private static final String CHILDREN = """
            SELECT id FROM catalog.database WHERE spec #>> '{from,source,databaseId}' = known.id
            UNION ALL SELECT id FROM catalog.purged_database WHERE parent_id = known.id""";

    /** Whether another database has or had the data of {@code known}. */
    private static final String LINKS =
            "EXISTS (" + CHILDREN + " UNION ALL SELECT source_id FROM catalog.reset_source WHERE source_id = known.id)";

    private static final String FAMILY = "WITH RECURSIVE family (id) AS (SELECT ?::text UNION SELECT child.id"
            + " FROM family known, LATERAL (" + CHILDREN + ") child) ";

    /** Earlier purges have no limit, so only the latest ones fill the room that the erasure's own databases leave. */
    private static final String LISTED = FAMILY + """
            SELECT id FROM (
                SELECT id, n FROM (SELECT id, row_number() OVER () AS n FROM family) found
                LEFT JOIN catalog.purged_database p USING (id)
                ORDER BY (p.purged_at IS NULL OR ? IN (id, p.erasure_id)) IS TRUE DESC, p.purged_at DESC, id
                LIMIT ?) listed
            ORDER BY n""";

    /** An erasure soon after a purge still checks the bucket for that database's objects. */
    private static final Duration UNLINKED_PURGES_KEPT = Duration.ofDays(90);

    /** A purge by name has the same order, and also leaves out a database that only its ID purges. */
    private static final String NAMED = """
            WITH asked (tenant, name) AS (VALUES (?::text, ?::text))
            SELECT id FROM (
                SELECT d.id, 0 AS rank, NULL::timestamptz AS at FROM asked a JOIN catalog.database d ON d.id = a.name
                WHERE a.tenant IN (d.spec ->> 'tenant', d.tenant_id)
                UNION ALL
                SELECT p.id, 0, NULL FROM asked a JOIN catalog.purged_database p ON p.id = a.name
                WHERE a.tenant IN (p.tenant, p.tenant_id)
                UNION ALL
                SELECT d.id, 1, NULL FROM asked a JOIN catalog.tenant t ON a.tenant IN (t.name, t.id)
                JOIN catalog.database d ON d.tenant_id = t.id AND d.name = a.name
                UNION ALL
                SELECT d.id, 2, (d.view ->> 'deleted_at')::timestamptz
                FROM asked a JOIN catalog.database d ON d.name IS NULL AND d.spec ->> 'name' = a.name
                WHERE a.tenant IN (d.spec ->> 'tenant', d.tenant_id)
                  AND d.id NOT IN (SELECT database_id FROM catalog.purge_needs_id)
                UNION ALL
                SELECT p.id, 3, coalesce(p.requested_at, p.purged_at) FROM asked a JOIN catalog.purged_database p ON p.name = a.name
                WHERE a.tenant IN (p.tenant, p.tenant_id)) found
            ORDER BY rank, at DESC, id LIMIT 1""";

    private final CatalogSql sql;
    private final Clock clock;

    public ErasureRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /**
     * Finds a live, a deleted or a purged database by its name or ID. It fails with {@link CatalogConflict} if the
     * family is too large.
     */
    public CompletionStage<Optional<DatabaseFamily>> find(String tenant, String database) {
        return sql.ofTenant(tenant).transaction(connection -> {
            Optional<String> id = first(connection, NAMED, TEXT, tenant, database);
            return id.isPresent() ? family(connection, id.get()) : Optional.empty();
        });
    }

    /**
     * Records the erasure of a family as it is now. The actors must be told next; the {@link Reconciler} does that too.
     * Repeating it is harmless.
     *
     * @param check throws if the erasure must not begin
     */
    public CompletionStage<DatabaseFamily> begin(Member root, Consumer<DatabaseFamily> check) {
        String record = "INSERT INTO catalog.purged_database SELECT " + FACTS
                + ", ?, ? FROM catalog.database WHERE id = ANY (?) ON CONFLICT DO NOTHING";
        return sql.ofTenant(root.tenantId()).transaction(connection -> {
            TenantRows.lock(connection, root.tenantId());
            DatabaseFamily family = family(connection, root.id())
                    .orElseThrow(() -> new CatalogConflict("another request has just purged the database"));
            check.accept(family);
            update(connection, record, root.id(), clock.instant(), family.ids());
            RepeatedDeletions.beforePurge(connection, root.id());
            return family(connection, root.id()).orElseThrow();
        });
    }

    private static Optional<DatabaseFamily> family(Connection connection, String rootId) throws SQLException {
        // The subquery lets the limit end the descent from a template.
        String unpurged = FAMILY + "SELECT id FROM family"
                + " WHERE (SELECT purged_at FROM catalog.purged_database p WHERE p.id = family.id) IS NULL OFFSET ? LIMIT 1";
        if (exists(connection, unpurged, rootId, DatabaseFamily.MOST)) {
            throw new CatalogConflict("the database has " + DatabaseFamily.MOST + " or more branches, which is too many"
                    + " for one erasure: erase its branches one by one and then purge it, or purge the whole tenant");
        }
        List<String> ids = query(connection, LISTED, TEXT, rootId, rootId, 2 * DatabaseFamily.MOST);
        Map<String, Member> members = members(connection, ids);
        if (!members.containsKey(rootId)) {
            return Optional.empty();
        }
        return Optional.of(new DatabaseFamily(
                ids.stream().map(members::get).filter(Objects::nonNull).toList(),
                parent(connection, Objects.requireNonNull(members.get(rootId))),
                others(
                        connection,
                        "IN (SELECT database_id FROM catalog.reset_source WHERE source_id = ANY (ARRAY(" + FAMILY
                                + "TABLE family)))",
                        rootId,
                        ids),
                sameName(connection, Objects.requireNonNull(members.get(rootId)), ids)));
    }

    /** The rows are read first, so that a database that is removed meanwhile has its record. */
    private static Map<String, Member> members(Connection connection, List<String> ids) throws SQLException {
        Map<String, DatabaseRow> rows =
                map(connection, DatabaseRow.SELECT + "WHERE d.id = ANY (?)", DatabaseRow::read, ids);
        String select = "SELECT * FROM catalog.purged_database WHERE id = ANY (?) UNION ALL SELECT " + FACTS
                + ", NULL, NULL, NULL FROM catalog.database WHERE id = ANY (?)"
                + " AND NOT EXISTS (SELECT FROM catalog.purged_database p WHERE p.id = database.id)";
        return query(connection, select, row -> member(row, rows), ids, ids).stream()
                .collect(Collectors.toMap(Member::id, member -> member));
    }

    private static Member member(ResultSet row, Map<String, DatabaseRow> rows) throws SQLException {
        Optional<Instant> purgedAt = time(row, "purged_at");
        return new Member(
                row.getString("id"),
                row.getString("tenant_id"),
                row.getString("tenant"),
                row.getString("name"),
                Optional.ofNullable(row.getString("parent_id")),
                texts(row, row.findColumn("timelines")).stream()
                        .map(TimelineId::new)
                        .toList(),
                Optional.ofNullable(rows.get(row.getString("id"))).filter(_ -> purgedAt.isEmpty()),
                Optional.ofNullable(row.getString("erasure_id")),
                time(row, "requested_at"),
                purgedAt);
    }

    private static Optional<Instant> time(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getTimestamp(column)).map(Timestamp::toInstant);
    }

    /** Returns the nearest ancestor that is not purged. */
    private static Optional<DatabaseRow> parent(Connection connection, Member root) throws SQLException {
        String ascend = """
                WITH RECURSIVE ancestor (id) AS (SELECT ?::text UNION SELECT p.parent_id
                    FROM ancestor JOIN catalog.purged_database p USING (id))
                """ + DatabaseRow.SELECT
                + "WHERE d.id = ANY (ARRAY(SELECT id FROM ancestor)) ORDER BY d.created_at DESC";
        return first(connection, ascend, DatabaseRow::read, root.parentId());
    }

    private static List<DatabaseRow> sameName(Connection connection, Member root, List<String> ids)
            throws SQLException {
        String deleted =
                "IN (SELECT id FROM catalog.database WHERE name IS NULL AND spec ->> 'tenant' = ? AND spec ->> 'name' = ?)";
        return others(connection, deleted, root.tenant(), root.name(), ids);
    }

    /** @param values those of the condition, and then the IDs of the family */
    private static List<DatabaseRow> others(Connection connection, String condition, Object... values)
            throws SQLException {
        String select = DatabaseRow.SELECT + "WHERE d.id " + condition
                + " AND d.id <> ALL (?) ORDER BY d.created_at LIMIT " + DatabaseFamily.MOST;
        return query(connection, select, DatabaseRow::read, values);
    }

    /** Records that a database is about to get the data of another one. It fails if that one is being erased. */
    public CompletionStage<Done> beforeReset(DatabaseRow database, String sourceId) {
        String record = "INSERT INTO catalog.reset_source SELECT ?, id FROM catalog.database WHERE id = ? FOR KEY SHARE"
                + " ON CONFLICT DO NOTHING";
        return sql.ofDatabase(database.id()).change(connection -> {
            update(
                    connection,
                    "SELECT FROM catalog.tenant WHERE id = ? FOR SHARE",
                    database.spec().tenantId());
            requireNotErased(connection, sourceId);
            update(connection, record, sourceId, database.id());
            inheritResets(connection, database.id(), sourceId);
        });
    }

    /** A copy also gets what resets have brought into its source. It needs its own records, which outlive the source. */
    static void inheritResets(Connection connection, String databaseId, String sourceId) throws SQLException {
        update(connection, """
                INSERT INTO catalog.reset_source SELECT r.source_id, d.id FROM catalog.reset_source r, catalog.database d
                WHERE r.database_id = ? AND d.id = ? FOR KEY SHARE OF d ON CONFLICT DO NOTHING""", sourceId, databaseId);
    }

    /** The caller has locked the tenant. */
    static void requireNotErased(Connection connection, String databaseId) throws SQLException {
        Optional<String> name = first(
                connection,
                "SELECT name FROM catalog.purged_database WHERE id = ? AND erasure_id IS NOT NULL",
                TEXT,
                databaseId);
        if (name.isPresent()) {
            throw new CatalogConflict("\"" + name.get() + "\" is being erased, so nothing can get its data");
        }
    }

    /** Records a purge if an erasure has asked for it, or if it would hide from where another database descends. */
    static void beforeRemoval(Connection connection, String databaseId, List<TimelineId> timelines, Instant now)
            throws SQLException {
        if (exists(connection, "SELECT FROM (VALUES (?::text)) known (id) WHERE " + LINKS, databaseId)) {
            update(
                    connection,
                    "INSERT INTO catalog.purged_database SELECT " + FACTS
                            + " FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING",
                    databaseId);
        }
        update(connection, """
                UPDATE catalog.purged_database
                SET purged_at = ?, timelines = ARRAY(SELECT DISTINCT unnest(timelines || ?::text[]) ORDER BY 1)
                WHERE id = ? AND purged_at IS NULL""", now, timelines.stream().map(TimelineId::value).toList(), databaseId);
    }

    /** Deletes the old records of plain purges that link nothing any more. Those of erasures are receipts, and stay. */
    CompletionStage<Done> sweep() {
        String delete = "DELETE FROM catalog.purged_database WHERE id = ANY (ARRAY("
                + "SELECT id FROM catalog.purged_database known WHERE erasure_id IS NULL AND purged_at < ? AND NOT "
                + LINKS + " LIMIT ? FOR UPDATE SKIP LOCKED))";
        return sql.change(connection -> {
            Instant oldest = ClockRow.at(connection, clock.instant()).ago(UNLINKED_PURGES_KEPT);
            update(connection, delete, oldest, DatabaseFamily.MOST);
        });
    }

    /** Returns the IDs of databases that an erasure has not purged yet, at most as many as one erasure has. */
    CompletionStage<List<String>> unfinished() {
        return sql.query(
                "SELECT id FROM catalog.purged_database p WHERE purged_at IS NULL"
                        + " AND EXISTS (SELECT FROM catalog.database WHERE id = p.id) LIMIT ?",
                TEXT,
                DatabaseFamily.MOST);
    }
}
