package io.spg99.base.thread;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The port through which blocking code starts threads, reads the time and waits. */
public interface Threads {

    /** A latch that opens once, and then releases all waiting threads. */
    interface Gate {

        void open();

        boolean isOpen();

        /** @return true if it is open, false if the time has passed */
        boolean await(long millis) throws InterruptedException;
    }

    /** The implementation with daemon threads of the JVM. */
    Threads JVM = new Threads() {
        @Override
        public void start(String name, Runnable body) {
            Thread thread = new Thread(body, name);
            thread.setDaemon(true);
            thread.start();
        }

        @Override
        public Gate gate() {
            CountDownLatch latch = new CountDownLatch(1);
            return new Gate() {
                @Override
                public void open() {
                    latch.countDown();
                }

                @Override
                public boolean isOpen() {
                    return latch.getCount() == 0;
                }

                @Override
                public boolean await(long millis) throws InterruptedException {
                    return latch.await(millis, TimeUnit.MILLISECONDS);
                }
            };
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }
    };

    /** Runs {@code body} on a thread of its own. */
    void start(String name, Runnable body);

    /** Returns a new gate, which is closed. */
    Gate gate();

    /** Returns a time like that of {@link System#nanoTime}, so only differences have a meaning. */
    long nanoTime();
}
