package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectRange;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The bytes of the page service. A connection carries one request at a time, so that a small request never waits behind
 * a large one. Numbers are big-endian, and a text is a u16 length and that many ASCII characters.
 *
 * <pre>
 * request  version u8, kind u8, timeline text, and by kind:
 *            'S' previous generation u32
 *            'B' number of ranges u16; for each: key text, offset u64, length u32
 *            'O' key text
 * answer   an optional 'W' (the Pageserver must ask the bucket first), then one of:
 *            'D' number of parts u16; for each: length u32, bytes
 *            'N' (no such object), 'F' (failed), 'B' (busy) or 'R' (refused), and a text with the reason
 * </pre>
 *
 * The server closes the connection after 'R'.
 */
public final class PageProtocol {

    public static final int WORKING = 'W';

    private static final int VERSION = 1;
    private static final int DATA = 'D';
    private static final int LONGEST_TEXT = 500;

    /** An answer without data. */
    public enum Failure {
        NOT_FOUND('N'),
        FAILED('F'),
        BUSY('B'),
        REFUSED('R');

        private final int letter;

        Failure(char letter) {
            this.letter = letter;
        }
    }

    /** A complete answer: the parts that were asked for, or why there are none. */
    public sealed interface Answer {

        record Data(List<byte[]> parts) implements Answer {}

        record Failed(Failure failure, String reason) implements Answer {}
    }

    private PageProtocol() {}

    public static void write(DataOutput out, PageRequest request) throws IOException {
        out.writeByte(VERSION);
        switch (request) {
            case PageRequest.Start start -> {
                writeHead(out, 'S', request);
                out.writeInt(start.previous());
            }
            case PageRequest.Blocks blocks -> {
                writeHead(out, 'B', request);
                out.writeShort(blocks.ranges().size());
                for (ObjectRange range : blocks.ranges()) {
                    writeText(out, range.key());
                    out.writeLong(range.offset());
                    out.writeInt(range.length());
                }
            }
            case PageRequest.WholeObject object -> {
                writeHead(out, 'O', request);
                writeText(out, object.key());
            }
        }
    }

    private static void writeHead(DataOutput out, char kind, PageRequest request) throws IOException {
        out.writeByte(kind);
        writeText(out, request.timeline().value());
    }

    /**
     * Reads a request, within a fixed amount of memory.
     *
     * @param version its first byte, which the caller has waited for
     * @throws ProtocolException if it is malformed, exceeds a limit, or names an object that is not served
     */
    public static PageRequest readRequest(int version, DataInput in) throws IOException {
        if (version != VERSION) {
            throw new ProtocolException("the page service speaks version " + VERSION + ", not " + version);
        }
        int kind = in.readUnsignedByte();
        try {
            return switch (kind) {
                case 'S' -> new PageRequest.Start(new TimelineId(readText(in)), in.readInt());
                case 'B' -> readBlocks(new TimelineId(readText(in)), in);
                case 'O' -> new PageRequest.WholeObject(new TimelineId(readText(in)), readKey(in));
                default -> throw new ProtocolException("the kind of request is unknown: kind=" + kind);
            };
        } catch (IllegalArgumentException e) {
            // Its message would repeat the peer's bytes in the log.
            throw new ProtocolException("the request has a malformed timeline or range");
        }
    }

    private static PageRequest readBlocks(TimelineId timeline, DataInput in) throws IOException {
        int count = requireAtMost(in.readUnsignedShort(), PageService.MOST_RANGES, "ranges");
        List<ObjectRange> ranges = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            ranges.add(new ObjectRange(readKey(in), in.readLong(), in.readInt()));
        }
        PageRequest.Blocks blocks = new PageRequest.Blocks(timeline, ranges);
        requireAtMost(blocks.bytes(), PageService.MOST_BYTES, "bytes");
        return blocks;
    }

    private static String readKey(DataInput in) throws IOException {
        String key = readText(in);
        if (!PageKeys.isServed(key)) {
            throw new ProtocolException("the page service serves only layers, shutdown states and start objects");
        }
        return key;
    }

    public static void write(DataOutput out, Answer answer) throws IOException {
        switch (answer) {
            case Answer.Data data -> {
                out.writeByte(DATA);
                out.writeShort(data.parts().size());
                for (byte[] part : data.parts()) {
                    out.writeInt(part.length);
                    out.write(part);
                }
            }
            case Answer.Failed failed -> {
                out.writeByte(failed.failure().letter);
                String reason = failed.reason();
                writeText(out, reason.substring(0, Math.min(reason.length(), LONGEST_TEXT)));
            }
        }
    }

    /**
     * Reads an answer, within a fixed amount of memory.
     *
     * @param letter its first byte after any {@link #WORKING}, which the caller has waited for
     */
    public static Answer readAnswer(int letter, DataInput in) throws IOException {
        for (Failure failure : Failure.values()) {
            if (failure.letter == letter) {
                return new Answer.Failed(failure, readText(in));
            }
        }
        if (letter != DATA) {
            throw new ProtocolException("the kind of answer is unknown: kind=" + letter);
        }
        int count = requireAtMost(in.readUnsignedShort(), PageService.MOST_RANGES, "parts");
        List<byte[]> parts = new ArrayList<>(count);
        int left = PageService.MOST_BYTES;
        for (int i = 0; i < count; i++) {
            byte[] part = new byte[requireAtMost(Integer.toUnsignedLong(in.readInt()), left, "bytes")];
            in.readFully(part);
            parts.add(part);
            left -= part.length;
        }
        return new Answer.Data(parts);
    }

    private static void writeText(DataOutput out, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        out.writeShort(bytes.length);
        out.write(bytes);
    }

    private static String readText(DataInput in) throws IOException {
        byte[] bytes = new byte[requireAtMost(in.readUnsignedShort(), LONGEST_TEXT, "characters")];
        in.readFully(bytes);
        return new String(bytes, StandardCharsets.US_ASCII);
    }

    private static int requireAtMost(long count, int limit, String what) throws ProtocolException {
        if (count > limit) {
            throw new ProtocolException("the message has " + count + " " + what + ", and the limit is " + limit);
        }
        return (int) count;
    }
}
