package io.spg99.pageserver.commit;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.NotableCommit.Change;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The logical message that {@code spg99_notable.c} writes before a transaction commits or prepares. A tenant can write
 * any bytes under the same prefix, so nothing in it is trusted.
 *
 * <pre>
 * fields, each followed by NUL: version "1", role, number of omitted changes,
 * then for each change: kind, object type, name, rows (empty except for a delete or an update)
 * </pre>
 */
final class NotableMessage {

    static final String PREFIX = "spg99_notable";

    /** The library has the same two limits. */
    static final int MOST_BYTES = 4096;

    static final int MOST_CHANGES = 20;

    /** The kinds of change, the one that loses most first. */
    static final List<String> KINDS = List.of("drop", "truncate", "alter", "delete", "update");

    private static final Set<String> OBJECT_TYPES =
            Set.of("table", "materialized view", "column", "schema", "sequence", "extension");

    private static final String VERSION = "1";
    private static final int HEAD_FIELDS = 3;
    private static final int CHANGE_FIELDS = 4;
    private static final Pattern OMITTED = Pattern.compile("[0-9]{1,9}");
    private static final Pattern ROWS = Pattern.compile("[0-9]{0,18}");

    private NotableMessage() {}

    /** Returns the commit that the message describes, or empty if the message is malformed. */
    static Optional<NotableCommit> parse(String message, Instant at, Lsn before) {
        String[] fields = message.split("\0", -1);
        int count = (fields.length - HEAD_FIELDS - 1) / CHANGE_FIELDS;
        if (count < 1
                || count > MOST_CHANGES
                || fields.length != HEAD_FIELDS + count * CHANGE_FIELDS + 1
                || !fields[fields.length - 1].isEmpty()
                || !fields[0].equals(VERSION)
                || !OMITTED.matcher(fields[2]).matches()) {
            return Optional.empty();
        }
        List<Change> changes = new ArrayList<>();
        for (int i = HEAD_FIELDS; changes.size() < count; i += CHANGE_FIELDS) {
            String rows = fields[i + 3];
            if (!KINDS.contains(fields[i])
                    || !OBJECT_TYPES.contains(fields[i + 1])
                    || !ROWS.matcher(rows).matches()) {
                return Optional.empty();
            }
            changes.add(new Change(
                    fields[i],
                    fields[i + 1],
                    fields[i + 2],
                    rows.isEmpty() ? Optional.empty() : Optional.of(Long.parseLong(rows))));
        }
        return Optional.of(new NotableCommit(at, before, fields[1], changes, Integer.parseInt(fields[2])));
    }
}
