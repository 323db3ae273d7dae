package io.spg99.client.postgres;

import java.util.concurrent.locks.LockSupport;

/** Runs an action if the program is ended by Ctrl-C or SIGTERM before {@link #close}. */
public final class AtExit implements AutoCloseable {

    private final Thread hook;

    public AtExit(Runnable action) {
        hook = new Thread(action, "at exit");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            action.run();
        }
    }

    /** Never returns once the program is exiting, because the caller would halt it before the actions have ended. */
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            while (true) {
                LockSupport.park();
            }
        }
    }
}
