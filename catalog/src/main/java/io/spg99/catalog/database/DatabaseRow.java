package io.spg99.catalog.database;

import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.DatabaseView;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;

/**
 * A database as it is listed.
 *
 * @param view empty until its actor first wrote one
 * @param deleting whether its tenant is being deleted
 * @param hidden whether it is deleted, and its data is kept
 */
public record DatabaseRow(
        DatabaseSpec spec,
        String state,
        Optional<DatabaseView> view,
        Instant createdAt,
        boolean deleting,
        boolean hidden) {

    /** With a join, the planner would read all tenants for one page of databases. */
    private static final String COLUMNS = "SELECT d.id, d.spec, d.state, d.view, d.created_at, d.name,"
            + " (SELECT deleting FROM catalog.tenant WHERE id = d.tenant_id) AS deleting";

    /** This query includes the hidden rows. */
    static final String SELECT = COLUMNS + " FROM catalog.database d ";

    static final String SELECT_LISTED = COLUMNS + " FROM catalog.listed_database d ";

    static DatabaseRow read(ResultSet row) throws SQLException {
        String view = row.getString("view");
        return new DatabaseRow(
                ApiJson.read(row.getString("spec"), DatabaseSpec.class),
                row.getString("state"),
                view == null ? Optional.empty() : Optional.of(ApiJson.read(view, DatabaseView.class)),
                row.getTimestamp("created_at").toInstant(),
                row.getBoolean("deleting"),
                row.getString("name") == null);
    }

    /**
     * Returns the time of the deletion that the last view has. A row that is not hidden has it until its actor is
     * undeleted.
     */
    public Optional<Instant> deletedAt() {
        return view.flatMap(last -> last.history().deletedAt());
    }

    /** Returns the last view. A database whose actor has written none yet is shown as it was asked for. */
    public DatabaseView shown() {
        return view.orElseGet(() -> DatabaseView.of(spec, state, createdAt));
    }

    public String id() {
        return spec.databaseId();
    }
}
