package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.Protocol;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/** Assembles a server's messages from the pieces in which they arrive. */
final class BackendMessages {

    /** This buffer is on the heap and is not shared, so it need not be released. */
    private final ByteBuf buffer = Unpooled.buffer();

    private final FrameDecoder frames;

    /** The remaining bytes of a message that is being skipped. */
    private long skipping;

    /** @param maxBytes the limit of one message */
    BackendMessages(int maxBytes) {
        this.frames = new FrameDecoder(maxBytes);
    }

    void add(ByteString bytes) {
        buffer.discardReadBytes();
        bytes.getByteBuffers().forEach(buffer::writeBytes);
        dropSkipped();
    }

    /** Returns the length of the next message without its type, or 0 until its header has arrived. */
    int nextBytes() {
        return buffer.readableBytes() < Protocol.HEADER_BYTES ? 0 : buffer.getInt(buffer.readerIndex() + 1);
    }

    /** The type of the next message, whose header must be there. */
    byte nextType() {
        return buffer.getByte(buffer.readerIndex());
    }

    /** Drops the next message as it arrives. Its header must be there. */
    void skip() {
        skipping = nextBytes() + 1L;
        dropSkipped();
    }

    private void dropSkipped() {
        int bytes = (int) Math.min(skipping, buffer.readableBytes());
        buffer.skipBytes(bytes);
        skipping -= bytes;
    }

    /**
     * Returns the first {@code bytes} of the next message, which is a longer error or notice, once they have arrived.
     * It drops the rest.
     */
    Optional<FrameDecoder.Frame> nextReportCutTo(int bytes) {
        if (buffer.readableBytes() < bytes) {
            return Optional.empty();
        }
        ByteBuf body = Unpooled.buffer(bytes)
                .writeBytes(buffer, buffer.readerIndex() + Protocol.HEADER_BYTES, bytes - Protocol.HEADER_BYTES)
                // These zeros end the field that was cut, and the list of fields.
                .writeZero(2);
        FrameDecoder.Frame frame = new FrameDecoder.Frame(nextType(), body);
        skip();
        return Optional.of(frame);
    }

    /**
     * Returns the next message if all of it has arrived. It is valid until the next {@link #add}.
     *
     * @throws OversizedMessageException if it is longer than allowed
     */
    Optional<FrameDecoder.Frame> next() throws OversizedMessageException {
        return switch (frames.decode(buffer)) {
            case Decoded.Message<FrameDecoder.Frame> message -> Optional.of(message.value());
            case Decoded.NeedMore<FrameDecoder.Frame> more -> Optional.empty();
            case Decoded.Malformed<FrameDecoder.Frame> malformed -> throw new OversizedMessageException();
        };
    }

    /** Returns the bytes that have arrived and were not read as a message. */
    ByteString rest() {
        byte[] rest = new byte[buffer.readableBytes()];
        buffer.readBytes(rest);
        return ByteString.fromArray(rest);
    }
}
