package io.spg99.lifecycle.catalog;

import io.spg99.storage.wal.SafekeeperGroup;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** What operators have decided about the Safekeeper groups, and which databases each group has. */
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

    private final Sql sql;

    GroupRows(Sql sql) {
        this.sql = sql;
    }

    public CompletionStage<Map<SafekeeperGroup, Row>> all() {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                            "SELECT number, state, last_error FROM catalog.safekeeper_group");
                    ResultSet rows = select.executeQuery()) {
                Map<SafekeeperGroup, Row> all = new TreeMap<>();
                while (rows.next()) {
                    all.put(
                            new SafekeeperGroup(rows.getInt(1)),
                            new Row(State.valueOf(rows.getString(2)), Optional.ofNullable(rows.getString(3))));
                }
                return all;
            }
        });
    }

    /** Returns the number of databases in each group that has any. */
    public CompletionStage<Map<SafekeeperGroup, Long>> counts() {
        return sql.transaction(connection -> {
            Map<SafekeeperGroup, Long> counts = new TreeMap<>();
            Tallies.byGroup(connection)
                    .forEach((number, count) -> counts.put(new SafekeeperGroup(Integer.parseInt(number)), count));
            return counts;
        });
    }

    /** Returns the number of databases in the group. */
    public CompletionStage<Long> count(SafekeeperGroup group) {
        return counts().thenApply(counts -> counts.getOrDefault(group, 0L));
    }

    private static long countRows(Connection connection, String from, SafekeeperGroup group) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement("SELECT count(*) FROM " + from)) {
            select.setInt(1, group.number());
            try (ResultSet rows = select.executeQuery()) {
                rows.next();
                return rows.getLong(1);
            }
        }
    }

    /** Returns the group's databases in the order of their ids, after {@code afterId}. */
    public CompletionStage<List<DatabaseRow>> databases(SafekeeperGroup group, String afterId, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    DatabaseRows.SELECT + "WHERE " + GROUP + " = ? AND d.id > ? ORDER BY d.id LIMIT ?")) {
                select.setInt(1, group.number());
                select.setString(2, afterId);
                select.setInt(3, limit);
                return DatabaseRows.rows(select);
            }
        });
    }

    /**
     * Records that the group is about to get a database. From then on, programs that know only the first group refuse
     * to start, because they would look for that database's WAL in the first group.
     */
    public CompletionStage<Done> use(SafekeeperGroup group) {
        return sql.transaction(connection -> {
            // The group's row alone proves nothing, because a drain also creates it.
            String recorded =
                    "catalog.safekeeper_group, catalog.migration WHERE number = ? AND version = " + Migrations.GROUPS;
            if (countRows(connection, recorded, group) > 0) {
                return Done.getInstance();
            }
            Migrations.record(connection, Migrations.GROUPS);
            update(
                    connection,
                    "INSERT INTO catalog.safekeeper_group VALUES (?, 'ACTIVE') ON CONFLICT DO NOTHING",
                    group.number());
            return Done.getInstance();
        });
    }

    public CompletionStage<Done> set(SafekeeperGroup group, State state) {
        return change(
                "INSERT INTO catalog.safekeeper_group VALUES (?, ?)"
                        + " ON CONFLICT (number) DO UPDATE SET state = excluded.state, last_error = NULL",
                group.number(),
                state.name());
    }

    /** Stores the result of an attempt to empty the group, unless an operator has changed its state since. */
    public CompletionStage<Done> report(SafekeeperGroup group, State during, Row result) {
        return change(
                "UPDATE catalog.safekeeper_group SET state = ?, last_error = nullif(?, '') WHERE number = ? AND state = ?",
                result.state().name(),
                result.lastError().orElse(""),
                group.number(),
                during.name());
    }

    public CompletionStage<Done> remove(SafekeeperGroup group) {
        return change("DELETE FROM catalog.safekeeper_group WHERE number = ?", group.number());
    }

    private CompletionStage<Done> change(String statement, Object... parameters) {
        return sql.transaction(connection -> {
            update(connection, statement, parameters);
            return Done.getInstance();
        });
    }

    private static void update(Connection connection, String text, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.executeUpdate();
        }
    }
}
