package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import java.time.Instant;
import java.util.Optional;

/**
 * A database as it is listed.
 *
 * @param view empty until its actor first wrote one
 * @param deleting its tenant is being deleted
 * @param hidden it is deleted, and its data is kept
 */
public record DatabaseRow(
        DatabaseSpec spec,
        String state,
        Optional<DatabaseView> view,
        Instant createdAt,
        boolean deleting,
        boolean hidden) {

    /** Returns the time of the deletion that the last view has. A row that is not hidden has it until its actor is undeleted. */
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
