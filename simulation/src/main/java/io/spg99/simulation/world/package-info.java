/** The simulated machines, disks and network on which the real protocols run, and the rules that they must keep. */
@NullMarked
package io.spg99.simulation.world;

import org.jspecify.annotations.NullMarked;
