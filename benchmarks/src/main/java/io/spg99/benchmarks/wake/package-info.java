/** The benchmarks of wakes, and of many or large databases that sleep or idle. */
@NullMarked
package io.spg99.benchmarks.wake;

import org.jspecify.annotations.NullMarked;
