package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.FrameDecoder;
import io.spg99.pgwire.Protocol;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/** Puts together the messages of a server from the pieces in which they come. */
final class BackendMessages {

    /** On the heap, and nobody's but ours: nothing has to be released. */
    private final ByteBuf buffer = Unpooled.buffer();

    private final FrameDecoder frames;

    /** What is still to come of a message that is skipped. */
    private long skipping;

    /** @param maxBytes of one message */
    BackendMessages(int maxBytes) {
        this.frames = new FrameDecoder(maxBytes);
    }

    void add(ByteString bytes) {
        buffer.discardReadBytes();
        bytes.getByteBuffers().forEach(buffer::writeBytes);
        dropSkipped();
    }

    /** The length of the next message without its type; 0 until its header is there. */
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

    /** The first {@code bytes} of the next message, a longer error or notice, once they are there. Drops the rest. */
    Optional<FrameDecoder.Frame> nextReportCutTo(int bytes) {
        if (buffer.readableBytes() < bytes) {
            return Optional.empty();
        }
        ByteBuf body = Unpooled.buffer(bytes)
                .writeBytes(buffer, buffer.readerIndex() + Protocol.HEADER_BYTES, bytes - Protocol.HEADER_BYTES)
                // The ends of the field that was cut, and of the list of fields.
                .writeZero(2);
        FrameDecoder.Frame frame = new FrameDecoder.Frame(nextType(), body);
        skip();
        return Optional.of(frame);
    }

    /**
     * The next one, if all of it is there; valid until the next {@link #add}.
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

    /** What has come and is no whole message, or not read yet. */
    ByteString rest() {
        byte[] rest = new byte[buffer.readableBytes()];
        buffer.readBytes(rest);
        return ByteString.fromArray(rest);
    }
}
