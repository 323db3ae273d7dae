package io.spg99.lifecycle.database.event;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.model.DatabaseSize;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The last reported positions and sizes of a timeline. A value that was never reported is empty. Losing any of it but
 * {@code backdating} only costs work, because the actor then asks again.
 *
 * @param walEnd end of the WAL that the quorum has
 * @param snapshotEnd end of the newest snapshot
 * @param storedBytes what object storage holds of the timeline, archived WAL included, after that snapshot
 * @param slots the logical slots, only for showing them: the timeline itself has their state
 * @param subscriptions the names of those that have a source, only for showing them; empty if there never was one
 * @param backdating concerns the former timelines too
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Measures(
        Optional<Lsn> walEnd,
        Optional<Lsn> snapshotEnd,
        Optional<Long> storedBytes,
        Optional<Live> live,
        Optional<Archive> archive,
        Optional<Trim> trim,
        Optional<List<SlotReport.Slot>> slots,
        Optional<List<String>> subscriptions,
        Optional<Backdating> backdating,
        Optional<SnapshotWait> snapshotWait,
        Optional<DatabaseSize> size) {

    public static final Measures NONE = new Measures(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    /**
     * The bytes that the newest snapshot needs.
     *
     * @param shared those in layers of other timelines
     */
    public record Live(long own, long shared) {}

    /**
     * How far the WAL is in object storage.
     *
     * @param at every commit that was acknowledged before this time is there
     * @param generation if not 0, the WAL that this generation left is there completely
     * @param promised the later generation whose promises proved that
     */
    public record Archive(Lsn end, Instant at, int generation, int promised) {}

    /**
     * The last deletion of old history. It concerns the oldest timeline that the database had then.
     *
     * @param keptFrom earlier moments may be gone
     * @param snapshotEnd of the database's newest snapshot at that time
     */
    @JsonInclude(JsonInclude.Include.NON_ABSENT)
    public record Trim(
            String timelineId,
            Instant at,
            Duration retention,
            Instant keptFrom,
            Lsn earliest,
            Lsn snapshotEnd,
            long storedBytes,
            Optional<Instant> again) {}

    /** Fills the unknown values in from {@code before}. */
    public Measures or(Measures before) {
        return new Measures(
                walEnd.or(before::walEnd),
                snapshotEnd.or(before::snapshotEnd),
                storedBytes.or(before::storedBytes),
                live.or(before::live),
                archive.or(before::archive),
                trim.or(before::trim),
                slots.or(before::slots),
                subscriptions.or(before::subscriptions),
                backdating.or(before::backdating),
                snapshotWait.or(before::snapshotWait),
                size.or(before::size));
    }

    /** Returns the earliest time that the WAL can show for a commit that was made at {@code start} or later. */
    public Instant earliestCommitTime(Instant start, Instant now) {
        return backdating
                .filter(note -> note.concerns(start, now))
                .map(note -> start.minus(note.by()))
                .orElse(start);
    }

    /** Returns the wait of the WAL after the newest snapshot. An earlier release may have made that snapshot. */
    public Optional<SnapshotWait> currentWait() {
        return snapshotWait.filter(wait -> snapshotEnd.equals(Optional.of(wait.snapshot())));
    }

    /** Returns the size of the WAL that waits. The archive has it uncompressed, and {@link #storedBytes} lacks it. */
    public long waitingBytes() {
        return currentWait().map(wait -> wait.end().minus(wait.snapshot())).orElse(0L);
    }

    /** Returns that wait if it concerns all archived WAL after the newest snapshot, and there is some. */
    public Optional<SnapshotWait> waitOfArchive() {
        return currentWait()
                .filter(wait -> wait.end().isAfter(wait.snapshot()))
                .filter(wait -> archive.map(Archive::end).equals(Optional.of(wait.end())));
    }

    public Measures with(SnapshotWait changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                Optional.of(changed),
                size);
    }

    public Measures with(DatabaseSize changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                Optional.of(changed));
    }

    public Measures withBackdating(Optional<Backdating> note) {
        return new Measures(
                walEnd, snapshotEnd, storedBytes, live, archive, trim, slots, subscriptions, note, snapshotWait, size);
    }

    public Measures withWalEnd(Lsn end) {
        return new Measures(
                Optional.of(end),
                snapshotEnd,
                storedBytes,
                live,
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    /** A second Pageserver may report a snapshot late, after the first has reported a newer one. */
    public Measures withSnapshot(Lsn end, long bytes) {
        return new Measures(
                walEnd,
                Optional.of(Lsn.max(snapshotEnd.orElse(Lsn.ZERO), end)),
                Optional.of(bytes),
                live,
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    public Measures withStoredBytes(long bytes) {
        return new Measures(
                walEnd,
                snapshotEnd,
                Optional.of(bytes),
                live,
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    public Measures withSlots(List<SlotReport.Slot> changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                archive,
                trim,
                Optional.of(List.copyOf(changed)),
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    public Measures withSubscriptions(List<String> names) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                archive,
                trim,
                slots,
                Optional.of(List.copyOf(names)),
                backdating,
                snapshotWait,
                size);
    }

    public Measures with(Live changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                Optional.of(changed),
                archive,
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    public Measures with(Archive changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                Optional.of(changed),
                trim,
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }

    public Measures with(Trim changed) {
        return new Measures(
                walEnd,
                snapshotEnd,
                storedBytes,
                live,
                archive,
                Optional.of(changed),
                slots,
                subscriptions,
                backdating,
                snapshotWait,
                size);
    }
}
