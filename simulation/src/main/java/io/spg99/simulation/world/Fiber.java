package io.spg99.simulation.world;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A thread of a simulated process. It runs only while the scheduler has given it the turn, which it gives back when it
 * waits. Only one thread of the simulation runs at a time, so blocking production code is as deterministic as the rest.
 */
final class Fiber {

    private final SimScheduler scheduler;
    private final SimProcess instance;
    private final Thread thread;

    /** The promise under which the fiber was started, which its owner needs later. */
    private final int tag;

    private volatile boolean turn;
    private boolean over;

    Fiber(SimScheduler scheduler, SimProcess instance, int tag, Runnable body) {
        this.scheduler = scheduler;
        this.instance = instance;
        this.tag = tag;
        this.thread = Thread.ofVirtual().unstarted(() -> run(body));
        scheduler.started(this);
        scheduler.at(instance, scheduler.jitter(), this::resume);
    }

    boolean isOf(SimProcess whose) {
        return instance.equals(whose);
    }

    int tag() {
        return tag;
    }

    private void run(Runnable body) {
        awaitTurn();
        try {
            checkAlive();
            body.run();
        } catch (Killed e) {
            // Its process was killed.
        } catch (Throwable e) {
            scheduler.fail(e);
        } finally {
            over = true;
            scheduler.ended(this);
            handBack();
        }
    }

    /** Runs the fiber until it waits again. The scheduler's thread calls this. */
    void resume() {
        if (over) {
            return;
        }
        scheduler.inFiber(this);
        turn = true;
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        } else {
            LockSupport.unpark(thread);
        }
        while (turn) {
            LockSupport.park(this);
        }
        scheduler.inFiber(null);
    }

    private void handBack() {
        turn = false;
        LockSupport.unpark(scheduler.thread());
    }

    private void awaitTurn() {
        while (!turn) {
            LockSupport.park(this);
        }
    }

    private void suspend() {
        handBack();
        awaitTurn();
        checkAlive();
    }

    private void checkAlive() {
        if (!instance.isAlive() || scheduler.isClosed()) {
            throw new Killed();
        }
    }

    /** Makes the fiber check its condition again. */
    void wake() {
        scheduler.at(instance, scheduler.jitter(), this::resume);
    }

    /**
     * Waits until the condition holds. Only this fiber calls it.
     *
     * @param micros the time limit
     * @return the last result of {@code ready}
     */
    boolean await(BooleanSupplier ready, long micros) {
        checkAlive();
        long deadline = scheduler.now() + micros;
        if (!ready.getAsBoolean()) {
            scheduler.at(instance, micros, this::resume);
        }
        while (!ready.getAsBoolean() && scheduler.now() < deadline) {
            suspend();
        }
        return ready.getAsBoolean();
    }

    /** Pauses this fiber, and lets others run meanwhile. */
    void pause(long micros) {
        await(() -> false, micros);
    }
}
