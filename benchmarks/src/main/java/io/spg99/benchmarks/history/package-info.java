/** The benchmarks of branches, imports, replay and storage. */
@NullMarked
package io.spg99.benchmarks.history;

import org.jspecify.annotations.NullMarked;
