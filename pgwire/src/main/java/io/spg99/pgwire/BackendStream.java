package io.spg99.pgwire;

import static io.spg99.pgwire.Protocol.HEADER_BYTES;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Passes a backend's messages to the client without copying their bodies. It buffers only a split header and the
 * messages that it must inspect, such as errors, notices and ParameterStatus. It removes the answers to the Gateway's
 * own requests.
 */
public final class BackendStream {

    /** What the bytes so far mean for the session. */
    public enum Verdict {
        GO_ON,
        /**
         * The backend has sent FATAL, and the client has got it. The backend closes next, and the Gateway must add
         * nothing.
         */
        FATAL_PASSED,
        /**
         * The backend has sent FATAL while it was idle, and the session continues with another backend. The error was
         * withheld, because the client would read it as the answer to its next request.
         */
        ENDED_IDLE,
        /** The outcome of a commit is unknown. The backend's message about it was withheld. */
        COMMIT_UNKNOWN,
        /** The bytes violate the protocol. */
        MALFORMED
    }

    /**
     * The most bytes of an error or a notice that are inspected. PostgreSQL's notice of an interrupted quorum wait has
     * a few hundred bytes, and the severity and the code always come first.
     */
    private static final int INSPECT_BYTES = 2_048;

    /** The most bytes of a statement's description that are inspected. */
    private static final int DESCRIPTION_BYTES = 65_536;

    private static final long PRIME = 0x100000001b3L;

    /** The OID of a column's table and its position there, which follow its name in a description. */
    private static final int ORIGIN_BYTES = 4 + 2;

    /** The OID, length and modifier of a column's type, which follow its origin. */
    private static final int TYPE_BYTES = 4 + 2 + 4;

    /** The size of the longest CommandComplete that is looked for, including its header. */
    private static final int TAG_BYTES = 20;

    /**
     * The most bytes of a ParameterStatus. A longer one counts as malformed. The report of a session has up to 1 MiB.
     */
    private static final int MAX_PARAMETER = 4 << 20;

    private static final byte[] DISCARD_ALL = "DISCARD ALL\0".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] DEALLOCATE_ALL = "DEALLOCATE ALL\0".getBytes(StandardCharsets.US_ASCII);

    /** Function named in field R of the warning "canceling the wait for synchronous replication ...". */
    private static final String QUORUM_WAIT = "SyncRepWaitForLSN";

    /** Tells the session what the messages mean for it. */
    public interface Listener {
        /**
         * A parameter that PostgreSQL reports has changed.
         *
         * @return whether the client gets the message
         */
        boolean parameter(String name, String value);

        /** DISCARD ALL or DEALLOCATE ALL has run: no prepared statement is left. */
        void statementsGone();

        /** Whether the session can continue with another backend if this one ends now, between transactions. */
        boolean outlivesBackend();

        /** Returns the process ID that the client gets in a notification from this process. */
        default int shownSender(int processId) {
            return processId;
        }
    }

    private final RequestTracker tracker;
    private final ResponseQueue responses;
    private final Listener listener;
    private @Nullable ByteBuf held;
    private int remaining;
    /** Whether the current message is kept from the client. */
    private boolean cutting;

    private Verdict verdict = Verdict.GO_ON;
    /** The transaction status of the last ReadyForQuery; zero before the first. */
    private byte status;

    /** The error that replaces the current message. */
    private @Nullable SqlError replacement;

    public BackendStream(RequestTracker tracker, ResponseQueue responses, Listener listener) {
        this.tracker = tracker;
        this.responses = responses;
        this.listener = listener;
    }

    /** The transaction's status at the last ReadyForQuery, as its byte; zero before the first. */
    public byte status() {
        return status;
    }

    /** The client has got the ReadyForQuery of its login by another way than this stream. */
    public void loggedIn() {
        status = Protocol.STATUS_IDLE;
    }

    /** Whether the next byte begins a message. */
    public boolean atBoundary() {
        return remaining == 0 && held == null;
    }

    public Verdict verdict() {
        return verdict;
    }

    /** Whether the client has only a part of a message, so that the Gateway must not insert one of its own. */
    public boolean midMessage() {
        return remaining > 0;
    }

    /**
     * Takes over the buffer.
     *
     * @return the bytes for the client, which may be none. The caller owns them, and must ask for the verdict
     *     afterwards
     */
    public ByteBuf feed(ByteBuf in, ByteBufAllocator allocator) {
        ByteBuf buffer = merge(in, allocator);
        if (verdict == Verdict.ENDED_IDLE) {
            // That verdict concerned the previous backend.
            verdict = Verdict.GO_ON;
        }
        int end = buffer.writerIndex();
        int index = buffer.readerIndex();
        // The client gets the buffer itself, unless something is removed from it.
        ByteBuf out = null;
        int from = index;
        while (index < end) {
            if (remaining > 0) {
                int bytes = Math.min(remaining, end - index);
                index += bytes;
                remaining -= bytes;
                if (cutting) {
                    from = index;
                    cutting = remaining > 0;
                }
                continue;
            }
            if (end - index < HEADER_BYTES) {
                break;
            }
            byte type = buffer.getByte(index);
            int length = buffer.getInt(index + 1);
            if (length < Integer.BYTES || length > Protocol.MAX_LARGE_MESSAGE + 1) {
                verdict = Verdict.MALFORMED;
                return finish(buffer, out, from, index);
            }
            if (end - index < neededBytes(type, length)) {
                break;
            }
            boolean cut = message(type, buffer, index, length);
            if (verdict != Verdict.GO_ON && verdict != Verdict.FATAL_PASSED) {
                return finish(buffer, out, from, index);
            }
            if (cut) {
                out = out == null ? allocator.buffer(end - from + INSPECT_BYTES) : out;
                out.writeBytes(buffer, from, index - from);
                if (replacement != null) {
                    ServerMessages.error(out, replacement);
                    replacement = null;
                }
                cutting = true;
                from = index;
            }
            index += HEADER_BYTES;
            remaining = length - Integer.BYTES;
            if (cutting) {
                from = index;
                cutting = remaining > 0;
            }
        }
        if (index < end) {
            held = allocator.buffer(end - index).writeBytes(buffer, index, end - index);
        }
        return finish(buffer, out, from, index);
    }

    private static ByteBuf finish(ByteBuf buffer, @Nullable ByteBuf out, int from, int index) {
        if (out == null) {
            return buffer.writerIndex(index);
        }
        out.writeBytes(buffer, from, index - from);
        buffer.release();
        return out;
    }

    /** Frees the buffered bytes. The stream must not be used afterwards. */
    public void release() {
        if (held != null) {
            held.release();
            held = null;
        }
    }

    private ByteBuf merge(ByteBuf in, ByteBufAllocator allocator) {
        ByteBuf before = held;
        if (before == null) {
            return in;
        }
        held = null;
        try {
            return allocator
                    .buffer(before.readableBytes() + in.readableBytes())
                    .writeBytes(before)
                    .writeBytes(in);
        } finally {
            before.release();
            in.release();
        }
    }

    /** Returns how many bytes of a message must have arrived before it is passed on. */
    private int neededBytes(byte type, int length) {
        return switch (type) {
            case Protocol.ERROR_RESPONSE, Protocol.NOTICE_RESPONSE -> Math.min(length + 1, INSPECT_BYTES);
            case Protocol.COMMAND_COMPLETE -> Math.min(length + 1, TAG_BYTES);
            case Protocol.PARAMETER_STATUS -> Math.min(length + 1, MAX_PARAMETER);
            case Protocol.PARAMETER_DESCRIPTION, Protocol.ROW_DESCRIPTION, Protocol.NO_DATA ->
                responses.expectsDescription() ? Math.min(length + 1, DESCRIPTION_BYTES) : HEADER_BYTES;
            case Protocol.READY_FOR_QUERY -> HEADER_BYTES + 1;
            case Protocol.NOTIFICATION_RESPONSE -> Math.min(length + 1, HEADER_BYTES + Integer.BYTES);
            default -> HEADER_BYTES;
        };
    }

    /** @return whether the message is kept from the client */
    private boolean message(byte type, ByteBuf buffer, int index, int length) {
        switch (type) {
            case Protocol.READY_FOR_QUERY -> {
                status = buffer.getByte(index + HEADER_BYTES);
                boolean own = responses.onMessage(type);
                if (!own) {
                    tracker.ready(status);
                }
                return own;
            }
            case Protocol.COPY_IN_RESPONSE -> responses.copyBegins();
            case Protocol.ERROR_RESPONSE -> {
                return onError(body(buffer, index, length));
            }
            case Protocol.NOTICE_RESPONSE -> onNotice(body(buffer, index, length));
            case Protocol.NOTIFICATION_RESPONSE -> onNotification(buffer, index + HEADER_BYTES, length);
            case Protocol.COMMAND_COMPLETE -> onComplete(buffer, index, length);
            case Protocol.PARAMETER_STATUS -> {
                return onParameter(buffer, index, length);
            }
            case Protocol.PARAMETER_DESCRIPTION -> {
                int bytes = length - Integer.BYTES;
                if (responses.expectsDescription() && bytes > Short.BYTES && length < DESCRIPTION_BYTES) {
                    responses.describedParameters(ByteBufUtil.getBytes(buffer, index + HEADER_BYTES, bytes));
                }
            }
            case Protocol.ROW_DESCRIPTION, Protocol.NO_DATA -> {
                if (responses.expectsDescription()) {
                    responses.described(fingerprint(buffer, index, Math.min(length + 1, DESCRIPTION_BYTES)));
                }
            }
            default -> {}
        }
        return responses.onMessage(type);
    }

    /**
     * Hashes the names, types and type modifiers of a RowDescription, and never returns zero. PostgreSQL compares these
     * to decide whether a result has changed. It ignores the table that a column comes from, and its format.
     */
    private static long fingerprint(ByteBuf buffer, int index, int bytes) {
        long hash = bytes;
        int end = index + bytes;
        int i = index + HEADER_BYTES + Short.BYTES;
        while (i < end) {
            while (i < end && buffer.getByte(i) != 0) {
                hash = hash * PRIME ^ buffer.getByte(i++);
            }
            i += 1 + ORIGIN_BYTES;
            for (int typeEnd = Math.min(i + TYPE_BYTES, end); i < typeEnd; i++) {
                hash = hash * PRIME ^ buffer.getByte(i);
            }
            i += Short.BYTES;
        }
        return hash == 0 ? 1 : hash;
    }

    private void onNotification(ByteBuf buffer, int sender, int length) {
        if (length >= 2 * Integer.BYTES) {
            buffer.setInt(sender, listener.shownSender(buffer.getInt(sender)));
        }
    }

    private void onComplete(ByteBuf buffer, int index, int length) {
        // Most tags begin with another letter.
        if (length > Integer.BYTES && buffer.getByte(index + HEADER_BYTES) == 'D') {
            int bytes = length - Integer.BYTES;
            if (is(DISCARD_ALL, buffer, index + HEADER_BYTES, bytes)
                    || is(DEALLOCATE_ALL, buffer, index + HEADER_BYTES, bytes)) {
                listener.statementsGone();
            }
        }
    }

    private static boolean is(byte[] tag, ByteBuf buffer, int index, int bytes) {
        if (bytes != tag.length) {
            return false;
        }
        for (int i = 0; i < tag.length; i++) {
            if (buffer.getByte(index + i) != tag[i]) {
                return false;
            }
        }
        return true;
    }

    /** @return whether it is kept from the client */
    private boolean onParameter(ByteBuf buffer, int index, int length) {
        if (length + 1 > MAX_PARAMETER) {
            verdict = Verdict.MALFORMED;
            return false;
        }
        ByteBuf body = buffer.slice(index + HEADER_BYTES, length - Integer.BYTES);
        Optional<String> name = string(body);
        Optional<String> value = string(body);
        if (name.isEmpty() || value.isEmpty()) {
            verdict = Verdict.MALFORMED;
            return false;
        }
        return !listener.parameter(name.get(), value.get());
    }

    /** Reads a zero-terminated string, and keeps bytes beyond ASCII unchanged. */
    static Optional<String> string(ByteBuf in) {
        int bytes = in.bytesBefore((byte) 0);
        if (bytes < 0) {
            return Optional.empty();
        }
        String value = in.toString(in.readerIndex(), bytes, StandardCharsets.UTF_8);
        in.skipBytes(bytes + 1);
        return Optional.of(value);
    }

    private static ByteBuf body(ByteBuf buffer, int index, int length) {
        return length == Integer.BYTES
                ? Unpooled.EMPTY_BUFFER
                : buffer.slice(index + HEADER_BYTES, Math.min(length - Integer.BYTES, INSPECT_BYTES - HEADER_BYTES));
    }

    private boolean onError(ByteBuf body) {
        String severity = field(body, 'V');
        if (severity.equals("FATAL") || severity.equals("PANIC")) {
            verdict = fatal(severity.equals("PANIC"));
            return false;
        }
        replacement = responses.onError();
        return replacement != null || responses.answersOwnQuery();
    }

    /**
     * A backend that still sends its FATAL has not committed the current transaction. One that is ended while it waits
     * for the quorum sends no such error.
     */
    private Verdict fatal(boolean panic) {
        if (panic && tracker.mayCommit()) {
            return Verdict.COMMIT_UNKNOWN;
        }
        boolean idle = status == Protocol.STATUS_IDLE && !responses.inFlight();
        return idle && listener.outlivesBackend() ? Verdict.ENDED_IDLE : Verdict.FATAL_PASSED;
    }

    private void onNotice(ByteBuf body) {
        if (field(body, 'R').equals(QUORUM_WAIT)) {
            verdict = Verdict.COMMIT_UNKNOWN;
        }
    }

    /** Returns a field of an ErrorResponse or NoticeResponse, or empty if the inspected part lacks it. */
    static String field(ByteBuf fields, char wanted) {
        ByteBuf in = fields.duplicate();
        while (in.isReadable()) {
            byte code = in.readByte();
            int bytes = in.bytesBefore((byte) 0);
            if (code == 0 || bytes < 0) {
                return "";
            }
            if (code == wanted) {
                return in.toString(in.readerIndex(), bytes, StandardCharsets.UTF_8);
            }
            in.skipBytes(bytes + 1);
        }
        return "";
    }
}
