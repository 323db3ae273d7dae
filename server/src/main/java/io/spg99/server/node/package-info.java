/** Starts and stops one node. {@code Node} starts the roles in order, and each role has a package beside this one. */
@NullMarked
package io.spg99.server.node;

import org.jspecify.annotations.NullMarked;
