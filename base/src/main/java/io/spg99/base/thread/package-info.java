/** Threads, time and waiting of blocking code, as a port, and the timing of work that is repeated or put off. */
@NullMarked
package io.spg99.base.thread;

import org.jspecify.annotations.NullMarked;
