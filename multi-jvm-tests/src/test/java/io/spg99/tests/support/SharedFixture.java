package io.spg99.tests.support;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Platforms that test classes use one after the other, because a start takes seconds. A class has its platform to
 * itself, so it may stop and count databases. If all are in use, another one is started. {@link SharedFixtures} tells
 * this class which test classes will come, so that no platform runs beside later tests that do not need it.
 */
public final class SharedFixture<T extends AutoCloseable> {

    private final Callable<T> start;
    private final Deque<T> unused = new ArrayDeque<>();
    private final Map<Class<?>, T> used = new HashMap<>();
    private int unfinishedClasses;

    public SharedFixture(Callable<T> start) {
        this.start = start;
    }

    synchronized void expectClass() {
        unfinishedClasses++;
    }

    /** Returns the same platform until the class has finished. */
    public synchronized T of(Class<?> testClass) {
        return used.computeIfAbsent(testClass, key -> {
            try {
                return unused.isEmpty() ? start.call() : unused.pop();
            } catch (Exception e) {
                throw new IllegalStateException("the platform did not start", e);
            }
        });
    }

    /** Takes the platform back, and closes those that the remaining classes cannot use. */
    public synchronized void finished(Class<?> testClass) throws Exception {
        T platform = used.remove(testClass);
        if (platform != null) {
            unused.push(platform);
        }
        unfinishedClasses--;
        while (!unused.isEmpty() && unused.size() + used.size() > unfinishedClasses) {
            unused.removeLast().close();
        }
    }
}
