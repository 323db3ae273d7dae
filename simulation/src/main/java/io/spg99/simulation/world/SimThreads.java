package io.spg99.simulation.world;

import io.spg99.base.thread.Threads;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** The threads of one instance. */
record SimThreads(SimScheduler scheduler, SimProcess instance, IntSupplier tag) implements Threads {

    @Override
    public void start(String name, Runnable body) {
        new Fiber(scheduler, instance, tag.getAsInt(), body);
    }

    @Override
    public Gate gate() {
        return new Gate() {
            private boolean open;
            private @Nullable Fiber waiting;

            @Override
            public void open() {
                open = true;
                Fiber fiber = waiting;
                if (fiber != null) {
                    fiber.wake();
                }
            }

            @Override
            public boolean isOpen() {
                return open;
            }

            @Override
            public boolean await(long millis) {
                Fiber fiber = scheduler.ownFiber();
                waiting = fiber;
                return fiber.await(() -> open, millis * SimScheduler.MILLI);
            }
        };
    }

    @Override
    public long nanoTime() {
        return scheduler.now() * 1000;
    }
}
