/** The databases and loads that several benchmarks use, on SPG99 and on a stock server. */
@NullMarked
package io.spg99.benchmarks.workload;

import org.jspecify.annotations.NullMarked;
