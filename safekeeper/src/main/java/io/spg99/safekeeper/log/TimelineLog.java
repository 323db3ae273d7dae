package io.spg99.safekeeper.log;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalCheckpoints;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One timeline's WAL and promise on one Safekeeper. This class enforces the rules W1, W2 and W3. It uses no actors,
 * sockets or clock, so that it can run in a simulation over any {@link WalDisk}.
 *
 * <p>Every method that changes the log holds this object's lock, also during a sync. So a promise waits for a running
 * append, and a later append for a lower generation is refused. {@link #view} and {@link #read} take no lock.
 *
 * <p>Two things say what is durable: the control file, which is replaced atomically, and the WAL itself, whose
 * checksums show where it ends. After a restart, the log scans the WAL from the control file's checkpoint on. It writes
 * and syncs the complete records again before it trusts them, because after a crash or a failed sync they may be only
 * in the page cache.
 */
public final class TimelineLog implements Closeable {

    /**
     * The state of the log at one moment, which any thread may read.
     *
     * @param established the generation for which this log was last established
     * @param history the lineage up to {@code flushed}, without empty terms
     * @param flushed the end of the last record of which every byte is durable; the horizon itself for a log that has
     *     just begun there
     * @param horizon the log has no WAL before it
     * @param votes false after {@link #restore}, until the log has all WAL that it may have lost
     */
    public record View(int promised, int established, WalHistory history, Lsn flushed, Lsn horizon, boolean votes) {

        public int generation() {
            return history.last().generation();
        }
    }

    /** The state of a timeline without a writer; see {@link View}. */
    public record AtRest(TimelineBase base, int promised, boolean votes) {}

    /**
     * The positions that decide whether there is room for more WAL.
     *
     * @param reserved WAL up to here is always taken, so that a generation can start
     * @param removable the earliest position of the horizon after a snapshot of this WAL; zero if that is not known
     */
    private record Room(Lsn horizon, Lsn flushed, Lsn reserved, Lsn removable) {

        boolean isFull(long most) {
            return flushed.minus(horizon) >= most && !flushed.isBefore(reserved) && removable.isAfter(horizon);
        }
    }

    /**
     * The segments that each generation may always fill, for its first checkpoint and its configuration before it is
     * ready.
     */
    private static final int RESERVED_SEGMENTS = 2;

    private static final int SCAN_CHUNK = 128 * 1024;

    private final WalDisk disk;

    /** See {@link #wasSearched}. */
    private final boolean searched;

    /** The control file has exactly this state. */
    private ControlState control;

    /** The last complete record that is durable ends here. */
    private Lsn flushed;

    /** The record that ends at {@link #flushed} begins here. This is zero if that is not known. */
    private Lsn flushedRecord;

    /** Where the next byte is to be appended; bytes between here and {@link #flushed} count only after a sync. */
    private Lsn written;

    /** The walker stands at {@link #written}. */
    private WalRecordWalker walker;

    /** The last durable checkpoint records among those that were appended since the log was opened. */
    private WalCheckpoints checkpoints = WalCheckpoints.NONE;

    /** The files of generations up to this one take no more room than their WAL, as far as is known. In memory only. */
    private int tidied;

    /** A restored log can vote once it reaches this position. It is null while that is not known, and is not stored. */
    private @Nullable Lsn votesFrom;

    /** This says why the log cannot be used any more. It is null as long as the log works. */
    private @Nullable LogFailedException failure;

    private volatile View view;

    private volatile Room room;

    private TimelineLog(WalDisk disk, ControlState control, Lsn flushed, Lsn flushedRecord, boolean searched) {
        this.disk = disk;
        this.searched = searched;
        this.control = control;
        this.flushed = flushed;
        this.flushedRecord = flushedRecord;
        this.written = flushed;
        this.walker = newWalker(control, flushed, flushedRecord);
        this.view = currentView();
        this.room = currentRoom();
    }

    /** Begins a new timeline on an empty disk. */
    public static TimelineLog create(WalDisk disk, TimelineBase base) throws IOException {
        return create(disk, base, TimelineBase.CREATION, 0, false);
    }

    /**
     * Creates a timeline again after its disk was lost. The log has promised {@code generation} to that owner, and
     * cannot vote until {@link #voteFrom} is satisfied.
     */
    public static TimelineLog restore(WalDisk disk, TimelineBase base, int generation, long ownerToken)
            throws IOException {
        return create(disk, base, generation, ownerToken, true);
    }

    /**
     * Treats this log as a restored one from now on. It was created and never established, but it replaces a lost log,
     * because a Create arrived late.
     */
    public synchronized void disown() throws IOException {
        checkUsable();
        if (control.established() == TimelineBase.CREATION && !control.restored()) {
            save(control.withVote(false));
        }
    }

    private static TimelineLog create(WalDisk disk, TimelineBase base, int promised, long ownerToken, boolean restored)
            throws IOException {
        WalRecordWalker walker = new WalRecordWalker(
                base.systemIdentifier(), base.segmentSize(), base.history(), base.start(), Lsn.ZERO);
        walker.accept(ByteBuffer.wrap(base.firstWal()));
        if (!walker.recordEnd().equals(base.end())) {
            throw new MalformedWalException(base.end(), "the first WAL does not end with a record");
        }
        disk.write(
                new SegmentId(TimelineBase.CREATION, base.start().segment(base.segmentSize())),
                base.start().offset(base.segmentSize()),
                ByteBuffer.wrap(base.firstWal()));
        disk.sync();
        ControlState control = new ControlState(
                base,
                promised,
                ownerToken,
                base.history(),
                base.end(),
                walker.lastRecord(),
                base.end(),
                TimelineBase.CREATION,
                TimelineBase.CREATION,
                base.start(),
                restored);
        disk.writeControl(control.encode());
        disk.rest();
        return new TimelineLog(disk, control, base.end(), walker.lastRecord(), false);
    }

    /**
     * Opens the log on a disk, or returns null if the disk has no timeline.
     *
     * @throws LogFailedException if the control file is damaged
     */
    public static @Nullable TimelineLog open(WalDisk disk) throws IOException {
        byte[] content = disk.readControl();
        if (content == null) {
            return null;
        }
        ControlState control = ControlState.decode(content);
        disk.removeBefore(control.horizon().segment(control.base().segmentSize()));
        if (isWhole(control)) {
            return new TimelineLog(disk, control, control.checkpoint(), control.checkpointRecord(), false);
        }
        return recover(disk, control);
    }

    /**
     * Returns a timeline's state without opening it. The result is empty if there is no timeline, or if only a scan can
     * find the end of its WAL.
     *
     * @throws LogFailedException if the control file is damaged
     */
    public static Optional<AtRest> look(WalDisk disk) throws IOException {
        byte[] content = disk.readControl();
        return Optional.ofNullable(content == null ? null : ControlState.decode(content))
                .filter(TimelineLog::isWhole)
                .map(control -> new AtRest(control.base(), control.promised(), !control.restored()));
    }

    /**
     * Returns true if the log can be opened without a scan. That includes a log at its horizon, whose WAL may begin
     * within a record that a scan could not check.
     */
    private static boolean isWhole(ControlState control) {
        return control.limit().equals(control.checkpoint()) || control.isAtHorizon();
    }

    /**
     * Returns true if opening had to scan for the end of the WAL, because it may have been written to until the
     * Safekeeper stopped.
     */
    public boolean wasSearched() {
        return searched;
    }

    private static TimelineLog recover(WalDisk disk, ControlState control) throws IOException {
        WalRecordWalker walker = newWalker(control, control.checkpoint(), control.checkpointRecord());
        ByteBuffer chunk = ByteBuffer.allocate(SCAN_CHUNK);
        Lsn next = control.checkpoint();
        boolean whole = true;
        while (whole && next.isBefore(control.limit())) {
            chunk.clear();
            int length = readAlong(disk, control, next, control.limit(), chunk);
            chunk.flip();
            next = next.plus(length);
            try {
                walker.accept(chunk);
                whole = length > 0;
            } catch (MalformedWalException e) {
                // The end of the WAL: whatever follows was never acknowledged.
                whole = false;
            }
        }
        Lsn end = walker.recordEnd();
        rewrite(disk, control, end);
        ControlState recovered = control.withCheckpoint(end, walker.lastRecord());
        disk.writeControl(recovered.encode());
        disk.rest();
        return new TimelineLog(disk, recovered, end, walker.lastRecord(), true);
    }

    /** Writes and syncs what the scan found, which may have been in the page cache only. */
    private static void rewrite(WalDisk disk, ControlState control, Lsn end) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(SCAN_CHUNK);
        Lsn next = control.checkpoint();
        while (next.isBefore(end)) {
            chunk.clear();
            int length = readAlong(disk, control, next, end, chunk);
            if (length == 0) {
                throw new LogFailedException("WAL disappeared during recovery: at=" + next, null);
            }
            chunk.flip();
            writeAlong(disk, control, next, chunk);
            next = next.plus(length);
        }
        disk.sync();
    }

    private static WalRecordWalker newWalker(ControlState control, Lsn end, Lsn record) {
        TimelineBase base = control.base();
        return end.equals(control.horizon()) && record.equals(Lsn.ZERO)
                ? WalRecordWalker.fromSegment(base.systemIdentifier(), base.segmentSize(), control.history(), end)
                : new WalRecordWalker(base.systemIdentifier(), base.segmentSize(), control.history(), end, record);
    }

    public TimelineBase base() {
        return control.base();
    }

    public View view() {
        return view;
    }

    /**
     * Returns true if the log must take no more WAL until a snapshot has moved the horizon. It is never true before the
     * log has enough WAL for such a snapshot, because the wait would never end. The exception is a disk that has no
     * room left. Takes no lock.
     *
     * @param most the limit in bytes, counted from the horizon
     */
    public boolean isFull(long most) {
        return switch (disk.freeSpace()) {
            case ENOUGH -> room.isFull(most);
            case LOW -> room.isFull(Math.min(most, disk.mostWalWhenLow()));
            case NONE -> true;
        };
    }

    /** Like {@link #isFull}, for the system database. It stops last, because every wake needs its commits. */
    public boolean isFullForSystem(long most) {
        return room.isFull(most) || !disk.hasRoomForSystem();
    }

    /** Returns whether the writer must make frequent checkpoints, so that the log can stop before its disk is full. */
    public boolean isDiskTight() {
        return disk.isTight();
    }

    public boolean isDiskFull() {
        return disk.freeSpace() != FreeSpace.Level.ENOUGH;
    }

    /** The lineage with its last term, even if that has no byte yet. */
    public synchronized WalHistory lineage() {
        return control.history();
    }

    private View currentView() {
        return new View(
                control.promised(),
                control.established(),
                control.history().upTo(flushed),
                flushed,
                control.horizon(),
                !control.restored());
    }

    /**
     * Checkpoints never overlap, so redo from the last one begins after the record of the previous one. A snapshot that
     * ends with the last one therefore needs no WAL from before that record's segment.
     */
    private Room currentRoom() {
        int segmentSize = control.base().segmentSize();
        return new Room(
                control.horizon(),
                flushed,
                control.history().last().begin().plus((long) RESERVED_SEGMENTS * segmentSize),
                checkpoints.previous().segmentStart(segmentSize));
    }

    private void show() {
        view = currentView();
        room = currentRoom();
    }

    /** The known checkpoints may have been truncated. */
    private void forgetCheckpoints() {
        checkpoints = WalCheckpoints.NONE;
    }

    /**
     * Promises never again to take WAL from a generation below {@code generation}, and promises that generation to
     * {@code ownerToken} alone. On return the promise is durable, and so is every byte before the position in the
     * result (W1).
     *
     * @param won no other owner can get two promises for {@code generation} any more, so another owner that has this
     *     log's promise loses it
     * @throws SupersededException if a higher generation or another owner holds the promise, or this generation is
     *     established already. The asker then needs a higher number
     */
    public synchronized View promise(int generation, long ownerToken, boolean won) throws IOException {
        checkUsable();
        int promised = control.promised();
        boolean another = generation == promised && !isPromised(generation, ownerToken);
        if (generation < promised || (another && !won) || isEstablished(generation)) {
            throw new SupersededException(generation, promised, another);
        }
        if (generation > promised || another) {
            flush();
            votesFrom = null;
            save(control.withPromised(generation, ownerToken)
                    .withCheckpoint(flushed, flushedRecord)
                    .withLimit(flushed));
            rewind();
        }
        return view;
    }

    /**
     * Prepares this log for {@code history} up to {@code end}, by truncating the WAL that is not part of that history.
     * {@code generation} must be promised to that owner. The caller must then append and flush the missing WAL, from
     * the returned position on, and confirm that with {@link #established}.
     *
     * <p>The established state is durable. So even if the generation ends before it writes anything, its choice
     * outweighs the WAL that it has discarded, wherever that WAL turns up again.
     *
     * <p>Missing WAL before {@code horizon} is not needed, because it is in object storage and covered by a published
     * snapshot (W3, W6). The log then begins again at the horizon, even in the middle of the WAL of {@code generation}.
     *
     * @param horizon the start of a segment, not after the quorum position
     * @return the position up to which the log has the WAL; {@code end} if nothing is missing
     */
    public synchronized Lsn establish(int generation, long ownerToken, WalHistory history, Lsn end, Lsn horizon)
            throws IOException {
        checkUsable();
        checkPromise(generation);
        if (!isPromised(generation, ownerToken)) {
            throw new SupersededException(generation, generation, true);
        }
        if (isEstablished(generation)) {
            Lsn begin = control.history().last().begin();
            if (begin.equals(end)
                    && control.history()
                            .upTo(end)
                            .last()
                            .equals(history.upTo(end).last())) {
                if (flushed.isBefore(horizon)) {
                    beginAtHorizon(generation, history, end, horizon);
                }
                return end;
            }
            throw new LogFailedException(
                    "generation=" + generation + " was established up to " + begin + ", not " + end, null);
        }
        Lsn common = history.commonEnd(end, view.history(), flushed);
        if (common.isBefore(horizon)) {
            return beginAtHorizon(generation, history, end, horizon);
        }
        if (common.isBefore(control.horizon())) {
            throw new LogFailedException(
                    "nothing in common with the history: first=" + history.first() + " last=" + history.last(), null);
        }
        // The limit is made durable before any new byte is taken, so that a later scan cannot find the truncated WAL.
        Lsn record = common.isBefore(flushed) ? Lsn.ZERO : flushedRecord;
        // The chosen lineage may be cut at a horizon that this log has not reached yet.
        ControlState cut = control.withHistory(history.upTo(end).precededBy(view.history()))
                .withCheckpoint(common, record)
                .withLimit(end);
        boolean whole = common.equals(end);
        if (!whole || common.isBefore(flushed)) {
            tidied = 0; // files of earlier generations are written to again
        }
        save(whole ? cut.withTerm(generation, end) : cut);
        if (common.isBefore(flushed)) {
            forgetCheckpoints();
        }
        flushed = common;
        flushedRecord = record;
        rewind();
        return common;
    }

    private Lsn beginAtHorizon(int generation, WalHistory history, Lsn end, Lsn horizon) throws IOException {
        ControlState begun = control.withHistory(history.upTo(end))
                .withHorizon(horizon)
                .withCheckpoint(horizon, Lsn.ZERO)
                .withLimit(end);
        boolean whole = !horizon.isBefore(end);
        tidied = 0;
        save(whole ? begun.withTerm(generation, end) : begun);
        forgetCheckpoints();
        flushed = horizon;
        flushedRecord = Lsn.ZERO;
        rewind();
        removeBeforeHorizon();
        return Lsn.min(horizon, end);
    }

    private void removeBeforeHorizon() throws IOException {
        try {
            disk.removeBefore(control.horizon().segment(control.base().segmentSize()));
        } catch (IOException e) {
            throw fail("cannot remove old WAL", e);
        }
    }

    /**
     * Removes the WAL before {@code horizon}, if this log is established for {@code generation}. That WAL is archived
     * and covered by a published snapshot (W6). A Safekeeper that lags, or is established for the generation later,
     * begins at the horizon.
     *
     * @return where the WAL begins now
     */
    public synchronized Lsn trim(int generation, Lsn horizon) throws IOException {
        checkUsable();
        checkPromise(generation);
        if (!isEstablished(generation)) {
            return control.horizon();
        }
        int segmentSize = control.base().segmentSize();
        Lsn next = Lsn.min(horizon, flushed).segmentStart(segmentSize);
        if (next.isAfter(control.horizon())) {
            flush();
            // The durable position is saved, because a scan after a crash must not start before the horizon.
            save(control.withHorizon(next).withCheckpoint(flushed, flushedRecord));
            removeBeforeHorizon();
        }
        return control.horizon();
    }

    /** Drops the terms whose WAL is only in the archive, which has those terms too (W6). */
    public synchronized void cutLineage(LineageCuts cuts) throws IOException {
        checkUsable();
        WalHistory kept = cuts.apply(control.history(), control.horizon());
        if (kept.terms().size() < control.history().terms().size()) {
            save(control.withHistory(kept));
        }
    }

    /** Confirms that the log now has the WAL that was missing at {@link #establish}. */
    public synchronized void established(int generation, Lsn end) throws IOException {
        checkUsable();
        checkPromise(generation);
        if (!flushed.equals(end)) {
            throw new LogFailedException("established up to " + flushed + " instead of " + end, null);
        }
        save(control.withCheckpoint(flushed, flushedRecord).withTerm(generation, end));
    }

    /**
     * Sets the position from which a restored log can vote. The writer of {@code generation} had WAL up to
     * {@code position} after all former connections of this Safekeeper to it had ended. So that WAL includes every
     * commit that was acknowledged with the help of the lost disk. Being established is not enough, because commits may
     * have followed.
     */
    public synchronized void voteFrom(int generation, Lsn position) throws IOException {
        checkUsable();
        checkPromise(generation);
        votesFrom = position;
        voteIfCaughtUp();
    }

    /**
     * Gives a restored log its vote if no Safekeeper has followed a writer of {@code generation}, for which this log is
     * established. Nothing was acknowledged after that generation's start, so the log is complete.
     */
    public synchronized void voteAsEstablished(int generation) throws IOException {
        checkUsable();
        checkPromise(generation);
        if (control.restored()
                && isEstablished(generation)
                && !flushed.isBefore(control.history().last().begin())) {
            save(control.withVote(true));
        }
    }

    private void voteIfCaughtUp() throws IOException {
        Lsn from = votesFrom;
        if (control.restored() && from != null && !flushed.isBefore(from)) {
            save(control.withVote(true));
        }
    }

    /** True after {@link #restore} until the log has all WAL that it may have lost. Until then it has no vote. */
    public synchronized boolean isRestored() {
        return control.restored();
    }

    public synchronized boolean isPromised(int generation, long ownerToken) {
        return generation == control.promised() && ownerToken == control.ownerToken();
    }

    public synchronized boolean isEstablished(int generation) {
        return control.history().last().generation() == generation;
    }

    /**
     * Opens the log for WAL of {@code generation}, for which it is established. Call it for every stream.
     *
     * @return where the stream has to begin
     */
    public synchronized Lsn follow(int generation) throws IOException {
        checkUsable();
        checkPromise(generation);
        if (!isEstablished(generation)) {
            throw new IllegalStateException("generation=" + generation + " was not established");
        }
        if (!control.limit().equals(ControlState.OPEN)) {
            save(control.withLimit(ControlState.OPEN));
        }
        rewind();
        return flushed;
    }

    /** Ends a stream cleanly. It saves the durable position, so that the next start need not scan. */
    public synchronized void rest() throws IOException {
        checkUsable();
        flush();
        save(control.withCheckpoint(flushed, flushedRecord).withLimit(flushed));
        rewind();
        try {
            disk.rest();
        } catch (IOException e) {
            throw fail("cannot close WAL", e);
        }
    }

    /**
     * Appends WAL that {@code generation} has written, or that was fetched for it.
     *
     * @throws SupersededException if a higher generation was promised meanwhile (W2)
     * @throws MalformedWalException if it is not the WAL that belongs here; {@link #follow} begins anew
     */
    public synchronized void append(int generation, Lsn at, ByteBuffer bytes) throws IOException {
        checkUsable();
        checkPromise(generation);
        if (!at.equals(written)) {
            throw new MalformedWalException(at, "gap in the stream: expected=" + written);
        }
        Lsn end = at.plus(bytes.remaining());
        if (end.isAfter(control.limit())) {
            throw new MalformedWalException(at, "WAL beyond the limit: end=" + end + " limit=" + control.limit());
        }
        walker.accept(bytes.duplicate());
        try {
            writeAlong(disk, control, at, bytes);
        } catch (IOException e) {
            throw fail("cannot write WAL", e);
        }
        written = end;
    }

    /** Like {@link #append}, for WAL from a peer. A copy cannot pause, so it is refused when the disk has no room. */
    public void appendCopy(int generation, Lsn at, ByteBuffer bytes) throws IOException {
        if (disk.freeSpace() == FreeSpace.Level.NONE) {
            throw new IOException("this Safekeeper's disk is full");
        }
        append(generation, at, bytes);
    }

    /**
     * Makes everything appended durable. A failed sync is never repeated: what it left on the disk is unknown.
     *
     * @return end of the last record of which every byte is durable
     */
    public synchronized Lsn flush() throws IOException {
        checkUsable();
        if (written.equals(flushed)) {
            return flushed;
        }
        try {
            disk.sync();
        } catch (IOException e) {
            throw fail("cannot sync WAL", e);
        }
        int segmentSize = control.base().segmentSize();
        boolean begun = control.isAtHorizon() && walker.recordEnd().isAfter(flushed);
        boolean segmentDone = flushed.segment(segmentSize) != walker.recordEnd().segment(segmentSize);
        flushed = walker.recordEnd();
        flushedRecord = walker.lastRecord();
        checkpoints = checkpoints.followedBy(walker.checkpoints());
        show();
        if (segmentDone || begun) {
            save(control.withCheckpoint(flushed, flushedRecord));
        }
        voteIfCaughtUp();
        return flushed;
    }

    /**
     * Frees the unused space in the segment files of ended generations. A segment in which a thousand generations begin
     * then takes only the file system blocks of their WAL. Each byte is read from the file of the generation that wrote
     * it, so the other copies are not needed.
     *
     * @param over whether the last generation has also ended
     */
    public synchronized void tidy(boolean over) throws IOException {
        checkUsable();
        List<WalHistory.Term> terms = control.history().upTo(flushed).terms();
        boolean resting = over && written.equals(flushed);
        for (int i = 0; i < terms.size(); i++) {
            WalHistory.Term term = terms.get(i);
            boolean last = i == terms.size() - 1;
            Lsn end = last ? flushed : terms.get(i + 1).begin();
            if (term.generation() > tidied && (!last || resting)) {
                Lsn begin = Lsn.max(term.begin(), control.horizon());
                if (begin.isBefore(end)) {
                    tidy(term.generation(), begin, end);
                }
                if (!last) {
                    tidied = term.generation();
                }
            }
        }
    }

    /** The segments between the first and the last are full of this generation's WAL. */
    private void tidy(int generation, Lsn begin, Lsn end) throws IOException {
        int segmentSize = control.base().segmentSize();
        long first = begin.segment(segmentSize);
        long last = end.segment(segmentSize);
        try {
            disk.keepOnly(
                    new SegmentId(generation, first),
                    begin.offset(segmentSize),
                    first == last ? end.offset(segmentSize) : segmentSize);
            if (first != last && end.offset(segmentSize) > 0) {
                disk.keepOnly(new SegmentId(generation, last), 0, end.offset(segmentSize));
            }
        } catch (IOException e) {
            throw fail("cannot free unused WAL space", e);
        }
    }

    /**
     * Reads durable WAL along {@code lineage}, without lock.
     *
     * @param end no byte at or after this is read
     * @return number of bytes read, 0 only if the WAL is not there
     */
    public int read(WalHistory lineage, Lsn from, Lsn end, ByteBuffer into) throws IOException {
        return readAlong(disk, lineage, base().segmentSize(), from, end, into);
    }

    private static int readAlong(WalDisk disk, ControlState control, Lsn from, Lsn end, ByteBuffer into)
            throws IOException {
        return readAlong(disk, control.history(), control.base().segmentSize(), from, end, into);
    }

    private static int readAlong(WalDisk disk, WalHistory lineage, int segmentSize, Lsn from, Lsn end, ByteBuffer into)
            throws IOException {
        int total = 0;
        Lsn next = from;
        Lsn stop = Lsn.min(end, from.plus(into.remaining()));
        while (next.isBefore(stop)) {
            ByteBuffer part = into.slice(into.position(), (int) partLength(lineage, segmentSize, next, stop));
            SegmentId segment = new SegmentId(lineage.generationAt(next), next.segment(segmentSize));
            int read = disk.read(segment, next.offset(segmentSize), part);
            into.position(into.position() + read);
            next = next.plus(read);
            total += read;
            if (part.hasRemaining()) {
                break;
            }
        }
        return total;
    }

    private static void writeAlong(WalDisk disk, ControlState control, Lsn at, ByteBuffer bytes) throws IOException {
        int segmentSize = control.base().segmentSize();
        Lsn next = at;
        while (bytes.hasRemaining()) {
            long length = partLength(control.history(), segmentSize, next, next.plus(bytes.remaining()));
            ByteBuffer part = bytes.slice(bytes.position(), (int) length);
            SegmentId segment = new SegmentId(control.history().generationAt(next), next.segment(segmentSize));
            disk.write(segment, next.offset(segmentSize), part);
            bytes.position(bytes.position() + (int) length);
            next = next.plus(length);
        }
    }

    /** Bytes from {@code from} on that are in one segment and of one generation. */
    private static long partLength(WalHistory lineage, int segmentSize, Lsn from, Lsn end) {
        long inSegment = (long) segmentSize - from.offset(segmentSize);
        return Math.min(inSegment, lineage.termEnd(from, end).minus(from));
    }

    /** Forgets what was appended and not flushed: the next stream begins at the flushed position. */
    private void rewind() {
        written = flushed;
        walker = newWalker(control, flushed, flushedRecord);
        show();
    }

    private void save(ControlState next) throws IOException {
        try {
            disk.writeControl(next.encode());
        } catch (IOException e) {
            throw fail("cannot write the control file", e);
        }
        control = next;
        show();
    }

    private void checkUsable() throws LogFailedException {
        LogFailedException reason = failure;
        if (reason != null) {
            throw new LogFailedException(String.valueOf(reason.getMessage()), reason);
        }
    }

    private void checkPromise(int generation) throws SupersededException {
        if (generation != control.promised()) {
            throw new SupersededException(generation, control.promised(), false);
        }
    }

    private LogFailedException fail(String what, IOException cause) {
        LogFailedException reason = new LogFailedException(what + ": " + cause.getMessage(), cause);
        failure = reason;
        return reason;
    }

    public synchronized boolean failed() {
        return failure != null;
    }

    @Override
    public synchronized void close() throws IOException {
        if (failure == null) {
            failure = new LogFailedException("closed", null);
        }
        disk.close();
    }
}
