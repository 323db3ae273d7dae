/** Decides which database moves from a node that is short of CPU time to one that has room. */
@NullMarked
package io.spg99.compute.balance;

import org.jspecify.annotations.NullMarked;
