/** The base class of the benchmarks, and the meters of time, memory and requests. */
@NullMarked
package io.spg99.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
