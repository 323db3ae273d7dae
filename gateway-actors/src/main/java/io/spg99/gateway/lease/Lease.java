package io.spg99.gateway.lease;

import java.time.Duration;

/**
 * The right of this Gateway's sessions to connect to one generation of a database.
 *
 * @param serverConnections this Gateway's share of the database's limit
 * @param ttl the time after which the lease expires, unless it is renewed
 */
public record Lease(int generation, WriterLocation writer, int serverConnections, Duration ttl) {}
