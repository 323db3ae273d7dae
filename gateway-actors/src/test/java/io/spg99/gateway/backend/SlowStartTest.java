package io.spg99.gateway.backend;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SlowStartTest {

    private final EventLoop loop = new DefaultEventLoop();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static long most(SlowStart start) {
        return LongStream.iterate(0, running -> running + 1)
                .filter(running -> !start.mayBegin(running))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aNewWriter_getsAFewTransactions_andOneMoreWithEachThatEnds_untilAllMayBegin() throws Exception {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        SlowStart start = new SlowStart(loop, () -> over.complete(true));
        assertFalse(start.isUnderWay());
        loop.submit(() -> {
                    start.begin();
                    assertEquals(4, most(start));
                    start.transactionEnded();
                    assertEquals(5, most(start));
                    // Another writer, soon after.
                    start.begin();
                    assertEquals(4, most(start));
                })
                .get(HANG_SECONDS, TimeUnit.SECONDS);
        over.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertFalse(loop.submit(start::isUnderWay).get(HANG_SECONDS, TimeUnit.SECONDS));
    }
}
