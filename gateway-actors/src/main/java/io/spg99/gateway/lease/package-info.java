/**
 * The Gateway's side of the leases, and their messages. {@code GatewayRegistry} has one {@code GatewayDatabase} for each
 * database in use, which asks for the lease and renews it. The database's side is in {@code gateway.pool}.
 */
@NullMarked
package io.spg99.gateway.lease;

import org.jspecify.annotations.NullMarked;
