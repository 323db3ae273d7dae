package io.spg99.snapshot.codec;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/** Reads what {@link BodyWriter} wrote. It never allocates more than there are bytes left. */
public final class BodyReader {

    private final ByteBuffer bytes;
    private String before = "";

    public BodyReader(byte[] body) {
        this.bytes = ByteBuffer.wrap(body).order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Decompresses the zstd frame that fills {@code stored} from {@code offset} on, and parses its content.
     *
     * @param object  the name to report if it is malformed
     * @param longest the most bytes that the content may have
     */
    public static <T> T parse(String object, byte[] stored, int offset, long longest, Function<BodyReader, T> parser)
            throws CorruptSnapshotException {
        try {
            int compressed = stored.length - offset;
            long length = compressed == 0 ? -1 : Zstd.getFrameContentSize(stored, offset, compressed);
            if (length < 0 || length > longest) {
                throw new CorruptSnapshotException(object, "its length is wrong");
            }
            byte[] body = new byte[(int) length];
            long size = Zstd.decompressByteArray(body, 0, body.length, stored, offset, compressed);
            if (size != length) {
                throw new CorruptSnapshotException(object, "expectedBytes=" + length + " actual=" + size);
            }
            return parser.apply(new BodyReader(body));
        } catch (BufferUnderflowException | IllegalArgumentException | ArithmeticException | ZstdException e) {
            CorruptSnapshotException corrupt =
                    new CorruptSnapshotException(object, "it is malformed: " + e.getMessage());
            corrupt.initCause(e);
            throw corrupt;
        }
    }

    public long number() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = bytes.get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a number has no end");
    }

    public long signed() {
        long zigzag = number();
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    public long fixed() {
        return bytes.getLong();
    }

    public int integer() {
        return Math.toIntExact(number());
    }

    /** A number from 0 to {@code most}. */
    public int upTo(int most) {
        long value = number();
        if (value < 0 || value > most) {
            throw new IllegalArgumentException("number out of bounds: value=" + value + " most=" + most);
        }
        return (int) value;
    }

    /** A number of things that take at least one byte each. */
    public int count() {
        return upTo(bytes.remaining());
    }

    public byte[] bytes() {
        byte[] value = new byte[count()];
        bytes.get(value);
        return value;
    }

    public String text() {
        byte[] text = new byte[upTo(BodyWriter.LONGEST_TEXT)];
        bytes.get(text);
        return new String(text, StandardCharsets.US_ASCII);
    }

    public String path() {
        before = before.substring(0, upTo(before.length())) + text();
        return before;
    }

    public int remaining() {
        return bytes.remaining();
    }

    public boolean isAtEnd() {
        return !bytes.hasRemaining();
    }

    public boolean hasMore() {
        return bytes.hasRemaining();
    }

    public void requireEnd() {
        if (bytes.hasRemaining()) {
            throw new IllegalArgumentException("bytes left over: count=" + bytes.remaining());
        }
    }
}
