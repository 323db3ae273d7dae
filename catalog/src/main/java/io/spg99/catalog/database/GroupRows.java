package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.Tallies;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores what operators have decided about the Safekeeper groups, and finds the databases of each group. */
public final class GroupRows {

    /** The names are stored: do not rename them. */
    public enum State {
        ACTIVE,
        /** The group gets no new databases, and its databases move to other groups. */
        DRAINING,
        /** Like {@link #DRAINING}, but the databases do not wait for the group's Safekeepers. */
        LOST
    }

    public record Row(State state, Optional<String> lastError) {

        /** Stands for a group that has no row. */
        public static final Row ACTIVE = new Row(State.ACTIVE, Optional.empty());
    }

    /** The expression of the index in {@code groups.sql}. */
    static final String GROUP = "catalog.group_of(coalesce(d.view ->> 'timeline_id', d.spec ->> 'timelineId'))";

    private final CatalogSql sql;

    public GroupRows(CatalogSql sql) {
        this.sql = sql;
    }

    public CompletionStage<Map<SafekeeperGroup, Row>> all() {
        String select = "SELECT number, state, last_error FROM catalog.safekeeper_group";
        Queries.Reader<Row> reader =
                row -> new Row(State.valueOf(row.getString(2)), Optional.ofNullable(row.getString(3)));
        return sql.transaction(connection -> byGroup(map(connection, select, reader)));
    }

    /** Returns the number of databases in each group that has any. */
    public CompletionStage<Map<SafekeeperGroup, Long>> counts() {
        return sql.transaction(connection -> byGroup(Tallies.by(connection, "group")));
    }

    /** Returns the number of databases in the group. */
    public CompletionStage<Long> count(SafekeeperGroup group) {
        return counts().thenApply(counts -> counts.getOrDefault(group, 0L));
    }

    private static <T> Map<SafekeeperGroup, T> byGroup(Map<String, T> byNumber) {
        Map<SafekeeperGroup, T> sorted = new TreeMap<>();
        byNumber.forEach((number, value) -> sorted.put(new SafekeeperGroup(Integer.parseInt(number)), value));
        return sorted;
    }

    /** Returns the group's databases in the order of their ids, after {@code afterId}. */
    public CompletionStage<List<DatabaseRow>> databases(SafekeeperGroup group, String afterId, int limit) {
        String select = DatabaseRow.SELECT + "WHERE " + GROUP + " = ? AND d.id > ? ORDER BY d.id LIMIT ?";
        return sql.query(select, DatabaseRow::read, group.number(), afterId, limit);
    }

    /** Records that the group is about to get a database, so that health expects its Safekeepers from then on. */
    public CompletionStage<Done> use(SafekeeperGroup group) {
        String insert = "INSERT INTO catalog.safekeeper_group VALUES (?, 'ACTIVE') ON CONFLICT DO NOTHING";
        return sql.change(connection -> {
            if (!exists(connection, "SELECT FROM catalog.safekeeper_group WHERE number = ?", group.number())) {
                update(connection, insert, group.number());
            }
        });
    }

    public CompletionStage<Done> set(SafekeeperGroup group, State state) {
        return sql.update(
                "INSERT INTO catalog.safekeeper_group VALUES (?, ?)"
                        + " ON CONFLICT (number) DO UPDATE SET state = excluded.state, last_error = NULL",
                group.number(),
                state.name());
    }

    /** Stores the result of an attempt to empty the group, unless an operator has changed its state since. */
    public CompletionStage<Done> report(SafekeeperGroup group, State during, Row result) {
        return sql.update(
                "UPDATE catalog.safekeeper_group SET state = ?, last_error = nullif(?, '') WHERE number = ? AND state = ?",
                result.state().name(),
                result.lastError().orElse(""),
                group.number(),
                during.name());
    }

    public CompletionStage<Done> remove(SafekeeperGroup group) {
        return sql.update("DELETE FROM catalog.safekeeper_group WHERE number = ?", group.number());
    }
}
