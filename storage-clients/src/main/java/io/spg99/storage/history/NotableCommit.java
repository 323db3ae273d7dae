package io.spg99.storage.history;

import io.spg99.storage.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A commit that a person may want to undo.
 *
 * @param before where its commit record begins: a cut there has every earlier commit, and not this one
 * @param role the role that made the changes
 * @param omittedChanges how many changes the transaction made beyond those in the list
 */
public record NotableCommit(Instant at, Lsn before, String role, List<Change> changes, int omittedChanges) {

    public NotableCommit {
        changes = List.copyOf(changes);
    }

    /**
     * @param kind {@code drop}, {@code truncate}, {@code delete} or {@code update}
     * @param objectType such as {@code table}, {@code column} or {@code schema}
     * @param name with its schema, as in {@code public.sale}
     * @param rows of a delete or an update
     */
    public record Change(String kind, String objectType, String name, Optional<Long> rows) {}
}
