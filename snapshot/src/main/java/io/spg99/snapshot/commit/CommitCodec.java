package io.spg99.snapshot.commit;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.ObjectFrames;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.NotableCommit.Change;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The stored forms of a commit summary and of a list of notable commits. Numbers are as {@link BodyWriter} writes them.
 *
 * <pre>
 * magic u32, version u32, CRC-32C of the compressed body u32, then the body as a zstd frame:
 *
 * "SPGC"   0 or 1 and the latest time seen, the time up to which commits are unseen,
 *          count, then each pending transaction: xid, prepared 0 or 1, message string,
 *          only if there are setbacks: count, then each: LSN u64, time before, time after
 * "SPGN"   the summary's upper bound of times,
 *          count, then each commit: time, LSN u64, role string, omitted changes,
 *          count, then each change: kind string, object type string, name string, 0 or 1 + rows
 * time     seconds since 1970 (signed), nanoseconds
 * string   length, UTF-8
 * </pre>
 */
public final class CommitCodec {

    /** The most bytes of a body, and of an object. The limits of the Pageserver's collector stay below it. */
    static final int LONGEST = 4 << 20;

    private static final int SUMMARY_MAGIC = 0x43475053;
    private static final int NOTABLE_MAGIC = 0x4E475053;

    /** @param upperBound no commit in this list or before it is later */
    public record Notable(Instant upperBound, List<NotableCommit> commits) {}

    private CommitCodec() {}

    static byte[] encode(CommitSummary summary) {
        BodyWriter out = new BodyWriter();
        out.number(summary.latestSeen().isPresent() ? 1 : 0);
        summary.latestSeen().ifPresent(time -> write(out, time));
        write(out, summary.unseenUpTo());
        out.number(summary.pending().size());
        for (CommitSummary.Pending pending : summary.pending()) {
            out.number(Integer.toUnsignedLong(pending.xid()));
            out.number(pending.prepared() ? 1 : 0);
            write(out, pending.message());
        }
        if (!summary.setbacks().isEmpty()) {
            out.number(summary.setbacks().size());
            for (CommitSummary.Setback setback : summary.setbacks()) {
                out.fixed(setback.lsn().value());
                write(out, setback.from());
                write(out, setback.to());
            }
        }
        return ObjectFrames.frame(SUMMARY_MAGIC, out);
    }

    public static CommitSummary decodeSummary(String key, byte[] stored) throws CorruptSnapshotException {
        return ObjectFrames.parse(
                key,
                stored,
                SUMMARY_MAGIC,
                LONGEST,
                in -> new CommitSummary(
                        in.upTo(1) == 1 ? Optional.of(time(in)) : Optional.empty(),
                        time(in),
                        list(in, () -> new CommitSummary.Pending((int) in.number(), in.upTo(1) == 1, string(in))),
                        in.hasMore()
                                ? list(in, () -> new CommitSummary.Setback(new Lsn(in.fixed()), time(in), time(in)))
                                : List.of()));
    }

    static byte[] encode(Notable notable) {
        BodyWriter out = new BodyWriter();
        write(out, notable.upperBound());
        out.number(notable.commits().size());
        for (NotableCommit commit : notable.commits()) {
            write(out, commit.at());
            out.fixed(commit.before().value());
            write(out, commit.role());
            out.number(commit.omittedChanges());
            out.number(commit.changes().size());
            for (Change change : commit.changes()) {
                write(out, change.kind());
                write(out, change.objectType());
                write(out, change.name());
                out.number(change.rows().orElse(-1L) + 1);
            }
        }
        return ObjectFrames.frame(NOTABLE_MAGIC, out);
    }

    public static Notable decodeNotable(String key, byte[] stored) throws CorruptSnapshotException {
        return ObjectFrames.parse(
                key, stored, NOTABLE_MAGIC, LONGEST, in -> new Notable(time(in), list(in, () -> commit(in))));
    }

    private static NotableCommit commit(BodyReader in) {
        Instant at = time(in);
        Lsn before = new Lsn(in.fixed());
        String role = string(in);
        int omitted = in.upTo(Integer.MAX_VALUE);
        List<Change> changes = list(
                in,
                () -> new Change(
                        string(in),
                        string(in),
                        string(in),
                        Optional.of(in.number() - 1).filter(rows -> rows >= 0)));
        return new NotableCommit(at, before, role, changes, omitted);
    }

    private static <T> List<T> list(BodyReader in, Supplier<T> element) {
        List<T> elements = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            elements.add(element.get());
        }
        return elements;
    }

    private static void write(BodyWriter out, Instant time) {
        out.signed(time.getEpochSecond());
        out.number(time.getNano());
    }

    private static Instant time(BodyReader in) {
        long seconds = in.signed();
        if (seconds < Instant.MIN.getEpochSecond() || seconds > Instant.MAX.getEpochSecond()) {
            throw new IllegalArgumentException("time out of bounds: seconds=" + seconds);
        }
        return Instant.ofEpochSecond(seconds, in.upTo(999_999_999));
    }

    private static void write(BodyWriter out, String value) {
        out.bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    private static String string(BodyReader in) {
        return new String(in.bytes(), StandardCharsets.UTF_8);
    }
}
