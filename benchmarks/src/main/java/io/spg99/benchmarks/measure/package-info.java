/** The frame of a benchmark, and the meters of time, memory and requests. */
@NullMarked
package io.spg99.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
