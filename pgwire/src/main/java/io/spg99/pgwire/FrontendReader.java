package io.spg99.pgwire;

import static io.spg99.pgwire.Protocol.HEADER_BYTES;

import io.netty.buffer.ByteBuf;

/**
 * Divides the bytes of a logged-in client into units. A unit is a whole message or, if a message is too large to
 * buffer, its beginning or a further part. The reader checks types and lengths, consumes nothing, and keeps no bytes.
 */
public final class FrontendReader {

    public enum Unit {
        NEED_MORE,
        /** One whole message. */
        MESSAGE,
        /** The beginning of a message: its header and at least {@link #HEAD_BYTES}, or less for CopyData. */
        HEAD,
        /** A further part of the current message. */
        PART,
        MALFORMED
    }

    /** A message up to this size is buffered until it is whole. The statements of drivers are smaller. */
    public static final int MAX_WHOLE = 65_536;

    /** That limit for Parse, whose text must be kept to prepare it again. */
    public static final int MAX_WHOLE_PARSE = 1 << 20;

    /** The names of the portal and the statement come first in a message, and must fit into this many bytes. */
    static final int HEAD_BYTES = 32_768;

    private byte type;
    private int length;
    /** The bytes of the current message that are still to come. */
    private int remaining;
    /** The value that {@link #remaining} gets after the current unit. */
    private int left;
    /** There is no memory to hold the next message until it is whole. */
    private boolean inParts;

    /**
     * Examines the unit that begins at {@code index}, without advancing. {@link #type} and {@link #length} then
     * describe it.
     */
    public Unit next(ByteBuf in, int index) {
        int available = in.writerIndex() - index;
        if (remaining > 0) {
            if (available == 0) {
                return Unit.NEED_MORE;
            }
            length = Math.min(remaining, available);
            left = remaining - length;
            return Unit.PART;
        }
        if (available < HEADER_BYTES) {
            return available > 0 && maxLength(in.getByte(index)) == 0 ? unknown(in.getByte(index)) : Unit.NEED_MORE;
        }
        type = in.getByte(index);
        int max = maxLength(type);
        int body = in.getInt(index + 1);
        if (max == 0 || body < Integer.BYTES || body > max) {
            return max == 0 ? unknown(type) : Unit.MALFORMED;
        }
        int total = body + 1;
        if (total <= available) {
            length = total;
            left = 0;
            return Unit.MESSAGE;
        }
        boolean whole = total <= (type == Protocol.PARSE && !inParts ? MAX_WHOLE_PARSE : MAX_WHOLE);
        if (type != Protocol.COPY_DATA && (whole || available < HEAD_BYTES)) {
            return Unit.NEED_MORE;
        }
        length = available;
        left = total - available;
        return Unit.HEAD;
    }

    private Unit unknown(byte unknownType) {
        type = unknownType;
        return Unit.MALFORMED;
    }

    /** Moves past the last examined unit. */
    public void advance() {
        remaining = left;
        inParts = false;
    }

    /** Stops waiting for the rest of a Parse that has more than {@link #MAX_WHOLE} bytes, and gives it in parts. */
    public void giveInParts() {
        inParts = true;
    }

    /** Whether the last examined unit ends its message. */
    public boolean ends() {
        return left == 0;
    }

    /** Returns the message type of the last unit. */
    public byte type() {
        return type;
    }

    /** Bytes of the last unit, its header included. */
    public int length() {
        return length;
    }

    /** Whether only a part of a message has been passed on. */
    public boolean midMessage() {
        return remaining > 0;
    }

    /** Returns the error after a MALFORMED unit. */
    public SqlError error() {
        return SqlError.protocolViolation(
                maxLength(type) == 0 ? "invalid frontend message type " + (type & 0xff) : "invalid message length");
    }

    /** The limits are PostgreSQL's own; zero for a type that no client sends here. */
    private static int maxLength(byte type) {
        return switch (type) {
            case Protocol.QUERY, Protocol.PARSE, Protocol.BIND, Protocol.FUNCTION_CALL, Protocol.COPY_DATA ->
                Protocol.MAX_LARGE_MESSAGE;
            case Protocol.EXECUTE,
                    Protocol.CLOSE,
                    Protocol.DESCRIBE,
                    Protocol.FLUSH,
                    Protocol.SYNC,
                    Protocol.TERMINATE,
                    Protocol.COPY_DONE,
                    Protocol.COPY_FAIL -> Protocol.MAX_SMALL_MESSAGE;
            default -> 0;
        };
    }
}
