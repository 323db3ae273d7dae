/** Chooses the node of each generation, and runs a generation on another node than that of its Database actor. */
@NullMarked
package io.spg99.compute.placement;

import org.jspecify.annotations.NullMarked;
