package io.spg99.gateway.server;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The first moments of a writer: its processes have read nothing yet, and if all did so at the same time none would be through soon. So a
 * few transactions begin, and one more with each that ends. Belongs to one event loop.
 */
final class SlowStart {

    private static final int FIRST_AT_ONCE = 4;

    /** Whoever holds a transaction for longer keeps nobody from beginning one. */
    private static final int MILLIS = 200;

    private final EventLoop loop;
    private final Runnable whenOver;
    private @Nullable Future<?> end;
    private int atOnce;

    /** @param whenOver run when anybody may begin */
    SlowStart(EventLoop loop, Runnable whenOver) {
        this.loop = loop;
        this.whenOver = whenOver;
    }

    void begin() {
        if (end != null) {
            end.cancel(false);
        }
        atOnce = FIRST_AT_ONCE;
        Runnable over = () -> {
            end = null;
            whenOver.run();
        };
        end = loop.schedule(over, MILLIS, TimeUnit.MILLISECONDS);
    }

    boolean isUnderWay() {
        return end != null;
    }

    /** With so many at work. */
    boolean mayBegin(long running) {
        return running < atOnce;
    }

    void transactionEnded() {
        atOnce++;
    }
}
