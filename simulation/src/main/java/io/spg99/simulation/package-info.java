/** The command {@code spg99 verify}, which runs the seeds of a simulation. */
@NullMarked
package io.spg99.simulation;

import org.jspecify.annotations.NullMarked;
