package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;

/** A client's request that was answered with an error before a backend saw it: the rest of it is read and dropped. */
public final class SkippedRequest {

    /** Where it ends. */
    public enum End {
        /** More of it is to come. */
        NOT_YET,
        /** It was there: the client is owed a ReadyForQuery. */
        REACHED,
        /** What follows is not the protocol, and for others to refuse. */
        LOST
    }

    private boolean active;
    /** What is left of the message under way; zero before the first. */
    private long left;
    /** It is the one that ends the request. */
    private boolean last;

    public boolean active() {
        return active;
    }

    public void begin() {
        active = true;
    }

    /** Skips up to the end of the request: a simple query, or a Sync. */
    public End skip(ByteBuf in) {
        while (true) {
            int now = (int) Math.min(left, in.readableBytes());
            in.skipBytes(now);
            left -= now;
            if (left == 0 && last) {
                active = false;
                last = false;
                return End.REACHED;
            }
            if (in.readableBytes() < Protocol.HEADER_BYTES) {
                return End.NOT_YET;
            }
            byte type = in.getByte(in.readerIndex());
            left = in.getInt(in.readerIndex() + 1) + 1L;
            if (left < Protocol.HEADER_BYTES) {
                left = 0;
                active = false;
                return End.LOST;
            }
            last = type == Protocol.QUERY || type == Protocol.FUNCTION_CALL || type == Protocol.SYNC;
        }
    }
}
