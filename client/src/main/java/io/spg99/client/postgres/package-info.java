/**
 * Reaches a PostgreSQL server from the client's machine: connection strings, small queries, and runs of PostgreSQL's
 * own programs that leave nothing behind.
 */
@NullMarked
package io.spg99.client.postgres;

import org.jspecify.annotations.NullMarked;
