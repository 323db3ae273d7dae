package io.spg99.verify;

import io.spg99.storage.thread.Threads;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** The threads of one instance. */
record SimThreads(Scheduler scheduler, Instance instance, IntSupplier tag) implements Threads {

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
                return fiber.await(() -> open, millis * Scheduler.MILLI);
            }
        };
    }

    @Override
    public long nanoTime() {
        return scheduler.now() * 1000;
    }
}
