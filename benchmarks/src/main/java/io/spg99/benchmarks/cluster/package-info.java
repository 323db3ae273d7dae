/** The benchmarks of failures, of several nodes, and of the API with many databases. */
@NullMarked
package io.spg99.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
