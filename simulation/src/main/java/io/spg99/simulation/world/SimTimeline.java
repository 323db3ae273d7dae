package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSupplier;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What really happened on a timeline, and what its Database actor knows. Its database has a few pages. Each commit is
 * one WAL record that changes one page, so that the pages tell which commits a state has, and in which order.
 */
final class SimTimeline {

    static final int SEGMENT = 256;
    static final int RECORD = 16;
    static final int PAGES = 5;

    record Commit(long id, Instant at) {

        static Commit read(ByteBuffer wal) {
            return new Commit(wal.getLong(), Instant.ofEpochMilli(wal.getLong()));
        }

        void applyTo(long[] pages) {
            int page = Math.floorMod(id, PAGES);
            pages[page] = pages[page] * 31 + id;
        }
    }

    private final TimelineBase base;
    private final long[] firstPages;
    private final Instant inheritedUpTo;
    private final Instant createdAt;
    private final List<Commit> commits = new ArrayList<>();
    private WalHistory history;

    Duration retention;

    /** The latest time that a collection was given: the window begins here. */
    Instant keptFrom = Instant.EPOCH;

    /** A restore has replaced it, so it gets no more commits. */
    boolean former;

    /** The timeline that a restore point was made from. Nobody writes a point, and only sweeps collect it. */
    Optional<SimTimeline> pointOf = Optional.empty();

    /** The position from which its replication slots need the WAL. */
    Optional<Lsn> slot = Optional.empty();

    boolean isCreatingSlot;
    boolean deleted;
    boolean hasReader;

    /** When the newest snapshot was made. */
    Optional<Instant> snapshotAt = Optional.empty();

    /** An upload of the WAL up to here has ended. */
    Lsn archived = Lsn.ZERO;

    /** The Safekeepers would have cut the lineage before this position. */
    Lsn horizon = Lsn.ZERO;

    /** @param inheritedUpTo the time of the latest commit in {@code firstPages}; the epoch if there is none */
    SimTimeline(TimelineBase base, long[] firstPages, Instant inheritedUpTo, Instant createdAt, Duration retention) {
        this.base = base;
        this.firstPages = firstPages.clone();
        this.inheritedUpTo = inheritedUpTo;
        this.createdAt = createdAt;
        this.retention = retention;
        this.history = base.history().append(TimelineBase.CREATION + 1, base.end());
    }

    static TimelineBase base(TimelineId id, long systemIdentifier, Lsn after) {
        return new TimelineBase(
                id, systemIdentifier, SEGMENT, after.segmentStart(SEGMENT).plus(SEGMENT), new byte[RECORD]);
    }

    TimelineBase base() {
        return base;
    }

    TimelineId id() {
        return base.timeline();
    }

    WalHistory history() {
        return history;
    }

    int generation() {
        return history.last().generation();
    }

    /** Returns true if several generations have begun from a snapshot's end on, and before a later position. */
    boolean hasGenerationsBetween(Lsn snapshot, Lsn end) {
        return history.terms().stream()
                        .filter(term ->
                                !term.begin().isBefore(snapshot) && term.begin().isBefore(end))
                        .count()
                > 2;
    }

    void restartWriter() {
        if (history.last().begin().isBefore(end())) {
            history = history.append(generation() + 1, end());
        }
    }

    void commit(Commit commit) {
        commits.add(commit);
    }

    /** Returns the end of the last acknowledged commit. */
    Lsn end() {
        return position(commits.size());
    }

    int commits() {
        return commits.size();
    }

    Lsn position(int commitsBefore) {
        return base.end().plus((long) commitsBefore * RECORD);
    }

    private List<Commit> upTo(Lsn position) {
        return commits.subList(0, (int) (position.minus(base.end()) / RECORD));
    }

    long[] pagesAt(Lsn position) {
        long[] pages = firstPages.clone();
        upTo(position).forEach(commit -> commit.applyTo(pages));
        return pages;
    }

    /** Returns the latest time among the commits up to a position, or the epoch. */
    Instant lastCommitAt(Lsn position) {
        return upTo(position).stream().map(Commit::at).reduce(inheritedUpTo, SimTimeline::later);
    }

    /** Returns the position before the first commit that is later than this time. */
    Lsn cutAt(Instant time) {
        return position((int)
                commits.stream().takeWhile(commit -> !commit.at().isAfter(time)).count());
    }

    /** Returns the first moment that can be branched. */
    Instant windowBegin() {
        return later(keptFrom, later(createdAt, inheritedUpTo));
    }

    static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    /** Returns what the Safekeepers have. */
    WalSupplier wal() {
        ByteBuffer wal = ByteBuffer.allocate((int) end().minus(base.start())).put(base.firstWal());
        commits.forEach(commit -> wal.putLong(commit.id()).putLong(commit.at().toEpochMilli()));
        return WalSupplier.of(base.start(), wal.array());
    }
}
