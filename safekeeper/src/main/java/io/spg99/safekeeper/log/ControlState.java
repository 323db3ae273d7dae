package io.spg99.safekeeper.log;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The content of a timeline's control file.
 *
 * @param promised WAL of a generation below this one is never taken again
 * @param ownerToken the owner to whom {@code promised} itself is promised; 0 if there is none, or it is not known
 * @param history the lineage of this WAL, which may be cut before the horizon; its last terms may have no byte yet
 * @param checkpoint the end of a record; all WAL before it was durable when this file was written
 * @param checkpointRecord the beginning of the record that ends at {@code checkpoint}; zero if not known
 * @param limit no byte at or after this position belongs to the WAL, whatever the files hold; {@link #OPEN} while a
 *     writer may be followed
 * @param headsFilled an unused field of format 1; it is kept unchanged
 * @param established the generation for which this log was last established. The log has all WAL that was chosen before
 *     that generation began
 * @param horizon the start of a segment, before which the log has no WAL. The WAL from there to {@code checkpoint} is
 *     complete. If the two are equal, a record need not begin there
 * @param restored the log was restored after a loss and may still lack WAL that it had, so it cannot vote
 */
record ControlState(
        TimelineBase base,
        int promised,
        long ownerToken,
        WalHistory history,
        Lsn checkpoint,
        Lsn checkpointRecord,
        Lsn limit,
        int headsFilled,
        int established,
        Lsn horizon,
        boolean restored) {

    static final Lsn OPEN = new Lsn(-1L);

    private static final int MAGIC = 0x53504757; // "SPGW"
    /** This version has the layout of version 4, but a cut lineage. */
    private static final int VERSION = 5;

    private static final int UNCUT = 4;

    /** The version in format 1, which had no owner tokens. */
    private static final int WITHOUT_OWNER = 3;

    /** An uncut lineage takes 12 bytes for each start of the database, so this allows five million. */
    private static final int LONGEST = 64 << 20;

    private static final int MOST_FIRST_WAL = 8192;

    /** Returns true if no complete record after the horizon was known to be durable when this state was written. */
    boolean isAtHorizon() {
        return checkpoint.equals(horizon);
    }

    ControlState withPromised(int generation, long owner) {
        return with(next -> {
            next.promised = generation;
            next.ownerToken = owner;
        });
    }

    ControlState withHistory(WalHistory lineage) {
        return with(next -> next.history = lineage);
    }

    ControlState withCheckpoint(Lsn end, Lsn record) {
        return with(next -> {
            next.checkpoint = end;
            next.checkpointRecord = record;
        });
    }

    ControlState withLimit(Lsn end) {
        return with(next -> next.limit = end);
    }

    /** Returns a state whose WAL ends at {@code end}, where {@code generation} begins. */
    ControlState withTerm(int generation, Lsn end) {
        return with(next -> {
            next.history = history.upTo(end).append(generation, end);
            next.limit = OPEN;
            next.established = generation;
        });
    }

    ControlState withVote(boolean votes) {
        return with(next -> next.restored = !votes);
    }

    ControlState withHorizon(Lsn start) {
        return with(next -> next.horizon = start);
    }

    private ControlState with(Consumer<Draft> change) {
        Draft next = new Draft(this);
        change.accept(next);
        return new ControlState(
                base,
                next.promised,
                next.ownerToken,
                next.history,
                next.checkpoint,
                next.checkpointRecord,
                next.limit,
                headsFilled,
                next.established,
                next.horizon,
                next.restored);
    }

    /** A mutable copy of the fields that can change, so that each method above names only those that it changes. */
    private static final class Draft {
        private int promised;
        private long ownerToken;
        private WalHistory history;
        private Lsn checkpoint;
        private Lsn checkpointRecord;
        private Lsn limit;
        private int established;
        private Lsn horizon;
        private boolean restored;

        Draft(ControlState from) {
            promised = from.promised;
            ownerToken = from.ownerToken;
            history = from.history;
            checkpoint = from.checkpoint;
            checkpointRecord = from.checkpointRecord;
            limit = from.limit;
            established = from.established;
            horizon = from.horizon;
            restored = from.restored;
        }
    }

    byte[] encode() {
        byte[] timeline = base.timeline().value().getBytes(StandardCharsets.US_ASCII);
        List<WalHistory.Term> terms = history.terms();
        ByteBuffer out = ByteBuffer.allocate(144 + timeline.length + base.firstWal().length + 12 * terms.size());
        out.putInt(MAGIC).putInt(history.isCut() ? VERSION : UNCUT);
        out.putInt(timeline.length).put(timeline);
        out.putLong(base.systemIdentifier())
                .putInt(base.segmentSize())
                .putLong(base.start().value());
        out.putInt(base.firstWal().length).put(base.firstWal());
        out.putInt(promised);
        out.putInt(terms.size());
        for (WalHistory.Term term : terms) {
            out.putInt(term.generation()).putLong(term.begin().value());
        }
        out.putLong(checkpoint.value())
                .putLong(checkpointRecord.value())
                .putLong(limit.value())
                .putInt(headsFilled)
                .putInt(established)
                .putLong(horizon.value())
                .put((byte) (restored ? 1 : 0))
                .putLong(ownerToken);
        CRC32C crc = new CRC32C();
        crc.update(out.array(), 0, out.position());
        out.putInt((int) crc.getValue());
        byte[] content = new byte[out.position()];
        out.flip().get(content);
        return content;
    }

    /** @throws LogFailedException if this is not a control file of a version known here, whole and unchanged */
    static ControlState decode(byte[] content) throws LogFailedException {
        if (content.length < 16 || content.length > LONGEST) {
            throw new LogFailedException("control file damaged: length=" + content.length, null);
        }
        ByteBuffer in = ByteBuffer.wrap(content);
        int magic = in.getInt();
        int version = in.getInt();
        if (magic != MAGIC || version < WITHOUT_OWNER || version > VERSION) {
            throw new LogFailedException(
                    "not a control file of version %d to %d: magic=%x version=%d"
                            .formatted(WITHOUT_OWNER, VERSION, magic, version),
                    null);
        }
        CRC32C crc = new CRC32C();
        crc.update(content, 0, content.length - Integer.BYTES);
        int stored = in.getInt(content.length - Integer.BYTES);
        if (stored != (int) crc.getValue()) {
            throw new LogFailedException(
                    "control file damaged: checksum=%x actual=%x".formatted(stored, (int) crc.getValue()), null);
        }
        in.limit(content.length - Integer.BYTES);
        try {
            return decodeFields(in, version);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new LogFailedException("control file malformed: " + e.getMessage(), e);
        }
    }

    private static ControlState decodeFields(ByteBuffer in, int version) {
        TimelineId timeline = new TimelineId(new String(bytes(in, 64), StandardCharsets.US_ASCII));
        long systemIdentifier = in.getLong();
        int segmentSize = in.getInt();
        Lsn start = new Lsn(in.getLong());
        byte[] firstWal = bytes(in, MOST_FIRST_WAL);
        int promised = in.getInt();
        int count = in.getInt();
        List<WalHistory.Term> terms = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            terms.add(new WalHistory.Term(in.getInt(), new Lsn(in.getLong())));
        }
        Lsn checkpoint = new Lsn(in.getLong());
        Lsn checkpointRecord = new Lsn(in.getLong());
        Lsn limit = new Lsn(in.getLong());
        int headsFilled = in.getInt();
        int established = in.getInt();
        Lsn horizon = new Lsn(in.getLong());
        boolean restored = in.get() != 0;
        long ownerToken = version == WITHOUT_OWNER ? 0 : in.getLong();
        ControlState state = new ControlState(
                new TimelineBase(timeline, systemIdentifier, segmentSize, start, firstWal),
                promised,
                ownerToken,
                new WalHistory(terms),
                checkpoint,
                checkpointRecord,
                limit,
                headsFilled,
                established,
                horizon,
                restored);
        if (in.hasRemaining()) {
            throw new IllegalArgumentException("bytes left over: count=" + in.remaining());
        }
        return state;
    }

    private static byte[] bytes(ByteBuffer in, int most) {
        int length = in.getInt();
        if (length < 0 || length > most) {
            throw new IllegalArgumentException("length out of bounds: length=" + length + " most=" + most);
        }
        byte[] value = new byte[length];
        in.get(value);
        return value;
    }
}
