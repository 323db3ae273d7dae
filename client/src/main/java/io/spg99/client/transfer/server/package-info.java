/** Imports a database from a running PostgreSQL server. */
@NullMarked
package io.spg99.client.transfer.server;

import org.jspecify.annotations.NullMarked;
