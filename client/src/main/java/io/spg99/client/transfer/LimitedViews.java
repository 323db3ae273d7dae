package io.spg99.client.transfer;

import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The materialized views of a source whose owners obey forced policies. The load fills them without those policies.
 * That is right only if the rows then equal the source's, as they do if the policies hid nothing from the session that
 * refreshed the view there.
 *
 * @param contents those of the views that the user can read
 */
public record LimitedViews(List<String> names, Map<String, Contents> contents) {

    public static final LimitedViews NONE = new LimitedViews(List.of(), Map.of());

    /** A query that sums the rows up, and its result at the source. */
    public record Contents(String query, List<String> sum) {}

    public static LimitedViews of(Connection source, ImportOptions options) throws SQLException {
        String limited = MaterializedView.OWNER_IS_LIMITED;
        Map<String, Contents> contents = new HashMap<>();
        for (String name : MaterializedView.filled(source, options, limited + " AND " + MaterializedView.READABLE)) {
            String query = Checksum.forSource(source).ofRelation(source, name);
            contents.put(name, new Contents(query, sum(source, name, query)));
        }
        return new LimitedViews(MaterializedView.filled(source, options, limited), contents);
    }

    /** A dump has no rows of its views, so each of them is refreshed under its policies. */
    public static LimitedViews ofDumpIn(TransferTarget target, ImportOptions options) {
        try (Connection connection = target.connect()) {
            return new LimitedViews(
                    MaterializedView.filled(connection, options, MaterializedView.OWNER_IS_LIMITED), Map.of());
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the materialized views of " + target.name(), e);
        }
    }

    /**
     * Refreshes the views that differ from the source's, under their policies. The owner must have its final rights.
     */
    public void hideRows(TransferTarget target, Supplier<ClientPrograms> programs) {
        if (names.isEmpty()) {
            return;
        }
        try (Connection connection = target.connect()) {
            for (MaterializedView view : MaterializedView.inOrder(connection)) {
                if (names.contains(view.name()) && !isLikeSource(connection, view)) {
                    view.refreshAsOwner(programs.get(), target.endpoint());
                }
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot compare the materialized views of " + target.name(), e);
        }
    }

    private boolean isLikeSource(Connection target, MaterializedView view) throws SQLException {
        Contents atSource = contents.get(view.name());
        SmallQueries.execute(target, "SET ROLE " + view.owner());
        return atSource != null && atSource.sum().equals(sum(target, view.name(), atSource.query()));
    }

    private static List<String> sum(Connection connection, String name, String query) throws SQLException {
        return Table.named(name).query(connection, query, row -> row.getString(1));
    }
}
