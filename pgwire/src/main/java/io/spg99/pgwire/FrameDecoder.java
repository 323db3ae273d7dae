package io.spg99.pgwire;

import static io.spg99.pgwire.Protocol.HEADER_BYTES;

import io.netty.buffer.ByteBuf;

/**
 * Decodes small messages as a whole, such as those of a login in either direction.
 *
 * @param maxBytes the size of the longest accepted message, including its length word
 */
public record FrameDecoder(int maxBytes) {

    /** @param body valid only as long as the buffer it was decoded from */
    public record Frame(byte type, ByteBuf body) {}

    /** Consumes one message, if it is complete. */
    public Decoded<Frame> decode(ByteBuf in) {
        if (in.readableBytes() < HEADER_BYTES) {
            return Decoded.needMore();
        }
        byte type = in.getByte(in.readerIndex());
        int length = in.getInt(in.readerIndex() + 1);
        if (length < Integer.BYTES || length > maxBytes) {
            return Decoded.malformed("invalid message length");
        }
        if (in.readableBytes() < length + 1) {
            return Decoded.needMore();
        }
        in.skipBytes(HEADER_BYTES);
        return Decoded.message(new Frame(type, in.readSlice(length - Integer.BYTES)));
    }
}
