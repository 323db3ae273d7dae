package io.spg99.client.transfer.follow;

import io.spg99.base.text.Sizes;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Checksum;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.server.RolesAndSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** The source of a database that follows it: how far its slot is, and what has changed beside the rows. */
final class SourceLink implements AutoCloseable {

    private static final String SLOT = """
            SELECT confirmed_flush_lsn - '0/0', pg_current_wal_flush_lsn() - '0/0', coalesce(active_pid, 0)
            FROM pg_replication_slots WHERE slot_name = ?""";

    /** This commit flushes the WAL of all earlier ones, including asynchronous commits. It changes no data. */
    private static final String MARK = "SELECT pg_logical_emit_message(true, 'spg99', 'cutover'::text) - '0/0',"
            + " set_config('synchronous_commit', 'local', true)";

    private static final Duration SHORT_PAUSE = Duration.ofMillis(5);
    private static final Duration LONG_PAUSE = Duration.ofMillis(100);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

    /** A worker that fails is started again after 5 s, so several attempts fit into this time. */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(45);

    /**
     * @param confirmed the database has durably applied every commit before this position
     * @param end of the source's WAL
     * @param sender the process that sends the changes, or 0
     */
    record Slot(long confirmed, long end, int sender) {
        long lag() {
            return Math.max(0, end - confirmed);
        }
    }

    private final String database;
    private final Endpoint endpoint;
    private final SourceObjects objects;
    private final ImportNotes notes;
    private final Progress progress;
    private final ClientPrograms programs;
    private final Connection source;

    /** @param database as {@code TENANT/DB} */
    SourceLink(
            String database,
            Endpoint endpoint,
            SourceObjects objects,
            ImportNotes notes,
            Map<String, String> environment,
            Progress progress) {
        this.database = database;
        this.endpoint = endpoint;
        this.objects = objects;
        this.notes = notes;
        this.progress = progress;
        this.programs = programs(environment, notes.baseline().dumpMajor());
        this.source = endpoint.connect();
    }

    /** Two versions of pg_dump write the same schema differently. */
    private static ClientPrograms programs(Map<String, String> environment, int dumpMajor) {
        return dumpMajor == 0 ? ClientPrograms.find(environment, 1) : ClientPrograms.exactly(environment, dumpMajor);
    }

    Endpoint endpoint() {
        return endpoint;
    }

    static String howToGiveUp(String database) {
        return "give up with 'spg99 db cutover %s --abort', which cleans the source, and import again"
                .formatted(database);
    }

    Connection source() {
        return source;
    }

    ClientPrograms programs() {
        return programs;
    }

    SourceObjects objects() {
        return objects;
    }

    ReadOnlySource readOnly() {
        return new ReadOnlySource(endpoint, objects);
    }

    List<String> clients(List<String> ignoredRoles) throws SQLException {
        return SourceKind.of(source).clients(source, objects, ignoredRoles);
    }

    Slot slot() throws SQLException {
        List<Slot> found = SmallQueries.list(
                source, SLOT, row -> new Slot(row.getLong(1), row.getLong(2), row.getInt(3)), objects.name());
        if (found.isEmpty()) {
            throw new TransferFailure("%s has no replication slot %s, so changes are missing: %s"
                    .formatted(endpoint, objects.name(), howToGiveUp(database)));
        }
        return found.getFirst();
    }

    BackgroundWork<List<String>> schemaChanges() {
        return new BackgroundWork<>("cannot read the schema of " + endpoint, () -> {
            if (notes.baseline().dumpMajor() > 0) {
                return notes.schema().changes(SourceSchema.of(programs, endpoint, notes.options()));
            }
            try (Connection own = endpoint.connect()) {
                return notes.schema().changes(CatalogSchema.of(own, notes.options()));
            }
        });
    }

    void requireSameSchema() {
        try (BackgroundWork<List<String>> changes = schemaChanges()) {
            requireNone(changes.join());
        }
    }

    /** The slot still has the rows that were written while a column was different, and they can never be applied. */
    void requireNone(List<String> schemaChanges) {
        if (!schemaChanges.isEmpty()) {
            throw new TransferFailure(
                    ("the schema at the source has changed, and %s cannot follow that: %s. Undoing the"
                                    + " change helps only if no row was written to a new or altered table since. Otherwise, %s")
                            .formatted(database, ImportFinding.some(schemaChanges), howToGiveUp(database)));
        }
    }

    RolesAndSettings rolesAndSettings() throws SQLException {
        return new RolesAndSettings(source, endpoint, Optional.of(programs), notes.options());
    }

    Map<String, String> storage() throws SQLException {
        return SourceBaseline.storageOf(source, objects);
    }

    /** @param subscribed how many tables the subscription has */
    List<Table> publishedTables(long subscribed) throws SQLException {
        Set<String> published = storage().keySet();
        if (published.size() != subscribed) {
            requireSameSchema();
            throw new TransferFailure("the publication %s was changed at the source, so changes may be missing: %s"
                    .formatted(objects.name(), howToGiveUp(database)));
        }
        return Table.all(source, notes.options()).stream()
                .filter(table -> published.contains(table.name()))
                .toList();
    }

    /** Compares the large objects and these tables, which must not change meanwhile. */
    List<String> differences(Connection target, List<Table> tables) throws SQLException {
        Checksum method = Checksum.forSource(source);
        try (BackgroundWork<RowCounts> here =
                new BackgroundWork<>("cannot read " + database, () -> RowCounts.of(target, tables, method))) {
            return RowCounts.of(source, tables, method).otherValues(here.join());
        }
    }

    void requireEqual(List<String> differences) {
        if (!differences.isEmpty()) {
            throw new TransferFailure(
                    ("the contents of %s differ from the source's, so there is no cutover. Replication"
                                    + " carries neither large objects nor a rewrite such as ALTER ... TYPE ... USING: %s")
                            .formatted(ImportFinding.some(differences), howToGiveUp(database)));
        }
    }

    /** Waits until the database has every commit that the source has now. */
    void catchUp(FollowDeadline deadline) throws SQLException {
        await(SmallQueries.number(source, MARK), deadline);
    }

    /** Waits until the database has every commit before a position, and reports the lag meanwhile. */
    void await(long position, FollowDeadline deadline) throws SQLException {
        FollowDeadline stalled = FollowDeadline.after(STALL_LIMIT);
        FollowDeadline report = FollowDeadline.after(REPORT_INTERVAL);
        Slot reported = slot();
        Duration pause = SHORT_PAUSE;
        for (Slot slot = reported; slot.confirmed() < position; slot = slot()) {
            if (report.hasPassed()) {
                // A large transaction moves the slot only at its end, but its sender stays.
                if (slot.confirmed() > reported.confirmed()
                        || (slot.sender() != 0 && slot.sender() == reported.sender())) {
                    stalled = FollowDeadline.after(STALL_LIMIT);
                } else {
                    requireSameSchema();
                }
                progress.say(
                        "Lag: " + Sizes.format((double) slot.lag()) + (slot.sender() == 0 ? " (not connected)" : ""));
                reported = slot;
                report = FollowDeadline.after(REPORT_INTERVAL);
                pause = LONG_PAUSE;
            }
            if (stalled.hasPassed()) {
                throw new TransferFailure(
                        ("%1$s has stopped following, and 'spg99 logs %1$s' shows why. The source keeps"
                                        + " its WAL meanwhile. If the source can be reached again, following goes on. If a"
                                        + " change does not fit a table, %2$s")
                                .formatted(database, howToGiveUp(database)));
            }
            if (deadline.hasPassed()) {
                throw new TimedOut("%s has not caught up in time. Its lag is %s, and it goes on following"
                        .formatted(database, Sizes.format((double) slot.lag())));
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    @Override
    public void close() throws SQLException {
        source.close();
    }
}
