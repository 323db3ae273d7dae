/** Runs a child process within a time limit, and keeps its output and its ports. */
@NullMarked
package io.spg99.harness.process;

import org.jspecify.annotations.NullMarked;
