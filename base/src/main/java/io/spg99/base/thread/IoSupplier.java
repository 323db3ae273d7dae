package io.spg99.base.thread;

import java.io.IOException;

/** Blocking work that returns a value, or fails with an {@link IOException}. */
@FunctionalInterface
public interface IoSupplier<T> {
    T get() throws IOException;
}
