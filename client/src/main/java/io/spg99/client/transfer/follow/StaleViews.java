package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.Endpoint;
import io.spg99.client.transfer.MaterializedView;
import io.spg99.client.transfer.OwnerInheritance;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Refreshes the materialized views whose rows differ from the source's, because replication does not carry them. */
record StaleViews(
        SourceLink link, Endpoint target, Subscription subscription, ImportNotes notes, OwnerInheritance inheritance) {

    /** Returns the names of the refreshed views. */
    List<String> refresh() throws SQLException {
        List<String> wanted = filledAtSource("true");
        List<String> readable = filledAtSource(MaterializedView.READABLE);
        List<String> limited = filledAtSource(MaterializedView.OWNER_IS_LIMITED);
        List<String> refreshed = new ArrayList<>();
        for (MaterializedView view : MaterializedView.inOrder(subscription.connection())) {
            String name = view.name();
            if (wanted.contains(name) && !(view.isFilled() && isLikeSource(name, readable))) {
                view.refresh(link.programs(), target);
                if (limited.contains(name) && !isLikeSource(name, readable)) {
                    refreshUnderPolicies(view);
                }
                refreshed.add(name);
            }
        }
        return refreshed;
    }

    private List<String> filledAtSource(String condition) throws SQLException {
        return MaterializedView.filled(link.source(), notes.options(), condition);
    }

    private boolean isLikeSource(String view, List<String> readable) throws SQLException {
        return readable.contains(view) && UnfollowedRows.areEqual(link.source(), subscription.connection(), view);
    }

    /**
     * Following has suspended the forced policies, so the view may have got rows that they hide from its owner. This is
     * only the second attempt, because the source may have filled the view in a session that its policies let through.
     */
    private void refreshUnderPolicies(MaterializedView view) throws SQLException {
        subscription.pause(notes, inheritance);
        view.refreshAsOwner(link.programs(), target);
        subscription.resume(notes);
    }
}
