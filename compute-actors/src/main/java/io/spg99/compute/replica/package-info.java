/** The agent of a read replica, and the choice of the node that runs it. */
@NullMarked
package io.spg99.compute.replica;

import org.jspecify.annotations.NullMarked;
