package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.session.StatementCopies;
import io.spg99.pgwire.PlainRequests;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.SqlScanner;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The position in a client's bytes while they are forwarded to a server connection. Consecutive messages that need no
 * change form a run, which is written as one slice without copying. A session reuses its one cursor for all messages.
 */
final class RequestCursor {

    private @Nullable ByteBuf bytes;
    private @Nullable ServerConnection server;
    /** The first byte of the current message, or of the current part of a large one. */
    private int start;
    /** One past its last byte. */
    private int end;
    /** The first byte that has been neither written nor replaced. */
    private int runStart;

    void open(ByteBuf in, ServerConnection to) {
        bytes = in;
        server = to;
        runStart = in.readerIndex();
    }

    void moveTo(int messageStart, int messageEnd) {
        start = messageStart;
        end = messageEnd;
    }

    /** Writes what is left of the run, up to the given index. */
    void close(int index) {
        writeRun(index);
        bytes = null;
        server = null;
    }

    /** Returns the prepared statements of the server connection that gets the bytes. */
    StatementCopies copies() {
        return server().statements();
    }

    private ServerConnection server() {
        return Objects.requireNonNull(server);
    }

    private ByteBuf in() {
        return Objects.requireNonNull(bytes);
    }

    // ---- reading the current message

    int start() {
        return start;
    }

    /** The first byte after the header. */
    int body() {
        return start + Protocol.HEADER_BYTES;
    }

    int end() {
        return end;
    }

    /** Whether this Describe or Close names a statement rather than a portal. */
    boolean namesStatement() {
        return body() < end && in().getByte(body()) == 'S';
    }

    /** The index of the zero that ends the string, or the end of the message if there is no such zero. */
    int stringEnd(int from) {
        return PlainRequests.stringEnd(in(), from, end);
    }

    /** The start of the field that follows the string whose zero is at this index. */
    int after(int stringEnd) {
        return Math.min(stringEnd + 1, end);
    }

    String string(int from, int to) {
        return PlainRequests.string(in(), from, to);
    }

    /** The name of a prepared statement, as far as PostgreSQL reads it. */
    String name(int from, int to) {
        return PlainRequests.name(in(), from, to);
    }

    /** A copy of the rest of the message. */
    byte[] copyFrom(int from) {
        return ByteBufUtil.getBytes(in(), from, end - from, true);
    }

    /** Scans SQL up to its terminating zero, if that has arrived. A message never holds more than one SQL text. */
    void scan(int from, SqlScanner scanner) {
        scanner.scan(in(), from, stringEnd(from) - from);
    }

    // ---- changing what the server receives

    /** A buffer for {@link #insert} or {@link #replace}. */
    ByteBuf allocate(int capacity) {
        return PooledByteBufAllocator.DEFAULT.buffer(capacity);
    }

    /** Sends the Gateway's own messages before the current one. */
    void insert(ByteBuf messages) {
        writeRun(start);
        server().write(messages);
    }

    /** Sends another message in place of the current one. */
    void replace(ByteBuf message) {
        insert(message);
        runStart = end;
    }

    /** Sends the current message with another name in place of the client's. */
    void rename(int nameStart, int nameEnd, byte[] name) {
        ByteBuf in = in();
        ByteBuf head = allocate(nameStart - start + name.length);
        head.writeByte(in.getByte(start))
                .writeInt(in.getInt(start + 1) - (nameEnd - nameStart) + name.length)
                .writeBytes(in, body(), nameStart - body())
                .writeBytes(name);
        insert(head);
        runStart = nameEnd;
    }

    private void writeRun(int to) {
        if (to > runStart) {
            server().write(in().retainedSlice(runStart, to - runStart));
            runStart = to;
        }
    }
}
