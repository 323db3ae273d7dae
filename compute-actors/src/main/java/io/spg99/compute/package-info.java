/**
 * The compute side of a database: the agents that run its PostgreSQL servers. This package itself holds only the marker
 * of the messages between a Database actor and a generation on another node.
 */
@NullMarked
package io.spg99.compute;

import org.jspecify.annotations.NullMarked;
