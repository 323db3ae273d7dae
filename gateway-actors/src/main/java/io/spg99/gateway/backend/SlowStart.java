package io.spg99.gateway.backend;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the transactions in a writer's first moments. Its backends have read nothing yet, and would all be slow if they
 * did so at once. So a few transactions begin, and one more with each that ends. It is confined to one event loop.
 */
final class SlowStart {

    private static final int FIRST_AT_ONCE = 4;

    /** The limit ends after this time, so that long transactions do not block the others. */
    private static final int MILLIS = 200;

    private final EventLoop loop;
    private final Runnable whenOver;
    private @Nullable Future<?> end;
    private int atOnce;

    /** @param whenOver runs when the limit ends */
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

    /** Whether another transaction may begin while this many run. */
    boolean mayBegin(long running) {
        return running < atOnce;
    }

    void transactionEnded() {
        atOnce++;
    }
}
