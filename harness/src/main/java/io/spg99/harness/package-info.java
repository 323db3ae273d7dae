/** Starts platforms, stock servers and object storage as child processes, for tests and benchmarks. */
@NullMarked
package io.spg99.harness;

import org.jspecify.annotations.NullMarked;
