package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.pgwire.SkippedRequest;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The bytes that a client has sent and that are not forwarded yet, and the back pressure on that client. */
final class ClientInput {

    /** While a session cannot forward, the Gateway stops reading from its client beyond this many bytes. */
    private static final int MAX_PENDING_BYTES = 65_536;

    private final Channel client;
    /** The rest of a request that the Gateway has answered with an error. It is read and dropped. */
    private final SkippedRequest skipped = new SkippedRequest();

    private @Nullable ByteBuf pending;
    /** When the session was first seen idle in its transaction; zero if it was not, or the client has sent more. */
    private long idleSinceNanos;

    ClientInput(Channel client) {
        this.client = client;
    }

    /** Takes over the buffer. */
    void append(ByteBuf bytes) {
        idleSinceNanos = 0;
        ByteBuf before = pending;
        if (before == null) {
            pending = bytes;
        } else if (before.refCnt() == 1 && before.isWritable(bytes.readableBytes())) {
            before.writeBytes(bytes);
            bytes.release();
        } else {
            pending = client.alloc()
                    .buffer(Math.max(before.readableBytes() + bytes.readableBytes(), before.readableBytes() * 2))
                    .writeBytes(before)
                    .writeBytes(bytes);
            before.release();
            bytes.release();
        }
    }

    @Nullable
    ByteBuf pending() {
        return pending;
    }

    /** Whether no buffer is held. */
    boolean isEmpty() {
        return pending == null;
    }

    boolean isReadable() {
        return pending != null && pending.isReadable();
    }

    void releaseIfConsumed() {
        if (!isReadable()) {
            release();
        }
    }

    void release() {
        if (pending != null) {
            pending.release();
            pending = null;
        }
    }

    /**
     * Stops reading from a client that has sent too much ahead, and reads again once its bytes can be forwarded.
     *
     * @param cannotForward the session waits for a server connection or for an answer
     */
    void applyBackPressure(boolean cannotForward, @Nullable ServerConnection server) {
        if (cannotForward && !skipped.active()) {
            if (pending != null && pending.readableBytes() > MAX_PENDING_BYTES) {
                client.config().setAutoRead(false);
            }
        } else if (!client.config().isAutoRead() && (server == null || server.isWritable())) {
            client.config().setAutoRead(true);
        }
    }

    // ---- a request that was answered without a server connection

    void beginSkipping() {
        skipped.begin();
    }

    boolean skipping() {
        return skipped.active();
    }

    /** Drops pending bytes up to the end of the skipped request. */
    SkippedRequest.End skip() {
        return skipped.skip(Objects.requireNonNull(pending));
    }

    // ---- silence

    /** Called periodically, so that a message costs no reading of the clock. The time counts from the first call. */
    boolean idleLongerThan(Duration limit, long nowNanos) {
        if (idleSinceNanos == 0) {
            idleSinceNanos = nowNanos;
            return false;
        }
        return nowNanos - idleSinceNanos > limit.toNanos();
    }

    void resetIdleTime() {
        idleSinceNanos = 0;
    }
}
