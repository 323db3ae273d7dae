/**
 * The database's side of the leases. {@code ConnectionPools} knows which Gateways use a database, freezes them, and
 * reports when the database is idle. The pools of server connections are in {@code backend}.
 */
@NullMarked
package io.spg99.gateway.pool;

import org.jspecify.annotations.NullMarked;
