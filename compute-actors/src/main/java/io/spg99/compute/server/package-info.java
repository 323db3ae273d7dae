/**
 * The PostgreSQL servers of a node: their directories, configuration files, processes, logs and limits, and the standby
 * that follows a writer. {@code ComputeNode} creates these services once for each node. They block, and know no actor.
 */
@NullMarked
package io.spg99.compute.server;

import org.jspecify.annotations.NullMarked;
