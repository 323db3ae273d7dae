package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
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

    /** The limit of a list of commits, because the cluster drops messages over 256 KiB. */
    private static final int MOST_MESSAGE_BYTES = 128 << 10;

    /** What JSON adds to the names of a commit or a change. */
    private static final int FIELD_BYTES = 120;

    public NotableCommit {
        changes = List.copyOf(changes);
    }

    /** Returns the first {@code limit} commits, or as many as one message between nodes can hold. */
    public static List<NotableCommit> first(List<NotableCommit> commits, int limit) {
        int count = 0;
        for (long bytes = 0; count < Math.min(limit, commits.size()); count++) {
            bytes += commits.get(count).mostBytes();
            if (bytes > MOST_MESSAGE_BYTES) {
                break;
            }
        }
        return List.copyOf(commits.subList(0, count));
    }

    /** An escaped character takes six bytes. */
    private long mostBytes() {
        return FIELD_BYTES
                + 6L * role.length()
                + changes.stream()
                        .mapToLong(change -> FIELD_BYTES + 6L * change.name().length())
                        .sum();
    }

    /**
     * @param kind {@code drop}, {@code truncate}, {@code alter}, {@code delete} or {@code update}; to alter a column
     *     is to change its type, and to alter a table is to make it unlogged
     * @param objectType such as {@code table}, {@code column} or {@code schema}
     * @param name with its schema, as in {@code public.sale}
     * @param rows of a delete or an update
     */
    public record Change(String kind, String objectType, String name, Optional<Long> rows) {}
}
