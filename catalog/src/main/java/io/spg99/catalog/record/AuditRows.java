package io.spg99.catalog.record;

import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.StateChange;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/** The table of the audit log. */
public final class AuditRows {

    /** Limits one transaction, so that a shortened retention is applied in steps. */
    private static final int MOST_DELETED = 50_000;

    /** A late write must not give the entry to a newer tenant of the same name, so the tenant's age is checked. */
    private static final String INSERT = """
            INSERT INTO catalog.audit AS known (write_id, at, count, readers, anonymous, tenant_id, tenant, body, databases)
            SELECT e.write_id, e.at, e.count, e.readers, e.anonymous, coalesce(e.tenant_id, t.id),
                   coalesce(t.name, e.tenant), e.body, nullif(e.databases, '{}')
            FROM (VALUES (?::uuid, ?::timestamptz, ?::bigint, ?::text, ?::boolean, ?::text, ?::text, ?::jsonb, ?::text[]))
                 AS e (write_id, at, count, readers, anonymous, tenant_id, tenant, body, databases)
            LEFT JOIN catalog.tenant t
                 ON e.tenant_id IS NULL AND (t.name = e.tenant OR t.id = e.tenant) AND t.created_at <= e.at
            ORDER BY t.name = e.tenant DESC LIMIT 1
            ON CONFLICT (write_id) DO UPDATE SET count = greatest(known.count, excluded.count)""";

    private static final String NAMES = """
            WITH k AS (SELECT name, tenant_id FROM catalog.api_key WHERE id = ? AND scope = ANY (?)),
                 t AS (SELECT id, name FROM catalog.tenant WHERE name = ? OR id = coalesce(?, (SELECT tenant_id FROM k))
                       ORDER BY name = ? DESC LIMIT 1)
            SELECT (SELECT id FROM t), (SELECT name FROM t),
                   (SELECT name FROM catalog.database WHERE tenant_id = (SELECT id FROM t) AND (name = ? OR id = ?)
                    ORDER BY name = ? DESC LIMIT 1),
                   (SELECT name FROM k)""";

    /** @param count how many requests the entry stands for so far */
    public record Write(UUID id, Instant at, long count, AuditEntry entry) {}

    /** The objects in the path of a request. Each is empty if it does not exist. */
    public record Names(
            Optional<String> tenantId, Optional<String> tenant, Optional<String> database, Optional<String> key) {

        public static final Names NONE =
                new Names(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    private final CatalogSql sql;

    public AuditRows(CatalogSql sql) {
        this.sql = sql;
    }

    /** Looks up the names or ids in a path. It finds another key only if {@code caller} may see it. */
    public CompletionStage<Names> names(
            ApiKey caller, Optional<String> tenant, Optional<String> database, Optional<String> keyId) {
        List<String> scopes = Stream.of(KeyScope.values())
                .filter(scope -> caller.scope() == KeyScope.GLOBAL
                        || (caller.scope() == KeyScope.ACCOUNT && scope != KeyScope.GLOBAL))
                .map(KeyScope::word)
                .toList();
        Queries.Reader<Names> names = row -> new Names(
                Optional.ofNullable(row.getString(1)),
                Optional.ofNullable(row.getString(2)),
                Optional.ofNullable(row.getString(3)),
                Optional.ofNullable(row.getString(4)));
        return sql.of(caller.requester())
                .read(connection -> Queries.one(
                        connection, NAMES, names, keyId, scopes, tenant, tenant, tenant, database, database, database));
    }

    /** Returns the names of these databases, also of deleted ones that are kept. */
    public CompletionStage<List<String>> databaseNames(List<String> ids) {
        return sql.query("SELECT spec ->> 'name' FROM catalog.database WHERE id = ANY (?)", Queries.TEXT, ids);
    }

    /** Adds entries, or raises the count of those that are stored already. Repeating it is harmless. */
    public CompletionStage<Done> write(List<Write> writes) {
        return sql.change(connection -> write(connection, writes));
    }

    private static void write(Connection connection, List<Write> writes) throws SQLException {
        batch(
                connection,
                INSERT,
                writes,
                write -> List.of(
                        write.id(),
                        write.at(),
                        write.count(),
                        write.entry().readers().word(),
                        write.entry().anonymous(),
                        write.entry().tenantId(),
                        write.entry().tenant(),
                        ApiJson.write(write.entry().body()),
                        write.entry().databases()));
    }

    /** Adds an entry for each of these changes that is the expiry of a database, which no request has asked for. */
    static void addExpiries(Connection connection, Stream<StateChange> changes) throws SQLException {
        List<Write> writes = changes.filter(StateChange::isExpiry)
                .map(change -> new Write(
                        UUID.nameUUIDFromBytes((change.databaseId() + change.at()).getBytes(StandardCharsets.UTF_8)),
                        change.at(),
                        1,
                        AuditEntry.ofExpiry(change)))
                .toList();
        if (!writes.isEmpty()) {
            write(connection, writes);
        }
    }

    /**
     * Deletes the entries that are older than the retention, and all anonymous ones but the newest {@code anonymous}.
     *
     * @param retention zero keeps entries of any age
     */
    public CompletionStage<Done> prune(Instant now, Duration retention, int anonymous) {
        return sql.change(connection -> {
            Instant oldest =
                    retention.isPositive() ? ClockRow.at(connection, now).ago(retention) : Instant.EPOCH;
            // Each control node does this, and skips the rows that another one is deleting.
            update(connection, """
                    DELETE FROM catalog.audit WHERE id = ANY (ARRAY(
                        SELECT id FROM catalog.audit WHERE at < ? ORDER BY at LIMIT ?
                        FOR UPDATE SKIP LOCKED))""", oldest, MOST_DELETED);
            update(connection, """
                    DELETE FROM catalog.audit WHERE id = ANY (ARRAY(
                        SELECT id FROM catalog.audit WHERE anonymous AND id <=
                            (SELECT id FROM catalog.audit WHERE anonymous ORDER BY id DESC OFFSET ? LIMIT 1)
                        FOR UPDATE SKIP LOCKED))""", anonymous);
        });
    }

    /** Returns the entries below the id {@code before} that {@code reader} may see, newest first. */
    public CompletionStage<List<ObjectNode>> list(ApiKey reader, AuditSearch search, long before, int limit) {
        return sql.of(reader.requester()).read(connection -> {
            AuditSearch.Query query = search.query(connection, reader, before, limit);
            return Queries.queryPlannedEachTime(
                    connection, query.text(), AuditRows::json, query.values().toArray());
        });
    }

    private static ObjectNode json(ResultSet row) throws SQLException {
        ObjectNode json = ApiJson.MAPPER
                .createObjectNode()
                .put("id", row.getLong("id"))
                .put("at", row.getTimestamp("at").toInstant().toString())
                .put("tenant", row.getString("tenant"));
        json.setAll(ApiJson.read(row.getString("body"), ObjectNode.class));
        return json.put("count", row.getLong("count"));
    }
}
