/**
 * This package runs blocking work on other threads, and times work that is repeated or postponed. The port
 * {@code Threads} lets a simulation replace threads and time.
 */
@NullMarked
package io.spg99.base.thread;

import org.jspecify.annotations.NullMarked;
