package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The answer of a backend to a simple query of the Gateway's own. The tenant decides how large rows, errors and notices
 * are, so this class keeps a limited number of bytes and skips the rest.
 */
public final class InternalQuery {

    /**
     * The result of the query.
     *
     * @param rows the columns as text, with NULL as the empty text
     * @param error the first error, if there was one
     */
    public record Result(List<List<String>> rows, Optional<SqlError> error) {
        public boolean failed() {
            return error.isPresent();
        }

        /** Whether the rows were more than the Gateway keeps. */
        public boolean tooLarge() {
            return error.filter(TOO_LARGE::equals).isPresent();
        }
    }

    /** The limit for one message, and for all rows together. */
    static final int MAX_BYTES = 4 << 20;

    /** Roughly the heap that a row takes beyond its bytes. */
    private static final int ROW_OVERHEAD_BYTES = 200;

    /** An error can quote a value of any size. Its code and the start of its message are in this much of it. */
    private static final int MAX_ERROR_BYTES = 8_192;

    private static final SqlError TOO_LARGE =
            new SqlError("54000", "the answer has more than " + MAX_BYTES + " bytes of rows");

    private final List<List<String>> rows = new ArrayList<>();
    private Optional<SqlError> error = Optional.empty();
    private @Nullable ByteBuf incoming;
    private @Nullable ByteBuf notifications;
    private @Nullable Result result;
    private long rowBytes;
    /** The remaining bytes of a message that is discarded. */
    private int skipBytes;

    /** Takes ownership of the buffer. Bytes after the answer's ReadyForQuery are not parsed. */
    public void feed(ByteBuf bytes, BiConsumer<String, String> parameters) {
        ByteBuf in = incoming == null ? Unpooled.buffer(bytes.readableBytes()) : incoming;
        incoming = in;
        in.writeBytes(bytes);
        bytes.release();
        while (result == null && readMessage(in, parameters)) {
            in.discardSomeReadBytes();
        }
        in.discardSomeReadBytes();
    }

    /** @return false if more bytes are needed */
    private boolean readMessage(ByteBuf in, BiConsumer<String, String> parameters) {
        int skipped = Math.min(skipBytes, in.readableBytes());
        in.skipBytes(skipped);
        skipBytes -= skipped;
        if (in.readableBytes() < Protocol.HEADER_BYTES) {
            return false;
        }
        byte type = in.getByte(in.readerIndex());
        int length = in.getInt(in.readerIndex() + 1);
        if (length < Integer.BYTES) {
            fail(SqlError.protocolViolation("invalid message length"));
            result = new Result(List.of(), error);
            return false;
        }
        int body = length - Integer.BYTES;
        int kept = keptBytes(type, body);
        if (in.readableBytes() < Protocol.HEADER_BYTES + kept) {
            return false;
        }
        ByteBuf start = in.skipBytes(Protocol.HEADER_BYTES).readSlice(kept);
        skipBytes = body - kept;
        if (skipBytes == 0) {
            onMessage(type, start, parameters);
        } else if (type == Protocol.ERROR_RESPONSE) {
            fail(BackendLogin.error(Unpooled.buffer(kept + 1).writeBytes(start).writeByte(0)));
        } else if (type == Protocol.DATA_ROW) {
            fail(TOO_LARGE);
            rows.clear();
        }
        return true;
    }

    private int keptBytes(byte type, int body) {
        return switch (type) {
            case Protocol.ERROR_RESPONSE -> Math.min(body, MAX_ERROR_BYTES);
            case Protocol.DATA_ROW -> error.isEmpty() && rowBytes + body <= MAX_BYTES ? body : 0;
            case Protocol.NOTICE_RESPONSE -> 0;
            default -> body <= MAX_BYTES ? body : 0;
        };
    }

    /** Returns the bytes that followed the answer. The caller releases them. */
    public Optional<ByteBuf> takeRest() {
        ByteBuf in = incoming;
        if (in == null || !in.isReadable()) {
            return Optional.empty();
        }
        incoming = null;
        return Optional.of(in);
    }

    private void onMessage(byte type, ByteBuf body, BiConsumer<String, String> parameters) {
        switch (type) {
            case Protocol.DATA_ROW -> onRow(body);
            case Protocol.ERROR_RESPONSE -> fail(BackendLogin.error(body));
            case Protocol.PARAMETER_STATUS -> {
                Optional<String> name = BackendStream.string(body);
                Optional<String> value = BackendStream.string(body);
                if (name.isPresent() && value.isPresent()) {
                    parameters.accept(name.get(), value.get());
                }
            }
            case Protocol.NOTIFICATION_RESPONSE -> {
                ByteBuf out = notifications == null ? Unpooled.buffer() : notifications;
                notifications = out;
                int start = ServerMessages.begin(out, type);
                out.writeBytes(body);
                ServerMessages.end(out, start);
            }
            case Protocol.READY_FOR_QUERY -> {
                if (body.readableBytes() == 1 && body.readByte() != Protocol.STATUS_IDLE) {
                    fail(new SqlError("25001", "a transaction is unexpectedly open on the server connection"));
                }
                result = new Result(List.copyOf(rows), error);
            }
            default -> {}
        }
    }

    private void onRow(ByteBuf body) {
        rowBytes += body.readableBytes() + ROW_OVERHEAD_BYTES;
        List<String> columns = new ArrayList<>();
        int count = body.readUnsignedShort();
        for (int i = 0; i < count; i++) {
            int bytes = body.readInt();
            columns.add(
                    bytes < 0
                            ? ""
                            : body.readCharSequence(bytes, StandardCharsets.UTF_8)
                                    .toString());
        }
        rows.add(columns);
    }

    private void fail(SqlError first) {
        if (error.isEmpty()) {
            error = Optional.of(first);
        }
    }

    /** Returns the result once the answer is complete. */
    public Optional<Result> result() {
        return Optional.ofNullable(result);
    }

    /** Returns the notifications that arrived during the query, for the client. The caller frees them. */
    public Optional<ByteBuf> takeNotifications() {
        Optional<ByteBuf> taken = Optional.ofNullable(notifications);
        notifications = null;
        return taken;
    }

    /** Frees the buffers. */
    public void release() {
        takeNotifications().ifPresent(ByteBuf::release);
        if (incoming != null) {
            incoming.release();
            incoming = null;
        }
    }
}
