package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;

/** Reads and drops the rest of a client's request that was answered with an error before a backend saw it. */
public final class SkippedRequest {

    /** Whether the end of the request was reached. */
    public enum End {
        /** More of the request is to come. */
        NOT_YET,
        /** The request has ended, so the client needs a ReadyForQuery. */
        REACHED,
        /** The following bytes violate the protocol. The caller must refuse them. */
        LOST
    }

    private boolean active;
    /** The remaining bytes of the current message; zero before the first. */
    private long left;
    /** Whether the current message ends the request. */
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
