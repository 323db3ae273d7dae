/** Divides a node's CPU time among its databases, without a cgroup and without privileges. */
@NullMarked
package io.spg99.compute.cpu;

import org.jspecify.annotations.NullMarked;
