/**
 * Starts the roles compute and generation, which run Database actors and PostgreSQL servers. {@code Drain} moves the
 * databases away from a node.
 */
@NullMarked
package io.spg99.server.compute;

import org.jspecify.annotations.NullMarked;
