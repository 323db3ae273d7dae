/** The command {@code spg99 bench}, and the summary of its benchmarks. */
@NullMarked
package io.spg99.benchmarks;

import org.jspecify.annotations.NullMarked;
