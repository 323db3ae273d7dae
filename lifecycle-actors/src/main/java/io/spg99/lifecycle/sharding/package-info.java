/**
 * Spreads the Database actors over the compute nodes, reaches them by their IDs, and moves them off a node that is
 * drained.
 */
@NullMarked
package io.spg99.lifecycle.sharding;

import org.jspecify.annotations.NullMarked;
