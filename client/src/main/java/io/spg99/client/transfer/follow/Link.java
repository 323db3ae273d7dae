package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.Endpoint;
import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Watches how far a database has followed its source, through the source's replication slot. */
final class Link implements AutoCloseable {

    private static final String SLOT = """
            SELECT confirmed_flush_lsn - '0/0', pg_current_wal_flush_lsn() - '0/0', coalesce(active_pid, 0)
            FROM pg_replication_slots WHERE slot_name = ?""";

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
    private final Notes notes;
    private final Progress progress;
    private final Connection source;

    /** @param database as {@code TENANT/DB} */
    Link(String database, Endpoint endpoint, SourceObjects objects, Notes notes, Progress progress) {
        this.database = database;
        this.endpoint = endpoint;
        this.objects = objects;
        this.notes = notes;
        this.progress = progress;
        this.source = endpoint.connect();
    }

    static String howToGiveUp(String database) {
        return "give up with 'spg99 db cutover %s --abort', which cleans the source, and import again"
                .formatted(database);
    }

    Connection source() {
        return source;
    }

    Slot slot() throws SQLException {
        List<Slot> found =
                Sql.list(source, SLOT, row -> new Slot(row.getLong(1), row.getLong(2), row.getInt(3)), objects.name());
        if (found.isEmpty()) {
            throw new TransferFailure("%s has no replication slot %s, so changes are missing: %s"
                    .formatted(endpoint, objects.name(), howToGiveUp(database)));
        }
        return found.getFirst();
    }

    void requireSameSchema() throws SQLException {
        List<String> changes = notes.schema().changes(Schema.of(source, notes.options()));
        if (!changes.isEmpty()) {
            throw new TransferFailure(("the schema at the source has changed, and %s cannot follow that: %s. Undo the"
                            + " change at the source, or %s")
                    .formatted(database, Finding.some(changes), howToGiveUp(database)));
        }
    }

    /** Equal row counts would not reveal the updates that a table has missed. */
    void requirePublished(int tables) throws SQLException {
        String published =
                "SELECT count(*) FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = ?";
        if (Sql.number(source, published, objects.name()) != tables) {
            throw new TransferFailure("the publication %s was changed at the source, so changes may be missing: %s"
                    .formatted(objects.name(), howToGiveUp(database)));
        }
    }

    /** Waits until the database has every commit before a position, and reports the lag meanwhile. */
    void await(long position, Deadline deadline) throws SQLException {
        Deadline stalled = Deadline.after(STALL_LIMIT);
        Deadline report = Deadline.after(REPORT_INTERVAL);
        Slot reported = slot();
        Duration pause = SHORT_PAUSE;
        for (Slot slot = reported; slot.confirmed() < position; slot = slot()) {
            if (report.hasPassed()) {
                requireSameSchema();
                // A large transaction moves the slot only at its end, but its sender stays.
                if (slot.confirmed() > reported.confirmed()
                        || (slot.sender() != 0 && slot.sender() == reported.sender())) {
                    stalled = Deadline.after(STALL_LIMIT);
                }
                progress.say("Lag: " + Progress.bytes(slot.lag()) + (slot.sender() == 0 ? " (not connected)" : ""));
                reported = slot;
                report = Deadline.after(REPORT_INTERVAL);
                pause = LONG_PAUSE;
            }
            if (stalled.hasPassed()) {
                throw new TransferFailure(
                        ("%1$s has stopped following, and 'spg99 logs %1$s' shows why. The source keeps"
                                        + " its WAL meanwhile. Remove the cause, or %2$s")
                                .formatted(database, howToGiveUp(database)));
            }
            if (deadline.hasPassed()) {
                throw new TimedOut("%s has not caught up in time. Its lag is %s, and it goes on following"
                        .formatted(database, Progress.bytes(slot.lag())));
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    @Override
    public void close() throws SQLException {
        source.close();
    }
}
