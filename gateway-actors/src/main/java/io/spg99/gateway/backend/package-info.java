/**
 * The Gateway's connections to PostgreSQL, and the pools that lend them to sessions. Begin with {@code ServerPool} and
 * {@code ServerConnection}. A pool sees a session only through {@code PooledSession} and {@code SessionView}.
 */
@NullMarked
package io.spg99.gateway.backend;

import org.jspecify.annotations.NullMarked;
