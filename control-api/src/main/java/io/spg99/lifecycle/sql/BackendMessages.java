package io.spg99.lifecycle.sql;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.spg99.gateway.wire.Decoded;
import io.spg99.gateway.wire.FrameDecoder;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/** Puts together the messages of a server from the pieces in which they come. */
final class BackendMessages {

    /** On the heap, and nobody's but ours: nothing has to be released. */
    private final ByteBuf buffer = Unpooled.buffer();

    private final FrameDecoder frames;

    /** @param maxBytes of one message */
    BackendMessages(int maxBytes) {
        this.frames = new FrameDecoder(maxBytes);
    }

    void add(ByteString bytes) {
        buffer.discardReadBytes();
        bytes.getByteBuffers().forEach(buffer::writeBytes);
    }

    /**
     * The next one, if all of it is there; valid until the next {@link #add}.
     *
     * @throws TooLargeException if it is longer than allowed
     */
    Optional<FrameDecoder.Frame> next() throws TooLargeException {
        return switch (frames.decode(buffer)) {
            case Decoded.Message<FrameDecoder.Frame> message -> Optional.of(message.value());
            case Decoded.NeedMore<FrameDecoder.Frame> more -> Optional.empty();
            case Decoded.Malformed<FrameDecoder.Frame> malformed -> throw new TooLargeException();
        };
    }

    /** What has come and is no whole message, or not read yet. */
    ByteString rest() {
        byte[] rest = new byte[buffer.readableBytes()];
        buffer.readBytes(rest);
        return ByteString.fromArray(rest);
    }
}
